using System.Collections.Concurrent;
using System.Net.Sockets;

namespace Praetor.Api.Client;

/// <summary>One of the <see cref="WatchedConnections"/>, below TLS. It closes if its handshake takes too long.</summary>
internal sealed class WatchedConnection : NetworkStream
{
    private readonly CancellationTokenSource _handshake;
    private readonly ConcurrentDictionary<WatchedConnection, bool> _open;
    private readonly Action _established;
    private volatile bool _awaitsFirstByte;

    /// <param name="socket">The connected socket.</param>
    /// <param name="handshake">The limit of the handshake, which this connection then owns.</param>
    /// <param name="open">Has this connection until it is closed.</param>
    /// <param name="established">Called when the handshake has ended in time.</param>
    public WatchedConnection(
        Socket socket, CancellationTokenSource handshake, ConcurrentDictionary<WatchedConnection, bool> open, Action established)
        : base(socket, ownsSocket: true)
    {
        _handshake = handshake;
        _open = open;
        _established = established;
        open[this] = true;
        handshake.Token.Register(Dispose);
    }

    /// <summary>Lifts the limit, now or when the server has sent something.</summary>
    public void EndHandshake(bool atFirstByte)
    {
        _awaitsFirstByte = atFirstByte;
        if (atFirstByte || _handshake.IsCancellationRequested)
            return;
        _handshake.Dispose();
        _established();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            int count = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (count > 0 && _awaitsFirstByte)
                EndHandshake(atFirstByte: false);
            return count;
        }
        catch (Exception closed) when (closed is IOException or ObjectDisposedException && _handshake.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }
    }

    protected override void Dispose(bool disposing)
    {
        _open.TryRemove(this, out _);
        // A handshake that was refused must not count as one that took too long.
        _handshake.Dispose();
        base.Dispose(disposing);
    }
}
