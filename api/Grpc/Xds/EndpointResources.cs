using System.Text.Json.Nodes;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates the endpoints of one cluster, from that cluster alone (dataplane 5.6). Pure.</summary>
internal static class EndpointResources
{
    private static readonly Func<PlanEndpoint, bool> s_hasHostName = HasHostName;

    /// <summary>
    /// True if the endpoints of a cluster with instances are a resource of their own. Others are a part of the cluster, as host names
    /// are: if this is so before or after a change, the whole setup must be translated again.
    /// </summary>
    public static bool AreDiscovered(string cluster, IReadOnlyList<PlanEndpoint> endpoints) =>
        !IsLocal(cluster) && !(endpoints is EndpointSet shared ? shared.Has(s_hasHostName) : endpoints.Any(HasHostName));

    /// <summary>True for the clusters that lead to a sidecar's own service. The names of all others have dots.</summary>
    public static bool IsLocal(string cluster) => !cluster.Contains('.', StringComparison.Ordinal);

    public static bool HasHostName(PlanEndpoint endpoint) =>
        endpoint is { Port: > 0, Address.Length: > 0 } && Addresses.Ip(endpoint.Address) is null;

    /// <summary>Endpoints that Envoy cannot connect to are left out: it would refuse all others with them.</summary>
    public static JsonObject Assignment(string cluster, IEnumerable<PlanEndpoint> endpoints, string secondAddress = "") => Message(
        ("clusterName", cluster),
        ("endpoints", Repeated(Message(
            ("lbEndpoints", Repeated(Offered(cluster, endpoints).Select(each => Endpoint(each, secondAddress))))))));

    /// <summary>Envoy fails over in part as soon as it knows of unhealthy instances. A failover is for when none is left.</summary>
    private static IEnumerable<PlanEndpoint> Offered(string cluster, IEnumerable<PlanEndpoint> all) =>
        cluster.StartsWith(PlanCluster.MemberPrefix, StringComparison.Ordinal) && all.Any(static each => each.IsHealthy)
            ? all.Where(static each => each.IsHealthy)
            : all;

    private static JsonObject? Endpoint(PlanEndpoint endpoint, string second) => AddressOf(endpoint) is not { } address ? null : Message(
        ("endpoint", Message(("address", address), ("additionalAddresses", Addresses.Additional(second, endpoint.Port)))),
        ("healthStatus", endpoint.IsHealthy ? "HEALTHY" : "UNHEALTHY"),
        ("loadBalancingWeight", Math.Max(1, endpoint.Weight)));

    // An instance of another datacenter that lacks a port is unhealthy, and must not be taken for a socket of this machine.
    private static JsonObject? AddressOf(PlanEndpoint endpoint) => endpoint switch
    {
        { Address: "" } or { Port: < 0 or > ushort.MaxValue } => null,
        _ when endpoint.Port > 0 || Addresses.Ip(endpoint.Address) is not null => Addresses.Socket(endpoint.Address, endpoint.Port),
        _ => endpoint.IsHealthy && Addresses.IsPath(endpoint.Address) ? Addresses.Pipe(endpoint.Address) : null,
    };
}
