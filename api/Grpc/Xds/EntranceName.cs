using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Xds;

/// <summary>What Envoy calls the parts of an entrance (dataplane 4). Dashboards depend on these names.</summary>
/// <param name="Stats">The prefix of its metrics.</param>
/// <param name="Routes">The name of its routes.</param>
/// <param name="IsInline">True if the routes are a part of the listener. Others change without a connection being drained.</param>
internal sealed record EntranceName(string Stats, string Routes = "", bool IsInline = false)
{
    public const string Public = "public_listener";

    private const string Outbound = "outbound_listener";

    public static EntranceName Of(Translation work, PlanListener listener, PlanEntrance entrance)
    {
        EntranceName name = work.Plan.Kind switch
        {
            ServiceKinds.ConnectProxy => listener.IsInbound ? Inbound(listener, entrance) : OfCall(work, listener, entrance),
            ServiceKinds.MeshGateway => OfMeshGateway(work.Plan, listener, entrance),
            ServiceKinds.TerminatingGateway =>
                new(Upstream(work.Plan, entrance.Tls!.Certificate.Split('/', 2)[^1]), entrance.ServerNames[0]),
            _ when entrance.Hosts is null => new(Upstream(work.Plan, listener.Id)),
            _ when entrance.ServerNames is [string host, ..] => OfName(listener, entrance.Service is "" ? host : entrance.Service),
            _ => new($"ingress_upstream_{listener.Port}", $"{listener.Port}"),
        };
        return name with { Stats = name.Stats.Replace(':', '_') };
    }

    private static EntranceName OfName(PlanListener listener, string name) =>
        new($"ingress_upstream_{listener.Port}_{name}", $"{listener.Port}_{name}");

    private static EntranceName Inbound(PlanListener listener, PlanEntrance entrance)
    {
        string name = listener.Id != Public
            ? $"{listener.Id.Replace("exposed_path_", "exposed_path_filter_", StringComparison.Ordinal)}_{listener.Port}"
            : entrance.Tls is null ? $"permissive_{Public}"
            : Public;
        return new(name, name, IsInline: true);
    }

    private static EntranceName OfCall(Translation work, PlanListener listener, PlanEntrance entrance)
    {
        ProxyPlan plan = work.Plan;
        if (listener is not { Id: Outbound, IsTransparent: true })
            return new(Upstream(plan, WithoutPort(listener.Id)), listener.Id);
        if (entrance is { DestinationPort: > 0, Hosts: not null })
        {
            string routes = $"destination.{entrance.DestinationPort}.~http.default.{plan.Datacenter}.internal.{plan.TrustDomain}";
            return new($"upstream.{routes}", routes);
        }

        if (entrance.Cluster.Split(PlanCluster.DirectPrefix) is ["", string direct])
            return new(Upstream(plan, direct.Split(".default.")[0]));
        string first = entrance.Addresses is [string address, ..] ? address : "";
        return work.Envoy.Redirected.FirstOrDefault(each => each.Address == first) is PlanRedirected found
            ? new(Upstream(plan, found.Upstream), found.Upstream)
            : new($"upstream.{entrance.Cluster}", $"{Outbound}_{first}");
    }

    private static EntranceName OfMeshGateway(ProxyPlan plan, PlanListener listener, PlanEntrance entrance)
    {
        if (entrance.ServerNames is not [string name, ..] || entrance.Cluster == name)
            return new($"mesh_gateway_local.{listener.Id}");
        if (name.Split('.') is ["*", "server", _, ..] or ["*", _, "internal", ..])
            return new($"mesh_gateway_remote.{listener.Id}.{name.Replace("*.server.", "*.", StringComparison.Ordinal).Split('.')[1]}");
        string service = name.Split(".default.default.")[0];
        return new($"mesh_gateway_local_peered.{service}.default.default.{plan.Datacenter}", service);
    }

    /// <summary>Calls to all ports of a service count as calls to that service.</summary>
    private static string WithoutPort(string id) => id.Split("?port=") is [string service, string rest]
        ? service + (rest.IndexOf('?', StringComparison.Ordinal) is >= 0 and int next ? rest[next..] : "")
        : id;

    private static string Upstream(ProxyPlan plan, string id) => id.Split("?peer=") is [string imported, string peer]
        ? $"upstream_peered.{imported}.default.{peer}"
        : id.StartsWith("prepared_query:", StringComparison.Ordinal) ? $"upstream.{id}"
        : id.Split("?dc=") is [string service, string datacenter] ? $"upstream.{service}.default.default.{datacenter}"
        : $"upstream.{id}.default.default.{plan.Datacenter}";
}
