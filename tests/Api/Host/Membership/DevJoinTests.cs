using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Membership;

/// <summary>Whole agents with -dev and join addresses (cli 7.3).</summary>
public sealed class DevJoinTests
{
    private readonly string _network = Loopback.FreshNetwork();

    [Fact]
    public async Task An_agent_that_joins_another_one_has_its_keys()
    {
        await using HostedAgent first = await HostedAgent.StartDevAsync("first", $"{_network}.1");
        await first.UntilAsync(async () => (await first.SendAsync("PUT", "/v1/kv/whose", "first")).Status == 200, "an accepted write");

        await using HostedAgent second = await HostedAgent.StartDevAsync("second", $"{_network}.2", first.Address);

        await first.UntilBodyAsync("/v1/operator/raft/configuration", second.Address);
        await second.UntilBodyAsync("/v1/kv/whose?raw", "first");
    }

    [Fact]
    public async Task An_agent_that_finds_no_other_takes_writes()
    {
        await using HostedAgent alone = await HostedAgent.StartDevAsync("alone", $"{_network}.1", $"{_network}.2");

        await alone.UntilAsync(async () => (await alone.SendAsync("PUT", "/v1/kv/whose", "alone")).Status == 200, "an accepted write");
    }
}
