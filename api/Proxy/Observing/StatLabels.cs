using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Proxy.Observing;

/// <summary>The labels that Consul lets Envoy cut out of its names (dataplane 3), which the web UI asks for (ui 5). Names and values in turn.</summary>
internal static class StatLabels
{
    public static string[] Of(ProxyPlan plan, string cluster)
    {
        Target target = TargetOf(cluster);
        return WithSource(plan, ["envoy_cluster_name", cluster, .. target.Labels("consul_destination"), "consul_destination_service_subset", target.Subset]);
    }

    public static string[] Of(ProxyPlan plan, PlanListener listener, PlanEntrance entrance)
    {
        string prefix = entrance.Hosts is null ? "envoy_tcp_prefix" : "envoy_http_conn_manager_prefix";
        if (listener.IsInbound)
            return WithSource(plan, [prefix, plan.Kind is "ingress-gateway" or "api-gateway" ? $"ingress_upstream_{listener.Port}" : listener.Id]);
        // The last route is the one for all other requests, and leads to the service itself.
        Target target = TargetOf(entrance.Hosts is [{ Routes: [.., { Shares: [var share, ..] }] }] ? share.Cluster : entrance.Cluster);
        if (!listener.IsTransparent)
            target = target with { Service = listener.Id.Split('?')[0] };
        return WithSource(plan, [.. target.Labels("consul_upstream"), prefix, "upstream"]);
    }

    /// <summary>Puts the labels together again to the start of Envoy's names.</summary>
    public static string ScopeOf(string[] labels)
    {
        string Value(string name) => labels.Chunk(2).FirstOrDefault(pair => pair[0] == name)?[1] ?? "";
        if (Value("envoy_cluster_name") is { Length: > 0 } cluster)
            return $"cluster.{cluster}";
        string scope = Value("envoy_tcp_prefix") is { Length: > 0 } tcp ? $"tcp.{tcp}" : $"http.{Value("envoy_http_conn_manager_prefix")}";
        return Value("consul_upstream_service") is not { Length: > 0 } service ? scope
            : Value("consul_upstream_peer") is { Length: > 0 } peer ? $"{scope}_peered.{service}.default.{peer}"
            : $"{scope}.{service}.default.default.{Value("consul_upstream_datacenter")}";
    }

    private static string[] WithSource(ProxyPlan plan, string[] labels) =>
        ["consul_source_service", plan.Service, .. labels, "consul_source_datacenter", plan.Datacenter, "consul_source_namespace", "default", "consul_source_partition", "default", "local_cluster", plan.Service];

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
