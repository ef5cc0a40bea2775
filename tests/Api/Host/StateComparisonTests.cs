using System.Text.Json;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Server;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>Three servers, of which one gets a wrong value in its memory (gossip-raft 11).</summary>
public sealed class StateComparisonTests
{
    private const string Key = "/v1/kv/color";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_server_that_differs_is_set_aside_and_its_clients_get_the_right_value(bool leads)
    {
        await using AgentCluster cluster = await StartAsync();

        HostedAgent odd = await SetAsideAsync(cluster, leads);

        Assert.Equal("right", (await UntilAnsweredAsync(odd, $"{Key}?raw&stale")).Body);
        await odd.UntilAsync(async () => await cluster.LeaderAsync() != odd, "handover");
    }

    [Fact]
    public async Task A_server_that_is_set_aside_gives_no_value_and_no_snapshot_when_the_others_are_gone()
    {
        await using AgentCluster cluster = await StartAsync("""{"performance": {"rpc_hold_timeout": "200ms"}}""");
        HostedAgent odd = await SetAsideAsync(cluster, leads: false);

        foreach (HostedAgent other in cluster.Agents.Where(agent => agent != odd))
            await other.StopAsync();

        foreach (string path in (string[])[$"{Key}?stale", "/v1/snapshot?stale", "/v1/operator/usage?stale"])
            Assert.Equal(500, (await odd.GetAsync(path)).Status);
    }

    [Fact]
    public async Task A_server_that_is_healed_under_writes_loses_none()
    {
        await using AgentCluster cluster = await StartAsync();
        HostedAgent odd = await SetAsideAsync(cluster, leads: false);
        HostedAgent good = cluster.Agents.First(agent => agent != odd);

        Task<(int Code, string Output, string Error)> healing = good.RunAsync("operator", "state", "heal", odd.Name);
        List<string> acknowledged = [];
        for (int number = 0; !healing.IsCompleted; number++)
        {
            if ((await good.SendAsync("PUT", $"/v1/kv/written/{number}", "1")).Status == 200)
                acknowledged.Add($"written/{number}");
        }

        Assert.Equal((0, ""), ((await healing).Code, (await healing).Error));
        Assert.Equal("right", (await odd.GetAsync($"{Key}?raw&stale")).Body);
        JsonElement keys = await odd.JsonAsync("/v1/kv/written/?keys");
        Assert.Empty(acknowledged.Except(keys.EnumerateArray().Select(static key => key.GetString())));
    }

    [Fact]
    public async Task A_server_that_an_operator_has_released_answers_from_its_state()
    {
        await using AgentCluster cluster = await StartAsync();
        HostedAgent odd = await SetAsideAsync(cluster, leads: false);

        await odd.RunAsync("operator", "state", "release", odd.Name);

        Assert.Equal("wrong", (await odd.GetAsync($"{Key}?raw&stale")).Body);
    }

    [Theory]
    [InlineData("heal", "s2", "409 (Cannot heal s2: its state equals that of the majority")]
    [InlineData("release", "s2", "409 (Cannot release s2: it is not set aside")]
    [InlineData("heal", "s9", "400 (No server is \"s9\"")]
    public async Task A_command_for_a_server_that_needs_none_is_refused(string verb, string node, string refusal)
    {
        await using AgentCluster cluster = await StartAsync();
        await UntilStandingAsync(cluster.Agents[1], static standing => standing.GetProperty("Status").GetString() == "equal");

        (int code, _, string error) = await cluster.Agents[0].RunAsync("operator", "state", verb, node);

        Assert.Equal(1, code);
        Assert.Contains(refusal, error, StringComparison.Ordinal);
    }

    private static async Task<AgentCluster> StartAsync(string settings = "{}")
    {
        AgentCluster cluster = await AgentCluster.StartAsync(servers: 3, settings: settings);
        await cluster.Agents[0].UntilAsync(async () => (await cluster.Agents[0].SendAsync("PUT", Key, "right")).Status == 200, "write");
        return cluster;
    }

    private static async Task<HostedAgent> SetAsideAsync(AgentCluster cluster, bool leads)
    {
        HostedAgent leader = await cluster.LeaderAsync();
        HostedAgent odd = leads ? leader : cluster.Agents.First(agent => agent != leader);
        await odd.UntilBodyAsync($"{Key}?raw&stale", "right");
        await PlantAsync(odd.Host.Services.Runtime);
        await UntilStandingAsync(odd, static standing => standing.GetProperty("SetAside").GetBoolean());
        return odd;
    }

    /// <summary>Replaces the state by one at the same index in which the key has another value.</summary>
    private static async Task PlantAsync(ServerRuntime server)
    {
        using PinnedState state = await server.Custody.PinAsync(server.Custody.HoldAt(0), default);
        using var right = new MemoryStream();
        StateMachine.WriteSnapshot(state.Root, server.Heap, right);
        byte[] bytes = right.ToArray();
        "wrong"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("right"u8)));
        using ISnapshotSink sink = server.Stores.Snapshots.Create(state.Meta);
        await sink.Body.WriteAsync(bytes);
        sink.Commit();
        await server.ReloadAsync(state.Meta, bytes.Length, default);
        server.Custody.Resume();
    }

    private static Task UntilStandingAsync(HostedAgent server, Func<JsonElement, bool> isReached) => server.UntilAsync(
        async () => (await server.JsonAsync("/v1/operator/state")).GetProperty("Servers").EnumerateArray()
            .Any(each => each.GetProperty("Node").GetString() == server.Name && isReached(each)),
        "verdict");

    private static async Task<Reply> UntilAnsweredAsync(HostedAgent agent, string path)
    {
        Reply? reply = null;
        await agent.UntilAsync(async () => (reply = await agent.GetAsync(path)).Status == 200, path);
        return reply!;
    }
}
