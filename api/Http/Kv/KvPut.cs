using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;

namespace Praetor.Api.Http.Kv;

/// <summary>PUT (http-core 5.2): the body is read straight into the command that goes to the log.</summary>
internal static class KvPut
{
    /// <summary>Chunked bodies have no announced length to check against the configured limit.</summary>
    private const long MaxChunkedBytes = CommandEncoding.MaxBytes;

    public static ValueTask AnswerAsync(ApiRequest request)
    {
        if (request.TailBytes.IsEmpty)
            return request.RespondErrorAsync(400, "Missing key name");
        ulong flags = 0;
        long? casIndex = null;
        int ttlMs = 0;
        Fence? fence = null;
        QueryParameters query = request.Query;
        bool hasParameters = query.Count > 0;
        if (hasParameters && !(TryReadConditions(query, out flags, out casIndex, out Refusal refusal)
            && TryReadTtl(query, out ttlMs, out refusal) && Fences.TryRead(query, request.TailBytes, out fence, out refusal)))
            return request.RefuseAsync(refusal);
        long limit = request.Options.KvMaxValueSizeBytes;
        if (request.ContentLength > limit)
            return request.RespondErrorAsync(413, TooLargeText(request.ContentLength.Value, limit));
        int capacity = request.Body.SmallLength;
        if (hasParameters && LockOf(query) is (var acquires, { } session))
        {
            var fields = new LockFields(request.TailBytes, flags, session);
            return WriteAsync(request, acquires ? request.Authorized(fence, new AcquireKey(fields), capacity) : request.Authorized(fence, new ReleaseKey(fields), capacity), isConditional: true);
        }

        var set = new SetKey(request.TailBytes, flags, casIndex);
        return WriteAsync(request, ttlMs > 0 ? request.Authorized(fence, new SetLeasedKey(ttlMs, set), capacity) : request.Authorized(fence, set, capacity), isConditional: casIndex is not null);
    }

    /// <summary>Conflicting flags, then flags, then cas.</summary>
    private static bool TryReadConditions(QueryParameters query, out ulong flags, out long? casIndex, out Refusal refusal)
    {
        flags = 0;
        casIndex = null;
        if (KvConflicts.Has(query, ["cas", "acquire", "release"], out refusal))
            return false;
        if (query.TryGet("flags", out string? flagsText) && !GoStrconv.TryParseUint(flagsText, out flags, out string? error))
        {
            refusal = new Refusal(500, error);
            return false;
        }
        return WriteCondition.TryRead(query, out casIndex, out refusal);
    }

    /// <summary>Reads <c>ttl</c> (leases 1.1); 0 if it is not given.</summary>
    private static bool TryReadTtl(QueryParameters query, out int ttlMs, out Refusal refusal)
    {
        (ttlMs, refusal) = (0, default);
        if (query.TryGet("ttl", out string? text) && !KvConflicts.Has(query, ["ttl", "acquire", "release"], out refusal) && Lease.Parse(text, out ttlMs) is { } error)
            refusal = new Refusal(400, error);
        return refusal.Text is null;
    }

    /// <summary>The session that acquires or releases; null if it is a plain write.</summary>
    private static (bool Acquires, string? Session) LockOf(QueryParameters query) =>
        query.TryGet("acquire", out string? session) ? (true, session) : query.TryGet("release", out session) ? (false, session) : (false, null);

    private static async ValueTask WriteAsync(ApiRequest request, CommandBuffer command, bool isConditional)
    {
        bool isLarge, fits;
        try
        {
            isLarge = await request.Body.IsLargeAsync().ConfigureAwait(false);
            fits = isLarge || await request.Body.ReadAsync(command, MaxChunkedBytes).ConfigureAwait(false);
        }
        catch
        {
            command.Dispose();
            throw;
        }
        if (!fits)
        {
            command.Dispose();
            await request.RespondErrorAsync(413, TooLargeText(MaxChunkedBytes + 1, MaxChunkedBytes)).ConfigureAwait(false);
            return;
        }
        CommandResult result = isLarge ? await LargeValues.ProposeAsync(request, command).ConfigureAwait(false) : await request.Services.Runtime.ProposeAsync(command, default).ConfigureAwait(false);
        await KvResult.AnswerAsync(request, result, isConditional).ConfigureAwait(false);
    }

    private static string TooLargeText(long lengthBytes, long limitBytes) =>
        $"Request body({lengthBytes} bytes) too large, max size: {limitBytes} bytes. See https://developer.hashicorp.com/docs/agent/config/config-files#kv_max_value_size.";
}

/// <summary>Answers of writes. No state.</summary>
internal static class KvResult
{
    /// <summary><c>true</c>, for conditional writes <c>true</c> or <c>false</c>, or the refusal.</summary>
    public static ValueTask AnswerAsync(ApiRequest request, CommandResult result, bool isConditional) => result.Outcome == CommandOutcome.Refused
        ? request.RespondErrorAsync(500, $"raft apply failed: {result.Refusal}")
        : result.Outcome == CommandOutcome.FencedOff ? request.RespondErrorAsync(409, result.Refusal!)
        : request.RespondBoolAsync(!isConditional || result.IsApplied);
}
