using System.Buffers;
using System.Text;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using Praetor.Transport.Compression;

namespace Praetor.Tests.Runtime.Disks;

/// <summary>The start of a single server with 25 keys and its snapshots, after a part of its files was damaged.</summary>
public sealed class DamagedSnapshotTests : IDisposable
{
    private readonly TemporaryDirectory _snapshots = new();
    private readonly RecordedLog _log = new();
    private MemoryLog _entries = new();
    private RaftOptions _raft = new() { TrailingBytes = 64 << 20 };

    public void Dispose()
    {
        _snapshots.Dispose();
        _entries.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Damaged_snapshots_are_replaced_by_what_is_older_and_the_log(int damaged)
    {
        string[] files = await FillAsync();
        foreach (string file in files.Take(damaged))
            File.WriteAllBytes(file, File.ReadAllBytes(file)[..^3]);

        await using ServerRuntime server = await StartAsync();

        Assert.Equal(25, server.Root.Kv.Count);
        Assert.True(_log.Contains($"the older one and the log replace it. Check the disk: error=snapshot {files[0]} is damaged"));
    }

    [Fact]
    public async Task A_damaged_snapshot_stays_and_prevents_the_start_if_the_log_cannot_replace_it()
    {
        string newest = (await FillAsync())[0];
        File.WriteAllBytes(newest, File.ReadAllBytes(newest)[..^3]);
        _entries.CompactPrefix(_entries.LastIndex);

        Assert.StartsWith($"snapshot {newest} is damaged", (await Assert.ThrowsAsync<InvalidDataException>(StartAsync)).Message);
        Assert.True(File.Exists(newest));
    }

    [Fact]
    public async Task Snapshots_without_any_log_prevent_the_start()
    {
        await FillAsync();
        _entries = new MemoryLog();

        Assert.Contains("are missing, with all writes after", (await Assert.ThrowsAsync<InvalidDataException>(StartAsync)).Message);
    }

    [Fact]
    public async Task A_large_damaged_snapshot_is_replaced_by_the_older_one()
    {
        string newest = (await FillAsync(valueBytes: 700_000))[0];
        File.WriteAllBytes(newest, File.ReadAllBytes(newest)[..^3]);
        // Otherwise the log alone would do.
        _entries.CompactPrefix(2);

        await using ServerRuntime server = await StartAsync();

        Assert.Equal(25, server.Root.Kv.Count);
    }

    [Fact]
    public async Task A_large_older_snapshot_is_removed_when_the_log_is_cut_behind_it()
    {
        _raft = _raft with { TrailingEntries = 0 };

        await FillAsync(valueBytes: 700_000);

        await Agent.AgentHarness.UntilAsync(() => Directory.GetFiles(_snapshots.Path).Length == 1, "the older snapshot stays");
    }

    /// <summary>Returns the snapshot files, the newest first.</summary>
    private async Task<string[]> FillAsync(int valueBytes = 1)
    {
        byte[] value = new byte[valueBytes];
        var random = new Random(1);
        foreach (int[] keys in Enumerable.Range(0, 25).Chunk(10))
        {
            _log.Clear();
            await using ServerRuntime server = await StartAsync();
            foreach (int key in keys)
            {
                CommandBuffer command = new SetKey(Encoding.UTF8.GetBytes($"k{key}"), 0, null).Encode(valueBytes);
                random.NextBytes(value);
                command.Write(value);
                await server.ProposeAsync(command, CancellationToken.None);
            }

            if (keys.Length == 10)
                await _log.UntilAsync("snapshot complete");
            if (keys.Length == 10 && _raft.TrailingEntries == 0)
                await Agent.AgentHarness.UntilAsync(() => _entries.FirstIndex > server.Status.LastSnapshotIndex, "the log is not cut");
        }

        return [.. Directory.GetFiles(_snapshots.Path).OrderDescending(StringComparer.Ordinal)];
    }

    private async Task<ServerRuntime> StartAsync()
    {
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "a:1", Bootstrap = true, Snapshots = new SnapshotOptions(10, 0) };
        var snapshots = new FileSnapshotStore(_snapshots.Path, new Lz4StreamCompression(), _log);
        var stores = new ServerStores(_entries, new MemoryRecordHeap(), snapshots);
        var server = ServerRuntime.Start(options with { Raft = _raft }, stores, TimeProvider.System, _log);
        Assert.True(await server.WaitForLeaderAsync(TimeSpan.FromMinutes(1), CancellationToken.None));
        return server;
    }
}
