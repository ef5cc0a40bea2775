using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Praetor.Core.Mvcc;

/// <summary>
/// The sorted keys of a tree node in one array: [count + 1 offsets of four bytes | the keys]. This is one object for the garbage collector,
/// and a search touches few cache lines. An array of separate keys would cost an object and a cache miss per key. Immutable, so slices stay
/// valid, and node versions that differ only in values share one block.
/// </summary>
/// <remarks>A block with a long key has an array for each key instead, or every write near that key would copy it.</remarks>
internal readonly struct KeyBlock
{
    public static readonly KeyBlock Empty = Build(0, 0, out _);

    /// <summary>A longer key is never copied with its neighbours.</summary>
    public const int LongBytes = 2048;

    /// <summary>Maximum size of the keys in one array, because adding a key copies them all.</summary>
    public const int MaxBytes = 4 * LongBytes;

    private readonly byte[] _data;

    /// <summary>The keys, if they are separate. Only the first offset is valid then.</summary>
    private readonly byte[][]? _separate;

    private KeyBlock(byte[] data, byte[][]? separate = null)
    {
        _data = data;
        _separate = separate;
    }

    public int Count => (Offset(0) / sizeof(int)) - 1;

    /// <summary>The bytes of keys that a change copies.</summary>
    public int KeyBytes => _data.Length - Offset(0);

    public ReadOnlySpan<byte> this[int at] => _separate is null ? _data.AsSpan(Offset(at), Offset(at + 1) - Offset(at)) : _separate[at];

    /// <summary>What a key adds to <see cref="KeyBytes"/> at most.</summary>
    public static int BytesOf(ReadOnlySpan<byte> key) => key.Length > LongBytes ? 0 : key.Length;

    public ReadOnlyMemory<byte> Memory(int at) =>
        _separate is null ? _data.AsMemory(Offset(at), Offset(at + 1) - Offset(at)) : _separate[at];

    /// <summary>First position, starting at <paramref name="low"/>, whose key is >= <paramref name="key"/>.</summary>
    public int LowerBound(ReadOnlySpan<byte> key, int low = 0)
    {
        int high = Count;
        if (_separate is not null)
            return LowerBoundIn(_separate, key, low);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            // The indexer without its checks: see Offset.
            int start = Offset(middle);
            ref byte first = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(_data), start);
            if (MemoryMarshal.CreateReadOnlySpan(ref first, Offset(middle + 1) - start).SequenceCompareTo(key) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>First position, starting at <paramref name="low"/>, whose key is > <paramref name="key"/>.</summary>
    public int UpperBound(ReadOnlySpan<byte> key, int low = 0)
    {
        int at = LowerBound(key, low);
        return at < Count && this[at].SequenceEqual(key) ? at + 1 : at;
    }

    /// <summary>Returns a block of keys that follow one another in a buffer, and end at these offsets.</summary>
    public static KeyBlock Of(ReadOnlySpan<byte> keys, ReadOnlySpan<int> ends)
    {
        KeyBlock block = Build(ends.Length, keys.Length, out Span<int> offsets);
        keys.CopyTo(block._data.AsSpan(offsets[0]));
        for (int i = 0; i < ends.Length; i++)
            offsets[i + 1] = offsets[0] + ends[i];
        return block;
    }

    public KeyBlock Insert(int at, ReadOnlySpan<byte> key)
    {
        if (_separate is not null || key.Length > LongBytes)
            return InsertSeparate(at, key);
        int count = Count;
        KeyBlock larger = Build(count + 1, KeyBytes + key.Length, out Span<int> offsets);
        int next = CopyKeys(0, at, larger, offsets, 0);
        key.CopyTo(larger._data.AsSpan(next));
        offsets[at + 1] = next + key.Length;
        CopyKeys(at, count, larger, offsets, at + 1);
        return larger;
    }

    /// <summary>Returns a block without the keys from one position up to another.</summary>
    public KeyBlock Remove(int from, int to)
    {
        if (_separate is not null)
            return Of([.. _separate.AsSpan(0, from), .. _separate.AsSpan(to)]);
        int count = Count;
        KeyBlock smaller = Build(count - (to - from), KeyBytes - (Offset(to) - Offset(from)), out Span<int> offsets);
        CopyKeys(0, from, smaller, offsets, 0);
        CopyKeys(to, count, smaller, offsets, from);
        return smaller;
    }

    /// <summary>Returns a block with only the keys from one position up to another.</summary>
    public KeyBlock Slice(int from, int to)
    {
        if (_separate is not null)
            return Of(_separate[from..to]);
        KeyBlock part = Build(to - from, Offset(to) - Offset(from), out Span<int> offsets);
        CopyKeys(from, to, part, offsets, 0);
        return part;
    }

    /// <summary>Returns a block with these keys, followed by those of a right neighbour.</summary>
    public KeyBlock Append(KeyBlock right)
    {
        if (_separate is not null || right._separate is not null)
            return Of([.. ToArrays(), .. right.ToArrays()]);
        int count = Count;
        KeyBlock both = Build(count + right.Count, KeyBytes + right.KeyBytes, out Span<int> offsets);
        CopyKeys(0, count, both, offsets, 0);
        right.CopyKeys(0, right.Count, both, offsets, count);
        return both;
    }

    /// <summary>Returns a block with one key replaced.</summary>
    public KeyBlock Replace(int at, ReadOnlySpan<byte> key) => Remove(at, at + 1).Insert(at, key);

    /// <summary>Returns a block of separate keys, or joins them if they are short.</summary>
    private static KeyBlock Of(byte[][] keys)
    {
        if (keys.Any(static key => key.Length > LongBytes) || keys.Sum(static key => key.Length) > MaxBytes)
            return new KeyBlock(Build(keys.Length, 0, out _)._data, keys);
        return keys.Aggregate(Empty, static (block, key) => block.Insert(block.Count, key));
    }

    private static int LowerBoundIn(byte[][] keys, ReadOnlySpan<byte> key, int low)
    {
        while (low < keys.Length && keys[low].AsSpan().SequenceCompareTo(key) < 0)
            low++;
        return low;
    }

    private KeyBlock InsertSeparate(int at, ReadOnlySpan<byte> key)
    {
        byte[][] keys = ToArrays();
        return Of([.. keys.AsSpan(0, at), key.ToArray(), .. keys.AsSpan(at)]);
    }

    private byte[][] ToArrays()
    {
        KeyBlock block = this;
        return _separate ?? [.. Enumerable.Range(0, Count).Select(at => block[at].ToArray())];
    }

    private static KeyBlock Build(int count, int keyBytes, out Span<int> offsets)
    {
        int first = (count + 1) * sizeof(int);
        byte[] data = GC.AllocateUninitializedArray<byte>(first + keyBytes);
        offsets = MemoryMarshal.Cast<byte, int>(data.AsSpan(0, first));
        offsets[0] = first;
        return new KeyBlock(data);
    }

    /// <summary>Copies keys to position <paramref name="at"/> of the target. Returns the end offset.</summary>
    private int CopyKeys(int from, int to, KeyBlock target, Span<int> offsets, int at)
    {
        int shift = offsets[at] - Offset(from);
        _data.AsSpan(Offset(from), Offset(to) - Offset(from)).CopyTo(target._data.AsSpan(offsets[at]));
        for (int i = from; i < to; i++)
            offsets[++at] = Offset(i + 1) + shift;
        return offsets[at];
    }

    // The tree only passes valid positions. A bounds check would take a third of the search time.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Offset(int at) => Unsafe.ReadUnaligned<int>(ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(_data), at * sizeof(int)));
}
