using Microsoft.Win32.SafeHandles;
using Praetor.Core;

namespace Praetor.Storage.Log;

/// <summary>Reads a segment sequentially through a buffer, so that many small batches need a single system call. Not thread-safe.</summary>
internal sealed class FrameWindow(SafeFileHandle file) : IDisposable
{
    private const int WindowBytes = 1024 * 1024;

    private readonly long _length = RandomAccess.GetLength(file);
    private byte[] _bytes = SpareArrays.Rent(WindowBytes);
    private long _from;
    private int _held;

    /// <summary>Returns <paramref name="count"/> bytes at an offset, or fewer at the end of the file. Valid until the next call.</summary>
    public ReadOnlyMemory<byte> At(long offset, int count)
    {
        if (offset < _from || offset + count > _from + _held)
            Fill(offset, count);
        int start = (int)(offset - _from);
        return _bytes.AsMemory(start, Math.Min(count, _held - start));
    }

    /// <summary>Reads the batch at an offset without verifying its checksum; false if there is no valid header.</summary>
    public bool TryFrameAt(long offset, out BatchFrame.Header header, out ReadOnlyMemory<byte> frame)
    {
        frame = default;
        if (!BatchFrame.TryReadHeader(At(offset, BatchFrame.HeaderBytes).Span, out header) || header.FrameBytes > _length - offset)
            return false;
        frame = At(offset, header.FrameBytes);
        return frame.Length == header.FrameBytes;
    }

    public void Dispose() => SpareArrays.Return(_bytes);

    private void Fill(long offset, int count)
    {
        if (count > _bytes.Length)
        {
            SpareArrays.Return(_bytes);
            _bytes = SpareArrays.Rent(count);
        }

        _from = offset;
        _held = RandomAccess.Read(file, _bytes, offset);
    }
}
