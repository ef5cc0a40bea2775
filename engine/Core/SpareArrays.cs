using System.Buffers;
using System.Numerics;

namespace Praetor.Core;

/// <summary>
/// The pool for buffers that grow with an answer. The runtime's pool keeps arrays of each size for every thread and core, which can fill
/// a small heap. So long arrays wait here, where the collector may take them. Thread-safe.
/// </summary>
public static class SpareArrays
{
    private const int ArraysOfOneSize = 16;
    private const int LongestBytes = 1 << 30;

    private static readonly int s_shortBytes = HostShape.Current.PooledArrayBytes;
    private static readonly Lock s_gate = new();
    private static readonly WeakReference<byte[]?>?[] s_spare = new WeakReference<byte[]?>?[31 * ArraysOfOneSize];

    /// <summary>Frees all that the collector holds back, after it has refused a long array. Optional.</summary>
    public static Action? ReleaseFreed { get; set; }

    /// <summary>Returns an array of at least this length, with any content.</summary>
    public static byte[] Rent(int bytes) => IsLong(bytes) ? RentLong(bytes) : ArrayPool<byte>.Shared.Rent(bytes);

    /// <summary>Takes back an array of this pool, or of the runtime's.</summary>
    public static void Return(byte[] array)
    {
        if (IsLong(array.Length))
            ReturnLong(array);
        else
            ArrayPool<byte>.Shared.Return(array);
    }

    /// <summary>Returns a new array with any content, which is not for the pool. One that the collector refuses is tried again.</summary>
    public static byte[] Allocate(int bytes)
    {
        try
        {
            return GC.AllocateUninitializedArray<byte>(bytes);
        }
        catch (OutOfMemoryException) when (ReleaseFreed is { } release)
        {
            release();
            return GC.AllocateUninitializedArray<byte>(bytes);
        }
    }

    private static bool IsLong(int bytes) => bytes > s_shortBytes && bytes <= LongestBytes;

    private static byte[] RentLong(int bytes)
    {
        int length = (int)BitOperations.RoundUpToPowerOf2((uint)bytes);
        lock (s_gate)
        {
            foreach (WeakReference<byte[]?>? place in PlacesOf(length))
            {
                if (place is null || !place.TryGetTarget(out byte[]? array))
                    continue;
                place.SetTarget(null);
                return array;
            }
        }

        return Allocate(length);
    }

    private static void ReturnLong(byte[] array)
    {
        lock (s_gate)
        {
            foreach (ref WeakReference<byte[]?>? place in PlacesOf(array.Length))
            {
                place ??= new(null);
                if (place.TryGetTarget(out _))
                    continue;
                place.SetTarget(array);
                return;
            }
        }
    }

    private static Span<WeakReference<byte[]?>?> PlacesOf(int length) =>
        s_spare.AsSpan(BitOperations.Log2((uint)length) * ArraysOfOneSize, ArraysOfOneSize);
}
