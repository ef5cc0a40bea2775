using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed;

/// <summary>Fills in the endpoints that the servers of this datacenter cannot plan: results of prepared queries, and instances in other datacenters (dataplane 5.6, 6.2).</summary>
internal sealed class FarEndpoints(FollowedInputs inputs, Followers follow)
{
    private static readonly TimeSpan s_queryInterval = TimeSpan.FromSeconds(5);

    /// <summary>True for the clusters that are filled in here.</summary>
    public static bool IsFar(PlanCluster cluster) => cluster.Query.Length > 0 || cluster.Remote is not null;

    /// <summary>Returns the clusters with their endpoints. While these are unknown, those of the plan in use stay.</summary>
    public PlanCluster[] Complete(ProxyPlan plan, ProxyPlan? inUse)
    {
        ILookup<string, PlanCluster>? before = null;
        PlanCluster AsBefore(PlanCluster cluster) =>
            (before ??= (inUse?.Clusters ?? []).ToLookup(static old => old.Name))[cluster.Name].FirstOrDefault() is { } old
                ? With(cluster, new FoundInstances(old.Endpoints, old.Tls?.Identities ?? []))
                : cluster;

        return [.. plan.Clusters.Select(cluster => Find(cluster, plan) ?? AsBefore(cluster))];
    }

    private PlanCluster? Find(PlanCluster cluster, ProxyPlan plan) =>
        cluster.Query.Length > 0 ? OfQuery(cluster, plan) : cluster.Remote is { } remote ? OfRemote(cluster, remote) : cluster;

    private static PlanCluster With(PlanCluster cluster, FoundInstances found) =>
        cluster with { Endpoints = found.Endpoints, Tls = cluster is { Query.Length: > 0, Tls: { } tls } ? tls with { Identities = found.Identities } : cluster.Tls };

    private static FoundInstances? InstancesOf(Followed<FoundInstances> input) => input.IsRefused ? FoundInstances.None : input.Value;

    private PlanCluster? OfQuery(PlanCluster cluster, ProxyPlan plan)
    {
        var query = new WantedQuery(cluster.Query, plan.TrustDomain, plan.Datacenter, cluster.Remote?.Datacenter ?? "");
        Followed<FoundInstances> result = inputs.Get($"prepared query {query.Name}", $"{query.Name}\0{query.Far}\0{query.TrustDomain}",
            follow.Polled(query, query.Read, s_queryInterval));
        return InstancesOf(result) is { } found ? With(cluster, found) : null;
    }

    private PlanCluster? OfRemote(PlanCluster cluster, PlanRemote remote)
    {
        // Terminating gateways lead to all subsets.
        string filter = remote.Subset is { Filter.Length: > 0 } subset ? $"Service.Kind == \"{ServiceKinds.TerminatingGateway}\" or ({subset.Filter})" : "";
        IReadOnlyList<PlanEndpoint>? instances =
            Health(new(remote.Service, remote.Datacenter, filter, remote.Subset?.OnlyPassing == true, InMesh: true));
        IReadOnlyList<PlanEndpoint>? endpoints = remote.GatewayMode switch
        {
            "local" => cluster.Endpoints,
            "remote" => GatewaysOf(remote.Datacenter),
            _ => instances,
        };
        // Gateways are only as healthy as the service behind them, or no failover would pass them.
        bool isDown = instances?.Any(static instance => instance.IsHealthy) == false;
        return endpoints is null ? null : cluster with { Endpoints = isDown ? [.. endpoints.Select(static endpoint => endpoint with { IsHealthy = false })] : endpoints };
    }

    private PlanEndpoint[]? GatewaysOf(string datacenter)
    {
        string target = new ApiQuery("/v1/catalog/services").With("dc", datacenter).With("filter", $"ServiceKind == \"{ServiceKinds.MeshGateway}\"").ToString();
        var request = new DatacenterRequest("GET", target) { Datacenter = datacenter };
        if (inputs.Get($"mesh gateways of {datacenter}", target, follow.Blocking(request, ReadNames)).Value is not { } names)
            return null;
        IReadOnlyList<PlanEndpoint>?[] found =
            [.. names.Select(name => Health(new(name, datacenter, $"Service.Kind == \"{ServiceKinds.MeshGateway}\"", OnlyPassing: false)))];
        return found.Any(static each => each is null) ? null : [.. found.SelectMany(static each => each!)];
    }

    private IReadOnlyList<PlanEndpoint>? Health(WantedInstances wanted) => InstancesOf(inputs.Get(
        $"instances of {wanted.Service} in {wanted.Datacenter}",
        wanted.ToString(),
        wanted.Follow(follow, static all => new FoundInstances(all, []))))?.Endpoints;

    private static string[] ReadNames(ReadOnlyMemory<byte> answer)
    {
        using var json = JsonDocument.Parse(answer);
        return [.. json.RootElement.Members().Select(static member => member.Name)];
    }
}
