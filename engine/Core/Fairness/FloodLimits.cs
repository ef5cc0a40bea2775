namespace Praetor.Core.Fairness;

/// <summary>What counts as a flood (http-core 1.8). A load is processor time per time: 1 is one busy processor.</summary>
/// <param name="BusyLoad">Below this load of the process no client floods: the agent has room, or other programs slow the machine.</param>
/// <param name="HeavyLoad">Below this load a client never floods.</param>
/// <param name="LeastShare">The load that a slowed client may always cause.</param>
public sealed record FloodLimits(double BusyLoad, double HeavyLoad, double LeastShare)
{
    /// <summary>Other clients need protection from this many requests a second on. Probes and scrapes of an idle agent stay below it.</summary>
    public const double LeastOtherRate = 5;

    /// <summary>Time between two judgements.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Returns the limits for a machine. At most eight processors count, because writes cannot use more.</summary>
    public static FloodLimits Of(int processors)
    {
        int counted = Math.Min(processors, 8);
        return new FloodLimits(0.4 * counted, 0.1 * counted, 0.025 * counted);
    }
}
