using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.ProxyConfig;

/// <summary>
/// Turns the clients that spoke no HTTP at a listener into failed calls to the cluster behind it. For one caller at a time.
/// </summary>
internal sealed class MismatchedCalls
{
    private IReadOnlyList<ListenerStatus>? _before;
    private string _problem = "";
    private int _quiet;

    /// <summary>Those that belong to no single cluster, for as long as failed calls would count.</summary>
    public IEnumerable<ProxyProblem> Problems => _problem.Length > 0 ? [new(_problem, ProblemKind.Protocol)] : [];

    /// <summary>Gives the trends what was counted since the last look.</summary>
    public void Look(IReadOnlyList<ListenerStatus> listeners, ProxyPlan? plan, Dictionary<string, CallTrend> trends)
    {
        (IReadOnlyList<ListenerStatus>? before, _before) = (_before, listeners);
        if (++_quiet >= CallTrend.QuietLooks)
            _problem = "";
        // Clients from outside the mesh must not make a gateway count as failing.
        if (before is null || plan is null or { Kind: ServiceKinds.ApiGateway or ServiceKinds.IngressGateway })
            return;
        foreach (ListenerStatus listener in listeners.Where(static each => each.Mismatches > 0))
        {
            long added = listener.Mismatches - (before.FirstOrDefault(each => each.Name == listener.Name)?.Mismatches ?? 0);
            List<PlanWay> ways = added <= 0 ? [] : PlanWay.All(plan).FindAll(way =>
                way.Route is not null && listener.Name.StartsWith($"{way.Listener.Id}:", StringComparison.Ordinal));
            if (ways.Count == 0)
                continue;
            // The last route is the one for all other requests.
            PlanWay main = ways.Find(way => ReferenceEquals(way.Route, ways[^1].Route))!;
            if (ways.TrueForAll(way => ReferenceEquals(way.Entrance, main.Entrance)))
                trends.GetValueOrDefault(main.Cluster.Name)?.AddMismatches(added, listener.Mismatch);
            else
                (_problem, _quiet) = ($"protocol mismatch at {listener.Name}: {listener.Mismatch}", 0);
        }
    }
}
