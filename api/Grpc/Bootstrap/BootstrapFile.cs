using System.Net;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Serving;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>What a built-in proxy needs from a bootstrap file of ours or of Consul (dataplane 3).</summary>
internal sealed class BootstrapFile
{
    private BootstrapFile(JsonElement root)
    {
        JsonElement node = root.Field("node"), statics = At(root, "static_resources");
        ProxyId = node.Text("id") is { Length: > 0 } id ? id : throw new FormatException("node.id is missing");
        NodeName = node.Field("metadata").Text("node_name");
        JsonElement service = First(At(root, "dynamic_resources", "ads_config", "grpc_services"));
        Token = Named(At(service, "initial_metadata"), GrpcCaller.TokenKey, "key").Text("value");

        JsonElement agent = Named(statics.Field("clusters"), At(service, "envoy_grpc", "cluster_name").AsText());
        JsonElement tls = At(agent, "transport_socket", "typed_config"), address = AddressOf(agent);
        UsesTls = tls.ValueKind == JsonValueKind.Object;
        CaPem = At(tls, "common_tls_context", "validation_context", "trusted_ca", "inline_string").AsText();
        AgentAddress = address.Field("pipe").Text("path") is { Length: > 0 } path ? $"unix://{path}"
            : EndPointOf(address) is { } endPoint ? $"{(UsesTls ? "https" : "http")}://{endPoint}"
            : throw new FormatException("the cluster of dynamic_resources.ads_config has no IP address and port, and no socket");
        Admin = EndPointOf(At(root, "admin", "address"));

        foreach (JsonElement listener in statics.Field("listeners").Elements())
        {
            if (ListenerOf(listener, statics.Field("clusters")) is { } known)
                Listeners = [.. Listeners, known];
            else
                OnlyForEnvoy = [.. OnlyForEnvoy, $"listener {listener.Text("name")}"];
        }

        string[] others = ["stats_sinks", "tracing"];
        OnlyForEnvoy = [.. OnlyForEnvoy, .. others.Where(name => At(root, name).ValueKind != JsonValueKind.Undefined)];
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
        JsonElement chain = First(At(listener, "filter_chains"));
        JsonElement host = First(At(First(chain.Field("filters")), "typed_config", "route_config", "virtual_hosts"));
        JsonElement route = First(host.Field("routes"));
        string cluster = route.Field("route").Text("cluster"), path = route.Field("match").Text("path");
        string prefix = route.Field("match").Text("prefix"), rewritten = At(route, "route", "prefix_rewrite").AsText();
        if (cluster is not (AdminListener.AdminCluster or AdminListener.BackendCluster)
            || rewritten is not ("/ready" or "/stats" or "/stats/prometheus")
            || (path + prefix).Length == 0 || EndPointOf(listener.Field("address")) is not { } address)
        {
            return null;
        }

        return new AdminListener(listener.Text("name"), address, path + prefix, IsPrefix: path.Length == 0, rewritten)
        {
            BackendPort = cluster == AdminListener.BackendCluster ? EndPointOf(AddressOf(Named(clusters, cluster)))?.Port : null,
            UsesTls = At(chain, "transport_socket").ValueKind == JsonValueKind.Object,
        };
    }

    private static JsonElement AddressOf(JsonElement cluster) =>
        At(First(At(First(At(cluster, "load_assignment", "endpoints")), "lb_endpoints")), "endpoint", "address");

    private static IPEndPoint? EndPointOf(JsonElement address) =>
        IPAddress.TryParse(At(address, "socket_address", "address").AsText(), out IPAddress? ip)
        && ushort.TryParse(At(address, "socket_address", "port_value").AsText(), null, out ushort port) ? new IPEndPoint(ip, port) : null;

    private static JsonElement Named(JsonElement list, string name, string key = "name")
    {
        foreach (JsonElement item in list.Elements())
        {
            if (item.Text(key) == name)
                return item;
        }

        return default;
    }

    /// <summary>Consul writes a list of one without its brackets.</summary>
    private static JsonElement First(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array && list.GetArrayLength() > 0 ? list[0] : list;

    /// <summary>Protobuf's JSON form has two spellings for each name.</summary>
    private static JsonElement At(JsonElement message, params ReadOnlySpan<string> path)
    {
        foreach (string name in path)
        {
            message = message.Field(name) is { ValueKind: not JsonValueKind.Undefined } field ? field
                : message.Field(LowerCamelCase(name));
        }

        return message;
    }

    private static string LowerCamelCase(string name) =>
        string.Concat(name.Split('_').Select(static (word, index) => index == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]));
}
