using System.Globalization;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>What the filter of an extension calls: an upstream, or a port on the host of the proxy.</summary>
internal sealed class CallTarget
{
    private readonly string _host = "";
    private readonly int _port;

    /// <summary>Reads the argument Target of a GrpcService or an HttpService.</summary>
    /// <param name="service">The one that has it.</param>
    /// <param name="timeout">Replaces that of the target. Optional.</param>
    public CallTarget(Arguments service, long? timeout)
    {
        Arguments target = service.NeedPart("Target");
        Upstream = ExtensionParts.CalledName(target.Part("Service")) is { Length: > 0 } name ? name : null;
        long? ofTarget = target.Duration("Timeout");
        Timeout = Messages.Seconds(timeout ?? ofTarget);
        string uri = target.Text("URI");
        if (Upstream is null == (uri.Length == 0))
            throw service.Error("Target", "needs either Service or URI");
        if (Upstream is not null)
            return;
        // A scheme means nothing, as in Consul. These calls are in plain text, so they must not leave the host.
        string address = uri.Split("://", 2)[^1];
        int colon = address.LastIndexOf(':');
        _host = address[..Math.Max(colon, 0)] switch
        {
            "" when colon == 0 => "localhost",
            "[::1]" => "::1",
            string host => host,
        };
        if (_host is not ("localhost" or "127.0.0.1" or "::1")
            || !int.TryParse(address.AsSpan(colon + 1), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _port)
            || _port is <= 0 or > ushort.MaxValue)
        {
            throw target.Error("URI", "must be localhost, 127.0.0.1 or [::1], with a port");
        }

        if (uri.StartsWith("https://", StringComparison.OrdinalIgnoreCase))
            target.Remark("URI", "is called without TLS, whatever its scheme says");
    }

    /// <summary>Null for a local port.</summary>
    public string? Upstream { get; }

    /// <summary>In the JSON form of protobuf. Optional.</summary>
    public string? Timeout { get; }

    /// <summary>Returns the name of its cluster. That of a local port is added, with a number if another port has the name.</summary>
    public string ClusterIn(EnvoyResources resources, Roles roles, string localName, bool isGrpc)
    {
        if (Upstream is not null)
            return roles.ClustersOf(Upstream)[0];
        for (int i = 1; ; i++)
        {
            string name = i == 1 ? localName : $"{localName}_{i}";
            JsonObject cluster = LocalCluster(name, isGrpc);
            JsonObject? present = resources.Clusters.Find(each => each.Text("name") == name);
            if (present is null)
                resources.Clusters.Add(cluster);
            if (present is null || JsonNode.DeepEquals(present, cluster))
                return name;
        }
    }

    private JsonObject LocalCluster(string name, bool isGrpc) => Message(
        ("name", name),
        ("type", _host == "localhost" ? "STRICT_DNS" : "STATIC"),
        // By default Envoy would try only ::1.
        ("dnsLookupFamily", _host == "localhost" ? "V4_PREFERRED" : null),
        ("loadAssignment", OneEndpoint(name, _host, _port)),
        ("typedExtensionProtocolOptions", isGrpc ? ClusterResources.Http2Options(followsCaller: false) : null));
}

/// <summary>The argument GrpcService.</summary>
internal sealed class GrpcTarget(Arguments service, long? timeout = null)
{
    private readonly string _authority = service.Text("Authority");
    private readonly JsonArray? _metadata = ExtensionParts.Headers(service, "InitialMetadata");

    public CallTarget Target { get; } = new(service, timeout);

    /// <summary>Makes Envoy's GrpcService, and its cluster if that is local.</summary>
    public JsonObject ServiceIn(EnvoyResources resources, Roles roles, string localName) => Message(
        ("envoyGrpc", Message(("clusterName", Target.ClusterIn(resources, roles, localName, isGrpc: true)), ("authority", _authority))),
        ("timeout", Target.Timeout),
        ("initialMetadata", _metadata?.DeepClone()));
}
