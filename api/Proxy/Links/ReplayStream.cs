using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Links;

/// <summary>A stream whose first bytes were already read, to find out what it speaks. Asynchronous use only.</summary>
internal class ReplayStream(ReadOnlyMemory<byte> first, Stream rest) : AsyncStream
{
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (first.IsEmpty)
            return rest.ReadAsync(buffer, cancellationToken);
        int count = Math.Min(first.Length, buffer.Length);
        first[..count].CopyTo(buffer);
        first = count == first.Length ? default : first[count..];
        return new(count);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => rest.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => rest.FlushAsync(cancellationToken);

    /// <summary>TLS sends the alert of a failed handshake this way.</summary>
    public override void Write(byte[] buffer, int offset, int count) => rest.Write(buffer, offset, count);

    protected override void Dispose(bool disposing)
    {
        rest.Dispose();
        base.Dispose(disposing);
    }
}
