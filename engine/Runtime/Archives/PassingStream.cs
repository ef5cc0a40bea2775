using System.Security.Cryptography;
using Praetor.Core;

namespace Praetor.Runtime.Archives;

/// <summary>Passes bytes on, in either direction, and hashes them on the way. Ends when it is cancelled.</summary>
/// <param name="inner">Where they go or come from; stays open.</param>
/// <param name="hash">Gets them; null for no hash.</param>
/// <param name="cancellation">Ends it with an <see cref="OperationCanceledException"/>.</param>
internal sealed class PassingStream(Stream inner, IncrementalHash? hash, CancellationToken cancellation = default)
    : SequentialStream
{
    /// <summary>Bytes that have passed.</summary>
    public long Passed { get; private set; }

    /// <summary>The stream seems to end when this many bytes have been read.</summary>
    public long Limit { get; set; } = long.MaxValue;

    /// <summary>Slows the stream down. Optional.</summary>
    public Pace? Pace { get; set; }

    /// <summary>May end the reading with an exception. Optional.</summary>
    public Action? BeforeRead { get; init; }

    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    public override int Read(Span<byte> buffer)
    {
        cancellation.ThrowIfCancellationRequested();
        BeforeRead?.Invoke();
        int read = inner.Read(buffer[..(int)Math.Min(buffer.Length, Limit - Passed)]);
        Take(buffer[..read]);
        return read;
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        cancellation.ThrowIfCancellationRequested();
        Take(buffer);
        inner.Write(buffer);
    }

    public override void Flush() => inner.Flush();

    private void Take(ReadOnlySpan<byte> bytes)
    {
        Passed += bytes.Length;
        hash?.AppendData(bytes);
        Pace?.Step();
    }
}
