using System.Buffers;
using System.Runtime.CompilerServices;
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
        foreach ((ReadOnlyMemory<byte> first, Run run) in (_runs ?? new()).InOrder())
        {
            if (run.IsSorted)
                run.ForEach(first.Span, AddInOrder);
            else
                SortAndAdd(first.Span, run);
        }

        (Index, _runs) = (_sorted.Finish(), null);
    }

    private static InvalidDataException Twice() => new("the snapshot has a service or check twice");

    private void AddInOrder(ReadOnlySpan<byte> key, long version)
    {
        if (!_sorted.TryAdd(key, version))
            throw Twice();
    }

    private void SortAndAdd(ReadOnlySpan<byte> first, Run run)
    {
        OrderedIndexBatch<long> sorted = OrderedIndex<long>.Empty.Begin();
        run.ForEach(first, (key, version) => sorted.Set(key, sorted.TryGet(key, out _) ? throw Twice() : version));
        foreach ((ReadOnlyMemory<byte> key, long version) in sorted.Scan([]))
            AddInOrder(key.Span, version);
    }

    private void AddToRun(ReadOnlySpan<byte> key, long version)
    {
        ReadOnlySpan<byte> first = CatalogKey.FirstOf(key);
        _runs![first].Add(key[first.Length..], version);
    }

    /// <summary>The rest of each key, and its version id.</summary>
    private sealed class Run
    {
        /// <summary>A buffer that doubles once more is still no large object.</summary>
        private const int ChunkBytes = 16 * 1024;

        // Most addresses have one instance.
        private ArrayBufferWriter<byte> _newest = new(64);
        private List<ArrayBufferWriter<byte>>? _older;
        private int _lastAt;

        public bool IsSorted { get; private set; } = true;

        public void Add(ReadOnlySpan<byte> rest, long version)
        {
            if (_newest.WrittenCount > 0)
                IsSorted &= new FieldReader(_newest.WrittenSpan[_lastAt..]).Bytes().SequenceCompareTo(rest) < 0;
            if (_newest.WrittenCount >= ChunkBytes)
            {
                (_older ??= []).Add(_newest);
                _newest = new();
            }

            _lastAt = _newest.WrittenCount;
            var to = new FieldWriter(_newest);
            to.Bytes(rest);
            to.Int(version);
        }

        public void ForEach(ReadOnlySpan<byte> first, Action<ReadOnlySpan<byte>, long> take)
        {
            for (int i = 0; i < _older?.Count; i++)
                Read(_older[i], first, take);
            Read(_newest, first, take);
        }

        private static void Read(ArrayBufferWriter<byte> entries, ReadOnlySpan<byte> first, Action<ReadOnlySpan<byte>, long> take)
        {
            for (var from = new FieldReader(entries.WrittenSpan); !from.AtEnd;)
            {
                byte[] key = [.. first, .. from.Bytes()];
                take(key, from.Int());
            }
        }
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
