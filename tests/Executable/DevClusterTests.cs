using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>A -dev agent that joins never takes a majority with it (cli 7.3).</summary>
[Essential]
public sealed class DevClusterTests
{
    private const string NoDrain = "-hcl=performance { leave_drain_time = \"0s\" }";

    private readonly string _network = Loopback.FreshNetwork();

    [Fact]
    public async Task A_server_with_a_disk_goes_on_when_a_dev_agent_beside_it_is_killed()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess server = await AgentProcess.StartAsync(
            data.Path, $"{_network}.1", "-hcl=autopilot { server_stabilization_time = \"0s\" }");
        using AgentProcess dev = Dev(2, $"-join={server.Address}");
        await server.WaitAsync(async () => await HasJudgedTwoHealthyAsync(server), "two healthy servers");
        // The look that finds a server healthy would promote it before this write.
        Assert.True(await dev.PutAsync("/v1/kv/before", "x"));

        Assert.Equal(1, await VotersAsync(server));
        dev.Kill();
        Assert.True(await server.PutAsync("/v1/kv/after", "x"));
    }

    [Fact]
    public async Task A_dev_agent_that_leads_hands_over_to_a_server_with_a_disk()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess dev = await StartFirstAsync();
        string address = $"{_network}.2";
        string[] flags = ["-server", "-node=disk", $"-data-dir={data.Path}", $"-bind={address}", $"-client={address}"];
        using AgentProcess server = AgentProcess.LaunchAgent(address, [.. flags, $"-join={dev.Address}"]);
        await server.WaitAsync(async () => await VoterNamesAsync(server) is ["disk"], "the server with the disk as the only voter");
        Assert.True(await dev.PutAsync("/v1/kv/committed", "x"));

        dev.Kill();

        Assert.True(await server.PutAsync("/v1/kv/after", "x"));
        Assert.Equal("x", await server.Http.GetStringAsync("/v1/kv/before?raw"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Among_dev_agents_one_leaves_at_a_signal(bool isInterrupt)
    {
        using AgentProcess first = await StartFirstAsync();
        using AgentProcess second = await JoinAsync(first);

        Assert.Equal(0, await (isInterrupt ? second.InterruptAsync() : second.TerminateAsync()));

        Assert.True(await first.PutAsync("/v1/kv/after", "x"));
        Assert.Equal(1, await VotersAsync(first));
    }

    [Fact]
    public async Task Among_dev_agents_one_regains_its_vote_after_a_crash()
    {
        using AgentProcess first = await StartFirstAsync();
        using (AgentProcess crashed = await JoinAsync(first))
            crashed.Kill();

        using AgentProcess second = Dev(2, $"-join={first.Address}");

        await second.WaitAsync(() => second.PutAsync("/v1/kv/after", "x"), "a write");
        Assert.Equal("x", await second.Http.GetStringAsync("/v1/kv/before?raw"));
        Assert.Equal(2, await VotersAsync(first));
    }

    private static async Task<bool> HasJudgedTwoHealthyAsync(AgentProcess server)
    {
        JsonElement state = JsonElement.Parse(await server.Http.GetStringAsync("/v1/operator/autopilot/state"));
        return state.GetProperty("Healthy").GetBoolean() && state.GetProperty("Servers").GetPropertyCount() == 2;
    }

    private static async Task<int> VotersAsync(AgentProcess agent) => (await VoterNamesAsync(agent)).Length;

    private static async Task<string[]> VoterNamesAsync(AgentProcess agent)
    {
        JsonElement configuration = JsonElement.Parse(await agent.Http.GetStringAsync("/v1/operator/raft/configuration"));
        return [
            .. configuration.GetProperty("Servers").EnumerateArray()
                .Where(static server => server.GetProperty("Voter").GetBoolean())
                .Select(static server => server.GetProperty("Node").GetString()!),
        ];
    }

    private AgentProcess Dev(int number, params string[] more)
    {
        string address = $"{_network}.{number}";
        string[] flags = ["-dev", $"-node=dev{number}", $"-bind={address}", $"-client={address}", NoDrain, .. more];
        return AgentProcess.LaunchAgent(address, flags);
    }

    private async Task<AgentProcess> StartFirstAsync()
    {
        AgentProcess first = Dev(1, "-hcl=autopilot { server_stabilization_time = \"0s\" }");
        await first.WaitAsync(() => first.PutAsync("/v1/kv/before", "x"), "a write");
        return first;
    }

    private async Task<AgentProcess> JoinAsync(AgentProcess first)
    {
        AgentProcess second = Dev(2, $"-join={first.Address}");
        await first.WaitAsync(async () => await VotersAsync(first) == 2, "two voters");
        return second;
    }
}
