using System.Buffers;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Core;

namespace Praetor.Api.Http;

/// <summary>A growing buffer in pooled memory. It can be used again after <see cref="Release"/>. Not thread-safe.</summary>
/// <param name="firstBytes">Its first size. The pool is fastest if the buffers that a thread uses together differ in size.</param>
public sealed class PooledBuffer(int firstBytes = 4096) : IBufferWriter<byte>, IDisposable
{
    private byte[] _bytes = [];

    /// <summary>Bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>The written bytes. Valid until the next write or release.</summary>
    public ReadOnlySpan<byte> Span => _bytes.AsSpan(0, Length);

    /// <summary>The written bytes. Valid until the next write or release.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    /// <inheritdoc/>
    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_bytes.Length - Length));
        Length += count;
    }

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureFree(sizeHint);
        return _bytes.AsMemory(Length);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        EnsureFree(sizeHint);
        return _bytes.AsSpan(Length);
    }

    /// <summary>Adds bytes. Inlined, a literal is copied without a call.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public PooledBuffer Append(ReadOnlySpan<byte> bytes)
    {
        if (_bytes.Length - Length < bytes.Length)
            Grow(bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(Length, bytes.Length));
        Length += bytes.Length;
        return this;
    }

    /// <summary>Adds a number in decimal digits.</summary>
    public PooledBuffer Append(long number)
    {
        Utf8Formatter.TryFormat(number, GetSpan(20), out int digits);
        Length += digits;
        return this;
    }

    /// <summary>Adds a byte for each character.</summary>
    public PooledBuffer Append(string text)
    {
        Advance(Encoding.Latin1.GetBytes(text, GetSpan(text.Length)));
        return this;
    }

    /// <summary>Puts bytes before those at a position.</summary>
    public void Insert(int position, ReadOnlySpan<byte> bytes)
    {
        EnsureFree(bytes.Length);
        Span[position..].CopyTo(_bytes.AsSpan(position + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(position));
        Length += bytes.Length;
    }

    /// <summary>Empties the buffer, but keeps its memory.</summary>
    public void Clear() => Length = 0;

    /// <summary>Empties the buffer and returns its memory to the pool.</summary>
    public void Release()
    {
        if (_bytes.Length == 0)
            return;
        SpareArrays.Return(_bytes);
        (_bytes, Length) = ([], 0);
    }

    /// <inheritdoc/>
    public void Dispose() => Release();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void EnsureFree(int sizeHint)
    {
        if (_bytes.Length - Length < Math.Max(sizeHint, 1))
            Grow(sizeHint);
    }

    private void Grow(int need)
    {
        byte[] larger = SpareArrays.Rent(Math.Max(firstBytes, Math.Max(checked(_bytes.Length * 2), Length + need)));
        if (_bytes.Length > 0)
        {
            Span.CopyTo(larger);
            SpareArrays.Return(_bytes);
        }

        _bytes = larger;
    }
}
