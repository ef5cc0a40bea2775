using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;

namespace Praetor.Tests.Runtime;

/// <summary>Who takes the turns of the raft loop (Runtime/README.md), seen by the measure that a turn takes when it commits.</summary>
public sealed class RaftTurnTests : IDisposable
{
    private static readonly ServerMember s_self = new("s1", "127.0.0.1:8300", IsVoter: true);

    private readonly Meter _meter = new("turns");
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<Thread> _committers = new();
    private volatile Thread? _syncer;
    private volatile ServerRuntime? _settled;

    public void Dispose()
    {
        _listener.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public async Task Without_followers_the_thread_that_finishes_a_sync_runs_the_committing_turn()
    {
        await using ServerRuntime server = Start();

        await AssertSyncerCommitsAsync(server);
    }

    [Fact]
    public async Task With_a_follower_no_turn_borrows_the_thread_of_a_sync_or_a_caller()
    {
        await using ServerRuntime server = await StartWithFollowerAsync();
        OnCommit(() => _committers.Enqueue(Thread.CurrentThread));

        for (int i = 0; i < 50; i++)
            await PutAsync(server);

        Thread committer = Assert.Single(_committers.Distinct());
        Assert.NotSame(_syncer, committer);
        Assert.False(committer.IsThreadPoolThread);
    }

    [Fact]
    public async Task A_server_whose_last_follower_leaves_behaves_like_a_single_server_again()
    {
        await using ServerRuntime server = await StartWithFollowerAsync();
        Assert.Null(await server.ChangeServersAsync(new ClusterConfiguration([s_self])));

        await AssertSyncerCommitsAsync(server);
    }

    [Fact]
    public async Task A_turn_that_fails_on_a_borrowed_thread_stops_the_server()
    {
        await using ServerRuntime server = Start();
        await SettleAsync(server);
        OnCommit(() =>
        {
            if (Thread.CurrentThread == _syncer)
                throw new InvalidOperationException("out of order");
        });

        // The turn fails after it has handed this write over, so that may still be applied.
        await PutAsync(server).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Task stopped = server.Stopped.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.Equal("out of order", (await Assert.ThrowsAsync<InvalidOperationException>(() => stopped)).Message);
        await Assert.ThrowsAsync<ServerStoppedException>(() => PutAsync(server));
    }

    [Fact]
    public async Task A_write_during_shutdown_gets_an_answer()
    {
        for (int round = 0; round < 10; round++)
        {
            ServerRuntime server = Start();
            Task[] writers = [.. Enumerable.Range(0, 8).Select(_ => Task.Run(() => WriteUntilStoppedAsync(server)))];
            while (server.Root.Index < 100)
                await Task.Delay(1, TestContext.Current.CancellationToken);

            await server.DisposeAsync();

            await Task.WhenAll(writers).WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    public async Task A_stopped_server_refuses_membership_changes()
    {
        ServerRuntime server = Start();
        await PutAsync(server);
        await server.DisposeAsync();

        Assert.Equal("server is shutting down", await server.ChangeServersAsync(new ClusterConfiguration([s_self])).WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken));
    }

    private static async Task WriteUntilStoppedAsync(ServerRuntime server)
    {
        try
        {
            while (true)
                await PutAsync(server);
        }
        catch (ServerStoppedException)
        {
        }
    }

    private ServerRuntime Start() => ServerRuntime.Start(
        new ServerOptions { ServerId = s_self.Id, RpcAddress = s_self.Address, Bootstrap = true },
        new ServerStores(
            new FailingLog(new MemoryLog()) { OnAppend = OnAppend },
            new MemoryRecordHeap(), new MemorySnapshotStore()),
        TimeProvider.System, NullLogger.Instance, meter: _meter);

    private void OnAppend()
    {
        _syncer = Thread.CurrentThread;
        if (_settled is { } server)
            WaitUntilIdle(server);
    }

    /// <summary>From now on, a sync ends after the turn that began it. Otherwise the raft thread would go on with the commit.</summary>
    private async Task SettleAsync(ServerRuntime server)
    {
        await PutAsync(server);
        WaitUntilIdle(server);
        _settled = server;
    }

    private async Task AssertSyncerCommitsAsync(ServerRuntime server)
    {
        await SettleAsync(server);
        OnCommit(() => _committers.Enqueue(Thread.CurrentThread));
        await PutAsync(server);
        WaitUntilIdle(server);
        Assert.Same(_syncer, Assert.Single(_committers));
    }

    private static void WaitUntilIdle(ServerRuntime server) =>
        Assert.True(SpinWait.SpinUntil(() => LoopOf(server).IsIdle, TimeSpan.FromMinutes(1)));

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_raftLoop")]
    private static extern ref RaftLoop LoopOf(ServerRuntime server);

    private async Task<ServerRuntime> StartWithFollowerAsync()
    {
        ServerRuntime server = Start();
        await PutAsync(server);
        Assert.Null(await server.ChangeServersAsync(new ClusterConfiguration([s_self, new ServerMember("s2", "127.0.0.2:8300", IsVoter: false)])));
        await PutAsync(server);
        return server;
    }

    private static async Task PutAsync(ServerRuntime server)
    {
        CommandBuffer command = new SetKey("k"u8, 0, null).Encode(1);
        command.Write("v"u8);
        await server.ProposeAsync(command, CancellationToken.None);
    }

    private void OnCommit(Action happened)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == _meter && instrument.Name == "raft.fsm.enqueue")
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<double>((_, _, _, _) => happened());
        _listener.Start();
    }
}
