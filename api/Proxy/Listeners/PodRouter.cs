using System.Net;
using Praetor.Api.Proxy.Clusters;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Pods;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>Carries out what <see cref="PodRoutes"/> decide for the listener of a transparent pod (kubernetes 6.4). Thread-safe.</summary>
internal sealed class PodRouter
{
    private readonly Entrance _byRoutes;
    private readonly Dictionary<string, Entrance> _byServicePort = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Cluster> _byServerName = new(StringComparer.Ordinal);
    private readonly PlanParts _parts;
    private readonly ProxyPlan _layout;
    private readonly Cluster _pods;
    private readonly Cluster? _plain;
    private readonly Cluster? _own;

    private PodRouter(Entrance byRoutes, Cluster pods, Entrance[] entrances, PlanParts parts)
    {
        _byRoutes = byRoutes;
        _pods = pods;
        _parts = parts;
        _layout = parts.Plan with { Clusters = [] };
        _plain = parts.Cluster(PlanCluster.Passthrough);
        _own = parts.Cluster(PodRoutes.OwnPortsCluster);
        foreach (Entrance entrance in entrances.Where(static each => each.Plan.ServicePort.Length > 0))
            _byServicePort[entrance.Plan.ServicePort] = entrance;
        // The name of a cluster ends with its server name. The shortest one is that of plain calls to the service.
        foreach (PlanCluster plan in parts.Plan.Clusters.Where(static each => each.Members.Count == 0).OrderBy(each => each.Name.Length))
        {
            if (parts.Cluster(plan.Name) is { } cluster)
                _byServerName.TryAdd(plan.Name[(plan.Name.LastIndexOf('~') + 1)..], cluster);
        }
    }

    private PodRoutes Routes => new(_parts.Routes, _byRoutes.Plan.Pod!);

    /// <summary>Returns null unless one of the entrances follows routes.</summary>
    public static PodRouter? Of(Entrance[] entrances, PlanParts parts) =>
        Array.Find(entrances, static each => each.Plan.Pod is not null) is { } first && parts.Cluster(first.Plan.Cluster) is { } pods
            ? new PodRouter(first, pods, entrances, parts)
            : null;

    /// <summary>Returns null if routes say nothing of the destination.</summary>
    public Entrance? EntranceFor(IPEndPoint? destination)
    {
        if (destination is null || Routes.Find(destination) is not { } place)
            return null;
        Entrance? ofService = _byServicePort.GetValueOrDefault(place.ServicePort);
        return ofService is null || (place.HasPolicy && ofService.Plan.YieldsToPolicy) ? _byRoutes : ofService;
    }

    /// <summary>Returns an instance for one session, by the newest routes; null if the call has no way.</summary>
    public Instance? Pick(IPEndPoint destination)
    {
        if (Routes.Choose(destination, Random.Shared.Next()) is not { } hop)
            return null;
        if (hop.Accounts.Count == 0)
            return (hop.IsOwn ? _own : _plain)?.Once(hop.Target);
        // The cluster of the account has its limits and its metrics. Without TLS, it is one that must not be called.
        Cluster[] known = [.. hop.Accounts.Select(ClusterOf).OfType<Cluster>()];
        if (_pods.Tls is not { } model || Array.Exists(known, static cluster => cluster.Tls is null))
            return null;
        return (known is [var only] ? only : _pods).Once(hop.Target, model.For(plan => hop.TlsFrom(plan, _layout)));
    }

    private Cluster? ClusterOf(string account) => _byServerName.GetValueOrDefault(PodHop.ServerNameOf(account, _layout));
}
