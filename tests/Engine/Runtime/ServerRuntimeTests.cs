using System.Buffers;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

public class ServerRuntimeTests
{
    private readonly MemoryLog _log = new();
    private readonly MemorySnapshotStore _snapshots = new();

    private ServerRuntime Start(ServerOptions? options = null, IRaftLog? log = null, IRecordHeap? heap = null) =>
        ServerRuntime.Start(options ?? Options, new ServerStores(log ?? _log, heap ?? new MemoryRecordHeap(), _snapshots), TimeProvider.System, NullLogger.Instance);

    private static ServerOptions Options => new() { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true };

    private static ValueTask<CommandResult> Put(ServerRuntime server, string key, string value)
    {
        CommandBuffer command = new SetKey(Encoding.UTF8.GetBytes(key), 0, null).Encode(value.Length);
        command.Write(Encoding.UTF8.GetBytes(value));
        return server.ProposeAsync(command, CancellationToken.None);
    }

    [Fact]
    public async Task A_new_server_accepts_writes_and_the_next_read_sees_them()
    {
        await using ServerRuntime server = Start();
        CommandResult result = await Put(server, "a", "1");
        StateRoot root = await server.ReadAsync(ReadConsistency.Default, CancellationToken.None);
        Assert.True(result.IsApplied);
        Assert.True(root.Kv.TryGet("a"u8, out var entry));
        Assert.Equal(result.Index, entry.ModifyIndex);
    }

    [Fact]
    public async Task Renewing_a_session_with_an_overlong_id_fails_without_a_call_to_the_leader()
    {
        await using ServerRuntime server = Start(Options with { Bootstrap = false, RpcHoldTime = TimeSpan.FromMilliseconds(1) });

        Assert.Null(await server.RenewSessionAsync(new string('a', 37), TestContext.Current.CancellationToken));
        await Assert.ThrowsAsync<NoLeaderException>(() => server.RenewSessionAsync(new string('a', 36), TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_surviving_server_keeps_its_log_and_leads_the_servers_in_its_peers_file()
    {
        string cluster;
        await using (ServerRuntime server = Start())
        {
            for (int i = 0; i < 50; i++)
                await Put(server, $"k{i % 10}", $"v{i}");
            cluster = server.ClusterId;
        }

        long last = _log.LastIndex;
        var others = new ClusterConfiguration([new ServerMember("s1", "127.0.0.1:8300", IsVoter: true), new ServerMember("s9", "127.0.0.9:8300", IsVoter: false)]);
        await using (ServerRuntime server = Start(Options with { RecoveredServers = others }))
        {
            Assert.True((await Put(server, "after", "v")).Index > last);
            Assert.Equal(11, server.Root.Kv.Count);
            Assert.Equal(["s1", "s9"], server.Status.Servers.Select(static each => each.Id));
        }

        // It holds at the next start, too.
        await using ServerRuntime again = Start();
        Assert.True(await again.WaitForLeaderAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        Assert.Equal(11, again.Root.Kv.Count);
        Assert.Equal(["s1", "s9"], again.Status.Servers.Select(static each => each.Id));
        Assert.Equal((true, cluster), (cluster.Length > 0, again.ClusterId));
    }

    [Fact]
    public async Task A_server_that_never_had_a_leader_refuses_stale_reads()
    {
        await using ServerRuntime server = Start(Options with { Bootstrap = false, RpcHoldTime = TimeSpan.Zero });

        await Assert.ThrowsAsync<NoLeaderException>(async () => await server.ReadAsync(ReadConsistency.Stale, CancellationToken.None));
    }

    [Fact]
    public async Task A_leader_without_a_hold_time_answers_a_read_when_it_has_applied_a_committed_write()
    {
        var heap = new HeldHeap();
        await using ServerRuntime server = Start(Options with { RpcHoldTime = TimeSpan.Zero }, heap: heap);
        Assert.True(await server.WaitForLeaderAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        Task<StateRoot> read;

        using (heap.Hold())
        {
            _ = Put(server, "a", "1").AsTask();
            await heap.WriterWaits;
            read = server.ReadAsync(ReadConsistency.Default, TestContext.Current.CancellationToken).AsTask();
            Assert.False(read.IsCompleted);
        }

        Assert.True((await read).Kv.TryGet("a"u8, out _));
    }

    [Fact]
    public async Task Status_reports_the_leader_and_the_peers()
    {
        await using ServerRuntime server = Start();
        await Put(server, "a", "1");
        Assert.Equal(("Leader", "127.0.0.1:8300"), (server.Status.State, server.Status.LeaderAddress));
        Assert.Equal("127.0.0.1:8300", Assert.Single(server.Status.Servers).Address);
    }

    [Fact]
    public async Task Every_write_has_its_own_index_and_they_rise_in_order_of_proposal()
    {
        await using ServerRuntime server = Start();
        await Put(server, "first", "1");
        CommandResult[] results = await Task.WhenAll(Enumerable.Range(0, 500).Select(i => Put(server, $"k{i}", "v").AsTask()));
        Assert.Equal(500, results.Select(r => r.Index).Distinct().Count());
        Assert.Equal(501, server.Root.Kv.Count);
    }

    [Fact]
    public async Task Acknowledged_writes_survive_a_restart_and_the_term_rises()
    {
        long term;
        await using (ServerRuntime server = Start())
        {
            for (int i = 0; i < 50; i++)
                await Put(server, $"k{i}", $"v{i}");
            term = server.Status.Term;
        }

        await using ServerRuntime again = Start();
        StateRoot root = await again.ReadAsync(ReadConsistency.Default, CancellationToken.None);
        Assert.Equal(50, root.Kv.Count);
        Assert.True(again.Status.Term > term);
    }

    [Fact]
    public async Task A_restart_recovers_from_snapshot_and_log()
    {
        ServerOptions options = Options with
        {
            Snapshots = new SnapshotOptions(MinEntries: 20, IntervalMs: 0),
            Raft = new Praetor.Core.Consensus.RaftOptions(TrailingEntries: 5),
        };
        int written = 0;
        await using (ServerRuntime server = Start(options))
        {
            // Snapshots are taken in the background: as many writes as it takes until one has shortened the log.
            while (_log.FirstIndex == 1)
            {
                await Put(server, $"k{written}", $"v{written}");
                Assert.True(++written < 1_000_000, "no snapshot shortened the log");
            }
        }

        await using ServerRuntime again = Start(options);
        StateRoot root = await again.ReadAsync(ReadConsistency.Default, CancellationToken.None);
        Assert.Equal(written, root.Kv.Count);
        Assert.True(again.Status.LastSnapshotIndex > 0);
    }

    [Fact]
    public async Task A_server_without_a_configuration_reports_that_it_has_no_leader()
    {
        await using ServerRuntime server = Start(Options with { Bootstrap = false, RpcHoldTime = TimeSpan.FromMilliseconds(50) });
        await Assert.ThrowsAsync<NoLeaderException>(async () => await Put(server, "a", "1"));
        await Assert.ThrowsAsync<NoLeaderException>(async () => await server.ReadAsync(ReadConsistency.Default, CancellationToken.None));
    }

    [Fact]
    public async Task A_failing_disk_stops_the_server_and_every_later_call_reports_it()
    {
        await using ServerRuntime server = Start(log: new FailingLog(_log, failAfter: 5));
        await Assert.ThrowsAsync<ServerStoppedException>(async () =>
        {
            for (int i = 0; i < 20; i++)
                await Put(server, $"k{i}", "v");
        });
        await Assert.ThrowsAsync<IOException>(async () => await server.Stopped);
        await Assert.ThrowsAsync<ServerStoppedException>(async () => await Put(server, "late", "v"));
        await Assert.ThrowsAsync<ServerStoppedException>(async () => await server.ReadAsync(ReadConsistency.Default, CancellationToken.None));
    }

    [Fact]
    public async Task A_write_wakes_its_watcher_after_its_root_is_published()
    {
        await using ServerRuntime server = Start();
        using WatchTicket ticket = server.Watches.Register(WatchTopic.KvKey("a"u8.ToArray()));
        ValueTask<WakeReason> wait = ticket.WaitAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        await Put(server, "a", "1");
        Assert.Equal(WakeReason.Changed, await wait);
        Assert.True(server.Root.Kv.TryGet("a"u8, out _));
    }

    [Fact]
    public async Task Superseded_values_leave_the_heap_when_the_history_window_has_passed()
    {
        var heap = new MemoryRecordHeap();
        await using ServerRuntime server = Start(Options with { History = new HistoryOptions(MaxIndexes: 10) }, heap: heap);
        for (int i = 0; i < 1000; i++)
            await Put(server, "hot", $"value {i}");
        Assert.InRange(heap.Count, 1, 12);
        await server.ProposeAsync(new DeleteKey("hot"u8, null).Encode(), CancellationToken.None);
        for (int i = 0; i < 12; i++)
            await Put(server, "empty", i % 2 == 0 ? "" : "x");
        Assert.InRange(heap.LiveBytes, 0, 20);
    }

    [Fact]
    public async Task A_pending_waiter_is_released_when_the_server_stops()
    {
        ServerRuntime server = Start();
        using WatchTicket ticket = server.Watches.Register(WatchTopic.Service("web"));
        ValueTask<WakeReason> wait = ticket.WaitAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        await server.DisposeAsync();
        Assert.Equal(WakeReason.Released, await wait);
    }
}
