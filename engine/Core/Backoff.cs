namespace Praetor.Core;

/// <summary>The growing pauses between the attempts of a retry loop. Pure: the caller counts failures and draws random values.</summary>
/// <param name="First">Pause after the first failure. Each further failure doubles it.</param>
/// <param name="Longest">Limit of the pause, before jitter.</param>
public readonly record struct Backoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>If set, the pause is <see cref="First"/> times this power of the number of failures, and does not double.</summary>
    public int? Power { get; init; }

    /// <summary>Jitter multiplies a pause by a factor in this range, so that agents that failed together do not retry together.</summary>
    public (double From, double To) Jitter { get; init; } = (1, 1);

    /// <summary>Returns the pause after this many failures in a row, without jitter; zero before the first failure.</summary>
    public TimeSpan After(int failures)
    {
        if (failures <= 0)
            return TimeSpan.Zero;
        double ticks = Power is { } power ? First.Ticks * Math.Pow(failures, power) : Math.ScaleB(First.Ticks, failures - 1);
        return ticks < Longest.Ticks ? TimeSpan.FromTicks((long)ticks) : Longest;
    }

    /// <summary>Returns the pause with jitter. <paramref name="random"/> is at least 0 and less than 1.</summary>
    public TimeSpan After(int failures, double random) => After(failures) * (Jitter.From + ((Jitter.To - Jitter.From) * random));
}
