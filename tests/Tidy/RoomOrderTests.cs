using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>
/// The order of the product's rooms. A room may use the rooms of earlier lines, and none of its own line or of a later one.
/// A room includes the folders in it, unless they are listed themselves. A dot stands for the files at the top of a project.
/// </summary>
public class RoomOrderTests
{
    private static readonly RoomOrder s_order = new(
    [
        // The HTTP/1.1 parser comes first, because it must depend on nothing.
        ("transport", "Http1"),

        ("engine/Core", "Caching Chunks"),
        ("engine/Core", "Codec Fairness Mvcc Ports"),
        ("engine/Core", ". Hcl Json"),
        ("engine/Core", "Background Memory"),
        ("engine/Core", "Filtering"),
        ("engine/Core", "Acl Consensus Gossip"),
        ("engine/Core", "State Subscriptions"),
        ("engine/Core", "Comparison Mesh"),
        ("engine/Core", "Doctor Mesh/Plans Mesh/Xds Move"),
        ("engine/Core", "Import Mesh/Supply Views"),

        ("engine/Storage", "."),
        ("engine/Storage", "Log"),
        ("engine/Storage", "Heap Snapshots"),

        ("engine/Runtime", "."),
        ("engine/Runtime", "Admission Events Gossip Outbound Processes Telemetry Tracing Watches"),
        ("engine/Runtime", "Uploads"),
        ("engine/Runtime", "Consensus"),
        ("engine/Runtime", "Leases Sessions"),
        ("engine/Runtime", "Server"),
        ("engine/Runtime", "Acl Changes"),
        ("engine/Runtime", "Views"),
        ("engine/Runtime", "Routing"),
        ("engine/Runtime", "Datacenters"),
        ("engine/Runtime", "Subscriptions"),
        ("engine/Runtime", "Agent"),
        ("engine/Runtime", "Cluster Mesh"),
        ("engine/Runtime", "Archives Enrollment Peering"),
        ("engine/Runtime", "Backups Comparison"),

        ("transport", "Compression Framing Tls"),
        ("transport", "Sockets"),
        ("transport", "Rpc"),
        ("transport", "Gossip Peering"),
        ("transport", "Gateways"),

        ("api", "."),
        ("api", "Client Dns Jwt Shapes Integrations/Otlp Integrations/Statsd"),
        ("api", "RemoteExec Integrations/CloudCredentials"),
        ("api", "AuthMethods Integrations/CloudJoin Integrations/S3"),
        ("api", "Integrations/Kubernetes"),
        ("api", "Config"),
        ("api", "Logging Watches"),
        ("api", "Proxy"),
        ("api", "MeshTopics"),
        ("api", "ProxyConfig Integrations/Vault"),

        // Pipeline is one room with the top of Http: a request holds its route, and the route's rules read the request.
        ("api/Http", "."),
        ("api/Http", "Fairness"),
        ("api/Http", "Connections Reads"),
        ("api/Http", "Forwarding"),
        ("api/Http", "Acl Catalog Connect Coordinates Description Doctor Event Kv Session Snapshot Status"),
        ("api/Http", "ConfigEntries Health Intentions Operator Peering PreparedQueries Txn"),
        ("api/Http", "Mesh Watch"),
        ("api/Http", "Ui Views"),
        ("api/Http", "Agent"),

        ("api", "Grpc/Protos Grpc/Schema Grpc/Xds"),
        ("api", "Grpc/Patches Grpc/Serving"),
        ("api", "Grpc/Ads Grpc/Bootstrap"),
        ("api", "Grpc/Dataplane Grpc/Proxyless"),
        ("api", "Migration Move Ui"),
        ("api", "Hosting"),
        ("api", "Cli"),
    ]);

    /// <summary>The arrows against the order that stay. Each closes a cycle.</summary>
    private static readonly (string From, string To, string Reason)[] s_exceptions =
    [
        ("engine/Core/State", "engine/Core/Mesh",
            "Config entries are a table of the state, and apply validates them by compiling chains and intentions from that state."),
        ("api/Http", "api/Http/Fairness",
            "A request carries its bill and books it at its end, and the bill reads the request to find its client."),
        ("api/Http", "api/Http/Forwarding",
            "A route passes requests for other datacenters on, and a request gives its answer to a forwarded call without a copy. "
            + "Interfaces in between would add a dispatch to every answer."),
    ];

    private static readonly Lazy<Arrow[]> s_compiled = new(() => [.. RoomOrder.CompiledArrows()]);

    [Fact]
    public void Rooms_depend_only_on_earlier_rooms()
    {
        string[] against = [.. s_order.Against(s_compiled.Value.Concat(RoomOrder.WrittenArrows()))
            .Where(found => !s_exceptions.Any(allowed => (allowed.From, allowed.To) == (found.From, found.To)))
            .Select(found => RoomOrder.Describe(found.Arrow)).Order(StringComparer.Ordinal)];
        Assert.True(against.Length == 0, $"Against the order of rooms:\n{string.Join('\n', against)}");
    }

    /// <summary>The order alone allows it, because the proxy's log needs the configuration, which checks the settings of logins.</summary>
    [Fact]
    public void The_proxy_does_not_use_auth_methods() =>
        Assert.Empty(new RoomOrder([("api", "AuthMethods Proxy")]).Against(s_compiled.Value.Concat(RoomOrder.WrittenArrows())));

    [Fact]
    public void The_config_of_a_proxy_knows_no_URL() => Assert.DoesNotContain(
        Directory.GetFiles(Path.Combine(Repository.Top(), "api/ProxyConfig"), "*.cs", SearchOption.AllDirectories),
        static file => File.ReadAllText(file).Contains("/v1/", StringComparison.Ordinal));

    [Fact]
    public void Every_exception_is_still_needed()
    {
        HashSet<(string, string)> against = [.. s_order.Against(s_compiled.Value).Select(found => (found.From, found.To))];
        Assert.DoesNotContain(s_exceptions, allowed => !against.Contains((allowed.From, allowed.To)));
    }

    [Fact]
    public void Every_source_file_is_in_a_room_of_the_order() =>
        Assert.DoesNotContain(RoomOrder.Sources(), path => s_order.RoomOf(Path.GetDirectoryName(path)!) is null);

    [Fact]
    public void Every_room_of_the_order_exists() =>
        Assert.DoesNotContain(s_order.Rooms, room => !Directory.Exists(Path.Combine(Repository.Top(), room)));

    /// <summary>That file has no using directive for the type, and calls it only inside a method.</summary>
    [Fact]
    public void An_arrow_against_an_order_is_reported_with_file_and_type()
    {
        var reversed = new RoomOrder([("api", "Cli"), ("api", ".")]);
        Assert.Contains("api/Cli/Agent/PidFile.cs: PidFile > GoFile (api)",
            reversed.Against(s_compiled.Value.Where(arrow => arrow.Source == "PidFile")).Select(found => RoomOrder.Describe(found.Arrow)));
    }

    [Fact]
    public void Rooms_of_one_line_must_not_use_each_other()
    {
        var order = new RoomOrder([("api", "Dns"), ("api", "Cli Http")]);
        Arrow down = new("api/Cli", "A", "api/Dns/Wire", "B"), inside = down with { To = "api/Cli/Flags" };
        Arrow sideways = down with { To = "api/Http/Kv" };
        Assert.Equal([("api/Cli", "api/Http", sideways)], order.Against([down, inside, sideways]));
    }
}
