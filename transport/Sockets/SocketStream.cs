using System.Runtime.CompilerServices;

namespace Praetor.Transport.Sockets;

/// <summary>
/// A connection as a stream, for TLS and HTTP/2. A wait cannot be cancelled: abort the connection instead. It does not close the socket.
/// </summary>
public class SocketStream(AcceptedSocket socket) : AsyncStream
{
    /// <summary>True if reads continue on the connection's event loop.</summary>
    internal bool ReadsOnLoop { get; set; }

    /// <summary>With an empty buffer it only waits for bytes.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => ReceiveAsync(buffer);

    /// <inheritdoc/>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!await socket.SendAsync(buffer).ConfigureAwait(false))
            throw new IOException("the client has gone");
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        int count;
        do
        {
            await socket.WaitAsync(ReadsOnLoop).ConfigureAwait(false);
            count = buffer.IsEmpty ? 0 : await socket.ReceiveAsync(buffer).ConfigureAwait(false);
        }
        while (count == AcceptedSocket.Nothing);
        return count;
    }
}
