using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.RegularExpressions;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Filtering;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Selecting;
using Praetor.Runtime.Consensus;

namespace Praetor.Api.Http.Watch;

/// <summary>What a stream tells of. Made per request.</summary>
internal abstract class WatchTarget
{
    /// <summary>What it waits for.</summary>
    public abstract WatchableQuery Read { get; }

    /// <summary>Refuses callers who may not watch this at all.</summary>
    /// <exception cref="Core.Acl.PermissionDeniedException">The caller lacks a right.</exception>
    public abstract ValueTask AuthorizeAsync(ApiRequest request, StateRoot root);

    /// <inheritdoc cref="IReadState.Hold"/>
    public virtual HeldState Hold(ApiRequest request, StateRoot root) => new(root);

    /// <summary>Sends one event with all that the caller may read.</summary>
    public async ValueTask SendStateAsync(WatchEvents events, StateRoot root, string kind) =>
        await events.TrySendAsync(Read.IndexOf(root), kind, async () =>
        {
            await WriteStateAsync(events, root).ConfigureAwait(false);
            return true;
        }).ConfigureAwait(false);

    /// <summary>Writes the data of such an event.</summary>
    protected abstract ValueTask WriteStateAsync(WatchEvents events, StateRoot root);

    /// <summary>Sends what changed after an index; false if that is not known.</summary>
    public abstract ValueTask<bool> TryWriteChangesAsync(WatchEvents events, StateRoot root, long after);

    /// <summary>Reads the target of a request: the types and parameters are those of Consul's watches (config, watches).</summary>
    public static bool TryRead(ApiRequest request, [NotNullWhen(true)] out WatchTarget? target, out Refusal refusal)
    {
        target = null;
        refusal = default;
        string type = request.Query.Get("type");
        switch (type)
        {
            case "key" when Has(request, "key", out string key, out refusal):
                target = new KvWatchTarget(new Kv.KvEntryRead(Encoding.UTF8.GetBytes(key)), Encoding.UTF8.GetBytes(key), isPrefix: false);
                return true;
            case "keyprefix" when Has(request, "prefix", out string prefix, out refusal):
                target = new KvWatchTarget(new Kv.KvPrefixRead(Encoding.UTF8.GetBytes(prefix)), Encoding.UTF8.GetBytes(prefix), isPrefix: true);
                return true;
            case "service" when Has(request, "service", out string service, out refusal):
                return TryReadService(request, service, out target, out refusal);
            case "services":
                return TryMake(request, CatalogSelectors.ServiceNode, filter => new ServiceNamesQuery(request.Query, filter, ShareKeys.Of("watch/services", request.Query)), out target, out refusal);
            case "nodes":
                return TryMake(request, CatalogSelectors.Node, filter => new NodeListQuery(NodeMetaFilter.Read(request.Query), filter, ShareKeys.Of("watch/nodes", request.Query)), out target, out refusal);
            case "checks":
                return TryReadChecks(request, out target, out refusal);
            case "key" or "keyprefix" or "service":
                return false;
            default:
                refusal = new Refusal(400, type.Length == 0 ? "Watch type not specified" : $"Unsupported watch type: {type}");
                return false;
        }
    }

    /// <summary>Returns path and query of the read with the same rows as a watch; null for an unknown type.</summary>
    public static string? ReadOf(QueryParameters query)
    {
        string type = query.Get("type");
        (string? path, string name) = type switch
        {
            "key" => ("/v1/kv/", "key"),
            "keyprefix" => ("/v1/kv/", "prefix"),
            "service" => ("/v1/health/service/", "service"),
            "checks" => query.HasValue("service") ? ("/v1/health/checks/", "service") : ("/v1/health/state/", "state"),
            "services" => ("/v1/catalog/services", ""),
            "nodes" => ("/v1/catalog/nodes", ""),
            _ => ((string?)null, ""),
        };
        var read = new StringBuilder($"{path}{Uri.EscapeDataString(query.Get(name))}?{(type == "keyprefix" ? "recurse" : "")}");
        for (int i = 0; i < query.Count; i++)
        {
            (string given, string value) = query.At(i);
            if (given != "type" && given != name)
                read.Append('&').Append(given == "passingonly" ? "passing" : Uri.EscapeDataString(given))
                    .Append('=').Append(Uri.EscapeDataString(value));
        }

        // A watch ignores the parameters that make a list of a key.
        return path is null || (type == "key" && (query.Has("recurse") || query.Has("keys"))) ? null : read.ToString();
    }

    private static bool TryReadService(ApiRequest request, string service, [NotNullWhen(true)] out WatchTarget? target, out Refusal refusal) =>
        TryMake(request, CatalogSelectors.CheckServiceNode, filter => new InstancesQuery(service, CatalogJson.CheckServiceNode,
            new InstanceSelection(request.Query.All("tag"), NodeMetaFilter.Read(request.Query), RowSelection.Of(filter),
                onlyPassing: request.Query.Get("passingonly") is "true" or "1" || request.Query.Has("passing")),
            ShareKeys.Of("watch/service", request.Query.Get("passingonly"), request.Query))
        { Source = InstanceSource.Service, WithChecks = true }, out target, out refusal);

    private static bool TryReadChecks(ApiRequest request, [NotNullWhen(true)] out WatchTarget? target, out Refusal refusal)
    {
        string service = request.Query.Get("service");
        string state = request.Query.Get("state");
        if (service.Length > 0 && state.Length > 0)
        {
            target = null;
            refusal = new Refusal(400, "Cannot specify service and state");
            return false;
        }

        NodeMetaFilter meta = NodeMetaFilter.Read(request.Query);
        string share = ShareKeys.Of("watch/checks", state, request.Query);
        return TryMake<CheckRecord>(request, CatalogSelectors.HealthCheck,
            filter => service.Length > 0 ? new ServiceChecksQuery(service, meta, filter, share) : new StateChecksQuery(state.Length > 0 ? state : "any", meta, filter, share), out target, out refusal);
    }

    private static bool TryMake<T>(ApiRequest request, SelectorSchema<T> selectors, Func<Filter<T>, BlockingQuery> make, [NotNullWhen(true)] out WatchTarget? target, out Refusal refusal)
    {
        bool compiles = RowFilters.TryRead(request.Query, selectors, out Filter<T>? filter, out refusal);
        target = compiles ? new ListWatchTarget(ImportedQuery.IfWanted(request, make(filter!))) : null;
        return compiles;
    }

    private static bool Has(ApiRequest request, string name, out string value, out Refusal refusal)
    {
        value = request.Query.Get(name);
        refusal = request.Query.Has(name) ? default : new Refusal(400, $"Must specify a single {name} to watch");
        return refusal.Text is null;
    }
}

/// <summary>A list of the catalog: each event carries all of it, as the endpoint of the same name gives it. A client that is slow misses what lies between, never the last.</summary>
internal sealed class ListWatchTarget(BlockingQuery query) : WatchTarget
{
    public override WatchableQuery Read => query;

    public override async ValueTask AuthorizeAsync(ApiRequest request, StateRoot root) => await query.VisibleAsync(root, request).ConfigureAwait(false);

    protected override async ValueTask WriteStateAsync(WatchEvents events, StateRoot root)
    {
        root = await query.VisibleAsync(root, events.Request).ConfigureAwait(false);
        RenderTurns turns = query.TurnsOf(events.Request);
        if (turns.AreTaken && RenderedAnswer.ReadyOf(query, root, events.Request) is not null)
            await RenderAsync(events, root).ConfigureAwait(false);
        else
            await turns.RunAsync(events.Request, () => RenderAsync(events, root)).ConfigureAwait(false);
    }

    private async ValueTask RenderAsync(WatchEvents events, StateRoot root)
    {
        RenderedAnswer answer;
        try
        {
            answer = RenderedAnswer.Of(query, root, events.Request, out _, out _);
        }
        catch (RegexMatchTimeoutException)
        {
            answer = await RenderedAnswer.InTurnAsync(query, root, events.Request).ConfigureAwait(false);
        }

        if (answer.Outcome != ReadOutcome.TooLong)
        {
            events.SetData(answer.Body);
            return;
        }

        var list = new LongList(events.Request, query, root);
        await list.PrepareAsync().ConfigureAwait(false);
        events.SetList(list);
    }

    public override async ValueTask<bool> TryWriteChangesAsync(WatchEvents events, StateRoot root, long after)
    {
        await SendStateAsync(events, root, "change").ConfigureAwait(false);
        return true;
    }
}
