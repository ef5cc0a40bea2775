using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>A cluster that answers is ready: no request here is repeated.</summary>
public sealed class NewClusterTests
{
    private const string Root = "X-Consul-Token: root";

    private const string Settings = """
        {"acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "root"}},
         "config_entries": {"bootstrap": [{"kind": "proxy-defaults", "name": "global", "config": {"protocol": "http"}}]}}
        """;

    private static readonly string[] s_created = ["acl/token/self", "config/proxy-defaults/global?stale", "connect/ca/roots?pem=true"];

    [Fact]
    public async Task A_single_server_sets_itself_up_while_its_clock_stands_still()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        string address = Loopback.FreshAddress();
        string own = $$"""
            {"server": true, "bootstrap": true, "data_dir": "{{cluster.DataOf("s1")}}",
             "bind_addr": "{{address}}", "client_addr": "{{address}}"}
            """;
        await using HostedAgent server = await HostedAgent.StartAsync(new ManualTime(), "s1", address, isServer: true, [Settings, own]);

        Assert.Equal("200 200 200", await ReadOnceALeaderIsNamedAsync(server));
    }

    [Fact]
    public async Task Each_agent_that_names_a_leader_has_the_token_the_entries_and_the_authority()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        List<Task<string>> answers = [];
        foreach (bool isServer in new[] { true, true, false, true })
            answers.Add(ReadOnceALeaderIsNamedAsync(await cluster.AddAsync(isServer, expect: 3, Settings)));

        Assert.All(await Task.WhenAll(answers), static answer => Assert.Equal("200 200 200", answer));
    }

    [Fact]
    public async Task A_restarted_server_has_the_token_and_the_entries_of_its_new_configuration()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);

        HostedAgent server = await cluster.RestartAloneAsync(Settings);

        Assert.Equal("200 200 200", await ReadOnceALeaderIsNamedAsync(server));
    }

    private static async Task<string> ReadOnceALeaderIsNamedAsync(HostedAgent agent)
    {
        await agent.UntilBodyAsync("/v1/status/leader", ":8300");
        Reply[] replies = await Task.WhenAll(s_created.Select(path => agent.SendAsync("GET", $"/v1/{path}", header: Root)));
        return string.Join(' ', replies.Select(static reply => reply.Status));
    }
}
