using System.Globalization;
using System.Net;
using System.Text.Json;
using Praetor.Api.Hosting;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>A client agent answers DNS by its own configuration, and asks its own recursors (dns 9).</summary>
public sealed class ClientDnsTests
{
    private static IPEndPoint DnsOf(HostedAgent agent) => new(IPAddress.Parse(agent.Address), 8600);

    private static string Recursors(params string[] recursors) => JsonSerializer.Serialize(new Dictionary<string, object>
    {
        ["recursors"] = recursors,
        ["dns_config"] = new { node_ttl = "5s", recursor_timeout = "10s" },
    });

    private static async Task RegisterAsync(HostedAgent agent, string body) =>
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/catalog/register", body)).Status);

    [Theory]
    [InlineData("udp")]
    [InlineData("tcp")]
    public async Task A_client_agent_uses_its_own_recursors(string transport)
    {
        await using var upstream = Upstream.Knowing(192, 0, 2, 7);
        await using var cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1);
        HostedAgent client = await cluster.AddAsync(isServer: false, settings: Recursors(upstream.Address));
        await cluster.WaitUntilWholeAsync();
        await RegisterAsync(client, """{"Node": "far", "Address": "host.example.com", "Service": {"Service": "far", "Port": 1, "Address": "svc.example.com"}}""");

        Assert.Equal("example.com. 300 A 192.0.2.7", (await DnsClient.AskAsync(DnsOf(client), new DnsQuery("example.com"), transport)).Answers.Single().ToString());
        Assert.Equal(
            ["far.service.consul. 0 CNAME svc.example.com.", "svc.example.com. 0 A 192.0.2.7"],
            (await DnsClient.AskAsync(DnsOf(client), new DnsQuery("far.service.consul"), transport)).Answers.Select(static record => record.ToString()));
        Assert.Equal(
            ["far.node.consul. 5 CNAME host.example.com.", "host.example.com. 300 A 192.0.2.7"],
            (await DnsClient.AskAsync(DnsOf(client), new DnsQuery("far.node.consul"), transport)).Answers.Select(static record => record.ToString()));
        Assert.Equal(["192.0.2.7"], (await DnsClient.AskAsync(DnsOf(client), new DnsQuery("9.9.9.9.in-addr.arpa", "PTR"), transport)).AnswerData);
        Assert.Equal(4, upstream.Requests.Count);
        DnsMessage local = await DnsClient.AskAsync(DnsOf(client), new DnsQuery("s1.node.consul"), transport);
        Assert.Equal((server.Address, true, true), (local.AnswerData.Single(), local.AA, local.RA));

        // The server that answers for the agent has no recursors of its own.
        Assert.Equal("REFUSED", (await DnsClient.AskAsync(DnsOf(server), new DnsQuery("example.com"), transport)).Code);
        Assert.False((await DnsClient.AskAsync(DnsOf(server), new DnsQuery("s1.node.consul"), transport)).RA);
    }

    [Fact]
    public async Task Each_agent_tells_people_what_it_answers_by_its_own_settings()
    {
        await using var cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1);
        HostedAgent client = await cluster.AddAsync(isServer: false, settings: """{"dns_config": {"only_passing": true, "service_ttl": {"web": "7s"}}}""");
        await cluster.WaitUntilWholeAsync();
        await RegisterAsync(client, """{"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "web"}}""");
        await RegisterAsync(client, """{"Node": "n2", "Address": "10.0.0.2", "Service": {"Service": "web"}, "Check": {"CheckID": "disk", "Name": "disk", "Status": "warning"}}""");

        JsonElement ofServer = await server.JsonAsync("/v1/internal/ui/resolve?name=web.service.consul"), ofClient = await client.JsonAsync("/v1/internal/ui/resolve?name=web.service.consul");

        Assert.Equal((2, 0, 0), (ofServer.GetProperty("answers").GetArrayLength(), ofServer.GetProperty("ttl").GetInt32(), ofServer.GetProperty("omittedCount").GetInt32()));
        Assert.Equal(("web.service.consul. 7 IN A 10.0.0.1", 7), (ofClient.GetProperty("answers")[0].GetString(), ofClient.GetProperty("ttl").GetInt32()));
        Assert.Equal("""[{"node":"n2","id":"web","reason":"warning","check":"disk"}]""", ofClient.GetProperty("omitted").GetRawText());
    }

    [Fact]
    public async Task Without_a_server_outside_names_are_resolved_and_catalog_names_are_SERVFAIL()
    {
        await using var upstream = Upstream.Knowing(192, 0, 2, 7);
        await using var cluster = AgentCluster.Empty();
        HostedAgent client = await cluster.AddAsync(isServer: false, settings: Recursors(upstream.Address));

        Assert.Equal(["192.0.2.7"], (await DnsClient.AskAsync(DnsOf(client), new DnsQuery("example.com"))).AnswerData);
        Assert.Equal(["192.0.2.7"], (await DnsClient.AskAsync(DnsOf(client), new DnsQuery("1.0.0.10.in-addr.arpa", "PTR"))).AnswerData);
        DnsMessage failed = await DnsClient.AskAsync(DnsOf(client), new DnsQuery("web.service.consul"));
        Assert.Equal(("SERVFAIL", true, "web.service.consul. A 1"), (failed.Code, failed.AA, failed.Question));
    }

    [Feature("DNS")]
    [Fact]
    public async Task Names_are_answered_after_the_loss_of_the_majority_and_then_of_all_servers()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 2, clients: 1, """
            {"dns_config": {"allow_stale": false, "last_known": {"ttl": "7s"}}, "acl": {"enabled": true, "default_policy": "allow"}}
            """);
        HostedAgent leader = await cluster.LeaderAsync(), client = cluster.Agents[2];
        long whileLeading = TimeProvider.System.GetTimestamp();
        await RegisterAsync(client, """{"Node": "n1", "Address": "10.0.0.1"}""");
        static Task UntilTtlAsync(HostedAgent agent, int ttlS) => agent.UntilAsync(
            async () => (await DnsClient.AskAsync(DnsOf(agent), new DnsQuery("n1.node.consul"))).Answers is [{ Data: "10.0.0.1" } record] && record.Ttl == ttlS, $"answer with TTL {ttlS}");
        await UntilTtlAsync(client, 0);

        await cluster.Agents.First(agent => agent != leader).StopAsync();
        await UntilTtlAsync(leader, 7);
        await UntilTtlAsync(client, 7);

        // The time in which a server led does not count for the age of its state.
        string ageMs = (await leader.GetAsync("/v1/catalog/nodes?stale")).Header("X-Consul-LastContact")!;
        Assert.InRange(double.Parse(ageMs, CultureInfo.InvariantCulture), 0, TimeProvider.System.GetElapsedTime(whileLeading).TotalMilliseconds);

        await leader.StopAsync();
        await UntilTtlAsync(client, 7);
    }

    [Fact]
    public async Task With_the_down_policy_deny_no_name_is_answered_after_the_loss_of_all_servers()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, """
            {"acl": {"enabled": true, "default_policy": "allow", "down_policy": "deny"}, "performance": {"rpc_hold_timeout": "1s"}}
            """);
        HostedAgent client = cluster.Agents[1];
        var query = new DnsQuery("consul.service.consul");
        await client.UntilAsync(async () => (await client.GetAsync("/v1/agent/self")).Status == 200 && (await DnsClient.AskAsync(DnsOf(client), query)).Answers is [_], "an answer");

        await cluster.Agents[0].StopAsync();

        // A view answers until the agent has noticed the end of its stream.
        await client.UntilAsync(async () => (await DnsClient.AskAsync(DnsOf(client), query)).Code == "SERVFAIL", "SERVFAIL");
    }

    [Fact]
    public async Task A_malformed_recursor_prevents_the_start()
    {
        await using var cluster = AgentCluster.Empty();
        var refused = await Assert.ThrowsAsync<AgentStartException>(() => cluster.AddAsync(isServer: false, settings: Recursors("192.0.2.1:dns")));
        Assert.Equal("Invalid recursor address: address dns: invalid port", refused.Message);
    }

    [Fact]
    public async Task Without_recursors_outside_names_are_REFUSED_and_malformed_packets_get_an_error()
    {
        await using var cluster = AgentCluster.Empty();
        HostedAgent client = await cluster.AddAsync(isServer: false);

        Assert.Equal("REFUSED", (await DnsClient.AskAsync(DnsOf(client), new DnsQuery("example.com"))).Code);
        Assert.Equal("NOTIMP", (await DnsClient.AskAsync(DnsOf(client), new DnsQuery("example.com") { Flags = 0x2800 })).Code);
    }
}
