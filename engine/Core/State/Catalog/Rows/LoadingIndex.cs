using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>What a loader makes of the records of a snapshot. One thread at a time uses it.</summary>
internal abstract class LoadingIndex(KeyOf keyOf)
{
    private readonly ArrayBufferWriter<byte> _key = new();

    /// <summary>The result of <see cref="Finish"/>.</summary>
    public OrderedIndex<long> Index { get; protected set; } = OrderedIndex<long>.Empty;

    public abstract void Add(long version, ReadOnlySpan<byte> record);

    /// <exception cref="InvalidDataException">Two rows have the same key.</exception>
    public abstract void Finish();

    protected ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> record)
    {
        _key.ResetWrittenCount();
        keyOf(record, _key);
        return _key.WrittenSpan;
    }
}

/// <summary>
/// An index of version ids. While keys arrive in order, they go straight into leaves. Otherwise they form a run for each first name, such
/// as a service's. A snapshot is sorted by node, so such a run is mostly sorted already.
/// </summary>
internal sealed class LoadingVersions(KeyOf keyOf) : LoadingIndex(keyOf)
{
    private OrderedIndexLoader<long> _sorted = new();
    private KeyMap<Run>? _runs;

    public override void Add(long version, ReadOnlySpan<byte> record)
    {
        ReadOnlySpan<byte> key = KeyOf(record);
        if (key.IsEmpty || (_runs is null && _sorted.TryAdd(key, version)))
            return;
        if (_runs is null)
        {
            _runs = new();
            foreach ((ReadOnlyMemory<byte> earlier, long itsVersion) in _sorted.Finish().Scan([]))
                AddToRun(earlier.Span, itsVersion);
            _sorted = new();
        }

        AddToRun(key, version);
    }

    public override void Finish()
    {
        (List<byte[]> keys, List<long> versions) = ([], []);
        foreach ((ReadOnlyMemory<byte> first, Run run) in (_runs ?? new()).InOrder())
        {
            bool isSorted = true;
            for (var from = new FieldReader(run.Entries.WrittenSpan); !from.AtEnd; versions.Add(from.Int()))
            {
                keys.Add([.. first.Span, .. from.Bytes()]);
                isSorted &= keys is not [.., var before, var last] || Compare(before, last) < 0;
            }

            if (!isSorted)
                CollectionsMarshal.AsSpan(keys).Sort(CollectionsMarshal.AsSpan(versions), Compare);
            for (int i = 0; i < keys.Count; i++)
            {
                if (!_sorted.TryAdd(keys[i], versions[i]))
                    throw new InvalidDataException("the snapshot has a service or check twice");
            }

            keys.Clear();
            versions.Clear();
        }

        (Index, _runs) = (_sorted.Finish(), null);
    }

    private static int Compare(byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other);

    private void AddToRun(ReadOnlySpan<byte> key, long version)
    {
        ReadOnlySpan<byte> first = CatalogKey.FirstOf(key);
        var to = new FieldWriter(_runs![first].Entries);
        to.Bytes(key[first.Length..]);
        to.Int(version);
    }

    private sealed class Run
    {
        /// <summary>The rest of each key, and its version id. Most addresses have one instance.</summary>
        public ArrayBufferWriter<byte> Entries { get; } = new(64);
    }
}

/// <summary>An index that counts the rows of each key.</summary>
internal sealed class LoadingTallies(KeyOf keyOf) : LoadingIndex(keyOf)
{
    private readonly KeyMap<StrongBox<long>> _counts = new();

    public override void Add(long version, ReadOnlySpan<byte> record) => _counts[KeyOf(record)].Value++;

    public override void Finish()
    {
        var tallies = new OrderedIndexLoader<long>();
        foreach ((ReadOnlyMemory<byte> key, StrongBox<long> count) in _counts.InOrder())
            tallies.TryAdd(key.Span, count.Value);
        Index = tallies.Finish();
    }
}
