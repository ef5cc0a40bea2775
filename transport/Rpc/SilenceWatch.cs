namespace Praetor.Transport.Rpc;

/// <summary>
/// Finds a server that keeps its connection open and answers nothing (datacenters 8). A call may wait for minutes, so only an unanswered ping proves it. It counts ticks and
/// not time: a pause of this process is no fault of the server. Not thread-safe.
/// </summary>
internal sealed class SilenceWatch
{
    /// <summary>An empty call with this id and no method is a ping, which the transport answers. No other call has this id.</summary>
    public const uint PingStreamId = uint.MaxValue;

    private const int TicksOfNewCall = 2;
    private const int TicksOfWaitingCall = 15;
    private const int TicksOfPing = 4;

    /// <summary>A ping may queue behind requests, which a slow link carries at this rate.</summary>
    private const int BytesPerTick = 64 * 1024;

    private int _silentTicks;
    private int _pingTick = TicksOfWaitingCall;

    /// <summary>Time between two ticks.</summary>
    public static TimeSpan Period { get; } = TimeSpan.FromSeconds(1);

    /// <summary>Bytes have arrived.</summary>
    public void Heard() => (_silentTicks, _pingTick) = (0, TicksOfWaitingCall);

    /// <summary>A call has been sent.</summary>
    public void Called() => _pingTick = Math.Min(_pingTick, _silentTicks + TicksOfNewCall);

    /// <summary>Counts a period in which calls waited. True if a ping is due.</summary>
    public bool Tick() => ++_silentTicks == _pingTick;

    /// <summary>True if the ping should have been answered, although requests of this length were sent before it.</summary>
    public bool IsOverdue(long requestBytes) => _silentTicks >= _pingTick + TicksOfPing + (requestBytes / BytesPerTick);
}
