namespace Praetor.Core.Fairness;

/// <summary>What counts as a flood (http-core 1.8). A load is processor time per time: 1 is one busy processor.</summary>
/// <param name="FullLoad">The load that keeps the agent busy.</param>
public sealed record FloodLimits(double FullLoad)
{
    /// <summary>From this load on a client is heavy, and may be slowed. Light clients are protected.</summary>
    public double HeavyLoad => 0.1 * FullLoad;

    /// <summary>The load that a slowed client may always cause.</summary>
    public double LeastShare => 0.025 * FullLoad;

    /// <summary>Light clients may wait for this part of the time, all together: 10 ms for each of ten requests a second.</summary>
    public double ToleratedWaiting { get; init; } = 0.1;

    /// <summary>However many requests they send, each may wait this long for a thread. Waking a thread takes time on any agent.</summary>
    public TimeSpan ToleratedThreadWait { get; init; } = TimeSpan.FromMicroseconds(250);

    /// <summary>The same for the wait of a write behind other writes. It shares a sync of the disk with them.</summary>
    public TimeSpan ToleratedWriteWait { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>Time between two judgements.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromSeconds(1);
}
