using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Uploads;
using Praetor.Runtime;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.State;

namespace Praetor.Tests.Runtime;

public sealed class UnreadableStateTests : IAsyncDisposable
{
    private readonly DamagedRows _rows = new();
    private readonly ServerRuntime _server;

    public UnreadableStateTests()
    {
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore())
        {
            Rows = FasterRowHeap.SettingsFor(0) with { OpenHeap = () => _rows },
        };
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true };
        _server = ServerRuntime.Start(options, stores, TimeProvider.System, NullLogger.Instance);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_missing_or_undecodable_row_stops_the_server_although_its_reader_catches_the_error(bool isMissing)
    {
        StateRoot root = await RegisterAsync();
        _rows.Damage = isMissing ? () => throw new KeyNotFoundException() : () => [3, (byte)SnapshotTag.Service, 0, 127];

        Assert.Throws<UnreadableStateException>(() => root.Catalog.Services().ToList());

        await AssertStopsAsync();
    }

    [Fact]
    public async Task A_missing_row_in_a_backup_stops_the_server()
    {
        StateRoot root = await RegisterAsync();
        _rows.Damage = () => throw new KeyNotFoundException();

        Assert.Throws<UnreadableStateException>(() => StateMachine.WriteSnapshot(root, _server.Heap, Stream.Null));

        await AssertStopsAsync();
    }

    [Fact]
    public async Task A_reader_without_memory_does_not_stop_the_server()
    {
        StateRoot root = await RegisterAsync();
        _rows.Damage = () => throw new InsufficientMemoryException();
        Assert.Throws<InsufficientMemoryException>(() => root.Catalog.Services().ToList());
        _rows.Damage = null;

        await PutAsync("a", "1");

        Assert.True(_server.IsReadyLeader);
    }

    [Fact]
    public async Task A_missing_value_of_the_newest_state_stops_the_server()
    {
        KvEntry entry = await PutAsync("a", "1");

        Assert.Throws<UnreadableStateException>(() => _server.RootAfterMiss("a"u8, entry));

        await AssertStopsAsync();
    }

    [Fact]
    public async Task The_reader_of_a_replaced_value_gets_the_newest_root()
    {
        KvEntry old = await PutAsync("a", "1");
        KvEntry newest = await PutAsync("a", "2");

        Assert.Equal(newest.ModifyIndex, _server.RootAfterMiss("a"u8, old).Kv.TableIndex);
    }

    [Fact]
    public async Task A_snapshot_that_misses_a_value_stops_the_server()
    {
        _server.Heap.Free((await PutAsync("a", new string('v', 1000))).Version);
        await _server.TuneAsync(new(), new SnapshotOptions(MinEntries: 1, IntervalMs: 0));

        // The stop may overtake the answer.
        await Record.ExceptionAsync(() => PutAsync("b", "1"));

        await AssertStopsAsync();
    }

    [Fact]
    public async Task A_snapshot_of_a_changed_value_stops_the_server()
    {
        ZeroEnd(await PutAsync("a", new string('v', 1000)));
        await _server.TuneAsync(new(), new SnapshotOptions(MinEntries: 1, IntervalMs: 0));

        await Record.ExceptionAsync(() => PutAsync("b", "1"));

        await AssertStopsAsync();
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(UploadLimits.SmallValueBytes + 1)]
    public async Task A_changed_value_gets_into_no_archive_and_stops_the_server(int length)
    {
        ZeroEnd(await PutAsync("a", new string('v', length)));

        await Assert.ThrowsAsync<UnreadableStateException>(() =>
            new ArchiveJobs(TimeProvider.System, NullLogger.Instance).WriteAsync(_server, _server.Root, Stream.Null, default));

        await AssertStopsAsync();
    }

    private void ZeroEnd(KvEntry entry)
    {
        byte[] value = _server.Heap.ReadLive(entry.Version);
        value[^1] = 0;
        _server.Heap.Put(entry.Version, value);
    }

    private async Task<StateRoot> RegisterAsync()
    {
        await _server.ProposeAsync((StateHarness.Node("n") with { Service = StateHarness.Service("web") }).Encode(), default);
        return _server.Root;
    }

    private async Task<KvEntry> PutAsync(string key, string value)
    {
        await _server.ProposeAsync(new SetKey(StateHarness.Bytes(key), 0, null, StateHarness.Bytes(value)).Encode(), default);
        Assert.True(_server.Root.Kv.TryGet(StateHarness.Bytes(key), out KvEntry? entry));
        return entry;
    }

    private async Task AssertStopsAsync()
    {
        await Assert.ThrowsAsync<UnreadableStateException>(() => _server.Stopped.WaitAsync(TimeSpan.FromMinutes(1)));
        // The loops end on another thread.
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (await Record.ExceptionAsync(() => PutAsync("late", "1")) is not ServerStoppedException)
            await Task.Delay(1, limit.Token);
    }

    private sealed class DamagedRows : IRowHeap
    {
        private readonly FasterRowHeap _heap = new(0);

        /// <summary>Takes the place of each read. Optional.</summary>
        public Func<byte[]>? Damage { get; set; }

        public long MemoryBytes => _heap.MemoryBytes;

        public void Put(int slot, ReadOnlySpan<byte> row) => _heap.Put(slot, row);

        public void Free(int slot) => _heap.Free(slot);

        public ReadOnlySpan<byte> Read(int slot) => Damage is { } damage ? damage() : _heap.Read(slot);

        public bool Compact() => _heap.Compact();
    }
}
