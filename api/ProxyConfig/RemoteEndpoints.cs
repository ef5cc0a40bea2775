using Praetor.Api.MeshTopics;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State.Catalog;
using Praetor.Core.Subscriptions;

namespace Praetor.Api.ProxyConfig;

/// <summary>
/// Subscribes to the endpoints that the local servers cannot put into a config: results of prepared queries, and instances in remote
/// datacenters (dataplane 5.6, 6.2). A <see cref="FarSupply"/> decides what the proxy gets of them.
/// </summary>
internal sealed class RemoteEndpoints(SubscriptionGroup inputs)
{
    private readonly FarSupply _supply = new();

    /// <summary>Returns the clusters of a plan with their endpoints.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="inUse">Its endpoints stay while no others are known. Optional.</param>
    /// <param name="isPlanCurrent">False while the plan's source fails.</param>
    public PlanCluster[] Complete(ProxyPlan plan, ProxyPlan? inUse, bool isPlanCurrent)
    {
        var seen = new FarEvent(plan, [.. plan.Clusters.Select(cluster => ReportOf(cluster, plan))], inUse)
        {
            IsPlanCurrent = isPlanCurrent,
            WallMs = inputs.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        PlanCluster[] clusters = _supply.Step(seen, inputs.Alarm.NowMs);
        inputs.WakeAt(_supply.WakeAtMs);
        return clusters;
    }

    private static FoundInstances? InstancesOf(SubscriptionState<FoundInstances> state) =>
        state.Match(unknown: null, current: static found => found, stale: static found => found, refused: FoundInstances.None);

    private FarReport? ReportOf(PlanCluster cluster, ProxyPlan plan)
    {
        if (cluster.Query.Length > 0)
            return OfQuery(cluster, plan);
        return cluster.Remote is { } remote ? OfRemote(remote) : null;
    }

    private FarReport OfQuery(PlanCluster cluster, ProxyPlan plan)
    {
        SubscriptionState<FoundInstances> result = inputs.Get($"prepared query {cluster.Query}",
            FoundInstances.OfQuery(cluster.Query, plan.TrustDomain, plan.Datacenter, cluster.Remote?.Datacenter ?? ""));
        FoundInstances? found = InstancesOf(result);
        return new FarReport(FarReport.ContactOf(result), found?.Endpoints) { Identities = found?.Identities ?? [] };
    }

    private FarReport OfRemote(PlanRemote remote)
    {
        // Terminating gateways lead to all subsets.
        string filter = remote.Subset is { Filter.Length: > 0 } subset
            ? $"Service.Kind == \"{ServiceKinds.TerminatingGateway}\" or ({subset.Filter})"
            : "";
        SubscriptionState<FoundInstances> instances =
            Health(new(remote.Service, remote.Datacenter, filter, remote.Subset?.OnlyPassing == true, InMesh: true));
        return new FarReport(FarReport.ContactOf(instances), InstancesOf(instances)?.Endpoints)
        {
            Gateways = remote.GatewayMode == "remote" ? GatewaysOf(remote.Datacenter) : null,
        };
    }

    private PlanEndpoint[]? GatewaysOf(string datacenter)
    {
        string[]? names = inputs.Get($"mesh gateways of {datacenter}", ProxyTopics.MeshGateways(datacenter))
            .Match(unknown: null, current: static names => names, stale: static names => names, refused: null);
        if (names is null)
            return null;
        string filter = $"Service.Kind == \"{ServiceKinds.MeshGateway}\"";
        FoundInstances?[] found = [.. names.Select(name => InstancesOf(Health(new(name, datacenter, filter, OnlyPassing: false))))];
        return found.Any(static each => each is null) ? null : [.. found.SelectMany(static each => each!.Endpoints)];
    }

    private SubscriptionState<FoundInstances> Health(WantedInstances wanted) => inputs.Get(
        $"instances of {wanted.Service} in {wanted.Datacenter}",
        wanted.TopicOf(SubscriptionPolicy.Instances, static all => new FoundInstances(all, [])));
}
