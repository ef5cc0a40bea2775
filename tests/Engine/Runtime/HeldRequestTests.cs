using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;
using Praetor.Tests.Agent;

namespace Praetor.Tests.Runtime;

/// <summary>Requests that arrive while the leader changes (gossip-raft 8).</summary>
public sealed class HeldRequestTests
{
    [Fact]
    public async Task A_renewal_that_waits_behind_a_call_to_a_frozen_leader_is_answered_by_its_successor()
    {
        await using var cluster = new SteeredCluster();
        await cluster.StartAsync();
        await cluster.CutAsync();
        cluster.Network.CutCallsHang = true;
        Task first = cluster.Next.RenewSessionAsync("a", CancellationToken.None);
        await AgentHarness.UntilAsync(() => cluster.Network.Called.Contains(ServerMethod.RenewSession), "no call");
        Task<SessionRecord?> second = cluster.Next.RenewSessionAsync("b", CancellationToken.None);

        await cluster.ElectNextAsync();

        await first;
        Assert.Null(await second);
    }

    [Fact]
    public async Task A_write_pauses_between_its_attempts_while_leadership_is_transferred()
    {
        await using var cluster = new SteeredCluster();
        await cluster.StartAsync();
        await cluster.CutAsync();
        Assert.Null(await cluster.Old.TransferLeadershipAsync("s2", CancellationToken.None));

        Task<CommandResult> write = cluster.Old.ProposeAsync(new SetKey("k"u8, 0, null).Encode(), CancellationToken.None).AsTask();

        await AgentHarness.UntilAsync(() => cluster.HasPaused, "the write is repeated without a pause");
        await cluster.ElectNextAsync();
        await cluster.HealAsync();
        Assert.True((await write).IsApplied);
    }
}
