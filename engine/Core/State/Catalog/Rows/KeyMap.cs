using Praetor.Core.Chunks;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>Values by key bytes, for a load that asks for few keys a million times, and needs their order only at its end.</summary>
internal sealed class KeyMap<T> where T : class, new()
{
    private readonly ChunkedMap<byte[], T> _values = new(BytesComparer.Instance);

    /// <summary>The value of a key, which is new at the first call.</summary>
    public T this[ReadOnlySpan<byte> key] => _values.TryGetByOther(key, out T? value) ? value : _values.GetOrAdd(key.ToArray()) = new T();

    public OrderedIndexScan<T> InOrder()
    {
        OrderedIndexBatch<T> sorted = OrderedIndex<T>.Empty.Begin();
        foreach ((byte[] key, T value) in _values.Pairs)
            sorted.Set(key, value);
        return sorted.Scan([]);
    }
}
