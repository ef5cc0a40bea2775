using System.Net.Sockets;
using Praetor.Core.Background;

namespace Praetor.Api.Client;

/// <summary>
/// One of the <see cref="WatchedConnections"/>, below TLS. It closes if its handshake takes too long, or if no byte arrives although it
/// has pings. Any byte counts, because on a slow link the answer to a ping waits behind whole frames. Thread-safe.
/// </summary>
internal sealed class WatchedConnection : NetworkStream
{
    private readonly WatchedConnections _owner;
    private readonly TimeProvider _time;
    private readonly DutyTimer _limit;
    private readonly long _begunAt;
    private long _heardAt;
    private volatile bool _hasPings;
    private volatile bool _isEstablished;
    private volatile bool _isLate;

    /// <summary>Takes a connected socket, whose handshake began at a timestamp.</summary>
    public WatchedConnection(Socket socket, WatchedConnections owner, TimeProvider time, long begunAt) : base(socket, ownsSocket: true)
    {
        _owner = owner;
        _time = time;
        _heardAt = _begunAt = begunAt;
        _limit = new DutyTimer(time, "silent server", Expire);
    }

    /// <summary>Time since a byte has arrived.</summary>
    public TimeSpan Silence => _time.GetElapsedTime(Volatile.Read(ref _heardAt));

    /// <summary>Closes the connection unless it is established by then.</summary>
    public void LimitHandshake(TimeSpan whole) => _limit.After(TimeSpan.FromTicks(Math.Max(0, (whole - Silence).Ticks)));

    /// <summary>Notes that HTTP begins. Without TLS, only the first frame of HTTP/2 shows that the server runs.</summary>
    public void BeginHttp(bool hasPings, bool hasTls)
    {
        _hasPings = hasPings;
        if (hasTls || !hasPings)
            Establish();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            int count = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (count > 0)
                Hear();
            else if (_isLate)
                throw new SilentServerException();
            return count;
        }
        catch (Exception closed) when (closed is IOException or ObjectDisposedException && _isLate)
        {
            throw new SilentServerException();
        }
    }

    protected override void Dispose(bool disposing)
    {
        _owner.Forget(this);
        _limit.Dispose();
        base.Dispose(disposing);
    }

    private void Hear()
    {
        Volatile.Write(ref _heardAt, _time.GetTimestamp());
        if (!_hasPings)
            return;
        if (_isEstablished)
            _limit.After(_owner.PatienceWithPings);
        else
            Establish();
    }

    private void Establish()
    {
        _isEstablished = true;
        _limit.After(_hasPings ? _owner.PatienceWithPings : Timeout.InfiniteTimeSpan);
        _owner.NoteHandshake(_time.GetElapsedTime(_begunAt));
    }

    private void Expire()
    {
        _isLate = true;
        if (_isEstablished)
            _owner.NoteSilence();
        else
            _owner.NoteMissedHandshake(_begunAt);
        Dispose();
    }
}

/// <summary>A connection was closed because its server has sent nothing.</summary>
internal sealed class SilentServerException() : IOException("the server is silent");
