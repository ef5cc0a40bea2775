using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Views;

namespace Praetor.Tests.Dns.Forwarding;

/// <summary>Names of services and nodes that a client agent answers from its views, with access control on (dns 10.2).</summary>
[Slow]
public sealed class DnsViewsTests
{
    private const string Rules = """
        node "n1" { policy = "read" }
        node "n2" { policy = "read" }
        service_prefix "" { policy = "read" }
        service "secret" { policy = "deny" }
        """;

    private static readonly DnsQuery s_web = new("web.service.consul");

    [Fact]
    public async Task A_view_gives_the_replies_of_a_server_and_leaves_the_rest_to_one()
    {
        await using ViewCluster cluster = await StartAsync("");
        await RegisterAsync(cluster.Server, "n2", "web", tag: "b");
        await RegisterAsync(cluster.Server, "n3", "web");
        await RegisterAsync(cluster.Server, "n1", "secret");
        await RegisterAsync(cluster.Server, "n1", "alias", address: "n2.node.consul");
        await RegisterAsync(cluster.Server, "n1", "far", address: "far.example.com");
        DnsQuery[] ofViews =
        [
            s_web, new("WeB.service.dc1.consul"), new("b.web.service.consul"), new("none.web.service.consul"),
            new("web.service.consul", "AAAA"), new("web.service.consul", "SRV") { EdnsSize = 4096 }, new("_web._b.service.consul", "SRV"),
            new("_web._tcp.consul", "SRV"), new("secret.service.consul"), new("far.service.consul"),
            new("web.service.consul", "NS"),
        ];
        foreach (DnsQuery query in ofViews)
            Assert.Equal(Shown(await AskAsync(cluster.Server, query)), Shown(await FollowAsync(cluster, query)));
        Assert.Equal(["10.0.0.1", "10.0.0.2"], (await AskAsync(cluster.Client, s_web)).AnswerData.Order());
        await FollowAsync(cluster, new DnsQuery("none.alias.service.consul"));
        double hits = await cluster.MetricAsync("views_hits");

        DnsQuery[] ofServers =
        [
            new("alias.service.consul"), new("alias.service.consul", "SRV"), new("consul", "NS"),
            new("web.service.dc2.consul"), new("web.service.other.peer.consul"), new("web.connect.consul"), new("_tcp.service.consul"),
        ];
        foreach (DnsQuery query in ofServers)
            Assert.Equal(Shown(await AskAsync(cluster.Server, query)), Shown(await AskAsync(cluster.Client, query)));
        Assert.Equal(hits, await cluster.MetricAsync("views_hits"));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("\"allow_stale\": false", false)]
    [InlineData("\"max_stale\": \"1ns\"", true)]
    public async Task An_answer_has_the_writes_of_its_agent_and_without_allow_stale_those_of_all(string setting, bool writesAtAgent)
    {
        await using ViewCluster cluster = await StartAsync(setting);
        await FollowAsync(cluster, s_web);

        for (int i = 1; i <= 20; i++)
        {
            await RegisterAsync(writesAtAgent ? cluster.Client : cluster.Server, "n1", "web", address: $"10.1.0.{i}");
            var waited = Stopwatch.StartNew();
            string read = string.Join(' ', (await AskAsync(cluster.Client, s_web)).AnswerData);
            // A query that has waited its second for the server may answer what it has.
            Assert.True(read == $"10.1.0.{i}" || waited.ElapsedMilliseconds > 900, $"{read} after write {i}");
        }
    }

    [Fact]
    public async Task A_changed_policy_and_a_deleted_token_reach_the_next_answer()
    {
        await using ViewCluster cluster = await StartAsync("\"allow_stale\": false");
        (string token, string accessor, string policy) = await cluster.TokenAsync(Rules);
        await UseTokenAsync(cluster.Client, token);
        Assert.Single((await FollowAsync(cluster, s_web)).Answers);

        await cluster.PutAsync($"/v1/acl/policy/{policy}", JsonSerializer.Serialize(new { Name = token, Rules = "" }));
        Assert.Equal("NXDOMAIN", (await AskAsync(cluster.Client, s_web)).Code);
        await cluster.PutAsync($"/v1/acl/token/{accessor}", "", "DELETE");
        Assert.Equal("SERVFAIL", (await AskAsync(cluster.Client, s_web)).Code);
    }

    [Fact]
    public async Task With_failover_a_server_answers_for_a_service_without_instances()
    {
        await using ViewCluster cluster = await StartAsync("\"failover\": {\"datacenters\": [\"dc2\"]}");
        await FollowAsync(cluster, s_web);
        double hits = await cluster.MetricAsync("views_hits");

        Assert.Empty((await AskAsync(cluster.Client, new DnsQuery("none.web.service.consul"))).Answers);

        Assert.Equal(hits, await cluster.MetricAsync("views_hits"));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Without_a_server_a_view_answers_also_new_questions_as_the_last_known_state(string allowStale)
    {
        await using ViewCluster cluster = await StartAsync($"\"allow_stale\": {allowStale}, \"last_known\": {{\"ttl\": \"7s\"}}");
        await FollowAsync(cluster, s_web);

        await cluster.Server.StopAsync();

        await cluster.Client.UntilAsync(async () => (await AskAsync(cluster.Client, s_web)).Answers is [{ Ttl: 7 }], "last known answer");
        double counted = await cluster.MetricAsync("dns_last_known_answers");
        DnsMessage reply = await AskAsync(cluster.Client, new DnsQuery("_web._a.service.consul", "SRV"));
        Assert.Equal("_web._a.service.consul. 7 SRV 1 1 80 n1.node.dc1.consul.", Assert.Single(reply.Answers).ToString());
        Assert.Equal(counted + 1, await cluster.MetricAsync("dns_last_known_answers"));
        Assert.Equal("SERVFAIL", (await AskAsync(cluster.Client, new DnsQuery("none.web.service.consul"))).Code);
    }

    [Theory]
    [InlineData("\"last_known\": {\"max_age\": \"0s\"}", "extend-cache")]
    [InlineData("\"last_known\": {\"max_age\": \"1ms\"}", "extend-cache")]
    [InlineData("", "deny")]
    public async Task Without_a_server_a_view_answers_only_what_the_settings_allow(string setting, string downPolicy)
    {
        await using ViewCluster cluster = await StartAsync(setting, downPolicy);
        await FollowAsync(cluster, s_web);

        await cluster.Server.StopAsync();

        await cluster.Client.UntilAsync(async () => (await AskAsync(cluster.Client, s_web)).Code == "SERVFAIL", "SERVFAIL");
    }

    [Fact]
    public async Task The_last_reply_of_a_view_outlasts_it()
    {
        await using ViewCluster cluster = await StartAsync("\"last_known\": {\"ttl\": \"7s\"}");
        await FollowAsync(cluster, s_web);
        var tagged = new DnsQuery("a.web.service.consul");
        await FollowAsync(cluster, tagged);
        // The loop still remembers the question, and must note the changed reply and the other type all the same.
        await RegisterAsync(cluster.Server, "n1", "web", address: "10.1.0.1");
        await cluster.Client.UntilAsync(async () => (await AskAsync(cluster.Client, tagged)).AnswerData.Contains("10.1.0.1"), "change");
        var srv = new DnsQuery("a.web.service.consul", "SRV");
        await FollowAsync(cluster, srv);
        byte[] archive = (await cluster.Server.GetAsync("/v1/snapshot")).Bytes;
        Assert.Equal(200, (await cluster.Server.SendAsync("PUT", "/v1/snapshot", archive)).Status);
        await cluster.Client.UntilAsync(async () => await cluster.MetricAsync("views_count") == 0, "end of the view");

        await cluster.Server.StopAsync();

        Assert.Single((await AskAsync(cluster.Client, srv)).Answers);
        Assert.Equal("a.web.service.consul. 7 A 10.1.0.1", Assert.Single((await AskAsync(cluster.Client, tagged)).Answers).ToString());
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("\"allow_stale\": false", false)]
    public async Task Unknown_names_share_one_view_until_they_are_registered(string setting, bool writesAtAgent)
    {
        await using ViewCluster cluster = await StartAsync(setting);
        await UseTokenAsync(cluster.Client, "root");
        var late = new DnsQuery("late.service.consul");
        int asked = 0;
        await cluster.Client.UntilAsync(async () =>
        {
            DnsQuery query = new($"x{asked++}.service.consul");
            Assert.Equal(Shown(await AskAsync(cluster.Server, query)), Shown(await AskAsync(cluster.Client, query)));
            return await cluster.MetricAsync("views_hits") > 0;
        }, "answer from a view");
        Assert.Equal("NXDOMAIN", (await FollowAsync(cluster, late)).Code);
        await cluster.Client.UntilAsync(async () => await cluster.MetricAsync("views_count") == 1, "single view");
        Assert.Single((await AskAsync(cluster.Client, s_web)).Answers);

        HostedAgent writer = writesAtAgent ? cluster.Client : cluster.Server;
        await RegisterAsync(writer, "n2", "Late");
        Assert.Equal(["10.0.0.2"], (await AskAsync(cluster.Client, late)).AnswerData);
        Assert.Equal(200, (await writer.SendAsync("PUT", "/v1/catalog/deregister", """{"Node": "n2"}""")).Status);
        Assert.Equal("NXDOMAIN", (await FollowAsync(cluster, late)).Code);

        await cluster.Server.StopAsync();
        await cluster.Client.UntilAsync(async () => (await AskAsync(cluster.Client, late)).Code == "SERVFAIL", "SERVFAIL");
    }

    [Fact]
    public async Task The_view_of_a_node_gives_the_replies_of_a_server_and_leaves_the_rest_to_one()
    {
        await using ViewCluster cluster = await StartAsync("\"allow_stale\": false");
        await UseTokenAsync(cluster.Server, "root");
        await UseTokenAsync(cluster.Client, "root");
        string[] nodes =
        [
            """ "Node": "Both.lan", "Address": "10.0.0.7", "TaggedAddresses": {"lan_ipv6": "fd00::7"}, "NodeMeta": {"rack": "1"} """,
            """ "Node": "far", "Address": "far.example.com", "ID": "abcdef01-2345-0000-0000-000000000000" """,
            """ "Node": "alias", "Address": "n1.node.consul" """,
            """ "Node": "abcdef", "Address": "10.0.0.8" """,
        ];
        foreach (string node in nodes)
            await cluster.PutAsync("/v1/catalog/register", $"{{{node}}}");
        string[] types = ["A", "AAAA", "ANY", "TXT", "SRV"];
        string[] names = ["N1.node.dc1.consul", "both.lan.node.consul", "far.node.consul", "abcdef.node.consul"];
        foreach (DnsQuery query in names.SelectMany(name => types.Select(type => new DnsQuery(name, type))))
            Assert.Equal(Shown(await AskAsync(cluster.Server, query)), Shown(await FollowAsync(cluster, query)));
        await FollowAsync(cluster, new DnsQuery("alias.node.consul", "TXT"));
        await cluster.PutAsync("/v1/catalog/deregister", """{"Node": "abcdef"}""");
        double hits = await cluster.MetricAsync("views_hits");

        foreach (DnsQuery query in new DnsQuery[] { new("alias.node.consul"), new("abcdef.node.consul") })
        {
            DnsMessage reply = await AskAsync(cluster.Client, query);
            Assert.Equal(Shown(await AskAsync(cluster.Server, query)), Shown(reply));
            Assert.NotEmpty(reply.Answers);
        }

        Assert.Equal(hits, await cluster.MetricAsync("views_hits"));
    }

    [Fact]
    public async Task Without_a_server_the_view_of_a_node_answers_as_the_last_known_state()
    {
        await using ViewCluster cluster = await StartAsync("\"last_known\": {\"ttl\": \"7s\"}");
        await FollowAsync(cluster, new DnsQuery("n1.node.consul"));

        await cluster.Server.StopAsync();

        var other = new DnsQuery("n1.node.consul", "TXT");
        await cluster.Client.UntilAsync(async () => (await AskAsync(cluster.Client, other)).Answers is [{ Ttl: 7 }], "last known answer");
    }

    [Theory]
    [InlineData("service", "secret", "late")]
    [InlineData("service", "elsewhere", "late")]
    [InlineData("node", "n3", "n2")]
    public async Task A_hidden_name_is_answered_as_an_unknown_one_without_a_server(string kind, string hidden, string late)
    {
        await using ViewCluster cluster = await StartAsync("\"allow_stale\": false");
        await RegisterAsync(cluster.Server, "n1", "secret");
        await RegisterAsync(cluster.Server, "n3", "elsewhere");
        int asked = 0;
        await cluster.Client.UntilAsync(async () =>
        {
            for (int i = 0; i < 16; i++)
                Assert.Equal("NXDOMAIN", (await AskAsync(cluster.Client, new DnsQuery($"x{asked++}.{kind}.consul"))).Code);
            return await cluster.MetricAsync("views_hits") > 0;
        }, "answer from a view");

        foreach (DnsQuery query in new DnsQuery[] { new($"{hidden}.{kind}.consul"), new($"{late}.{kind}.consul") })
        {
            DnsMessage reply = await FollowAsync(cluster, query);
            Assert.Equal(("NXDOMAIN", Shown(await AskAsync(cluster.Server, query))), (reply.Code, Shown(reply)));
        }

        await RegisterAsync(cluster.Server, "n2", "late");
        Assert.Equal(["10.0.0.2"], (await AskAsync(cluster.Client, new DnsQuery($"{late}.{kind}.consul"))).AnswerData);
    }

    [Fact]
    public async Task Each_query_is_counted_once_at_the_agent()
    {
        await using ViewCluster cluster = await StartAsync("");
        await FollowAsync(cluster, s_web);
        const string Count = """dns_domain_query_count{node="c1"}""";
        double before = await cluster.MetricAsync(Count);

        await AskAsync(cluster.Client, s_web);
        await AskAsync(cluster.Client, new DnsQuery("n1.node.consul"));

        Assert.Equal(before + 2, await cluster.MetricAsync(Count));
    }

    /// <summary>Starts agents whose DNS token has <see cref="Rules"/>, and registers an instance of web on n1.</summary>
    private static async Task<ViewCluster> StartAsync(string dnsConfig, string downPolicy = "extend-cache")
    {
        ViewCluster cluster = await ViewCluster.StartAsync($$$"""
            {"dns_config": { {{{dnsConfig}}} }, "acl": {"down_policy": "{{{downPolicy}}}"}, "performance": {"rpc_hold_timeout": "200ms"}}
            """);
        await RegisterAsync(cluster.Server, "n1", "web");
        (string token, _, _) = await cluster.TokenAsync(Rules);
        await UseTokenAsync(cluster.Server, token);
        await UseTokenAsync(cluster.Client, token);
        // The agent must know the token's rights before it loses its server.
        await ViewCluster.GetAsync(cluster.Client, "/v1/agent/services", token);
        return cluster;
    }

    private static async Task UseTokenAsync(HostedAgent agent, string token) =>
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/agent/token/dns", $$"""{"Token": "{{token}}"}""")).Status);

    private static async Task RegisterAsync(HostedAgent agent, string node, string service, string tag = "a", string address = "") =>
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/catalog/register", $$$"""
            {"Node": "{{{node}}}", "Address": "10.0.0.{{{node[1]}}}", "NodeMeta": {"rack": "1"},
             "Service": {"Service": "{{{service}}}", "Port": 80, "Tags": ["{{{tag}}}"], "Address": "{{{address}}}"}}
            """)).Status);

    private static Task<DnsMessage> AskAsync(HostedAgent agent, DnsQuery query) =>
        DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(agent.Address), 8600), query);

    /// <summary>Repeats a question at the client agent until a view has answered it, and returns that reply.</summary>
    private static async Task<DnsMessage> FollowAsync(ViewCluster cluster, DnsQuery query)
    {
        DnsMessage? reply = null;
        await cluster.Client.UntilAsync(async () =>
        {
            double before = await cluster.MetricAsync("views_hits");
            reply = await AskAsync(cluster.Client, query);
            return await cluster.MetricAsync("views_hits") > before;
        }, "answer from a view");
        return reply!;
    }

    /// <summary>All of a reply but the order of records, and the data of the SOA, which has the time.</summary>
    private static string Shown(DnsMessage reply) => $"{reply.Question} {reply.Flags} {reply.EdnsSize} " + string.Join(" | ",
        new[] { reply.Answers, reply.Authority, reply.Additional }.Select(static section =>
            string.Join(", ", section.Select(static record => record.Type == "SOA" ? record.Owner : record.ToString()).Order())));
}
