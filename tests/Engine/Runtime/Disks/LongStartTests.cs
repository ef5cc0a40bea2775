using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Server;
using Praetor.Runtime.Telemetry;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.State;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using Praetor.Transport.Compression;

namespace Praetor.Tests.Runtime.Disks;

/// <summary>What a server tells while it loads a snapshot of 1 MB and a log of 3,000 entries (cli 7.4).</summary>
public sealed class LongStartTests : IDisposable
{
    private const int Entries = 3000;

    private static readonly ClusterConfiguration s_servers = new([new ServerMember("s1", "a:1", IsVoter: true)]);

    private readonly TemporaryDirectory _directory = new();
    private readonly RecordedLog _log = new();
    private readonly CountedCompression _compression = new();
    private int _advances;

    public LongStartTests()
    {
        var state = new StateHarness();
        byte[] noise = new byte[50_000];
        for (int i = 0; i < 15; i++)
        {
            new Random(i).NextBytes(noise);
            state.Put($"key/{i}", Convert.ToBase64String(noise));
        }

        using (ISnapshotSink sink = Snapshots.Create(new SnapshotMeta(state.Index, 1, s_servers.Encode())))
        {
            sink.Body.Write(state.Snapshot());
            sink.Commit();
        }

        using WriteAheadLog log = OpenLog(null);
        log.SaveHardState(new HardState(1, null));
        log.Reset(state.Index);
        using CommandBuffer command = new SetKey("late"u8, 0, null).Encode();
        foreach (int[] batch in Enumerable.Range((int)state.Index + 1, Entries).Chunk(Entries / 3))
            log.Append([.. batch.Select(index => new LogEntry(index, 1, LogEntryKind.Command, command.Memory))]);
    }

    private FileSnapshotStore Snapshots => new(Path.Join(_directory.Path, "snapshots"), _compression, NullLogger.Instance);

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(false, "verifying the log|loading the snapshot|reading the log|replaying the log")]
    [InlineData(true, "verifying the log|loading the snapshot|reading the log|replaying the log|writing a snapshot")]
    public async Task Each_step_of_a_slow_start_tells_how_far_it_is_and_asks_for_more_time(bool recovers, string steps)
    {
        await StartAsync(new SlowClock(), recovers ? s_servers : null);

        Match[] lines = [.. _log.Lines.SkipLast(1).Select(static line => Regex.Match(line.Text, @"goes on, (.+): done=(\d+)%"))];
        Assert.Equal(steps.Split('|'), lines.Select(static line => line.Groups[1].Value).Distinct());
        Assert.Equal(lines.Length, _advances);
        foreach (IGrouping<string, Match> step in lines.GroupBy(static line => line.Groups[1].Value))
        {
            int[] percents = [.. step.Select(static line => int.Parse(line.Groups[2].Value, null))];
            Assert.Equal(percents.Order(), percents);
            Assert.InRange(percents[^1], 50, 100);
        }

        Assert.StartsWith("the stored state is loaded", _log.Lines.Last().Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_short_start_tells_nothing()
    {
        await StartAsync(new ManualTime());

        Assert.Equal((0, 0), (_log.Lines.Count, _advances));
    }

    [Fact]
    public void The_wait_for_a_leader_does_not_make_a_start_long()
    {
        var time = new ManualTime();
        var progress = new StartProgress(time, _log, () => _advances++);
        progress.ExpectReplay(10, 30);

        time.Advance(TimeSpan.FromMinutes(5));
        progress.OnApplied(20);
        progress.OnApplied(31);

        Assert.Equal((0, 0), (_log.Lines.Count, _advances));
    }

    [Fact]
    public async Task A_start_reads_its_snapshot_once()
    {
        await StartAsync(new ManualTime());

        Assert.Equal(1, _compression.Reads);
    }

    [Fact]
    public void No_reader_gets_the_end_of_a_snapshot_whose_last_checksum_is_wrong()
    {
        byte[] body = new byte[3 << 20];
        SnapshotStoreConformance.Save(Snapshots, 99, body);
        string path = Directory.GetFiles(Path.Join(_directory.Path, "snapshots")).Max(StringComparer.Ordinal)!;
        byte[] file = File.ReadAllBytes(path);
        file[^1] ^= 1;
        File.WriteAllBytes(path, file);

        using ISnapshotSource source = Snapshots.OpenForLoading(static (_, _) => { })!;

        Assert.Contains(path, Assert.Throws<InvalidDataException>(() => source.Body.ReadExactly(body)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_intact_snapshot_that_this_release_cannot_read_is_not_set_aside()
    {
        SnapshotStoreConformance.Save(Snapshots, 99, new byte[3 << 20]);

        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => StartAsync(new ManualTime()));

        using ISnapshotSource newest = Snapshots.OpenLatest()!;
        Assert.Equal((99, false), (newest.Meta.Index, failure.Message.Contains("damaged", StringComparison.Ordinal)));
    }

    private WriteAheadLog OpenLog(Action<long, long>? verified) =>
        WriteAheadLog.Open(Path.Join(_directory.Path, "wal"), new WriteAheadLogOptions(1 << 20), NullLogger.Instance, verified);

    private async Task StartAsync(TimeProvider clock, ClusterConfiguration? survivors = null)
    {
        var progress = new StartProgress(clock, _log, () => _advances++);
        using WriteAheadLog log = OpenLog(progress.VerifiedLog);
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "a:1", Progress = progress, RecoveredServers = survivors };
        var stores = new ServerStores(log, new MemoryRecordHeap(), Snapshots);
        await using var server = ServerRuntime.Start(options, stores, TimeProvider.System, NullLogger.Instance);
        Assert.True(await server.WaitForLeaderAsync(TimeSpan.FromMinutes(1), CancellationToken.None));
        Assert.Equal(16, server.Root.Kv.Count);
    }

    /// <summary>Each look at it takes as long as the time between two lines.</summary>
    private sealed class SlowClock : TimeProvider
    {
        private long _now;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now += StartProgress.Period.Ticks;
    }

    private sealed class CountedCompression : IStreamCompression
    {
        private readonly Lz4StreamCompression _real = new();

        public int Reads { get; private set; }

        public Stream Compress(Stream destination) => _real.Compress(destination);

        public Stream Decompress(Stream source)
        {
            Reads++;
            return _real.Decompress(source);
        }
    }
}
