using Praetor.Core.Codec;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>Values by key bytes, for a load that asks for few keys a million times, and needs their order only at its end.</summary>
internal sealed class KeyMap<T> where T : class, new()
{
    private readonly Dictionary<byte[], T>.AlternateLookup<ReadOnlySpan<byte>> _values =
        new Dictionary<byte[], T>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>The value of a key, which is new at the first call.</summary>
    public T this[ReadOnlySpan<byte> key] => _values.TryGetValue(key, out T? value) ? value : _values[key] = new T();

    public OrderedIndexScan<T> InOrder()
    {
        OrderedIndexBatch<T> sorted = OrderedIndex<T>.Empty.Begin();
        foreach ((byte[] key, T value) in _values.Dictionary)
            sorted.Set(key, value);
        return sorted.Scan([]);
    }
}
