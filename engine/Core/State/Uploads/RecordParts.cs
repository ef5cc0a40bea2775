using Praetor.Core.Ports;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Uploads;

/// <summary>Reads a record of the heap from its start, with only one part of it in memory. Not thread-safe.</summary>
/// <param name="heap">Contains the record.</param>
/// <param name="version">Id of the record.</param>
/// <param name="length">Bytes to read. The record of an upload may have grown since.</param>
public sealed class RecordParts(IRecordHeap heap, long version, int length)
{
    private ReadOnlyMemory<byte> _part;
    private int _next;

    /// <summary>Number of bytes that are not read yet.</summary>
    public int Left { get; private set; } = length;

    /// <summary>Returns the next bytes, at least one and at most <paramref name="maxBytes"/>. Call it only while bytes are left.</summary>
    /// <exception cref="InvalidDataException">The record is damaged or was freed.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> NextAsync(int maxBytes, CancellationToken cancellation)
    {
        if (_part.IsEmpty)
            _part = await heap.ReadPartAsync(version, _next++, cancellation).ConfigureAwait(false);
        if (_part.IsEmpty)
            throw new InvalidDataException($"record {version} is missing from the heap");
        ReadOnlyMemory<byte> taken = _part[..Math.Min(_part.Length, Math.Min(maxBytes, Left))];
        _part = _part[taken.Length..];
        Left -= taken.Length;
        return taken;
    }

    /// <summary>Writes the rest to a stream, and returns its checksum. May block on the heap's disk.</summary>
    internal uint CopyTo(Stream output)
    {
        uint sum = 0;
        while (Left > 0)
        {
            ReadOnlySpan<byte> part = Next(UploadLimits.PieceBytes);
            sum = KvBatch.SumOf(part, sum);
            output.Write(part);
        }

        return sum;
    }

    /// <summary>Compares with a record of the same length. May block on the heap's disk.</summary>
    internal bool HasSameBytes(RecordParts other)
    {
        for (ReadOnlySpan<byte> own = []; other.Left > 0;)
        {
            own = own.IsEmpty ? Next(Left) : own;
            ReadOnlySpan<byte> theirs = other.Next(own.Length);
            if (!own.StartsWith(theirs))
                return false;
            own = own[theirs.Length..];
        }

        return true;
    }

    private ReadOnlySpan<byte> Next(int maxBytes) => NextAsync(maxBytes, CancellationToken.None).AsTask().GetAwaiter().GetResult().Span;
}
