using System.Net;
using System.Text.Json;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>What others see of a datacenter that loses its servers (datacenters 1.3, 2.2; the numbers are rows of its checklist).</summary>
public sealed class FailingDatacenterTests
{
    [Fact]
    public async Task Servers_are_lost_one_by_one_10_11_12()
    {
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1"));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 3, settings: TwoDatacenters.Settings("dc2", near.Agents[0].Address));
        HostedAgent agent = near.Agents[0];
        await agent.UntilAsync(async () => (await agent.JsonAsync("/v1/agent/members?wan=1")).GetArrayLength() == 4, "all servers in the WAN pool");
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/kv/x?dc=dc2", "v")).Status);

        // Row 10: whichever server is asked, no request fails.
        await far.Agents[0].StopAsync();
        for (int i = 0; i < 10; i++)
            Assert.Equal((200, "v"), StatusOf(await agent.GetAsync("/v1/kv/x?dc=dc2&raw")));

        // Row 12: without a leader, only stale reads are answered.
        await far.Agents[2].UntilBodyAsync("/v1/kv/x?stale", "\"Key\":\"x\"");
        await far.Agents[1].StopAsync();
        Assert.Equal((200, "v"), StatusOf(await agent.GetAsync("/v1/kv/x?dc=dc2&raw&stale")));
        await agent.UntilAsync(async () => StatusOf(await agent.GetAsync("/v1/kv/x?dc=dc2&raw")) == (500, "No cluster leader"), "refusal without a leader");

        // Row 11.
        await far.Agents[2].StopAsync();
        await agent.UntilAsync(async () => (await agent.GetAsync("/v1/kv/x?dc=dc2")).Body == "Remote DC has no server currently reachable", "failed servers");
        Assert.Equal(["dc1", "dc2"], await DatacentersAsync(agent));
        foreach (HostedAgent gone in far.Agents)
            Assert.Equal(200, (await agent.SendAsync("PUT", $"/v1/agent/force-leave/{gone.Name}.dc2?wan=1")).Status);
        await agent.UntilAsync(async () => (await agent.GetAsync("/v1/kv/x?dc=dc2")).Body == "No path to datacenter", "forgotten datacenter");
        Assert.Equal(["dc1"], await DatacentersAsync(agent));
    }

    [Fact]
    public async Task Without_a_WAN_pool_a_server_knows_only_its_own_datacenter_33()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: """{"ports": {"serf_wan": -1}}""");
        HostedAgent agent = cluster.Agents[0];

        Assert.Equal((500, "WAN Federation is disabled"), StatusOf(await agent.SendAsync("PUT", "/v1/agent/join/127.0.0.1?wan=1")));
        Assert.Equal((500, "No path to datacenter"), StatusOf(await agent.GetAsync("/v1/kv/x?dc=dc2")));
        Assert.Equal((200, "[]"), StatusOf(await agent.GetAsync("/v1/coordinate/datacenters")));
        Assert.Equal(["dc1"], await DatacentersAsync(agent));
    }

    [Fact]
    public async Task An_agent_that_translates_addresses_shows_WAN_addresses_of_other_datacenters_16()
    {
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1"));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", near.Agents[0].Address, """{"translate_wan_addrs": true}"""));
        HostedAgent translating = await near.AddAsync(isServer: false, settings: """{"translate_wan_addrs": true}""");
        await near.WaitUntilWholeAsync();
        await translating.UntilAsync(async () => (await DatacentersAsync(translating)).Length == 2, "both datacenters");
        Assert.Equal(200, (await far.Agents[0].SendAsync("PUT", "/v1/catalog/register", """
            {"Node": "web-1", "Address": "10.2.0.1", "TaggedAddresses": {"wan": "192.0.2.1"},
             "Service": {"Service": "web", "Port": 80, "Address": "10.2.0.5", "TaggedAddresses": {"wan": {"Address": "192.0.2.5", "Port": 8080}}}}
            """)).Status);

        Assert.Equal("192.0.2.1 192.0.2.5 8080", await PlaceAsync(translating, "?dc=dc2"));
        Assert.Equal("10.2.0.1 10.2.0.5 80", await PlaceAsync(near.Agents[0], "?dc=dc2"));
        Assert.Equal("10.2.0.1 10.2.0.5 80", await PlaceAsync(far.Agents[0], ""));
        Assert.Equal("192.0.2.1", (await translating.JsonAsync("/v1/catalog/nodes?dc=dc2&filter=Node==%22web-1%22"))[0].GetProperty("Address").GetString());
    }

    [Fact]
    public async Task A_reload_turns_the_translation_on_for_HTTP_and_DNS_and_applies_no_key_that_needs_a_restart()
    {
        using var folder = new Storage.TemporaryDirectory();
        string file = Path.Combine(folder.Path, "reloaded.json");
        await File.WriteAllTextAsync(file, "{}");
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1);
        HostedAgent agent = await near.RestartAloneAsync("{}", file);
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", agent.Address));
        await far.Agents[0].SendAsync("PUT", "/v1/catalog/register", """
            {"Node": "web-1", "Address": "10.2.0.1", "TaggedAddresses": {"wan": "192.0.2.1"}}
            """);
        await agent.UntilBodyAsync("/v1/catalog/node/web-1?dc=dc2", "\"Address\":\"10.2.0.1\"");

        // With the other datacenter's name in effect, DNS would take it for its own.
        await File.WriteAllTextAsync(file, """{"translate_wan_addrs": true, "datacenter": "dc2"}""");
        Assert.Null(await agent.Host.ReloadAsync(default));

        Reply node = await agent.GetAsync("/v1/catalog/node/web-1?dc=dc2");
        Assert.Contains("\"Address\":\"192.0.2.1\"", node.Body, StringComparison.Ordinal);
        Assert.Equal("true", node.Header("X-Consul-Translate-Addresses"));
        Assert.Equal(["192.0.2.1"], (await AskAsync(agent, "web-1.node.dc2.consul")).AnswerData);
    }

    [Fact]
    public async Task Names_of_a_datacenter_that_is_down_at_the_start_fail_and_do_not_seem_absent()
    {
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1"));
        string settings = TwoDatacenters.Settings("dc2", near.Agents[0].Address, """{"primary_datacenter": "dc1"}""");
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: settings);
        await near.Agents[0].UntilBodyAsync("/v1/internal/federation-states", "\"dc2\"");
        await far.Agents[0].StopAsync();

        HostedAgent agent = await near.RestartAsync(near.Agents[0]);
        await agent.UntilBodyAsync("/v1/internal/federation-states", "\"dc2\"");

        Assert.Equal("SERVFAIL", (await AskAsync(agent, "web.service.dc2.consul")).Code);
        Assert.Equal("NXDOMAIN", (await AskAsync(agent, "web.service.dc3.consul")).Code);
    }

    [Fact]
    public async Task Two_datacenters_that_name_each_other_as_the_primary_refuse_writes()
    {
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc8", more: """{"primary_datacenter": "dc9"}"""));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc9", near.Agents[0].Address, """{"primary_datacenter": "dc8"}"""));
        HostedAgent agent = near.Agents[0];
        await agent.UntilAsync(async () => (await DatacentersAsync(agent)).Length == 2, "both datacenters");

        Assert.Equal((500, "datacenter dc9 passes no requests of others on: is primary_datacenter the same everywhere? Here it is dc8"), StatusOf(await agent.SendAsync("DELETE", "/v1/config/service-defaults/x")));
    }

    [Fact]
    public async Task Keys_are_changed_in_all_datacenters_or_the_command_says_which_one_is_missing_35()
    {
        const string Old = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=", New = "HvY8ubRZMgafUOWvrOadwOckVa1wN3QWAo46FVKbVN8=";
        string encrypted = JsonSerializer.Serialize(new { encrypt = Old });
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, clients: 1, settings: TwoDatacenters.Settings("dc1", more: encrypted));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", near.Agents[0].Address, encrypted));
        HostedAgent agent = near.Agents[1];
        await agent.UntilAsync(async () => (await DatacentersAsync(agent)).Length == 2, "both datacenters");

        Assert.Equal((0, "==> Installing new gossip encryption key...\n", ""), await agent.RunAsync("keyring", "-install", New));

        Assert.Equal($"==> Gathering installed encryption keys...\n\nWAN:\n  {New} [2/2]\n  {Old} [2/2]\n\ndc1 (LAN):\n  {New} [2/2]\n  {Old} [2/2]\n\ndc2 (LAN):\n  {New} [1/1]\n  {Old} [1/1]\n",
            (await agent.RunAsync("keyring", "-list")).Output);
        await far.Agents[0].StopAsync();
        Reply refused = await near.Agents[0].SendAsync("POST", "/v1/operator/keyring", JsonSerializer.Serialize(new { Key = New }));
        Assert.Equal(500, refused.Status);
        Assert.Contains("dc2 (LAN) error: ", refused.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_clock_that_is_an_hour_behind_affects_neither_requests_nor_copies()
    {
        var behind = new ShiftedTime();
        behind.Advance(TimeSpan.FromHours(-1));
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1"));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", near.Agents[0].Address, """{"primary_datacenter": "dc1"}"""), time: behind);
        HostedAgent agent = far.Agents[0];

        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/config", JsonSerializer.Serialize(new { Kind = "service-defaults", Name = "a" }))).Status == 200, "write");

        await agent.UntilAsync(async () => (await near.Agents[0].GetAsync("/v1/config/service-defaults/a?dc=dc2")).Status == 200, "copy");
    }

    [Fact]
    public async Task Replication_idles_without_a_token_and_begins_when_it_gets_one_20()
    {
        const string Secret = "0c9a1e52-7b0e-4d0f-8f65-1d2a3b4c5d6e", Never = "\"LastSuccess\":\"0001";
        const string Settings = $$"""{"primary_datacenter": "dc1", "acl": {"enabled": true, "tokens": {"initial_management": "{{Secret}}"} } }""";
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1", more: Settings));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", near.Agents[0].Address, Settings));
        HostedAgent agent = far.Agents[0];
        async Task<string> StatusAsync() => (await agent.GetAsync("/v1/acl/replication")).Body.Split("Tables")[0];
        Assert.Matches($"\"Running\":true.*{Never}.*\"LastErrorMessage\":\"\"", await StatusAsync());

        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/agent/token/replication", $$"""{"Token": "{{Secret}}"}""")).Status);

        await agent.UntilAsync(async () => !(await StatusAsync()).Contains(Never, StringComparison.Ordinal), "first copy");
    }

    private static (int Status, string Body) StatusOf(Reply reply) => (reply.Status, reply.Body);

    private static async Task<string[]> DatacentersAsync(HostedAgent agent) => [.. (await agent.JsonAsync("/v1/catalog/datacenters")).EnumerateArray().Select(static name => name.GetString()!)];

    private static async Task<string> PlaceAsync(HostedAgent agent, string query)
    {
        JsonElement found = (await agent.JsonAsync($"/v1/health/service/web{query}"))[0];
        return $"{found.GetProperty("Node").GetProperty("Address")} {found.GetProperty("Service").GetProperty("Address")} {found.GetProperty("Service").GetProperty("Port")}";
    }

    private static Task<DnsMessage> AskAsync(HostedAgent agent, string name) =>
        DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(agent.Address), 8600), new DnsQuery(name));
}
