using System.Buffers;
using System.Runtime.InteropServices;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// One index of a snapshot's rows. While their keys arrive in order, they go straight into leaves. Otherwise they form a run for each first
/// name, such as a service's. A snapshot is sorted by node, so such a run is mostly sorted already. Owned by one thread.
/// </summary>
internal sealed class LoadingIndex(RowStore store, KeyOf keyOf)
{
    private readonly ArrayBufferWriter<byte> _key = new();
    private OrderedIndexLoader<long> _sorted = new();
    private KeyMap<List<long>>? _runs;

    public void Add(long version, ReadOnlySpan<byte> record)
    {
        ReadOnlySpan<byte> key = KeyOf(record);
        if (key.IsEmpty || (_runs is null && _sorted.TryAdd(key, version)))
            return;
        if (_runs is null)
        {
            _runs = new();
            foreach ((ReadOnlyMemory<byte> earlier, long itsVersion) in _sorted.Finish().Scan([]))
                _runs[CatalogKey.FirstOf(earlier.Span)].Add(itsVersion);
            _sorted = new();
        }

        _runs[CatalogKey.FirstOf(key)].Add(version);
    }

    /// <exception cref="InvalidDataException">Two rows have the same key.</exception>
    public OrderedIndex<long> Finish()
    {
        foreach ((_, List<long> run) in (_runs ?? new()).InOrder())
        {
            byte[][] keys = [.. run.ConvertAll(version => KeyOf(store.RecordOf(version)).ToArray())];
            bool isSorted = true;
            for (int i = 1; i < keys.Length && isSorted; i++)
                isSorted = keys[i - 1].AsSpan().SequenceCompareTo(keys[i]) < 0;
            if (!isSorted)
                keys.AsSpan().Sort(CollectionsMarshal.AsSpan(run), static (one, other) => one.AsSpan().SequenceCompareTo(other));
            for (int i = 0; i < keys.Length; i++)
            {
                if (!_sorted.TryAdd(keys[i], run[i]))
                    throw new InvalidDataException("the snapshot has a service or check twice");
            }
        }

        return _sorted.Finish();
    }

    private ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> record)
    {
        _key.ResetWrittenCount();
        keyOf(record, _key);
        return _key.WrittenSpan;
    }
}
