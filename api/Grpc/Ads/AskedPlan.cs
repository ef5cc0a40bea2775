using Grpc.Core;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Api.Grpc.Ads;

/// <summary>A plan on a client agent, which asks the servers for its changes (mesh 14).</summary>
internal sealed class AskedPlan(Follower follow, TimeProvider time, Action changed) : IPlanSupply
{
    private static readonly Dictionary<string, ProxyCertificate> s_none = [];

    private readonly FollowedInputs _inputs = new(time, changed);
    private Followed _seen = Followed.Pending;

    /// <summary>The catalog gets a new registration a moment after the agent. That is no failure.</summary>
    public ProxyProblem? Failure => _seen is { Value: null, Failure.Status: 404 } ? null : _seen.ProblemOf("plan", ProblemKind.Plan);

    /// <exception cref="RpcException">The token is refused, or the server cannot plan for Envoy.</exception>
    public ProxyPlan? Whole()
    {
        _inputs.BeginRound();
        _seen = _inputs.Get("plan", "plan", follow);
        if (_seen.Failure is { Status: 403 } refusal)
            throw EnvoyStatus.Aborted(new PermissionDeniedException(refusal.Text));
        // Older servers ignore the parameter. Their plan lacks overrides and extensions, and may have its listeners closed.
        if (_seen.Value is ProxyPlan { Envoy: null })
            throw EnvoyStatus.NotBuilt("a server of an older release has made the plan; Envoy needs all servers upgraded");
        return (ProxyPlan?)_seen.Value;
    }

    public IReadOnlyList<(string Cluster, EndpointSet Set)>? Changes()
    {
        (var before, ProxyProblem? failure) = ((ProxyPlan?)_seen.Value, Failure);
        ProxyPlan? plan = Whole();
        if (failure != Failure)
            return null;
        if (ReferenceEquals(plan, before))
            return [];
        if (before is null || SetupDifference.EndpointsOnly(new(before, [], s_none), new(plan!, [], s_none)) is not { } clusters)
            return null;
        List<(string, EndpointSet)> sets = new(clusters.Count);
        foreach (PlanCluster cluster in clusters)
            sets.Add((cluster.Name, EndpointSet.Of(cluster.Endpoints)));
        return sets;
    }

    public ValueTask DisposeAsync() => _inputs.DisposeAsync();
}
