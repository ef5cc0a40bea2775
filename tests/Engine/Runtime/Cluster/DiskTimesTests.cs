using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Telemetry;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>How servers learn what the disks of the others take (ui 4.13).</summary>
public sealed class DiskTimesTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly MemoryNetwork _network = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly DiskTimes _disks;
    private readonly Task _running;

    public DiskTimesTests()
    {
        _network.Join("own", new Server(null));
        _network.Join("slow", new Server(Measured(38)));
        _network.Join("leader", new Server(Measured(1), Measured(7)));
        _network.Join("diskless", new Server(null));
        _network.Join("deposed", new Server(Measured(1), Measured(7), isCandidate: true));
        _network.Join("idle", new Server(null, isCandidate: true));
        Member[] members = [Member("deposed"), Member("idle"), Member("slow"), Member("leader"), Member("diskless"), Member("silent")];
        _disks = new DiskTimes(Measured(0.5), "own", new ServerDirectory(() => members), _network.Of("own"), _time);
        _running = _disks.RunAsync(_stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running);
        _stop.Dispose();
    }

    [Fact]
    public async Task A_candidate_is_known_with_and_without_times()
    {
        await UntilKnownAsync("deposed");

        Assert.All(["deposed", "idle"], id => Assert.True(_disks.IsCandidate(id)));
        Assert.All(["slow", "leader", "diskless", "silent"], id => Assert.False(_disks.IsCandidate(id)));
        Assert.Null(_disks.Of("idle"));
    }

    [Fact]
    public async Task The_time_of_commits_is_known_only_of_a_server_that_sends_it()
    {
        await UntilKnownAsync("leader");

        Assert.InRange(_disks.CommitOf("leader")!.Value.TotalMilliseconds, 6.7, 7.3);
        Assert.Null(_disks.CommitOf("slow"));
    }

    [Fact]
    public async Task A_server_knows_its_own_disk_and_those_it_is_told_of()
    {
        await UntilKnownAsync("slow");

        Assert.InRange(_disks.Of("slow")!.Value.TotalMilliseconds, 36, 40);
        Assert.InRange(_disks.Of("own")!.Value.TotalMilliseconds, 0.48, 0.52);
        Assert.All(["diskless", "silent", "unheard-of"], id => Assert.Null(_disks.Of(id)));
    }

    [Fact]
    public async Task What_a_server_said_before_it_fell_silent_is_forgotten()
    {
        await UntilKnownAsync("slow");
        _network.Leave("slow");

        await AgentHarness.UntilAsync(() => _time.ActiveTimers == 1, "no next question");
        _time.Advance(TimeSpan.FromSeconds(10));

        await AgentHarness.UntilAsync(() => _disks.Of("slow") is null, "an old answer stays");
    }

    private Task UntilKnownAsync(string id) => AgentHarness.UntilAsync(() => _disks.Of(id) is not null, "no answer");

    private SyncTimes Measured(double milliseconds)
    {
        var syncs = new SyncTimes(_time);
        syncs.Add(milliseconds);
        return syncs;
    }

    private static Member Member(string id) => new()
    {
        Name = id,
        Addr = "127.0.0.2",
        Port = 8301,
        Status = MemberStatus.Alive,
        Tags = new SortedList<string, string>(StringComparer.Ordinal)
        {
            ["role"] = "consul",
            ["id"] = id,
            ["port"] = "8300",
            ["vsn"] = "2",
            ["build"] = "1.21.4:",
        },
    };

    /// <summary>A server that is asked for its disk alone.</summary>
    private sealed class Server(SyncTimes? syncs, SyncTimes? commits = null, bool isCandidate = false) : IRpcHandler
    {
        public void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message) => throw new NotSupportedException();

        public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
            method == ServerMethod.SyncTime ? new(DiskTimes.Encode(syncs, commits, isCandidate)) : throw new NotSupportedException();

        public Task TakeStreamAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation) => throw new NotSupportedException();
    }
}
