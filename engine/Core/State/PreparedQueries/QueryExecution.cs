using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.State.PreparedQueries;

/// <summary>The client of a query, for sorting by round-trip time.</summary>
/// <param name="Agent">Node name of the agent that received the request: <c>_agent</c>.</param>
/// <param name="Address">Address of the client: <c>_ip</c>; null if unknown.</param>
/// <param name="Near">Node to sort from, in place of the query's own. Optional.</param>
public readonly record struct QuerySource(string Agent, IPAddress? Address, string Near = "");

/// <summary>Result of a query.</summary>
/// <param name="Instances">The instances, in order. Local ones are decoded at each access, and pin their catalog.</param>
/// <param name="Failovers">Number of other places that were tried.</param>
public sealed record QueryResult(IReadOnlyList<ServiceInstance> Instances, int Failovers)
{
    /// <summary>The datacenter that answered, if it is another one.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>The peer whose imports answered. Optional.</summary>
    public string Peer { get; init; } = "";

    /// <summary>True if DNS failover found nothing, but a datacenter did not answer in time (datacenters 11.2).</summary>
    public bool IsUncertain { get; init; }

    /// <summary>The datacenter that answered; empty for a peer.</summary>
    public string DatacenterOr(string local) => Peer.Length > 0 ? "" : Texts.FirstOf(Datacenter, local);

    /// <summary>Returns the query with the failover targets that come before this result; null if it needs no failover (datacenters 3).</summary>
    public PreparedQuery? Preferred(PreparedQuery query) => Instances.Count == 0 ? query : Failovers == 0 ? null
        : query with { Service = query.Service with { FailoverTargets = [.. query.Service.FailoverTargets!.TakeWhile(target => target.Peer != Peer)] } };

    /// <summary>Returns the final result.</summary>
    /// <param name="preferred">What other datacenters found for <see cref="Preferred"/>; null if they were not asked.</param>
    public QueryResult After(QueryResult? preferred) =>
        preferred is null ? this : preferred.Instances.Count > 0 || Instances.Count == 0 ? preferred : this with { Failovers = preferred.Failovers + 1 };
}

/// <summary>
/// Executes a prepared query on a root (http-core 9.3): filter, shuffle, sort, limit, failover to peers. Pure except for the random order.
/// </summary>
public static class QueryExecution
{
    private const string FromAgent = "_agent";
    private const string FromAddress = "_ip";
    private const string AddressesKey = "query:addresses";

    /// <summary>The node to sort from comes first if it is among this many instances.</summary>
    private const int LeadWithin = 10;

    /// <summary>Maps addresses to node names.</summary>
    private sealed record NodesByAddress(Dictionary<string, string> Names);

    /// <summary>Executes a query, which must not be a template, or must be rendered.</summary>
    /// <param name="root">The state.</param>
    /// <param name="query">The query.</param>
    /// <param name="source">The client.</param>
    /// <param name="limit">Maximum number of instances; 0 or less for all.</param>
    /// <param name="random">Random numbers for the order.</param>
    public static QueryResult Run(StateRoot root, PreparedQuery query, QuerySource source, int limit, Random random)
    {
        (string peer, int tries) = (query.Service.Peer, 0);
        QueriedInstances found = Find(root.OfPeer(peer), query.Service);
        foreach (FailoverTarget target in query.Service.FailoverTargets ?? [])
        {
            if (found.Count == 0 && target.Peer.Length > 0)
                (found, peer, tries) = (Find(root.OfPeer(target.Peer), query.Service), target.Peer, tries + 1);
        }

        random.Shuffle(CollectionsMarshal.AsSpan(found.Entries));
        if (peer.Length == 0 && NodeOf(root, source, query.Service.Near) is { } node)
            Sort(root, node, found);
        if (limit > 0 && found.Count > limit)
        {
            found.Entries.RemoveRange(limit, found.Count - limit);
            found.Entries.TrimExcess();
        }

        return new QueryResult(found, tries) { Peer = peer };
    }

    private static QueriedInstances Find(StateRoot root, QueriedService wanted)
    {
        ServiceView view = wanted.Connect ? MeshView.Endpoints(root, wanted.Name).View : root.Catalog.Service(wanted.Name);
        TagSelection? tags = wanted.Tags is { Count: > 0 } ? TagSelection.WithNegations(wanted.Tags) : null;
        HashSet<string>? ignored = wanted.IgnoreCheckIds is { Count: > 0 } ? new(wanted.IgnoreCheckIds, StringComparer.Ordinal) : null;
        var found = new QueriedInstances(view);
        foreach ((_, RosterEntry entry) in view.Roster.Entries.Scan([]))
        {
            if (IsHealthy(entry)
                && (wanted.NodeMeta is not { Count: > 0 } || HasAll(wanted.NodeMeta, view.NodeOf(entry).Meta))
                && (wanted.ServiceMeta is not { Count: > 0 } || HasAll(wanted.ServiceMeta, view.ServiceOf(entry).Meta))
                && tags?.Matches(view.ServiceOf(entry).Tags) != false)
                found.Entries.Add(entry);
        }

        return found;

        bool IsHealthy(RosterEntry entry) => (wanted.OnlyPassing ? entry.AllPassing : entry.NotCritical)
            || (ignored is not null && Array.TrueForAll(view.InstanceOf(entry).Checks, IsHarmless));

        bool IsHarmless(CheckRecord check) => ignored!.Contains(check.CheckId)
            || (wanted.OnlyPassing ? check.Status == CheckStatus.Passing : check.Status != CheckStatus.Critical);
    }

    private static bool HasAll(IReadOnlyDictionary<string, string>? wanted, IReadOnlyDictionary<string, string>? meta) =>
        wanted is null || wanted.All(pair => meta is not null && meta.TryGetValue(pair.Key, out string? value) && value == pair.Value);

    /// <summary>Returns the node to sort from, or null.</summary>
    private static string? NodeOf(StateRoot root, QuerySource source, string near) => (source.Near.Length > 0 ? source.Near : near) switch
    {
        "" => null,
        FromAgent => source.Agent,
        FromAddress => source.Address is { } address && ByAddress(root.Catalog).TryGetValue(address.ToString(), out string? name) ? name : null,
        var node => node,
    };

    private static Dictionary<string, string> ByAddress(CatalogTables catalog)
    {
        if (catalog.NodesDerived.Find<NodesByAddress>(AddressesKey) is { } kept)
            return kept.Names;
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (NodeRecord node in catalog.Nodes())
            names.TryAdd(node.Address, node.Name);
        return catalog.NodesDerived.Keep(AddressesKey, new NodesByAddress(names)).Names;
    }

    private static void Sort(StateRoot root, string node, QueriedInstances found)
    {
        List<RosterEntry> entries = found.Entries;
        List<StrongBox<RosterEntry>> shuffled = entries.ConvertAll(static entry => new StrongBox<RosterEntry>(entry));
        entries.Clear();
        foreach (StrongBox<RosterEntry> each in root.Coordinates.FromNode(node, shuffled, each => NameOf(each.Value)))
            entries.Add(each.Value);
        int own = entries.FindIndex(0, Math.Min(entries.Count, LeadWithin), IsOwn);
        if (own <= 0)
            return;
        RosterEntry lead = entries[own];
        entries.RemoveAt(own);
        entries.Insert(0, lead);

        string NameOf(RosterEntry entry) => found.View.NodeOf(entry).Name;

        bool IsOwn(RosterEntry entry) => NameOf(entry).Equals(node, StringComparison.OrdinalIgnoreCase);
    }
}
