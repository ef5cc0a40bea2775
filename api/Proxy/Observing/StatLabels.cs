using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Proxy.Observing;

/// <summary>The labels that Consul lets Envoy cut out of its names (dataplane 3), which the web UI asks for (ui 5). Names and values in turn.</summary>
internal static class StatLabels
{
    public static StatGroup Of(ProxyPlan plan, string cluster)
    {
        Target target = TargetOf(cluster);
        return GroupOf(plan, $"cluster.{cluster}",
            ["envoy_cluster_name", cluster, .. target.Labels("consul_destination"), "consul_destination_service_subset", target.Subset]);
    }

    public static StatGroup Of(ProxyPlan plan, PlanListener listener, PlanEntrance entrance)
    {
        (string kind, string prefix) = entrance.Hosts is null ? ("tcp", "envoy_tcp_prefix") : ("http", "envoy_http_conn_manager_prefix");
        string name = plan.Kind is "ingress-gateway" or "api-gateway" ? $"ingress_upstream_{listener.Port}" : listener.Id;
        if (listener.IsInbound)
            return GroupOf(plan, $"{kind}.{name}", [prefix, name]);
        // The last route is the one for all other requests, and leads to the service itself.
        Target target = TargetOf(entrance.Hosts is [{ Routes: [.., { Shares: [var share, ..] }] }] ? share.Cluster : entrance.Cluster);
        if (!listener.IsTransparent)
            target = target with { Service = listener.Id.Split('?')[0] };
        string called = target.Service.Length == 0 ? "" : target.Peer.Length > 0 ? $"_peered.{target.Service}.default.{target.Peer}"
            : $".{target.Service}.default.default.{target.Datacenter}";
        return GroupOf(plan, $"{kind}.upstream{called}", [.. target.Labels("consul_upstream"), prefix, "upstream"]);
    }

    private static StatGroup GroupOf(ProxyPlan plan, string scope, string[] labels) => new(
        ["consul_source_service", plan.Service, .. labels, "consul_source_datacenter", plan.Datacenter,
            "consul_source_namespace", "default", "consul_source_partition", "default", "local_cluster", plan.Service], scope);

    /// <summary>Takes the name of a cluster apart (dataplane 4).</summary>
    private static Target TargetOf(string cluster) => cluster[(cluster.LastIndexOf('~') + 1)..].Split('.') switch
    {
        [.. var before, var service, "default", var datacenter, "internal" or "query", _, _] => new(service, before is [var subset] ? subset : "", datacenter, ""),
        [var service, "default", .., var peer, "external", _, _] => new(service, "", "", peer),
        _ => new("", "", "", ""),
    };

    private sealed record Target(string Service, string Subset, string Datacenter, string Peer)
    {
        public string[] Labels(string prefix) =>
            [$"{prefix}_service", Service, $"{prefix}_datacenter", Datacenter, $"{prefix}_peer", Peer, $"{prefix}_namespace", Service.Length > 0 ? "default" : ""];
    }
}
