using System.Buffers;

namespace Praetor.Api.Proxy.Links;

/// <summary>Grows arrays of the shared pool.</summary>
internal static class PooledBytes
{
    private const int MinBytes = 4096;

    /// <summary>Returns room for at least <paramref name="count"/> bytes after the <paramref name="used"/> ones. The first array may be an empty one.</summary>
    public static Span<byte> Room(ref byte[] array, int used, int count)
    {
        if (array.Length - used < count)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(MinBytes, used + count));
            array.AsSpan(0, used).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(array);
            array = larger;
        }

        return array.AsSpan(used);
    }
}
