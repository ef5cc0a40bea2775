using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Server;
using Praetor.Tests.Agent;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>A server gives its requests back when an agent has found a leader elsewhere (gossip-raft 8).</summary>
public sealed class LeaderLossTests : IAsyncDisposable
{
    private readonly SteeredCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(false, typeof(NoLeaderException))]
    [InlineData(true, typeof(LeadershipLostException))]
    public async Task A_released_write_says_whether_it_may_have_reached_the_leader(bool callsHang, Type failure)
    {
        await _cluster.StartAsync();
        await WriteAsync(_cluster.Next);
        _cluster.Network.CutCallsHang = callsHang;
        _cluster.Network.Isolate("s2");
        await _cluster.SkipAsync(0, 0);
        await _cluster.SkipAsync(1, 0);
        Task write = WriteAsync(_cluster.Next);
        await _cluster.SkipAsync(1, LeaderContact.LostMs);

        await ReleaseAsync(_cluster.Next);

        await Assert.ThrowsAsync(failure, () => write);
    }

    [Fact]
    public async Task A_deposed_leader_gives_up_the_writes_in_its_log()
    {
        await _cluster.StartAsync();
        await _cluster.CutAsync();
        Task write = WriteAsync(_cluster.Old);
        await AgentHarness.UntilAsync(() => _cluster.Old.Status.LastLogIndex > _cluster.Old.Root.Index, "the write is not in the log");
        while (_cluster.Old.LeaderId is not null)
            await _cluster.SkipAsync(0, 10_000_000);
        await _cluster.SkipAsync(0, LeaderContact.LostMs);

        await ReleaseAsync(_cluster.Old);

        await Assert.ThrowsAsync<LeadershipLostException>(() => write);
    }

    [Fact]
    public async Task Standing_aside_ends_the_waits_of_reads_but_not_those_of_jobs()
    {
        await _cluster.StartAsync();
        ConsensusView view = _cluster.Next.Consensus;
        long next = _cluster.Old.Status.LastLogIndex + 1;
        Task<bool> job = view.WaitUntilAppliedAsync(next, view.Hold(), default);
        Task<bool> read = view.WaitForCommittedAsync(long.MaxValue, view.Hold(), default);

        view.InterruptWaits();

        Assert.False(await read);
        await WriteAsync(_cluster.Old);
        Assert.True(await job);
    }

    private static Task<CommandResult> WriteAsync(ServerRuntime server) =>
        server.ProposeAsync(new SetKey("a"u8, 0, null).Encode(), default).AsTask();

    private static async Task ReleaseAsync(ServerRuntime server) =>
        await new LeaderLoss(server, TimeSpan.Zero, TimeProvider.System).AnswerAsync(new[] { (byte)LeaderQuestion.Release }, default);
}
