namespace Praetor.Transport.Rpc;

/// <summary>
/// Finds a server that keeps its connection open and answers nothing (gossip-raft 8). A call may wait for minutes, so only an unanswered
/// ping proves it. It counts ticks and not time: a pause of this process is no fault of the server. Not thread-safe.
/// </summary>
internal sealed class SilenceWatch
{
    /// <summary>An empty call with this id and no method is a ping, which the transport answers. No other call has this id.</summary>
    public const uint PingStreamId = uint.MaxValue;

    private const int TicksOfNewCall = 2;
    private const int TicksOfWaitingCall = 4;
    private const int TicksOfPing = 4;

    /// <summary>A ping may queue behind requests in a gateway, from which a slow link carries them at this rate.</summary>
    private const int BytesPerTick = 64 * 1024;

    private int _silentTicks;
    private int _pingTick = TicksOfWaitingCall;
    private long _extraTicks;

    /// <summary>The bytes of requests that such a link would still hold. Those of calls that have waited for long have arrived.</summary>
    private long _queuedBytes;

    /// <summary>True if the ping should have been answered.</summary>
    public bool IsOverdue => OverdueTicks >= 0;

    /// <summary>The ticks since it has become overdue; negative before that.</summary>
    public long OverdueTicks => _silentTicks - (_pingTick + TicksOfPing + _extraTicks);

    /// <summary>Bytes have arrived.</summary>
    public void Heard() => (_silentTicks, _pingTick) = (0, TicksOfWaitingCall);

    /// <summary>A call has been sent.</summary>
    public void Called(int requestBytes)
    {
        _pingTick = Math.Min(_pingTick, _silentTicks + TicksOfNewCall);
        _queuedBytes += requestBytes;
    }

    /// <summary>Counts a period in which calls waited. True if a ping is due.</summary>
    /// <param name="waitingBytes">The length of their requests.</param>
    public bool Tick(long waitingBytes)
    {
        _queuedBytes = Math.Clamp(_queuedBytes - BytesPerTick, 0, waitingBytes);
        if (++_silentTicks != _pingTick)
            return false;
        _extraTicks = (_queuedBytes + BytesPerTick - 1) / BytesPerTick;
        return true;
    }
}
