using System.Net.Sockets;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Links;

/// <summary>Why a <see cref="Watchdog"/> has cancelled its token.</summary>
internal enum Expiry
{
    None,
    Idle,
    Deadline,
    BadRequest,

    /// <summary>The client is gone, or the proxy stops. This one is final.</summary>
    Gone,
}

/// <summary>
/// The time-outs of a connection or an HTTP/2 stream, as one token. Moving a time-out to a later time only writes a field: the timer fires early and sets itself again.
/// Thread-safe.
/// </summary>
internal sealed class Watchdog : IDisposable
{
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private volatile CancellationTokenSource _source = new();
    private long _activeAt;
    private long _idleTicks;
    private long _deadline;
    private long _firesAt = long.MaxValue;
    private Socket? _client;
    private bool _isResting;
    private bool _isDraining;
    private bool _isUnlimited;

    public Watchdog(TimeProvider time, TimeSpan idle)
    {
        _time = time;
        _timer = new DutyTimer(time, "time limit of a proxy", Check);
        Watch(idle);
    }

    /// <summary>The token of the current phase.</summary>
    public CancellationToken Token => _source.Token;

    public Expiry Reason { get; private set; }

    /// <summary>False between two requests, and after the end.</summary>
    public bool IsBusy => !_isResting && Reason != Expiry.Gone;

    private long Now => _time.GetElapsedTime(0).Ticks;

    private long IdleAt => Volatile.Read(ref _activeAt) + (_isResting && _isDraining ? ProxyLimits.IdleWhileDraining.Ticks : _idleTicks);

    /// <summary>Begins a phase, with a new token if the last phase has expired.</summary>
    /// <param name="idle">Maximum time without a <see cref="Touch"/>.</param>
    /// <param name="client">A socket that is not read in this phase. The phase ends within a second after the client has closed it. Optional.</param>
    /// <param name="isResting">True between two requests, where <see cref="Drain"/> shortens the time.</param>
    public void Watch(TimeSpan idle, Socket? client = null, bool isResting = false)
    {
        lock (_gate)
        {
            if (Reason is not (Expiry.None or Expiry.Gone))
                (Reason, _source) = (Expiry.None, new CancellationTokenSource());
            (_activeAt, _idleTicks, _deadline, _client, _isResting) = (Now, idle.Ticks, long.MaxValue, client, isResting);
            _isUnlimited = false;
            Arm(_activeAt);
        }
    }

    /// <summary>Ends the phase after this time, however active it is.</summary>
    public void Limit(TimeSpan total)
    {
        lock (_gate)
        {
            long now = Now;
            _deadline = _isUnlimited ? long.MaxValue : now + total.Ticks;
            Arm(now);
        }
    }

    /// <summary>Lifts the <see cref="Limit"/> of this phase, also one that is set later.</summary>
    public void Unlimit()
    {
        lock (_gate)
            (_deadline, _isUnlimited) = (long.MaxValue, true);
    }

    /// <summary>Notes that bytes have moved.</summary>
    public void Touch() => Volatile.Write(ref _activeAt, Now);

    /// <summary>The client's socket is read again, and closing one side of it no longer ends the phase.</summary>
    public void ForgetClient()
    {
        lock (_gate)
            _client = null;
    }

    public void Drain()
    {
        lock (_gate)
        {
            _isDraining = true;
            Arm(Now);
        }
    }

    public void Expire(Expiry reason)
    {
        lock (_gate)
        {
            if (Reason == Expiry.None || reason == Expiry.Gone)
                Reason = reason;
            // The callbacks run on the thread pool, outside the lock.
            _ = _source.CancelAsync();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            Reason = Expiry.Gone;
            _timer.Dispose();
        }
    }

    private void Arm(long now)
    {
        long due = Math.Min(Math.Min(IdleAt, _deadline), now + (_client is null ? TimeSpan.TicksPerDay : ProxyLimits.Tick.Ticks));
        if (due >= _firesAt || Reason != Expiry.None)
            return;
        _firesAt = due;
        _timer.Change(TimeSpan.FromTicks(Math.Max(due - now, TimeSpan.TicksPerMillisecond)), Timeout.InfiniteTimeSpan);
    }

    private void Check()
    {
        lock (_gate)
        {
            long now = Now;
            _firesAt = long.MaxValue;
            if (now >= _deadline || now >= IdleAt)
                Expire(now >= _deadline ? Expiry.Deadline : Expiry.Idle);
            else if (OperatingSystem.IsLinux() && _client is { ProtocolType: ProtocolType.Tcp } && SocketHangUp.HasEndedSending(_client))
                Expire(Expiry.Gone);
            else
                Arm(now);
        }
    }
}
