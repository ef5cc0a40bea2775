using System.Net;
using System.Text.Json;
using Praetor.Tests.Dns;
using Praetor.Tests.Host.Leases;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>Requests to another datacenter, by any agent and with any interface (datacenters 1, 2, 3; the numbers are rows of its checklist).</summary>
public sealed class RemoteRequestTests(TwoDatacenters cluster) : IClassFixture<TwoDatacenters>
{
    [Fact]
    public async Task One_join_makes_all_servers_members_and_no_client_1_2_3()
    {
        JsonElement members = await cluster.OtherServer.JsonAsync("/v1/agent/members?wan=1");

        Assert.Equal(["s1.dc1", "s1.dc2", "s2.dc1"], members.EnumerateArray().Select(static member => member.GetProperty("Name").GetString()).Order());
        Assert.All(members.EnumerateArray(), static member => Assert.Equal(8302, member.GetProperty("Port").GetInt32()));
        Assert.Equal((2, ""), Outcome(await cluster.Client.RunAsync("members", "-wan")));
        Assert.Equal("null", (await cluster.Client.GetAsync("/v1/agent/members?wan=1")).Body);
        Assert.Equal((500, "Must be a server to join WAN cluster"), StatusOf(await cluster.Client.SendAsync("PUT", $"/v1/agent/join/{cluster.FarServer.Address}?wan=1")));
    }

    [Fact]
    public async Task Top_of_another_datacenter_names_the_agent_that_a_client_asked()
    {
        await cluster.OtherServer.GetAsync("/v1/session/list?dc=dc2");
        // A request is counted after its answer.
        await cluster.FarServer.UntilBodyAsync("/v1/agent/top?limit=1000", "GET /v1/session/list");

        Assert.Matches("(?s)^Clients of s1 in dc2.* s2 +[^ ]+ +GET /v1/session/list ", (await cluster.Client.RunAsync("top", "-datacenter=dc2", "-limit=1000")).Output);
    }

    [Fact]
    public async Task A_server_of_another_datacenter_cannot_join_the_LAN_pool_4()
    {
        Reply refused = await cluster.Server.SendAsync("PUT", $"/v1/agent/join/{cluster.FarServer.Address}");

        Assert.Equal(500, refused.Status);
        Assert.Contains("part of wrong datacenter", refused.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_stats_of_a_server_count_all_datacenters() =>
        Assert.Contains("\"known_datacenters\":\"2\"", (await cluster.Server.GetAsync("/v1/agent/self")).Body, StringComparison.Ordinal);

    [Fact]
    public async Task Every_agent_lists_all_datacenters_with_its_own_first_5()
    {
        foreach ((HostedAgent agent, string names) in new[] { (cluster.Server, "dc1 dc2"), (cluster.Client, "dc1 dc2"), (cluster.FarServer, "dc2 dc1"), (cluster.FarClient, "dc2 dc1") })
            Assert.Equal(names, string.Join(' ', (await agent.JsonAsync("/v1/catalog/datacenters")).EnumerateArray()));
    }

    [Fact]
    public Task Leases_and_fences_work_in_another_datacenter() => LeaseAgentTests.LeaseAndFenceAsync(cluster.Server, "dc2");

    [Feature("datacenters")]
    [Fact]
    public async Task A_key_written_to_another_datacenter_is_there_and_not_here_6_7()
    {
        Assert.Equal((200, "true"), StatusOf(await cluster.Client.SendAsync("PUT", "/v1/kv/far?dc=dc2", "v")));

        Reply there = await cluster.FarServer.GetAsync("/v1/kv/far?raw");
        Reply across = await cluster.OtherServer.GetAsync("/v1/kv/far?raw&dc=dc2");

        Assert.Equal(("v", "v", 404), (there.Body, across.Body, (await cluster.Client.GetAsync("/v1/kv/far")).Status));
        Assert.Equal(there.Header("X-Consul-Index"), across.Header("X-Consul-Index"));
        Assert.Equal("true", across.Header("X-Consul-KnownLeader"));
    }

    [Fact]
    public async Task A_blocking_query_waits_in_the_other_datacenter_8()
    {
        await cluster.FarServer.SendAsync("PUT", "/v1/kv/watched", "old");
        long index = (await cluster.Client.GetAsync("/v1/kv/watched?dc=dc2")).Index;

        Task<Reply> waiting = cluster.Client.GetAsync($"/v1/kv/watched?dc=dc2&raw&index={index}&wait=50s");
        await cluster.FarClient.SendAsync("PUT", "/v1/kv/watched", "new");

        Assert.Equal((200, "new"), StatusOf(await waiting));
    }

    [Fact]
    public async Task A_stream_of_events_follows_a_key_of_the_other_datacenter()
    {
        using var http = new HttpClient();
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var events = new StreamReader(await http.GetStreamAsync($"http://{cluster.Client.Address}:8500/v1/watch?type=key&key=streamed&dc=dc2", patience.Token));

        foreach (byte[] value in new[] { "first"u8.ToArray(), "second"u8.ToArray() })
        {
            await cluster.FarServer.SendAsync("PUT", "/v1/kv/streamed", value);
            for (string? line = ""; !line.Contains(Convert.ToBase64String(value), StringComparison.Ordinal); Assert.NotNull(line))
                line = await events.ReadLineAsync(patience.Token);
        }
    }

    [Fact]
    public async Task An_agent_shows_the_roots_of_another_datacenter()
    {
        Reply? there = null;
        await cluster.FarServer.UntilAsync(async () => (there = await cluster.FarServer.GetAsync("/v1/connect/ca/roots")).Body.Contains("CERTIFICATE", StringComparison.Ordinal), "root");

        Assert.StartsWith(there!.Body.Split(',')[0], (await cluster.Client.GetAsync("/v1/agent/connect/ca/roots?dc=dc2")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Virtual_addresses_go_to_the_datacenter_in_the_body()
    {
        await RegisterAsync("""{"Node": "native-1", "Address": "10.2.0.7", "Service": {"Service": "native", "Port": 80, "Connect": {"Native": true}}}""");

        Reply reply = await cluster.Client.SendAsync("PUT", "/v1/internal/service-virtual-ip", """{"Datacenter": "dc2", "Service": "native", "ManualVIPs": ["10.9.9.9"]}""");

        Assert.StartsWith("""{"Found":true""", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_datacenter_has_no_path_9()
    {
        foreach (HostedAgent agent in new[] { cluster.Client, cluster.Server })
        {
            Assert.Equal((500, "No path to datacenter"), StatusOf(await agent.GetAsync("/v1/kv/x?dc=nowhere")));
            Assert.Equal("NXDOMAIN", (await AskAsync(agent, "x.service.nowhere.consul")).Code);
        }
    }

    [Fact]
    public async Task A_session_in_another_datacenter_needs_a_node_there_and_a_server_13()
    {
        await cluster.FarServer.UntilAsync(async () => (await cluster.FarServer.GetAsync("/v1/health/node/c1")).Body.Contains("serfHealth", StringComparison.Ordinal), "the health of c1");

        Reply byClient = await cluster.Client.SendAsync("PUT", "/v1/session/create?dc=dc2");
        Reply withoutNode = await cluster.OtherServer.SendAsync("PUT", "/v1/session/create?dc=dc2");
        Reply created = await cluster.Server.SendAsync("PUT", "/v1/session/create?dc=dc2", """{"Node": "c1"}""");

        Assert.Equal((500, "cross datacenter lock must be created at server agent"), StatusOf(byClient));
        Assert.Contains("Missing node registration", withoutNode.Body, StringComparison.Ordinal);
        Assert.Equal(200, created.Status);
    }

    [Fact]
    public async Task An_event_is_fired_in_the_datacenter_that_is_named_14()
    {
        Assert.Equal(200, (await cluster.Server.SendAsync("PUT", "/v1/event/fire/by-server?dc=dc2")).Status);
        Assert.Equal(0, (await cluster.Client.RunAsync("event", "-name=by-client", "-datacenter=dc2")).Code);

        await cluster.FarClient.UntilAsync(async () => (await cluster.FarClient.JsonAsync("/v1/event/list")).GetArrayLength() == 2, "both events");
        Assert.Equal("[]", (await cluster.Client.GetAsync("/v1/event/list")).Body);
    }

    [Fact]
    public async Task Transactions_snapshots_status_and_configuration_are_those_of_the_datacenter_15()
    {
        Reply written = await cluster.Client.SendAsync("PUT", "/v1/txn?dc=dc2", """[{"KV": {"Verb": "set", "Key": "txn", "Value": "dg=="}}]""");
        Reply snapshot = await cluster.Client.GetAsync("/v1/snapshot?dc=dc2");

        Assert.Equal((200, "v"), (written.Status, (await cluster.FarServer.GetAsync("/v1/kv/txn?raw")).Body));
        Assert.Equal(200, snapshot.Status);
        Assert.Equal(200, (await cluster.Client.SendAsync("PUT", "/v1/snapshot?dc=dc2", snapshot.Bytes)).Status);
        Assert.Equal($"{cluster.FarServer.Address}:8300", (await cluster.Client.JsonAsync("/v1/status/leader?dc=dc2")).GetString());
        Assert.Equal("s1", (await cluster.Client.JsonAsync("/v1/operator/raft/configuration?dc=dc2")).GetProperty("Servers")[0].GetProperty("Node").GetString());
    }

    [Fact]
    public async Task A_registration_goes_to_the_datacenter_in_its_body()
    {
        Assert.Equal((200, "true"), StatusOf(await cluster.Client.SendAsync("PUT", "/v1/catalog/register", """{"Datacenter": "dc2", "Node": "placed", "Address": "10.0.0.9"}""")));
        Assert.Equal(1, (await cluster.FarServer.JsonAsync("/v1/catalog/nodes?filter=Node==placed")).GetArrayLength());
        Assert.Equal((200, "true"), StatusOf(await cluster.Client.SendAsync("PUT", "/v1/catalog/deregister", """{"Datacenter": "dc2", "Node": "placed"}""")));

        Assert.Equal(0, (await cluster.FarServer.JsonAsync("/v1/catalog/nodes?filter=Node==placed")).GetArrayLength());
    }

    [Theory]
    [InlineData("GET", "/v1/kv/?keys&dc=dc2&stale&consistent", 400, "Cannot specify ?stale with ?consistent, conflicting semantics.")]
    [InlineData("GET", "/v1/query/short?dc=dc2", 500, "failed prepared query lookup: index error: UUID must be 36 characters")]
    [InlineData("PUT", "/v1/kv/?dc=dc2", 400, "Missing key name")]
    public async Task Errors_of_the_other_datacenter_arrive_unchanged(string method, string path, int status, string text)
    {
        Reply across = await cluster.Client.SendAsync(method, path, method == "PUT" ? "v" : null);

        Assert.Equal(status, across.Status);
        Assert.StartsWith(text, across.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Global_usage_counts_each_datacenter()
    {
        Assert.Equal(["dc1"], (await cluster.Client.JsonAsync("/v1/operator/usage")).GetProperty("Usage").EnumerateObject().Select(static each => each.Name));
        Assert.Contains("\ndc2 Billable Service Instances: ", (await cluster.Client.RunAsync("operator", "usage", "instances", "-all-datacenters")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DNS_answers_names_of_another_datacenter()
    {
        await RegisterAsync("""{"Node": "db-1", "Address": "10.2.0.1", "Service": {"Service": "db", "Port": 5432}}""");

        foreach (HostedAgent agent in new[] { cluster.Client, cluster.Server })
        {
            Assert.Equal(["db.service.dc2.consul. 0 A 10.2.0.1"], (await AskAsync(agent, "db.service.dc2.consul")).Answers.Select(static record => record.ToString()));
            Assert.Equal(["db-1.node.dc2.consul. 0 A 10.2.0.1"], (await AskAsync(agent, "db-1.node.dc2.consul")).Answers.Select(static record => record.ToString()));
            Assert.Equal("NXDOMAIN", (await AskAsync(agent, "none.service.dc2.consul")).Code);
            Assert.Equal("NXDOMAIN", (await AskAsync(agent, "db.service.consul")).Code);
        }
    }

    [Fact]
    public async Task A_prepared_query_finds_instances_in_another_datacenter_17_18()
    {
        await RegisterAsync("""{"Node": "far-1", "Address": "10.2.0.2", "Service": {"Service": "only-far", "Port": 80}}""");
        await CreateAsync("nearest", """{"NearestN": 1}""");
        await CreateAsync("named", """{"Datacenters": ["dc9", "dc2"]}""");
        await CreateAsync("own", """{"Datacenters": ["dc1"]}""");

        foreach (HostedAgent agent in new[] { cluster.Client, cluster.OtherServer })
        {
            Assert.Equal("far-1 dc2 1", await ExecuteAsync(agent, "nearest"));
            Assert.Equal("far-1 dc2 1", await ExecuteAsync(agent, "named"));
            Assert.Equal(" dc1 0", await ExecuteAsync(agent, "own"));
            Assert.Equal(["nearest.query.consul. 0 SRV 1 1 80 far-1.node.dc2.consul."], (await AskAsync(agent, "nearest.query.consul", "SRV")).Answers.Select(static record => record.ToString()));
        }
    }

    [Fact]
    public async Task One_read_returns_the_rows_of_all_datacenters()
    {
        await RegisterAsync("""{"Node": "wide-2", "Address": "10.2.0.3", "Service": {"Service": "wide", "Tags": ["b", "a"]}}""");
        Assert.Equal(200, (await cluster.Server.SendAsync("PUT", "/v1/catalog/register", """{"Node": "wide-1", "Address": "10.1.0.3", "Service": {"Service": "wide", "Tags": ["a", "c"]}}""")).Status);

        foreach (HostedAgent agent in new[] { cluster.Client, cluster.OtherServer })
        {
            Assert.Equal(["a", "b", "c"], (await agent.JsonAsync("/v1/catalog/services?dc=*")).GetProperty("wide").EnumerateArray().Select(static tag => tag.GetString()));
            Assert.Equal(["wide-1 dc1", "wide-2 dc2"], (await agent.JsonAsync("/v1/health/service/wide?dc=*&passing")).EnumerateArray().Select(static row => $"{row.GetProperty("Node").GetProperty("Node")} {row.GetProperty("Node").GetProperty("Datacenter")}"));
            Assert.Equal("dc1 dc2", Http.Catalog.CatalogServer.Pluck(await agent.GetAsync("/v1/health/services?dc=*&service=wide&format=prometheus"), "labels.__meta_consul_dc"));
            Assert.Equal("wide-2", Http.Catalog.CatalogServer.Pluck(await agent.GetAsync("/v1/health/services?dc=dc2&service=wide"), "Node.Node"));
            Assert.Equal((500, "No path to datacenter"), StatusOf(await agent.GetAsync("/v1/kv/x?dc=*")));
        }
    }

    [Fact]
    public async Task Coordinates_and_round_trip_times_are_known_across_36()
    {
        await cluster.Server.UntilAsync(async () => (await cluster.Server.JsonAsync("/v1/coordinate/datacenters")).GetArrayLength() == 2, "coordinates of both");

        Assert.Equal(0, (await cluster.Server.RunAsync("rtt", "-wan", "s1.dc1", "s1.dc2")).Code);
        Assert.Equal("Node names must be specified as <node name>.<datacenter> with -wan", (await cluster.Server.RunAsync("rtt", "-wan", "s1", "s2")).Error.Trim());
    }

    private static (int Status, string Body) StatusOf(Reply reply) => (reply.Status, reply.Body);

    private static (int Code, string Output) Outcome((int Code, string Output, string Error) run) => (run.Code, run.Output);

    private static Task<DnsMessage> AskAsync(HostedAgent agent, string name, string type = "A") =>
        DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(agent.Address), 8600), new DnsQuery(name, type), "udp");

    private async Task RegisterAsync(string body) => Assert.Equal(200, (await cluster.FarServer.SendAsync("PUT", "/v1/catalog/register", body)).Status);

    private async Task CreateAsync(string name, string failover) =>
        Assert.Equal(200, (await cluster.Server.SendAsync("POST", "/v1/query", $$$"""{"Name": "{{{name}}}", "Service": {"Service": "only-far", "Failover": {{{failover}}}}}""")).Status);

    private static async Task<string> ExecuteAsync(HostedAgent agent, string name)
    {
        JsonElement result = await agent.JsonAsync($"/v1/query/{name}/execute");
        string nodes = string.Join(',', result.GetProperty("Nodes").EnumerateArray().Select(static row => row.GetProperty("Node").GetProperty("Node").GetString()));
        return $"{nodes} {result.GetProperty("Datacenter").GetString()} {result.GetProperty("Failovers").GetInt32()}";
    }
}
