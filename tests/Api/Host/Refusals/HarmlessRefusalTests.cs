using Praetor.Tests.Host.Proxies;
using static Praetor.Tests.Host.Refusals.GuardedMesh;

namespace Praetor.Tests.Host.Refusals;

/// <summary>Events in which a token fails for a while or for good, but the intentions stay. No call may fail (dataplane 11.5).</summary>
[Slow]
public sealed class HarmlessRefusalTests
{
    private const string OtherSecret = "33333333-0000-4000-8000-000000000001", OtherAccessor = "33333333-0000-4000-8000-000000000002";

    [Fact]
    public async Task A_policy_is_edited_and_the_edit_is_undone()
    {
        await using GuardedMesh mesh = await StartAsync(acl: "'token_ttl':'1s',");

        await mesh.SetPolicyAsync("");
        await mesh.UntilRefusedAsync();
        await mesh.SetPolicyAsync(Rules);

        await mesh.UntilReportedAsync("\"Connected\":true", "envoy");
        await mesh.UntilReportedAsync("\"Problems\":[]", "inside outside");
    }

    [Fact]
    public async Task A_job_registers_with_a_new_token_and_deletes_the_old_one()
    {
        await using GuardedMesh mesh = await StartAsync(acl: "'token_ttl':'1s',");

        await mesh.CreateTokenAsync(OtherSecret, OtherAccessor);
        await mesh.RegisterAsync(OtherSecret);
        await mesh.DeleteTokenAsync();
        // A stream that opens while the agent still has the token would stay open for a minute.
        await mesh.UntilReportedAsync("\"Protection\":\"Watched\"", "outside");
        await mesh.Envoy.BreakAsync();

        await mesh.UntilReportedAsync("\"Protection\":\"Watched\"", "envoy");
    }

    [Fact]
    public async Task A_snapshot_without_the_token_is_restored()
    {
        byte[] snapshot = [];
        await using GuardedMesh mesh = await StartAsync(beforeToken: async early =>
        {
            await early.RegisterAsync("root");
            await early.Server.UntilBodyAsync("/v1/catalog/services", "envoy-sidecar-proxy");
            snapshot = (await early.Server.GetAsync("/v1/snapshot")).Bytes;
        });

        Assert.Equal(200, (await mesh.Server.SendAsync("PUT", "/v1/snapshot", snapshot)).Status);

        await mesh.UntilRefusedAsync();
    }

    [Theory]
    [InlineData("extend-cache")]
    [InlineData("deny")]
    public async Task The_agent_restarts_while_there_is_no_server(string downPolicy)
    {
        await using GuardedMesh mesh = await StartAsync(acl: $"'down_policy':'{downPolicy}',");
        await mesh.Server.StopAsync();

        await mesh.Cluster.RestartAsync(mesh.Agent);

        await mesh.CallWhileEnvoyRetriesAsync(times: 3);
    }

    [Fact]
    public async Task The_down_policy_denies_while_there_is_no_server()
    {
        await using GuardedMesh mesh = await StartAsync(acl: "'down_policy':'deny','token_ttl':'1ms',");

        await mesh.Server.StopAsync();
        await mesh.Envoy.BreakAsync();

        await mesh.CallWhileEnvoyRetriesAsync(times: 3);
    }

    /// <summary>It has no copies of tokens, and its server applies the down policy while the primary is away.</summary>
    [Fact]
    public async Task A_secondary_datacenter_lacks_the_token()
    {
        await using GuardedMesh primary = await StartAsync(clients: 0);
        string place = $"'datacenter':'dc2','primary_datacenter':'dc1','retry_join_wan':['{primary.Server.Address}'],";
        AgentCluster far = await AgentCluster.StartAsync(1, 1, SettingsOf("'down_policy':'deny','token_ttl':'1s',", place));
        HostedAgent server = far.Agents[0];
        await server.UntilAsync(async () => (await server.GetAsync("/v1/agent/connect/ca/leaf/any")).Status == 200, "authority");
        await using GuardedMesh mesh = await InAsync(far, primary);

        await primary.Server.StopAsync();
        await mesh.Agent.UntilAsync(async () => (await mesh.Agent.GetAsync("/v1/kv/any")).Status == 403, "down policy");
        await mesh.Envoy.BreakAsync();

        await mesh.CallWhileEnvoyRetriesAsync(times: 3);
    }
}
