using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Praetor.Core.Ports;

namespace Praetor.Transport.Sockets;

/// <summary>
/// A connection on a loop of the proxies, where its reads continue. Unlike <see cref="SocketStream"/>, it owns its socket, tells a reset
/// from the end, and its waits can be cancelled. One reader and one writer at a time.
/// </summary>
public sealed class LoopStream : AsyncStream
{
    /// <summary>After so many reads without a wait, the next one queues at the thread pool, so that no sender keeps a loop.</summary>
    private const int TurnReads = 32;

    private readonly LoopSocket _connection;
    private int _readsInRow;

    private LoopStream(LoopSocket connection, Socket socket) => (_connection, Socket) = (connection, socket);

    /// <summary>For options and addresses. Closing it would end no wait.</summary>
    public Socket Socket { get; }

    /// <summary>False to continue on the thread pool.</summary>
    public bool ReadsOnLoop { get; set; } = true;

    /// <summary>Takes a connection on which the runtime has not waited. Null if there is no loop.</summary>
    public static LoopStream? Of(Socket socket) =>
        EpollLoop.LeastUsed(ofProxies: true)?.TryAdd(new LoopSocket(socket) { IsLoad = true }) is { } added ? new(added, socket) : null;

    /// <summary>Connects. Null if there is no loop.</summary>
    /// <exception cref="SocketException">It has failed.</exception>
    public static async Task<LoopStream?> ConnectAsync(EndPoint to, CancellationToken cancellation, IPAddress? from = null)
    {
        if (EpollLoop.LeastUsed(ofProxies: true) is not { } loop)
            return null;
        var connection = new LoopSocket(new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Unspecified)) { IsLoad = true };
        try
        {
            UnsentBytes.Limit(connection.Socket, UnsentBytes.OfProxy);
            BoundSocket.SetSharedSource(connection.Socket, from);
            await connection.ConnectAsync(to, loop, cancellation).ConfigureAwait(false);
            // The first object has not seen the connect, and so knows no addresses.
            return new LoopStream(connection, new Socket(connection.Socket.SafeHandle));
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>With an empty buffer it only waits for bytes. Cancellation loses none.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        !buffer.IsEmpty && !cancellationToken.IsCancellationRequested && ++_readsInRow < TurnReads
        && _connection.ReceiveIfReady(buffer.Span) is > 0 and int count
            ? new(count)
            : WaitAndReadAsync(buffer, cancellationToken);

    /// <inheritdoc/>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!await _connection.SendAsync(buffer, default, cancellationToken).ConfigureAwait(false))
            throw Broken(Linux.BrokenPipe);
    }

    /// <summary>TLS sends the alert of a failed handshake this way. What the kernel does not take at once is lost.</summary>
    public override void Write(byte[] buffer, int offset, int count) => _connection.Send(buffer.AsSpan(offset, count), []);

    /// <summary>Resets the connection, and ends its waits. Any thread may call it.</summary>
    public void Abort() => _connection.Abort();

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        _connection.Dispose();
        Socket.Dispose();
        base.Dispose(disposing);
    }

    private static IOException Broken(int errno)
    {
        Marshal.SetLastPInvokeError(errno);
        var cause = new SocketException();
        return new IOException($"The connection broke: {cause.Message}", cause);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> WaitAndReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (_readsInRow >= TurnReads)
        {
            _readsInRow = 0;
            await Task.Yield();
        }

        // After a read that has filled its buffer, nothing may be left. The caller would then hold a buffer while it is idle.
        Readiness readable = _connection.Readable;
        if (buffer.IsEmpty && readable.IsSet)
        {
            readable.Clear();
            if (SocketHangUp.IsReadable(Socket))
                readable.Set();
        }

        int count;
        do
        {
            _readsInRow = readable.IsSet ? _readsInRow : 0;
            using (readable.SetOn(cancellation))
                await readable.WaitAsync(ReadsOnLoop).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            count = buffer.IsEmpty ? 0 : _connection.ReceiveIfReady(buffer.Span);
        }
        while (count == AcceptedSocket.Nothing);
        return _connection.ReceiveError is not 0 and int errno ? throw Broken(errno) : count;
    }
}
