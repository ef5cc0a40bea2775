using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Storage.Snapshots;
using Praetor.Transport.Compression;

namespace Praetor.Tests.Storage;

/// <summary>What every <see cref="ISnapshotStore"/> promises.</summary>
public abstract class SnapshotStoreConformance
{
    protected abstract ISnapshotStore Store { get; }

    internal static void Save(ISnapshotStore store, long index, byte[] body, long term = 1)
    {
        using ISnapshotSink sink = store.Create(new SnapshotMeta(index, term, [1, 2, 3]));
        sink.Body.Write(body);
        sink.Commit();
    }

    internal static byte[] ReadAll(ISnapshotSource source)
    {
        var copy = new MemoryStream();
        source.Body.CopyTo(copy);
        return copy.ToArray();
    }

    [Fact]
    public void A_new_store_has_no_snapshot() => Assert.Null(Store.OpenLatest());

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(500_000)]
    public void The_newest_snapshot_is_read_back_with_its_metadata(int bytes)
    {
        byte[] body = new byte[bytes];
        new Random(1).NextBytes(body);
        Save(Store, 10, [9]);
        Save(Store, 20, body, term: 2);
        using ISnapshotSource source = Store.OpenLatest()!;
        Assert.Equal((20L, 2L), (source.Meta.Index, source.Meta.Term));
        Assert.Equal([1, 2, 3], source.Meta.Configuration);
        Assert.Equal(body, ReadAll(source));
    }

    [Fact]
    public void An_older_snapshot_that_completes_late_does_not_replace_a_newer_one()
    {
        Save(Store, 20, [9], term: 2);
        Save(Store, 10, [8], term: 1);
        using ISnapshotSource source = Store.OpenLatest()!;
        Assert.Equal(20, source.Meta.Index);
    }

    [Fact]
    public void An_aborted_snapshot_keeps_the_previous_one()
    {
        Save(Store, 10, [9]);
        using (ISnapshotSink sink = Store.Create(new SnapshotMeta(20, 1, [])))
            sink.Body.Write([1, 2, 3]);
        using ISnapshotSource source = Store.OpenLatest()!;
        Assert.Equal(10, source.Meta.Index);
    }
}

public sealed class MemorySnapshotStoreTests : SnapshotStoreConformance
{
    protected override ISnapshotStore Store { get; } = new MemorySnapshotStore();

    [Fact]
    public void A_snapshot_without_room_fails_and_keeps_the_previous_one()
    {
        bool hasRoom = true;
        var store = new MemorySnapshotStore(() => hasRoom);
        Save(store, 10, [9]);
        hasRoom = false;

        Assert.Throws<IOException>(() => Save(store, 20, [8]));

        using ISnapshotSource source = store.OpenLatest()!;
        Assert.Equal([9], ReadAll(source));
    }
}

public sealed class FileSnapshotStoreTests : SnapshotStoreConformance, IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    protected override ISnapshotStore Store => new FileSnapshotStore(_directory.Path, new Lz4StreamCompression(), NullLogger.Instance);

    public void Dispose() => _directory.Dispose();

    private string[] Files() => [.. Directory.GetFiles(_directory.Path).Order(StringComparer.Ordinal)];

    [Fact]
    public void The_two_newest_snapshots_are_kept()
    {
        for (int i = 1; i <= 5; i++)
            Save(Store, i * 10, [1]);
        Assert.Equal(2, Files().Length);
        using ISnapshotSource source = Store.OpenLatest()!;
        Assert.Equal(50, source.Meta.Index);
    }

    [Theory]
    [InlineData(11, 2)]
    [InlineData(12, 1)]
    public void A_large_older_snapshot_is_kept_while_the_log_reaches_it(long firstLogIndex, int files)
    {
        SaveLargeAndSmall();
        Store.RemoveUnreached(firstLogIndex);
        using ISnapshotSource source = Store.OpenLatest()!;
        Assert.Equal((files, 20, 3), (Files().Length, source.Meta.Index, source.Bytes));
    }

    [Fact]
    public void A_large_older_snapshot_goes_when_a_third_is_begun()
    {
        SaveLargeAndSmall();
        string newest = Files()[1];
        Store.Create(new SnapshotMeta(30, 1, [])).Dispose();
        Assert.Equal([newest], Files());
    }

    [Fact]
    public void Incomplete_snapshots_from_a_crash_are_removed()
    {
        File.WriteAllText(Path.Combine(_directory.Path, "x.snapshot.new"), "half");
        Assert.Null(Store.OpenLatest());
        Assert.Empty(Files());
    }

    [Fact]
    public void A_snapshot_that_cannot_be_started_leaves_no_file()
    {
        var store = new FileSnapshotStore(_directory.Path, new NoRoom(), NullLogger.Instance);
        Assert.Throws<IOException>(() => store.Create(new SnapshotMeta(10, 1, [])));
        Assert.Empty(Files());
    }

    [Fact]
    public void A_snapshot_with_any_damage_is_refused_and_named()
    {
        Save(Store, 10, [.. Enumerable.Range(0, 300).Select(i => (byte)i)]);
        string path = Files()[0];
        byte[] whole = File.ReadAllBytes(path);
        for (int at = 0; at < whole.Length; at++)
        {
            byte[] bad = [.. whole];
            bad[at] ^= 0x20;
            File.WriteAllBytes(path, bad);
            Assert.Contains(path, Assert.Throws<InvalidDataException>(() => Store.OpenLatest()).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_truncated_snapshot_is_refused_and_named()
    {
        Save(Store, 10, [.. Enumerable.Range(0, 300).Select(i => (byte)i)]);
        string path = Files()[0];
        byte[] whole = File.ReadAllBytes(path);
        for (int length = 0; length < whole.Length; length += 3)
        {
            File.WriteAllBytes(path, whole[..length]);
            Assert.Contains(path, Assert.Throws<InvalidDataException>(() => Store.OpenLatest()).Message, StringComparison.Ordinal);
        }
    }

    private void SaveLargeAndSmall()
    {
        byte[] body = new byte[5 << 20];
        new Random(1).NextBytes(body);
        Save(Store, 10, body);
        Save(Store, 20, [1, 2, 3]);
    }

    private sealed class NoRoom : IStreamCompression
    {
        public Stream Compress(Stream destination) => throw new IOException("No space left on device");

        public Stream Decompress(Stream source) => source;
    }
}
