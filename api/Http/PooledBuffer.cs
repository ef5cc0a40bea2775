using System.Buffers;
using System.Globalization;

namespace Praetor.Api.Http;

/// <summary>A growing buffer in pooled memory. It can be used again after <see cref="Release"/>. Not thread-safe.</summary>
public sealed class PooledBuffer : IBufferWriter<byte>, IDisposable
{
    private const int FirstSizeBytes = 4096;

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

    /// <summary>Adds bytes.</summary>
    public PooledBuffer Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        Length += bytes.Length;
        return this;
    }

    /// <summary>Adds a number in decimal digits.</summary>
    public PooledBuffer Append(long number)
    {
        number.TryFormat(GetSpan(20), out int digits, default, CultureInfo.InvariantCulture);
        Length += digits;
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
        byte[] bytes = _bytes;
        _bytes = [];
        Length = 0;
        if (bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(bytes);
    }

    /// <inheritdoc/>
    public void Dispose() => Release();

    private void EnsureFree(int sizeHint)
    {
        int need = Math.Max(sizeHint, 1);
        if (_bytes.Length - Length >= need)
            return;
        byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(FirstSizeBytes, Math.Max(checked(_bytes.Length * 2), Length + need)));
        _bytes.AsSpan(0, Length).CopyTo(larger);
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }
}
