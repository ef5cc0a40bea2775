using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Rpc;

/// <summary>A connection between nodes, below TLS. Disposing closes the socket, which ends all waits.</summary>
internal sealed class NodeStream(AcceptedSocket socket) : SocketStream(socket)
{
    private byte? _peeked;

    /// <summary>Returns the socket of a connection between nodes, below TLS.</summary>
    public static Socket? SocketOf(Stream plain) => (plain as NodeStream)?.Connection.Socket ?? (plain as NetworkStream)?.Socket;

    /// <summary>Returns the first byte, and leaves it for the next read.</summary>
    public async Task<byte?> PeekAsync()
    {
        byte[] first = new byte[1];
        await ReadExactlyAsync(first).ConfigureAwait(false);
        return _peeked = first[0];
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_peeked is not { } first)
            return base.ReadAsync(buffer, cancellationToken);
        if (!buffer.IsEmpty)
            (buffer.Span[0], _peeked) = (first, null);
        return new(Math.Min(buffer.Length, 1));
    }

    protected override void Dispose(bool disposing)
    {
        Connection.Dispose();
        base.Dispose(disposing);
    }
}
