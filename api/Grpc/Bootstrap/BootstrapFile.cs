using System.Net;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Codec;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>What a built-in proxy needs from a bootstrap file of ours or of Consul (dataplane 3).</summary>
internal sealed class BootstrapFile
{
    private BootstrapFile(JsonElement root)
    {
        JsonElement node = root.Field("node"), statics = root.At("static_resources");
        ProxyId = node.Text("id") is { Length: > 0 } id ? id : throw new FormatException("node.id is missing");
        NodeName = node.Field("metadata").Text("node_name");
        JsonElement service = First(root.At("dynamic_resources", "ads_config", "grpc_services"));
        Token = Named(service.At("initial_metadata"), GrpcCaller.TokenKey, "key").Text("value");

        JsonElement agent = Named(statics.Field("clusters"), service.At("envoy_grpc", "cluster_name").AsText());
        JsonElement tls = agent.At("transport_socket", "typed_config"), address = AddressOf(agent);
        UsesTls = tls.ValueKind == JsonValueKind.Object;
        CaPem = tls.At("common_tls_context", "validation_context", "trusted_ca", "inline_string").AsText();
        AgentAddress = address.Field("pipe").Text("path") is { Length: > 0 } path ? $"unix://{path}"
            : EndPointOf(address) is { } endPoint ? $"{(UsesTls ? "https" : "http")}://{endPoint}"
            : throw new FormatException("the cluster of dynamic_resources.ads_config has no IP address and port, and no socket");
        Admin = EndPointOf(root.At("admin", "address"));

        foreach (JsonElement listener in statics.Field("listeners").Elements())
        {
            if (ListenerOf(listener, statics.Field("clusters")) is { } known)
                Listeners = [.. Listeners, known];
            else
                OnlyForEnvoy = [.. OnlyForEnvoy, $"listener {listener.Text("name")}"];
        }

        string[] others = ["stats_sinks", "tracing"];
        OnlyForEnvoy = [.. OnlyForEnvoy, .. others.Where(name => root.At(name).ValueKind != JsonValueKind.Undefined)];
        if (root.At("admin", "access_log").Elements().Any(IsWritten))
            OnlyForEnvoy = [.. OnlyForEnvoy, "admin.access_log"];

        static bool IsWritten(JsonElement log) => log.At("typed_config", "path").AsText() != BootstrapRequest.NoLog;
    }

    public string ProxyId { get; }

    /// <summary>Empty for the node of the agent.</summary>
    public string NodeName { get; }

    /// <summary>Empty for none.</summary>
    public string Token { get; }

    /// <summary>The agent's gRPC port: <c>http://ip:port</c>, <c>https://ip:port</c> or <c>unix://path</c>.</summary>
    public string AgentAddress { get; }

    /// <summary>May also be true for a socket.</summary>
    public bool UsesTls { get; }

    /// <summary>The authorities of the agent's certificate. Envoy checks no host name. Empty for none.</summary>
    public string CaPem { get; }

    /// <summary>Null if the admin interface has no IP address.</summary>
    public IPEndPoint? Admin { get; }

    public IReadOnlyList<AdminListener> Listeners { get; } = [];

    /// <summary>The parts of the file that a built-in proxy cannot carry out.</summary>
    public IReadOnlyList<string> OnlyForEnvoy { get; } = [];

    /// <summary>Reads the text of a file.</summary>
    /// <exception cref="FormatException">The message is for the user, and quotes no value.</exception>
    public static BootstrapFile Parse(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return new BootstrapFile(document.RootElement);
        }
        catch (JsonException error)
        {
            throw new FormatException($"invalid JSON at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}");
        }
        catch (Exception error) when (error is InvalidOperationException or ArgumentException)
        {
            throw new FormatException("a string is not valid Unicode");
        }
    }

    private static AdminListener? ListenerOf(JsonElement listener, JsonElement clusters)
    {
        JsonElement chain = First(listener.At("filter_chains"));
        JsonElement host = First(First(chain.Field("filters")).At("typed_config", "route_config", "virtual_hosts"));
        JsonElement route = First(host.Field("routes"));
        string cluster = route.Field("route").Text("cluster"), path = route.Field("match").Text("path");
        string prefix = route.Field("match").Text("prefix"), rewritten = route.At("route", "prefix_rewrite").AsText();
        if (cluster is not (AdminListener.AdminCluster or AdminListener.BackendCluster)
            || rewritten is not ("/ready" or "/stats" or "/stats/prometheus")
            || (path + prefix).Length == 0 || EndPointOf(listener.Field("address")) is not { } address)
        {
            return null;
        }

        return new AdminListener(listener.Text("name"), address, path + prefix, IsPrefix: path.Length == 0, rewritten)
        {
            BackendPort = cluster == AdminListener.BackendCluster ? EndPointOf(AddressOf(Named(clusters, cluster)))?.Port : null,
            UsesTls = chain.At("transport_socket").ValueKind == JsonValueKind.Object,
        };
    }

    private static JsonElement AddressOf(JsonElement cluster) =>
        First(First(cluster.At("load_assignment", "endpoints")).At("lb_endpoints")).At("endpoint", "address");

    private static IPEndPoint? EndPointOf(JsonElement address) =>
        GoAddress.TryParse(address.At("socket_address", "address").AsText(), out IPAddress? ip)
        && ushort.TryParse(address.At("socket_address", "port_value").AsText(), null, out ushort port) ? new IPEndPoint(ip, port) : null;

    private static JsonElement Named(JsonElement list, string name, string key = "name") =>
        list.Elements().FirstOrDefault(item => item.Text(key) == name);

    /// <summary>Consul writes a list of one without its brackets.</summary>
    private static JsonElement First(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array && list.GetArrayLength() > 0 ? list[0] : list;
}
