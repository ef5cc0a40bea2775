using System.Buffers.Binary;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.History;

/// <summary>The changes that one apply batch makes to the history.</summary>
internal sealed class HistoryBatch(HistoryTable table, ChangeSet changes)
{
    /// <summary>What a version costs beside its name and content.</summary>
    private const int VersionBytes = 200;

    // Created on demand, because most batches replace nothing.
    private OrderedIndexBatch<KeptVersions>? _versions;
    private OrderedIndexBatch<byte>? _byAge;
    private long _bytes = table.Bytes;
    private long _maxBytes = table.MaxBytes;
    private long _wholeSince = table.SeenWholeSince;

    /// <summary>True if a history is kept.</summary>
    public bool IsOn => _maxBytes > 0;

    /// <summary>Longest large value that is kept.</summary>
    public long MaxValueBytes => HistoryTable.MaxValueBytes(_maxBytes);

    private OrderedIndexBatch<KeptVersions> Versions => _versions ??= table.Versions.Begin();

    private OrderedIndexBatch<byte> ByAge => _byAge ??= table.ByAge.Begin();

    public HistoryTable Commit() => new(_versions?.Commit() ?? table.Versions, _byAge?.Commit() ?? table.ByAge, _bytes, _maxBytes)
    {
        SeenWholeSince = IsOn ? _wholeSince : long.MaxValue,
    };

    /// <summary>Adds the newest version of something, and drops the oldest ones that exceed a limit.</summary>
    /// <param name="key">See <see cref="HistoryKey"/>.</param>
    /// <param name="version">The version.</param>
    public void Add(byte[] key, PastVersion version)
    {
        _bytes += SizeOf(key, version);
        if (!Versions.TryGet(key, out KeptVersions? known))
        {
            Keep(key, [version]);
        }
        else if (known.All.Length < version.MaxCount)
        {
            Versions.Set(key, known with { All = [.. known.All, version] });
        }
        else
        {
            // ByAge may have an older index than the oldest version. DropOldest corrects it, which saves two index writes here.
            Dropped(key, known.All[0]);
            Versions.Set(key, known with { All = [.. known.All.AsSpan(1), version] });
        }

        DropOldest();
    }

    /// <summary>Changes the limit. With 0, everything is dropped.</summary>
    public void Limit(long maxBytes)
    {
        _maxBytes = Math.Max(0, maxBytes);
        DropOldest();
    }

    /// <summary>Notes the index at which the history was turned on or loaded. What it lost before is unknown.</summary>
    public void BeginAt(long index) => _wholeSince = index;

    /// <summary>Drops everything about one key, or about all with a prefix.</summary>
    public void Forget(byte[] key, bool isPrefix)
    {
        if (!isPrefix)
        {
            if (Versions.TryGet(key, out KeptVersions? known))
                Forget(key, known);
            return;
        }

        // The committed version stays as it is, so the scan needs no copy.
        foreach ((ReadOnlyMemory<byte> each, KeptVersions versions) in Versions.Commit().Scan(key))
            Forget(each.ToArray(), versions);
    }

    private static int SizeOf(byte[] key, PastVersion version) => key.Length + version.ContentBytes + VersionBytes;

    private void Forget(byte[] key, KeptVersions versions)
    {
        foreach (PastVersion version in versions.All)
            Dropped(key, version);
        Versions.Remove(key);
        ByAge.Remove(AgeOf(key, versions.Place));
    }

    private void DropOldest()
    {
        while (_bytes > _maxBytes)
        {
            byte[] key = KeyOfOldest();
            Versions.TryGet(key, out KeptVersions? known);
            ByAge.Remove(AgeOf(key, known!.Place));
            if (known.Place == known.All[0].Index)
            {
                _wholeSince = Math.Max(_wholeSince, known.Place);
                Dropped(key, known.All[0]);
                Keep(key, known.All[1..]);
            }
            else
            {
                Keep(key, known.All);
            }
        }
    }

    private byte[] KeyOfOldest()
    {
        foreach ((ReadOnlyMemory<byte> age, _) in ByAge.Scan([]))
            return age[sizeof(long)..].ToArray();
        throw new InvalidOperationException("The size of an empty history is not 0.");
    }

    private void Dropped(byte[] key, PastVersion version)
    {
        _bytes -= SizeOf(key, version);
        if (version is PastValue value)
            changes.Dropped(value.Entry.Version);
    }

    /// <summary>Stores versions at the place of the oldest one.</summary>
    private void Keep(byte[] key, PastVersion[] versions)
    {
        if (versions.Length == 0)
        {
            Versions.Remove(key);
            return;
        }

        Versions.Set(key, new KeptVersions(versions[0].Index, versions));
        ByAge.Set(AgeOf(key, versions[0].Index), 0);
    }

    private static byte[] AgeOf(byte[] key, long index)
    {
        byte[] age = new byte[sizeof(long) + key.Length];
        BinaryPrimitives.WriteInt64BigEndian(age, index);
        key.CopyTo(age, sizeof(long));
        return age;
    }
}
