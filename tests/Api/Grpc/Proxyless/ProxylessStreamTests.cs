using System.Text.Json.Nodes;
using Grpc.Core;
using Praetor.Api.Grpc.Proxyless;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>What the state-of-the-world method of a client agent sends, and how it ends (dataplane 2.6).</summary>
[Slow]
public sealed class ProxylessStreamTests(ProxylessCluster cluster) : IClassFixture<ProxylessCluster>
{
    /// <summary>Row 1 of the checklist (dataplane 14).</summary>
    [Fact]
    public async Task The_name_of_a_service_leads_from_a_listener_to_its_healthy_instances()
    {
        await cluster.InstanceAsync("web", "a", more: "'Address':'10.0.0.1','TaggedAddresses':{'wan':{'Address':'10.9.9.9','Port':1}},");
        await cluster.InstanceAsync("web", "b", "warning", "'Address':'10.0.0.2',");
        await cluster.InstanceAsync("web", "c", "critical", "'Address':'10.0.0.3',");
        await using var client = new ScriptedClient(cluster.Client, await cluster.TokenAsync("web"));
        await client.ResolveAsync("web");
        Assert.NotNull(client.Resources[(XdsType.Listener, "web")]["apiListener"]);
        Assert.Equal(["10.0.0.1", "10.0.0.2"], AddressesIn(client.Resources.Values));
    }

    [Fact]
    public async Task An_instance_with_named_ports_is_called_at_the_default_one()
    {
        await cluster.Client.SendAsync("PUT", "/v1/agent/service/register", """
            {"Name":"ported","Address":"10.0.0.1","Ports":[{"Name":"a","Port":7001},{"Name":"b","Port":7002,"Default":true}]}
            """, "X-Consul-Token: root");
        await using var client = new ScriptedClient(cluster.Client, "root");
        await client.ResolveAsync("ported");
        Assert.Contains(client.Resources.Values, static each => each.ToJsonString().Contains(":7002", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_changed_instance_is_sent_as_the_endpoints_of_its_cluster_alone()
    {
        await Task.WhenAll(cluster.InstanceAsync("one", "a"), cluster.InstanceAsync("two", "a"));
        await using var client = new ScriptedClient(cluster.Client, "root");
        await client.ResolveAsync("one", "two");
        await cluster.InstanceAsync("two", "a", "critical");
        (XdsType type, JsonObject[] changed) = await client.NextAsync();
        Assert.Equal((XdsType.Endpoints, "two/two.default.default.dc1"), (type, Strict.NameOf(Assert.Single(changed))));
        Assert.Empty(AddressesIn(changed));
    }

    [Fact]
    public async Task After_a_reconnect_the_first_responses_lack_nothing_that_the_client_has()
    {
        string[] clusters = ["left/left.default.default.dc1", "right/right.default.default.dc1"];
        await using var client = new ScriptedClient(cluster.Client, "root");
        await client.AskAsync(XdsType.Cluster, clusters);
        await client.AskAsync(XdsType.Listener, "left", "right");
        Assert.Equal(clusters, (await client.NextAsync()).Resources.Select(Strict.NameOf).Order());
        Assert.Equal(["left", "right"], (await client.NextAsync()).Resources.Select(Strict.NameOf).Order());
    }

    [Fact]
    public async Task A_hidden_service_looks_like_a_hidden_name_without_a_service()
    {
        await cluster.InstanceAsync("bank", "a");
        await cluster.SubsetsAsync("bank", "'DefaultSubset':'a',", "a");
        string token = await cluster.TokenAsync("web");
        await using ScriptedClient first = new(cluster.Client, token), second = new(cluster.Client, token);
        string ofNothing = await first.ResolveAsync("void");
        Assert.Equal(ofNothing.Replace("void", "bank", StringComparison.Ordinal), await second.ResolveAsync("bank"));
    }

    [Fact]
    public async Task Naming_the_cluster_of_another_client_gets_nothing_of_it()
    {
        await cluster.InstanceAsync("safe", "a");
        await using ScriptedClient trusted = new(cluster.Client, "root"), client = new(cluster.Client, await cluster.TokenAsync("open"));
        await trusted.ResolveAsync("safe");
        await client.AskAsync(XdsType.Endpoints, "safe/safe.default.default.dc1");
        await client.AskAsync(XdsType.Listener, "safe");
        (XdsType type, JsonObject[] resources) = await client.NextAsync();
        Assert.Equal((XdsType.Endpoints, 0), (type, resources.Length));
    }

    [Theory]
    [InlineData("root", "", 1)]
    [InlineData("", "root", 1)]
    [InlineData("unknown", "root", 1)]
    [InlineData("", "", 0)]
    public async Task The_token_is_that_of_the_call_or_else_of_the_node_and_never_the_default_one(string ofNode, string ofCall, int count)
    {
        await cluster.InstanceAsync("mail", "a");
        await using var client = new ScriptedClient(cluster.Client, ofNode, ofCall);
        await client.ResolveAsync("mail");
        Assert.Equal(count, AddressesIn(client.Resources.Values).Length);
    }

    [Fact]
    public async Task An_unknown_token_ends_the_stream_and_is_not_repeated()
    {
        string token = Guid.NewGuid().ToString();
        await using var client = new ScriptedClient(cluster.Client, token);
        await client.AskAsync(XdsType.Listener, "web");
        GrpcReply end = await client.Call.EndAsync();
        Assert.Equal(StatusCode.Unauthenticated, end.Code);
        Assert.DoesNotContain(cluster.Log.All.Append(end.Text), line => line.Contains(token, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_deleted_token_ends_the_stream_and_takes_nothing_away()
    {
        await cluster.InstanceAsync("brief", "a");
        string token = await cluster.TokenAsync("brief");
        await using var client = new ScriptedClient(cluster.Server, token);
        await client.ResolveAsync("brief");
        string self = (await cluster.Server.WriteAsync("/v1/acl/token/self", token: token, method: "GET")).Body;
        await cluster.Server.WriteAsync($"/v1/acl/token/{JsonNode.Parse(self)!["AccessorID"]}", method: "DELETE");
        Assert.Null(await client.Call.ReceiveAsync());
        Assert.Equal(StatusCode.Unauthenticated, (await client.Call.EndAsync()).Code);
    }

    [Fact]
    public async Task An_agent_that_reaches_no_server_ends_the_stream_and_takes_nothing_away()
    {
        await using AgentCluster alone = AgentCluster.Empty();
        HostedAgent agent = await alone.AddAsync(isServer: false, settings: GrpcCall.Ports,
            more: """{"acl": {"enabled": true, "default_policy": "deny"}, "performance": {"rpc_hold_timeout": "10ms"}}""");
        await using var client = new ScriptedClient(agent, "root");
        await client.AskAsync(XdsType.Listener, "web");
        Assert.Null(await client.Call.ReceiveAsync());
        GrpcReply end = await client.Call.EndAsync();
        Assert.Equal((StatusCode.Unavailable, "no server can tell the rights of the token"), (end.Code, end.Text));
    }

    [Fact]
    public async Task What_a_client_cannot_use_is_left_out_and_logged()
    {
        await cluster.InstanceAsync("named", "a", more: "'Address':'db.example',");
        await cluster.InstanceAsync("named", "b");
        await cluster.Server.EntryAsync("service-resolver", "named", "'LoadBalancer':{'Policy':'random'}");
        await using var client = new ScriptedClient(cluster.Client, "root");
        await client.ResolveAsync("named");
        Assert.Equal(["127.0.0.1"], AddressesIn(client.Resources.Values));
        await cluster.UntilLoggedAsync("service=named", "db.example");
        await cluster.UntilLoggedAsync("service=named", "random is replaced by round_robin");
    }

    [Theory]
    [InlineData("C-core 29.0.0 Python 1.51.1", false)]
    [InlineData("C-core 30.0.0", true)]
    [InlineData("1.14.1", true)]
    public async Task A_ring_is_kept_from_the_clients_that_it_can_crash(string version, bool hasRing)
    {
        await cluster.Server.EntryAsync("service-resolver", "ring", "'LoadBalancer':{'Policy':'ring_hash'}");
        await using var client = new ScriptedClient(cluster.Client, "root") { Version = version };
        await client.ResolveAsync("ring");
        Assert.Equal(hasRing, client.Resources[(XdsType.Cluster, "ring/ring.default.default.dc1")].ContainsKey("lbPolicy"));
    }

    [Theory]
    [InlineData("..")]
    [InlineData("a/../../kv/b?c#d")]
    [InlineData("web:8080 \"x\"")]
    public async Task An_odd_name_is_a_service_without_instances(string name)
    {
        await using var client = new ScriptedClient(cluster.Client, "root");
        await client.ResolveAsync(name);
        Assert.Empty(AddressesIn(client.Resources.Values));
    }

    [Theory]
    [InlineData("gRPC", 1, 0, StatusCode.InvalidArgument)]
    [InlineData("gRPC", 1, ProxylessFeed.MaxNameLength + 1, StatusCode.InvalidArgument)]
    [InlineData("gRPC", ProxylessFeed.MaxServices + 1, 3, StatusCode.ResourceExhausted)]
    [InlineData("envoy", 1, 3, StatusCode.InvalidArgument)]
    public async Task A_request_beyond_the_limits_ends_the_stream(string userAgent, int names, int length, StatusCode expected)
    {
        await using var client = new ScriptedClient(cluster.Client, "root", userAgent: userAgent);
        await client.AskAsync(XdsType.Listener, [.. Enumerable.Range(0, names).Select(i => $"{i}".PadLeft(length)[..length])]);
        Assert.Equal(expected, (await client.Call.EndAsync()).Code);
    }

    private static string[] AddressesIn(IEnumerable<JsonObject> resources) =>
        [.. resources.All("socketAddress").Select(static each => (string)each["address"]!).Order()];
}
