using System.Diagnostics;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Limits;
using Praetor.Core.State.Txn;
using Praetor.Core.State.Uploads;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Txn;

/// <summary>Transactions: <c>/v1/txn</c> (http-core 6). No state.</summary>
public static class TxnEndpoints
{
    /// <summary>Denials in one answer. Each may quote a long stored name.</summary>
    private const int MaxDenials = 128;

    /// <summary>Reads that take less memory need no claim.</summary>
    private const int FreeReadBytes = 64 * 1024;

    private const string Advice = "See https://developer.hashicorp.com/docs/agent/config/config-files#txn_max_req_len.";

    /// <summary>PUT /v1/txn: Runs operations on keys, nodes, services and checks: all of them, or none.</summary>
    public static void Map(RouteTable routes) =>
        routes.Map("PUT", "/v1/txn", AnswerAsync, RouteRules.State with { TakesFence = true, MayRepeat = OnlyReads });

    /// <summary>True if the body has no write. What this agent cannot read may be a write to a newer server.</summary>
    private static bool OnlyReads(ApiRequest request)
    {
        try
        {
            return !request.Body.AlreadyRead.IsEmpty
                && TxnBody.Read(request.Body.AlreadyRead.Span, request.Options.KvMaxValueSizeBytes, request.Options.Datacenter)
                    is { IsRead: true, Errors.Count: 0, TooLong: null };
        }
        catch (GoJsonException)
        {
            return false;
        }
    }

    private static async ValueTask AnswerAsync(ApiRequest request)
    {
        QueryOptions options = request.ReadOptions;
        using ITimer? limit = request.ContentLength <= UploadLimits.SmallValueBytes ? null : request.LimitTransfer();
        using var bytes = new TxnBuffer(request.Services.Budgets.LongTransactions);
        if (await ReadAsync(request, bytes).ConfigureAwait(false) is not { } body)
            return;
        IReadOnlyList<(int, string)> refused = body.Errors.Count > 0 ? body.Errors : await RefusedAsync(request, body.Ops, options.Consistency).ConfigureAwait(false);
        if (refused.Count == 0)
            refused = BrokenPatch(request, body.Ops);
        if (refused.Count > 0)
            await RespondAsync(request, options, new TxnOutcome([], refused), body.IsRead).ConfigureAwait(false);
        else if (request.Query.HasValue("ttl"))
            await request.RespondErrorAsync(400, "A transaction cannot have a ttl: lease each key with PUT /v1/kv").ConfigureAwait(false);
        else if (body.IsRead && CommonParameters.HasFence(request.Query))
            await request.RespondErrorAsync(400, "A transaction without writes cannot have a fence: use the verb check-session").ConfigureAwait(false);
        else if (body.IsRead)
            await ReadStateAsync(request, options, ForCaller(request, body.Ops)).ConfigureAwait(false);
        else
            await WriteAsync(request, options, ForCaller(request, body.Ops)).ConfigureAwait(false);
    }

    /// <summary>The decoded body; null if it was answered why not.</summary>
    private static async ValueTask<TxnBody?> ReadAsync(ApiRequest request, TxnBuffer bytes)
    {
        long limit = Math.Max(request.Options.TxnMaxRequestBytes, request.Options.KvMaxValueSizeBytes);
        if (request.ContentLength > limit)
        {
            await request.RespondErrorAsync(413, $"Request body({request.ContentLength} bytes) too large, max size: {limit} bytes. {Advice}").ConfigureAwait(false);
            return null;
        }

        if (!await request.Body.ReadAsync(bytes, limit, claimedBytes: UploadLimits.SmallValueBytes).ConfigureAwait(false))
        {
            await request.RespondErrorAsync(413, $"Request body too large, max size: {limit} bytes. {Advice}").ConfigureAwait(false);
            return null;
        }

        if (bytes.Span.Length > UploadLimits.SmallValueBytes)
        {
            // Long transactions have a budget of their own. The thread that has read the body may serve other connections.
            request.Claims.ReleaseBody();
            await Task.Yield();
        }
        else
        {
            request.Claims.TakeForDocument(bytes.Span);
        }

        TxnBody body;
        try
        {
            using DecodingMeter meter = request.Claims.MeterDecoding();
            body = TxnBody.Read(bytes.Span, request.Options.KvMaxValueSizeBytes, request.Options.Datacenter);
        }
        catch (GoJsonException malformed)
        {
            await request.RespondErrorAsync(400, $"Failed to parse body: {malformed.Message}").ConfigureAwait(false);
            return null;
        }

        if (body.Count > request.Options.TxnMaxOps)
        {
            await request.RespondErrorAsync(413, $"Transaction contains too many operations ({body.Count} > {request.Options.TxnMaxOps})").ConfigureAwait(false);
            return null;
        }

        if (body.TooLong is { } value)
        {
            await request.RespondErrorAsync(413, $"Value for key {GoQuote.Quote(value.Key)} is too large ({value.Length} > {request.Options.KvMaxValueSizeBytes} bytes)").ConfigureAwait(false);
            return null;
        }

        return body;
    }

    private static async ValueTask ReadStateAsync(ApiRequest request, QueryOptions options, IReadOnlyList<TxnOp> ops)
    {
        long begun = Stopwatch.GetTimestamp();
        StateRoot root = await request.Services.Runtime.ReadAsync(options.Consistency, request.Aborted).ConfigureAwait(false);
        ClaimReads(request, root, ops);
        TxnOutcome outcome;
        using (request.Services.Runtime.Pin(root))
            outcome = await StateMachine.ReadAsync(root, request.Services.Runtime.Heap, ops, request.Aborted).ConfigureAwait(false);
        request.Services.Meters?.TxnRead.Record(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
        // The body is consumed, so the request cannot run again. The present rights decide which results are shown.
        if (request is { HasChangingRights: true, Services.Callers: { } callers })
            request.Caller = await callers.ResolveAsync(request.Token, request.Aborted).ConfigureAwait(false);
        await RespondAsync(request, options, outcome, isRead: true).ConfigureAwait(false);
    }

    private static async ValueTask WriteAsync(ApiRequest request, QueryOptions options, IReadOnlyList<TxnOp> ops)
    {
        ClaimReads(request, request.Services.Runtime.Root, ops);
        if (!Fences.TryRead(request.Query, [], out Fence? fence, out Refusal refusal))
            await request.RefuseAsync(refusal).ConfigureAwait(false);
        else if (await request.ApplyAsync(request.Authorized(fence, new RunTxn(ops)), "raft apply failed: ").ConfigureAwait(false) is { } result)
        {
            TxnOutcome outcome = result.Outcome == CommandOutcome.FencedOff ? new([], [(0, result.Refusal!)]) : TxnOutcome.Of(result);
            await RespondAsync(request, options, outcome, isRead: false).ConfigureAwait(false);
        }
    }

    /// <summary>A short transaction may read megabytes, and holds them until its response has left. That takes two thirds more.</summary>
    private static void ClaimReads(ApiRequest request, StateRoot root, IReadOnlyList<TxnOp> ops)
    {
        if (ApplyCost.OfReads(root, ops) is > FreeReadBytes and long bytes)
            request.Claims.TakeWork(bytes + (bytes / 3 * 2));
    }

    /// <summary>The errors of operations that the caller may not run, or whose object the caller does not see. Any of them ends the transaction before it begins.</summary>
    private static async ValueTask<IReadOnlyList<(int OpIndex, string What)>> RefusedAsync(ApiRequest request, IReadOnlyList<TxnOp> ops, ReadConsistency consistency)
    {
        Authorizer rights = request.Caller.Authorizer;
        if (ReferenceEquals(rights, Authorizer.Everything))
            return [];
        ServerRuntime runtime = request.Services.Runtime;
        // The rights to a proxy depend on the patches that are stored.
        StateRoot root = ops.Any(static op => op.IsCatalogGet || op.Service?.Proxy is not null)
            ? await runtime.ReadAsync(consistency, request.Aborted).ConfigureAwait(false)
            : runtime.Root;
        var refused = new List<(int, string)>();
        var stored = new HashSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < ops.Count && refused.Count < MaxDenials; i++)
        {
            string? unseen = TxnRights.Unseen(rights, root.Catalog, ops[i], stored);
            if (TxnRights.Missing(rights, root, ops[i]) is { } right)
            {
                Refusal refusal = request.Lacks(right);
                request.Services.Budgets.Denials.Explain(request, refusal);
                refused.Add((i, refusal.Text));
            }
            else if (unseen is not null)
            {
                refused.Add((i, unseen));
            }
        }

        return refused;
    }

    /// <summary>The error of the first operation that adds a broken override or extension for Envoy.</summary>
    private static IReadOnlyList<(int OpIndex, string What)> BrokenPatch(ApiRequest request, IReadOnlyList<TxnOp> ops)
    {
        for (int i = 0; i < ops.Count; i++)
        {
            if (ops[i] is not { IsCatalogSet: true, Service: { Proxy: not null } service })
                continue;
            ServiceRecord? before = request.Services.Runtime.Root.Catalog.FindService(service.Node, service.Id);
            if (ProxyPatch.FirstProblem(ProxyPatch.AddedBy(service, before), request.Options.PatchProblem) is { } problem)
                return [(i, problem)];
        }

        return [];
    }

    private static IReadOnlyList<TxnOp> ForCaller(ApiRequest request, IReadOnlyList<TxnOp> ops) =>
        request.Services.Callers is null ? ops : [.. ops.Select(op => TxnRights.Concealing(request.Caller.Authorizer, op))];

    private static ValueTask RespondAsync(ApiRequest request, QueryOptions options, TxnOutcome outcome, bool isRead)
    {
        if (isRead)
            request.SetLeaderMetadata(options);
        TxnResult[] visible = [.. outcome.Results.Where(result => TxnRights.MayShow(request.Caller.Authorizer, result))];
        TxnJson.Write(request.BeginJson(), outcome with { Results = visible }, isRead, isFiltered: visible.Length < outcome.Results.Count);
        return request.RespondJsonAsync(outcome.Errors.Count > 0 ? 409 : 200);
    }
}
