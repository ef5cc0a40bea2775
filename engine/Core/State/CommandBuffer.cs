using System.Buffers;
using System.Buffers.Binary;

namespace Praetor.Core.State;

/// <summary>
/// An encoded command in a pooled buffer. The same bytes go to the log. A KV value is the end of the command, so a request body can be read
/// directly into the buffer. Passing the buffer to the runtime transfers ownership; the owner disposes it once. Not thread-safe.
/// </summary>
public sealed class CommandBuffer : IBufferWriter<byte>, IDisposable
{
    private byte[] _bytes;

    /// <summary>Creates an empty buffer for at least <paramref name="capacity"/> bytes.</summary>
    public CommandBuffer(int capacity = 256) => _bytes = SpareArrays.Rent(capacity);

    /// <summary>Number of bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>Maximum length.</summary>
    public int MaxLength { get; set; } = Array.MaxLength;

    /// <summary>
    /// Returns why the command must not follow a state, or null. Optional. It is not encoded, so only the leader takes such a command.
    /// </summary>
    public Func<StateRoot, string?>? Condition { get; set; }

    /// <summary>The bytes written so far.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    /// <summary>The bytes written so far.</summary>
    public ReadOnlySpan<byte> Span => _bytes.AsSpan(0, Length);

    /// <inheritdoc/>
    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_bytes.Length - Length));
        if (count > MaxLength - Length)
            throw new CommandTooLongException(MaxLength);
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

    /// <summary>Replaces eight bytes that are there already, little-endian.</summary>
    internal void Overwrite(int offset, long value) => BinaryPrimitives.WriteInt64LittleEndian(_bytes.AsSpan(offset, sizeof(long)), value);

    /// <summary>Removes all bytes and keeps the memory.</summary>
    public void Clear() => Length = 0;

    /// <summary>Returns the memory to the pool.</summary>
    public void Dispose()
    {
        byte[] bytes = Interlocked.Exchange(ref _bytes, []);
        Length = 0;
        if (bytes.Length > 0)
            SpareArrays.Return(bytes);
    }

    private void EnsureFree(int sizeHint)
    {
        int need = Math.Max(sizeHint, 1);
        if (_bytes.Length - Length >= need)
            return;
        byte[] larger = SpareArrays.Rent(Math.Max(_bytes.Length * 2, Length + need));
        _bytes.AsSpan(0, Length).CopyTo(larger);
        SpareArrays.Return(_bytes);
        _bytes = larger;
    }
}

/// <summary>A command exceeds the maximum length of the log. Nothing was written.</summary>
public sealed class CommandTooLongException(int maxBytes) : Exception($"the write is too large: with all that it contains, it may have {maxBytes} bytes");
