using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Mesh;

/// <summary><c>Expose.Checks</c> of config entries on whole agents (mesh 6).</summary>
public sealed class CentralExposureTests
{
    [Theory]
    [InlineData(0, "proxy-defaults", "global")]
    [InlineData(1, "service-defaults", "web")]
    public async Task An_entry_exposes_a_check_that_is_registered_later(int number, string kind, string name)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, number);
        HostedAgent agent = cluster.Agents[number];
        await ExposeAsync(agent, kind, name);

        await RegisterAsync(agent);

        await agent.UntilAsync(async () => await PortAsync(agent) == 21500, "exposed port");
    }

    [Fact]
    public async Task A_client_agent_follows_an_entry_that_comes_and_goes()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 1);
        HostedAgent agent = cluster.Agents[1];
        await RegisterAsync(agent);

        await ExposeAsync(agent, "service-defaults", "web");
        await agent.UntilAsync(async () => await PortAsync(agent) == 21500, "exposed port");
        await agent.SendAsync("DELETE", "/v1/config/service-defaults/web");
        await agent.UntilAsync(async () => await PortAsync(agent) == 0, "direct check");
    }

    private static async Task ExposeAsync(HostedAgent agent, string kind, string name)
    {
        string entry = $$$"""{"Kind":"{{{kind}}}","Name":"{{{name}}}","Expose":{"Checks":true}}""";
        Reply reply = await agent.SendAsync("PUT", "/v1/config", entry);
        Assert.Equal("true", reply.Body);
    }

    private static async Task RegisterAsync(HostedAgent agent)
    {
        Reply reply = await agent.SendAsync("PUT", "/v1/agent/service/register", $$"""
            {"Name":"web","Address":"{{agent.Address}}","Port":8500,"Connect":{"SidecarService":{} },
             "Check":{"CheckID":"up","HTTP":"http://{{agent.Address}}:8500/v1/status/leader","Interval":"1h"} }
            """);
        Assert.Equal(200, reply.Status);
    }

    private static async Task<int> PortAsync(HostedAgent agent)
    {
        JsonElement checks = await agent.JsonAsync("/v1/agent/checks");
        return checks.GetProperty("up").GetProperty("ExposedPort").GetInt32();
    }
}
