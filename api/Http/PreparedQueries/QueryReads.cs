using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.PreparedQueries;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.PreparedQueries;

/// <summary>GET query and query/:id: definitions by id, at the index of their table.</summary>
internal sealed class DefinitionsQuery(string? id) : BlockingQuery
{
    /// <summary>The caller lacks the right to the query's name.</summary>
    public static ReadOutcome Denied => ReadOutcome.Refused(403, "Permission denied");

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.PreparedQueries);

    public override bool EffectiveConsistencyHeader => false;

    public override long IndexOf(StateRoot root) => root.Queries.Index;

    public override object? ContentOf(StateRoot root) => id is null ? null : HashOfBody(root);

    public override RowList? Rows(StateRoot root) =>
        id is null ? RowList.Of(root.Queries.All(), (json, query) => QueryJson.Write(json, query, root.Viewer)) : null;

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        if (id is null)
            return base.Render(root, json);
        if (root.Queries.Find(id) is not { } query)
            return ReadOutcome.Refused(404, PreparedQueryEndpoints.NotFound);
        // The id of a query without a name is the right to read it.
        if (!query.IsUnnamed && root.Viewer?.Sees(query) == false)
            return Denied;
        json.BeginArray();
        QueryJson.Write(json, query, root.Viewer);
        json.EndArray();
        return ReadOutcome.Found;
    }
}

/// <summary>What execute and explain have in common: a query found by id or name. Neither blocks, and their index is always 1.</summary>
internal abstract class ResolvedQuery(string idOrName) : BlockingQuery
{
    /// <summary>What the request names.</summary>
    protected string IdOrName => idOrName;

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.PreparedQueries);

    public override long IndexOf(StateRoot root) => 0;

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        if (root.Queries.Resolve(idOrName, out string? refusal) is not { } query)
            return refusal is null ? ReadOutcome.Refused(404, PreparedQueryEndpoints.NotFound) : ReadOutcome.Refused(500, refusal);
        return Render(root, query, json);
    }

    protected abstract ReadOutcome Render(StateRoot root, PreparedQuery query, GoJsonWriter json);
}

/// <summary>query/:id/explain: the definition, rendered.</summary>
internal sealed class ExplainQuery(string idOrName, ReadConsistency consistency) : ResolvedQuery(idOrName)
{
    protected override ReadOutcome Render(StateRoot root, PreparedQuery query, GoJsonWriter json)
    {
        if (root.Viewer?.Sees(query) == false)
            return DefinitionsQuery.Denied;
        json.BeginObject();
        json.Name("Query"u8);
        QueryJson.Write(json, query, root.Viewer);
        AnswerMetadata.Write(json, IndexOf(root), AnswerMetadata.NameOf(consistency));
        json.EndObject();
        return ReadOutcome.Found;
    }
}

/// <summary>query/:id/execute: the instances it finds.</summary>
internal sealed class ExecuteQuery(string idOrName, QuerySource source, bool connect, int limit, string datacenter, ReadConsistency consistency) : ResolvedQuery(idOrName)
{
    /// <summary>An instance's place in the order.</summary>
    private const int PlaceBytes = 32;

    private PreparedQuery? _query;
    private QueryResult? _result;

    /// <summary>Only their number is kept while the request waits for its turn. Each pass finds them again.</summary>
    private int _localInstances;
    private bool _isForWan;

    public override bool Cacheable => true;

    /// <summary>The token of the query counts before that of the caller (acl 7). If nothing is visible here, other datacenters are asked (datacenters 3).</summary>
    public override async ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        PreparedQuery? query = root.Queries.Resolve(IdOrName, out _);
        StateRoot visible = request.Services.Callers is { } callers && query is { Token.Length: > 0 }
            ? root.VisibleTo((await callers.ResolveAsync(query.Token, request.Aborted).ConfigureAwait(false)).Authorizer)
            : await base.VisibleAsync(root, request).ConfigureAwait(false);
        if (query is null)
            return visible;
        await TurnsOf(request).RunAsync(request, () => FindAsync(visible, query, request)).ConfigureAwait(false);
        return visible;
    }

    /// <summary>The execution has noted hidden instances already.</summary>
    public override bool MayHide(Authorizer rights) => false;

    public override long PassBytes(StateRoot root) =>
        (long)_localInstances * (source.Near.Length > 0 || _query?.Service.Near.Length > 0 ? PlaceBytes + NearOrder.RowBytes : PlaceBytes);

    private async ValueTask<QueryResult> FailOverAsync(
        QueryResult result, PreparedQuery query, QueryFailover? failover, string token, CancellationToken cancellation)
    {
        return failover is not null && result.Preferred(Wanted(query)) is { } preferred && failover.IsWorthwhile(preferred)
            ? result.After(await failover.RunAsync(preferred, token, limit, consistency, cancellation).ConfigureAwait(false))
            : result;
    }

    public override RowList? Rows(StateRoot root)
    {
        if (_query is not { } query)
            return null;
        QueryResult found = _localInstances > 0 ? QueryExecution.Run(root, Wanted(query), source, limit, Random.Shared) : _result!;
        var rows = RowList.Of(found.Instances, (json, each) =>
            CatalogJson.CheckServiceNode(json, _isForWan ? WanAddresses.Of(each) : each));
        rows.Open = json => WriteHead(json, query);
        rows.Close = json => WriteTail(json, root, query, _result!);
        return rows;
    }

    protected override ReadOutcome Render(StateRoot root, PreparedQuery query, GoJsonWriter json) => Rows(root)!.Render(json);

    private async ValueTask FindAsync(StateRoot visible, PreparedQuery query, ApiRequest request)
    {
        PreparedQuery unsorted = Wanted(query with { Service = query.Service with { Near = "" } });
        QueryResult result = QueryExecution.Run(visible, unsorted, source with { Near = "" }, limit: 0, Random.Shared);
        result = await FailOverAsync(result, query, request.Services.Failover, request.Token, request.Aborted).ConfigureAwait(false);
        (_query, _result, _isForWan) = (query, result, WanAddresses.AreWantedFor(request, result));
        if (result.Datacenter.Length == 0)
            (_result, _localInstances) = (result with { Instances = [] }, result.Instances.Count);
    }

    private static void WriteHead(GoJsonWriter json, PreparedQuery query)
    {
        json.BeginObject();
        json.Member("Service"u8, query.Service.Name);
        json.Name("Nodes"u8);
        json.BeginArray();
    }

    private void WriteTail(GoJsonWriter json, StateRoot root, PreparedQuery query, QueryResult result)
    {
        json.EndArray();
        json.Name("DNS"u8);
        QueryJson.WriteDns(json, query);
        json.Member("Datacenter"u8, result.DatacenterOr(datacenter));
        json.Member("PeerName"u8, result.Peer);
        json.Member("Failovers"u8, result.Failovers);
        AnswerMetadata.Write(json, IndexOf(root), AnswerMetadata.NameOf(consistency), root.Viewer is { HasHidden: true });
        json.EndObject();
    }

    private PreparedQuery Wanted(PreparedQuery query) => connect ? query with { Service = query.Service with { Connect = true } } : query;
}
