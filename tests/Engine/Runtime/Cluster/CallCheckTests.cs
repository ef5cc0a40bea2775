using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Runtime.Cluster;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>s2 hears its leader s1. Probes have a network of their own, in which no server answers at first (gossip-raft 8.3).</summary>
public sealed class CallCheckTests : IAsyncDisposable
{
    private readonly SteeredCluster _cluster = new();
    private readonly MemoryNetwork _probes = new();
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly CallCheck _check;
    private readonly Task _running;

    public CallCheckTests()
    {
        _check = new CallCheck(_cluster.Next, _probes.Of("s2"), _time, NullLogger.Instance);
        _running = _check.RunAsync(_stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task With_a_witness_the_leader_gives_way()
    {
        await _cluster.StartAsync();
        Answer("s3");

        await PassUntilAsync(() => !_cluster.Old.IsReadyLeader, losesCalls: true);

        Assert.Null(_cluster.Old.LeaderId);
    }

    [Fact]
    public async Task Without_a_witness_the_follower_blames_itself_until_the_leader_answers()
    {
        await _cluster.StartAsync();

        await PassUntilAsync(() => _check.Fault == CallFault.Follower, losesCalls: true);
        Answer("s1");
        await PassUntilAsync(() => _check.Fault == CallFault.None, losesCalls: false);

        Assert.True(_cluster.Old.IsReadyLeader);
    }

    private void Answer(string id) => _probes.Join(id, new ServerRpcHandler(_cluster.Old)
    {
        Probes = new LinkProbes(_probes.Of(id), static other => new(other, ""), _time),
    });

    private Task PassUntilAsync(Func<bool> holds, bool losesCalls) => AgentHarness.UntilAsync(() =>
    {
        if (losesCalls)
            _check.OnCallsLost("s1");
        _time.Advance(TimeSpan.FromMilliseconds(100));
        return holds();
    }, "the check does not come to this verdict");
}
