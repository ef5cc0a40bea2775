using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Serving;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>Writes the file with which an Envoy starts (dataplane 3). Pure.</summary>
internal static class EnvoyBootstrap
{
    /// <summary>The only namespace and partition.</summary>
    public const string Default = "default";

    /// <summary>The expressions of intentions exceed Envoy's own limit.</summary>
    private const int MaxExpressionSize = 1 << 20;

    /// <summary>Returns the text of the file.</summary>
    /// <param name="request">What it depends on.</param>
    /// <param name="warn">Takes one line for each setting that has no effect.</param>
    /// <exception cref="FormatException">A setting is wrong; the message is for the user.</exception>
    public static string Write(BootstrapRequest request, Action<string> warn)
    {
        var settings = new BootstrapSettings(request.Config);
        if (settings.Text("envoy_bootstrap_json_tpl").Length > 0)
        {
            throw new FormatException("envoy_bootstrap_json_tpl is not supported: Praetor runs no Go templates. Remove it, or pass "
                + "-no-central-config. To change the bootstrap, use the other envoy_*_json keys or Envoy's --config-yaml");
        }

        if (settings.Text("envoy_telemetry_collector_bind_socket_dir").Length > 0)
            warn("envoy_telemetry_collector_bind_socket_dir has no effect: Praetor has no telemetry collector");

        JsonObject metadata = Message(("node_name", Text(request.NodeName)), ("namespace", Default), ("partition", Default));
        JsonObject layer = Message(("name", "base"), ("static_layer", Message(("re2.max_program_size.error_level", MaxExpressionSize))));
        return Indented(Message(
            ("admin", Message(("access_log", Repeated(AdminLog(request, warn))), ("address", BootstrapAddresses.Socket(request.Admin)))),
            ("node", Message(("cluster", request.Service), ("id", request.ProxyId), ("metadata", metadata))),
            ("layered_runtime", Message(("layers", Repeated(layer)))),
            ("static_resources", StaticResources.Of(request, settings, warn)),
            ("stats_sinks", StatsSinks.Of(settings, request.Variable)),
            ("stats_config", StatsTags.Of(request, settings, warn)),
            ("stats_flush_interval", StatsSinks.FlushInterval(settings)),
            ("tracing", settings.Object("envoy_tracing_json")),
            ("dynamic_resources", Message(("lds_config", FromAgent()), ("cds_config", FromAgent()), ("ads_config", Ads(request.Token))))));
    }

    private static JsonObject AdminLog(BootstrapRequest request, Action<string> warn)
    {
        if (request.AccessLogs is { } logs && AccessLoggers.Of(logs, AccessLoggers.FilterLog, warn) is { } logger)
        {
            if (request.AdminLogPath != BootstrapRequest.NoLog)
                warn("-admin-access-log-path has no effect, because proxy-defaults enables AccessLogs");
            return logger;
        }

        JsonObject file = Typed("access_loggers.file.v3.FileAccessLog", ("path", request.AdminLogPath));
        return Message(("name", "envoy.access_loggers.file"), ("typed_config", file));
    }

    /// <summary>Without a time limit, since an Envoy that gave up waiting would report ready with no listeners.</summary>
    private static JsonObject FromAgent() => Message(("ads", Message()), ("initial_fetch_timeout", "0s"), ("resource_api_version", "V3"));

    private static JsonObject Ads(string token) => Message(("api_type", "DELTA_GRPC"), ("transport_api_version", "V3"),
        // The node lists hundreds of extensions, and only the first request needs it.
        ("set_node_on_first_message_only", true),
        ("grpc_services", Repeated(Message(
            ("initial_metadata", Repeated(Message(("key", GrpcCaller.TokenKey), ("value", token)))),
            ("envoy_grpc", Message(("cluster_name", StaticResources.AgentCluster)))))));

    private static string Indented(JsonObject bootstrap)
    {
        using var bytes = new MemoryStream();
        var options = new JsonWriterOptions { Indented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
        using (var writer = new Utf8JsonWriter(bytes, options))
            bootstrap.WriteTo(writer);
        return Encoding.UTF8.GetString(bytes.ToArray()) + "\n";
    }
}
