using System.Buffers;
using System.Text;
using Praetor.Core.Consensus;
using Praetor.Core.Doctor;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Disks;

/// <summary>A snapshot that cannot be written costs a longer log, not the server.</summary>
public sealed class SnapshotFailureTests
{
    private readonly FullSnapshotStore _store = new();

    [Fact]
    public async Task A_server_keeps_working_when_a_snapshot_cannot_be_written()
    {
        var log = new RecordedLog();
        await using ServerRuntime server = Start(new MemoryLog(), log);

        await WriteAsync(server, 50);

        await log.UntilAsync("failed to take snapshot, trying again later: error=No space left on device");
        await WriteAsync(server, 1);
        Assert.False(server.Stopped.IsCompleted);
        Assert.Equal(50, server.Root.Kv.Count);
    }

    [Fact]
    public async Task A_server_keeps_working_when_old_log_entries_cannot_be_deleted()
    {
        var log = new RecordedLog();
        _store.IsFull = false;
        await using ServerRuntime server = Start(new FailingLog(new MemoryLog(), compacts: false), log, new RaftOptions { TrailingEntries = 0 });

        await WriteAsync(server, 50);

        await log.UntilAsync("failed to compact the log, trying again after the next snapshot: error=Too many open files");
        await WriteAsync(server, 1);
        Assert.False(server.Stopped.IsCompleted);
    }

    [Fact]
    public async Task A_server_is_faulty_while_its_snapshots_fail_and_tries_again_without_a_write()
    {
        var (log, time) = (new RecordedLog(), new ManualTime());
        await using ServerRuntime server = Start(new MemoryLog(), log, time: time);
        await WriteAsync(server, 10);
        await log.UntilAsync("failed to take snapshot");
        await EndOfTurnAsync(server);
        Assert.Equal(ServerFaults.SnapshotsFail, (await server.ConfigurationAsync(true, CancellationToken.None)).Servers[0].Faults);

        _store.IsFull = false;
        await AdvanceUntilAsync(time, log, "snapshot complete");
        await EndOfTurnAsync(server);

        Assert.Equal(ServerFaults.None, (await server.FaultsAsync())[0].Faults);
    }

    [Fact]
    public async Task A_damaged_snapshot_is_found_and_replaced_without_a_write()
    {
        var (log, time) = (new RecordedLog(), new ManualTime());
        _store.IsFull = false;
        await using ServerRuntime server = Start(new MemoryLog(), log, time: time);
        await WriteAsync(server, 10);
        await log.UntilAsync("snapshot complete");
        log.Clear();

        _store.IsDamaged = true;
        await AdvanceUntilAsync(time, log, "snapshot complete");

        Assert.True(log.Contains("the newest snapshot cannot be used, taking a new one. Check the disk: error=a flipped bit"));
        Assert.Equal(DiskDamage.Snapshot, server.Damage);
        using ISnapshotSource source = _store.OpenLatest()!;
        Assert.Equal((server.Root.Index, server.Status.Term), (source.Meta.Index, source.Meta.Term));
    }

    /// <summary>A turn of Raft that is already running may have read the faults before they changed.</summary>
    private static async Task EndOfTurnAsync(ServerRuntime server) => await server.FaultsAsync();

    private static async Task AdvanceUntilAsync(ManualTime time, RecordedLog log, string line)
    {
        for (Task logged = log.UntilAsync(line); !logged.IsCompletedSuccessfully; time.Advance(TimeSpan.FromMinutes(10)))
            await await Task.WhenAny(logged, Task.Delay(1));
    }

    private ServerRuntime Start(IRaftLog entries, RecordedLog log, RaftOptions? raft = null, TimeProvider? time = null)
    {
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true, Raft = raft ?? new RaftOptions(), Snapshots = new SnapshotOptions(MinEntries: 10, IntervalMs: 0) };
        return ServerRuntime.Start(options, new ServerStores(entries, new MemoryRecordHeap(), _store), time ?? TimeProvider.System, log);
    }

    private static async Task WriteAsync(ServerRuntime server, int count)
    {
        for (int i = 0; i < count; i++)
        {
            CommandBuffer command = new SetKey(Encoding.UTF8.GetBytes($"k{i}"), 0, null).Encode(1);
            command.Write("v"u8);
            Assert.True((await server.ProposeAsync(command, CancellationToken.None)).IsApplied);
        }
    }

    [Fact]
    public void A_failed_snapshot_is_retried_after_a_pause_regardless_of_new_writes()
    {
        var time = new ManualTime();
        var state = new StateHarness();
        int failures = 0;
        long taken = 0;
        using var taker = new SnapshotTaker(_store, state.Heap, new SnapshotOptions(MinEntries: 10, IntervalMs: 0), time,
            static _ => new MemoryStream(), (index, _, _) => taken = index, _ => failures++, CancellationToken.None);
        void Apply(int entries)
        {
            state.Put("a", "1");
            taker.OnApplied(new AppliedBatch(state.Root, 1, entries, 1), new([]));
            taker.Finish();
        }

        Apply(10);
        Assert.Equal(1, failures);
        _store.IsFull = false;
        Apply(1);
        Assert.Equal(0, taken);
        time.Advance(TimeSpan.FromMilliseconds(SnapshotTaker.RetryMs));
        Apply(1);
        Assert.Equal(state.Index, taken);
    }

    private sealed class FullSnapshotStore : ISnapshotStore
    {
        private readonly MemorySnapshotStore _disk = new();

        public bool IsFull { get; set; } = true;

        public bool IsDamaged { get; set; }

        public ISnapshotSink Create(SnapshotMeta meta)
        {
            IsDamaged = false;
            return IsFull ? throw new IOException("No space left on device") : _disk.Create(meta);
        }

        public ISnapshotSource? OpenLatest() => IsDamaged ? throw new InvalidDataException("a flipped bit") : _disk.OpenLatest();
    }
}
