using System.Net.Sockets;

namespace Praetor.Api.Proxy.Links;

/// <summary>
/// A socket's stream that calls the kernel directly where it expects no wait: for a write, and for the read after a read of no bytes.
/// That spares two of the three asynchronous operations of each forwarded piece. One reader and one writer at a time.
/// </summary>
internal sealed class DirectStream : NetworkStream
{
    private bool _hasWaited;

    public DirectStream(Socket socket)
        : base(socket, ownsSocket: true) => socket.Blocking = false;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        bool isDirect = _hasWaited && !buffer.IsEmpty && !cancellationToken.IsCancellationRequested;
        _hasWaited = buffer.IsEmpty;
        try
        {
            if (isDirect && Moved(Socket.Receive(buffer.Span, SocketFlags.None, out SocketError error), error) is { } count)
                return new(count);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            return ValueTask.FromException<int>(Broken(error));
        }

        return base.ReadAsync(buffer, cancellationToken);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            if (!cancellationToken.IsCancellationRequested)
                buffer = buffer[(Moved(Socket.Send(buffer.Span, SocketFlags.None, out SocketError error), error) ?? 0)..];
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            return ValueTask.FromException(Broken(error));
        }

        return buffer.IsEmpty ? default : base.WriteAsync(buffer, cancellationToken);
    }

    /// <summary>Returns null if the call would have waited. No other error is dropped: the kernel reports a reset once.</summary>
    private static int? Moved(int count, SocketError error) =>
        error == SocketError.Success ? count : error == SocketError.WouldBlock ? null : throw new SocketException((int)error);

    private static IOException Broken(Exception error) => new($"The connection broke: {error.Message}", error);
}
