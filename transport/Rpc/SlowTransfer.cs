namespace Praetor.Transport.Rpc;

/// <summary>
/// Notices that one direction of a connection is busy for long, and still moves. A fast link ends each frame too soon for that, so it
/// prolongs no deadline. One thread notes, and any thread asks.
/// </summary>
internal sealed class SlowTransfer(TimeProvider time)
{
    private static readonly TimeSpan s_slow = TimeSpan.FromMilliseconds(250);

    private long _begunAt;
    private long _movedAt;

    /// <summary>True while more bytes wait for the link.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Time since a slow transfer has last moved; the longest time if none has.</summary>
    public TimeSpan Stillness => Volatile.Read(ref _movedAt) is not 0 and long movedAt ? time.GetElapsedTime(movedAt) : TimeSpan.MaxValue;

    /// <summary>Notes that bytes have moved.</summary>
    /// <param name="isUnfinished">More bytes wait for the link.</param>
    public void Note(bool isUnfinished)
    {
        if (IsRunning || isUnfinished)
            Step(isUnfinished);
    }

    private void Step(bool isUnfinished)
    {
        long now = time.GetTimestamp();
        if (!IsRunning)
            _begunAt = now;
        else if (time.GetElapsedTime(_begunAt, now) >= s_slow)
            Volatile.Write(ref _movedAt, now);
        IsRunning = isUnfinished;
    }
}
