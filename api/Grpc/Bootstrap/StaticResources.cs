using System.Net;
using System.Text.Json.Nodes;
using Praetor.Api.Config;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>The clusters and listeners that Envoy has before it connects to an agent (dataplane 3).</summary>
internal static class StaticResources
{
    public const string AgentCluster = "local_agent";

    private const string CertificateSecret = "prometheus_cert";
    private const string AuthoritySecret = "prometheus_validation_context";

    public static JsonObject Of(BootstrapRequest request, BootstrapSettings settings, Action<string> warn)
    {
        List<AdminListener> listeners = AdminListeners(request, settings, warn);
        List<JsonObject> clusters = [Agent(request), .. settings.Objects("envoy_extra_static_clusters_json")];
        foreach (AdminListener listener in listeners)
        {
            // Users may bring a cluster of that name for listeners of their own, and Envoy refuses a second one.
            if (clusters.Exists(cluster => cluster["name"]?.ToString() == listener.Cluster))
                continue;
            var backend = new IPEndPoint(BootstrapAddresses.Reachable(request.Admin.Address), listener.BackendPort ?? request.Admin.Port);
            clusters.Add(backend.Port > 0
                ? Cluster(listener.Cluster, "5s", Message(("http_protocol_options", Message())), new ListenAddress(backend, null))
                : throw new FormatException($"{listener.Name} needs a port other than 0 in -admin-bind"));
        }

        return Message(
            ("clusters", Repeated(clusters)),
            ("listeners", Repeated([.. settings.Objects("envoy_extra_static_listeners_json"), .. listeners.Select(Listener)])),
            ("secrets", listeners.Exists(static listener => listener.UsesTls) ? Secrets(request.PrometheusTls!) : null));
    }

    private static List<AdminListener> AdminListeners(BootstrapRequest request, BootstrapSettings settings, Action<string> warn)
    {
        List<AdminListener> listeners = [];
        if (Bound("envoy_prometheus_bind_addr", "envoy_prometheus_metrics") is { } scraped)
        {
            listeners.Add(new AdminListener("envoy_prometheus_metrics_listener", scraped, request.ScrapePath, false, "/stats/prometheus")
            {
                BackendPort = request.PrometheusBackendPort,
                UsesTls = request.PrometheusTls is not null,
            });
        }
        else if (request is not { ScrapePath: BootstrapRequest.DefaultScrapePath, PrometheusBackendPort: null, PrometheusTls: null })
        {
            warn("the -prometheus flags have no effect without envoy_prometheus_bind_addr in Proxy.Config");
        }

        if (Bound("envoy_stats_bind_addr", "envoy_metrics") is { } stats)
            listeners.Add(new AdminListener("envoy_metrics_listener", stats, "/stats", IsPrefix: true, "/stats"));
        if (request.Ready is { } ready)
            listeners.Add(new AdminListener("envoy_ready_listener", ready, "/ready", IsPrefix: false, "/ready"));
        return listeners;

        IPEndPoint? Bound(string key, string name) => settings.Text(key) is not { Length: > 0 } text ? null
            : BootstrapAddresses.Parse(text) ?? throw new FormatException($"invalid {name} bind address: {key} must be ip:port");
    }

    private static JsonObject Agent(BootstrapRequest request) => Cluster(AgentCluster, "1s", PingedHttp2(), request.Agent).With(
        ("transport_socket", request.CaPem is not { } pem ? null : Tls("Upstream", Message(
            // As a client, Envoy would stop at TLS 1.2, which an agent may refuse.
            ("tls_params", Message(("tls_maximum_protocol_version", "TLSv1_3"))),
            ("alpn_protocols", Strings(["h2"])),
            ("validation_context", Message(("trusted_ca", Message(("inline_string", pem)))))))));

    /// <summary>Envoy sends nothing on an idle stream, so without pings it would never notice a connection that is lost.</summary>
    private static JsonObject PingedHttp2() =>
        Message(("http2_protocol_options", Message(("connection_keepalive", Message(("interval", "30s"), ("timeout", "20s"))))));

    /// <summary>The mixed spelling is Consul's, on which scripts may rely. Envoy reads both.</summary>
    private static JsonObject Cluster(string name, string timeout, JsonObject protocol, ListenAddress address)
    {
        const string Options = "upstreams.http.v3.HttpProtocolOptions";
        JsonObject endpoint = Message(("endpoint", Message(("address", BootstrapAddresses.SocketOrPipe(address)))));
        return Message(("name", name), ("connect_timeout", timeout), ("type", "STATIC"),
            ("typed_extension_protocol_options", Message(
                ($"envoy.extensions.{Options}", Typed(Options, ("explicit_http_config", protocol))))),
            ("loadAssignment", Message(("clusterName", name), ("endpoints", Repeated(Message(("lbEndpoints", Repeated(endpoint))))))));
    }

    private static JsonObject Listener(AdminListener listener)
    {
        JsonArray? routes = Repeated(
            Message(("match", Message((listener.IsPrefix ? "prefix" : "path", listener.Path))),
                ("route", Message(("cluster", listener.Cluster), ("prefix_rewrite", listener.AdminPath)))),
            Message(("match", Message(("prefix", "/"))), ("direct_response", Message(("status", 404)))));
        JsonObject manager = Typed("filters.network.http_connection_manager.v3.HttpConnectionManager",
            ("stat_prefix", listener.Name[..listener.Name.LastIndexOf('_')]),
            ("codec_type", "HTTP1"),
            // Otherwise /stats/../config_dump would match the prefix, and reach the admin interface.
            ("normalize_path", true),
            ("route_config", Message(("name", "self_admin_route"),
                ("virtual_hosts", Repeated(Message(("name", "self_admin"), ("domains", Strings(["*"])), ("routes", routes)))))),
            ("http_filters", Repeated(Named("envoy.filters.http.router", Typed("filters.http.router.v3.Router")))));
        JsonObject chain = Message(
            ("filters", Repeated(Named("envoy.filters.network.http_connection_manager", manager))),
            ("transport_socket", !listener.UsesTls ? null : Tls("Downstream", Message(
                ("tls_certificate_sds_secret_configs", Repeated(Message(("name", CertificateSecret)))),
                ("validation_context_sds_secret_config", Message(("name", AuthoritySecret)))))));
        return Message(
            ("name", listener.Name), ("address", BootstrapAddresses.Socket(listener.Address)), ("filter_chains", Repeated(chain)));
    }

    private static JsonObject Tls(string side, JsonObject context) =>
        Message(("name", "tls"), ("typed_config", Typed($"transport_sockets.tls.v3.{side}TlsContext", ("common_tls_context", context))));

    private static JsonArray? Secrets(PrometheusTls tls) => Repeated(
        Message(("name", CertificateSecret), ("tls_certificate", Message(
            ("certificate_chain", Message(("filename", tls.CertificateFile))), ("private_key", Message(("filename", tls.KeyFile)))))),
        Message(("name", AuthoritySecret), ("validation_context", Message(
            ("trusted_ca", Message(("filename", Text(tls.CaFile)), ("inline_string", Text(tls.CaPem))))))));
}
