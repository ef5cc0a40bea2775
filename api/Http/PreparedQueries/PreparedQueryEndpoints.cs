using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.PreparedQueries;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.PreparedQueries;

/// <summary>Prepared queries: <c>/v1/query</c> (http-core 9). Thread-safe.</summary>
/// <param name="newId">A new UUID.</param>
public sealed class PreparedQueryEndpoints(Func<Guid> newId)
{
    internal const string NotFound = "Query not found";

    private const int MaxBodyBytes = 1024 * 1024;
    private const int UuidChars = 36;
    private const string WriteFailed = "raft apply failed: ";
    private const string Execute = "/execute";
    private const string Explain = "/explain";
    private const string LookupFailed = "failed prepared query lookup: index error: UUID must be 36 characters";

    private static readonly ApiHandler s_update = RecordVersions.AtLeaderWithCas(static request => UpdateAsync(request, request.Tail));
    private static readonly ApiHandler s_delete = RecordVersions.AtLeaderWithCas(static request => DeleteAsync(request, request.Tail));

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        RouteRules rules = RouteRules.Read with { Scopes = ScopeRefusals.None };
        // GET /v1/query: Lists the prepared queries.
        routes.Map("GET", "/v1/query", static request => new DefinitionsQuery(null).AnswerAsync(request), rules);
        // POST /v1/query: Creates a prepared query.
        routes.Map("POST", "/v1/query", CreateAsync, rules);
        // GET /v1/query/: Reads a prepared query by its ID.
        // PUT /v1/query/: Replaces a prepared query.
        // DELETE /v1/query/: Deletes a prepared query.
        // Everything below looks at its methods itself (http-core 1.3).
        routes.Map("", "/v1/query/", SpecificAsync, rules);
    }

    private static ValueTask SpecificAsync(ApiRequest request)
    {
        string tail = request.Tail;
        bool isRun = tail.EndsWith(Execute, StringComparison.Ordinal) || tail.EndsWith(Explain, StringComparison.Ordinal);
        switch (request.Method)
        {
            case "OPTIONS":
                return request.RespondObjectAsync(static _ => { });
            case "GET" when isRun:
                return RunAsync(request, tail);
            case "GET":
                return tail.Length == UuidChars ? new DefinitionsQuery(tail).AnswerAsync(request) : request.RespondErrorAsync(500, LookupFailed);
            case "PUT" when !isRun:
                return s_update(request);
            case "DELETE" when !isRun:
                return s_delete(request);
            default:
                request.SetHeader("Allow", isRun ? "GET" : "GET,PUT,DELETE");
                return request.RespondErrorAsync(405, $"method {request.Method} not allowed");
        }
    }

    private static ValueTask RunAsync(ApiRequest request, string tail)
    {
        QueryOptions options = request.ReadOptions with { Index = 0, Wait = TimeSpan.Zero };
        string idOrName = tail[..^Execute.Length];
        if (tail.EndsWith(Explain, StringComparison.Ordinal))
            return MeasureAsync(request, new ExplainQuery(idOrName, options.Consistency), options, request.Services.Meters?.QueryExplain);
        string limitText = request.Query.Get("limit");
        int limit = 0;
        if (limitText.Length > 0 && !GoStrconv.TryParseAtoi(limitText, out limit, out string? error))
            return request.RespondErrorAsync(500, $"Bad limit: {error}");
        string connectText = request.Query.Get("connect");
        bool connect = false;
        if (connectText.Length > 0 && !GoStrconv.TryParseBool(connectText, out connect, out error))
            return request.RespondErrorAsync(500, $"Error parsing 'connect' value: {error}");
        var source = new QuerySource(request.AgentNode, SourceAddress(request), request.Query.Get("near"));
        return MeasureAsync(request, new ExecuteQuery(idOrName, source, connect, limit, request.Options.Datacenter, options.Consistency), options, request.Services.Meters?.QueryExecute);
    }

    private static async ValueTask MeasureAsync(ApiRequest request, BlockingQuery query, QueryOptions options, Histogram<double>? timer)
    {
        long begun = Stopwatch.GetTimestamp();
        await BlockingQueryRunner.AnswerAsync(request, query, options).ConfigureAwait(false);
        timer?.Record(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
    }

    /// <summary>The first address of X-Forwarded-For if it is one, else the client's.</summary>
    private static IPAddress? SourceAddress(ApiRequest request)
    {
        ReadOnlySpan<char> forwarded = request.Header("X-Forwarded-For");
        int comma = forwarded.IndexOf(',');
        if (comma >= 0)
            forwarded = forwarded[..comma];
        IPAddress? address = GoAddress.TryParse(forwarded.Trim(), out IPAddress? first) ? first : request.RemoteAddress;
        return address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;
    }

    private async ValueTask CreateAsync(ApiRequest request)
    {
        if (await DefinitionAsync(request, isOptional: false).ConfigureAwait(false) is not { } given)
            return;
        if (given.Id.Length > 0)
        {
            await request.RespondErrorAsync(500, "ID must be empty when creating a new prepared query").ConfigureAwait(false);
            return;
        }

        PreparedQuery wanted = given with { Id = newId().ToString() };
        if (await SetAsync(request, wanted, mustExist: false).ConfigureAwait(false))
            await request.RespondObjectAsync(json => json.Member("ID"u8, wanted.Id)).ConfigureAwait(false);
    }

    private static async ValueTask UpdateAsync(ApiRequest request, string id)
    {
        if (await DefinitionAsync(request, isOptional: true).ConfigureAwait(false) is { } given
            && await ExistsAsync(request, id).ConfigureAwait(false)
            && await SetAsync(request, given with { Id = id }, mustExist: true).ConfigureAwait(false))
            await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    private static async ValueTask DeleteAsync(ApiRequest request, string id)
    {
        if (!await ExistsAsync(request, id).ConfigureAwait(false))
            return;
        if (await ApplyAsync(request, id, new DeleteQuery(id)).ConfigureAwait(false))
            await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    /// <summary>The definition in the body; null after an answer to one that can't be read.</summary>
    private static async ValueTask<PreparedQuery?> DefinitionAsync(ApiRequest request, bool isOptional)
    {
        // An update without a body asks for an empty query (http-core 1.4).
        PreparedQuery Read(ReadOnlySpan<byte> body) => isOptional && body.IsEmpty ? new PreparedQuery() : QueryBody.Read(body);
        return (await JsonBody.DecodeAsync(request, JsonBody.DecodeFailed, Read, MaxBodyBytes).ConfigureAwait(false)).Body;
    }

    /// <summary>True if there is a query of this id; else it was answered. The state decides again when the write is applied.</summary>
    private static async ValueTask<bool> ExistsAsync(ApiRequest request, string id)
    {
        if (id.Length != UuidChars)
        {
            await request.RespondErrorAsync(500, $"Prepared Query lookup failed: {LookupFailed}").ConfigureAwait(false);
            return false;
        }

        StateRoot root = await request.Services.Runtime.ReadAsync(ReadConsistency.Default, request.Aborted).ConfigureAwait(false);
        if (root.Queries.Find(id) is not null)
            return true;
        await request.RespondErrorAsync(500, $"Cannot modify non-existent prepared query: '{id}'").ConfigureAwait(false);
        return false;
    }

    /// <summary>Writes one query; an existing one with the request's <c>cas</c>. False after an answer with the refusal.</summary>
    private static async ValueTask<bool> ApplyAsync<T>(ApiRequest request, string id, T command) where T : IClientCommand<T>
    {
        CommandBuffer write = request.Authorized(command);
        if (command is not SetQuery { MustExist: false })
            write.WithCas(request, "prepared query", root => root.Queries.Find(id) is { } old ? new StoredVersion(old.ModifyIndex) : null);
        return await request.ApplyWithCasAsync(write, WriteFailed).ConfigureAwait(false) is not null;
    }

    private static async ValueTask<bool> SetAsync(ApiRequest request, PreparedQuery wanted, bool mustExist)
    {
        if (QueryBody.Refusal(wanted) is not { } refusal)
            return await ApplyAsync(request, wanted.Id, new SetQuery(wanted, mustExist)).ConfigureAwait(false);
        await request.RespondErrorAsync(500, $"Invalid prepared query: {refusal}").ConfigureAwait(false);
        return false;
    }
}
