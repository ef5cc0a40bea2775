using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>Features whose details are tested at their endpoints. Here the settings of a whole agent must turn them on.</summary>
public sealed class WholeAgentTests
{
    [Feature("health checks")]
    [Fact]
    public async Task A_service_is_found_while_its_check_passes()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent agent = cluster.Agents[0];

        await agent.SendAsync("PUT", "/v1/agent/service/register", $$$"""
            {"Name": "web", "Check": {"HTTP": "http://{{{agent.Address}}}:8500/v1/status/leader", "Interval": "1s"}}
            """);

        await agent.UntilBodyAsync("/v1/health/service/web?passing", "200 OK");
    }

    [Feature("web UI")]
    [Fact]
    public async Task The_web_UI_is_served()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: """{"ui_config": {"enabled": true}}""");

        Reply page = await cluster.Agents[0].GetAsync("/ui/");

        Assert.Equal((200, "text/html"), (page.Status, page.ContentType?.Split(';')[0]));
    }

    [Feature("history")]
    [Fact]
    public async Task A_key_keeps_its_former_values()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        await cluster.Agents[0].SendAsync("PUT", "/v1/kv/color", "red");
        await cluster.Agents[0].SendAsync("PUT", "/v1/kv/color", "blue");

        IEnumerable<string?> values = (await cluster.Agents[0].JsonAsync("/v1/kv/color?history")).EnumerateArray()
            .Select(static version => version.GetProperty("Value").GetString());

        Assert.Equal([Convert.ToBase64String("red"u8), Convert.ToBase64String("blue"u8)], values);
    }

    [Feature("audit log")]
    [Fact]
    public async Task A_write_is_in_the_audit_log()
    {
        using var folder = new TemporaryDirectory();
        await using Acl.GuardedAgent agent = await Acl.GuardedAgent.StartAsync($$"""
            {"audit": {"enabled": true, "sink": {"all": {"path": "{{folder.Path}}/audit.json", "rotate_bytes": 1000000} } } }
            """);

        await agent.StoreAsync("PUT", "/v1/kv/audited", "yes");

        await agent.Server.UntilAsync(
            () => Task.FromResult(Directory.GetFiles(folder.Path).Any(static file => File.ReadAllText(file).Contains("/v1/kv/audited"))),
            "the line in the audit log");
    }
}
