namespace Praetor.Core.Fairness;

/// <summary>What one client did in the last period, and whether <see cref="FloodControl"/> slows it. Not thread-safe.</summary>
public sealed class Standing
{
    /// <summary>The load of its requests.</summary>
    public double Load { get; set; }

    /// <summary>The part of <see cref="Load"/> that its writes cause.</summary>
    public double WriteLoad { get; set; }

    /// <summary>Its requests per second, without blocking queries: the writes of a lone client cause those of others.</summary>
    public double Rate { get; set; }

    /// <summary>Its timed writes per second.</summary>
    public double TimedWriteRate { get; set; }

    /// <summary>The sum of their elapsed times, divided by the length of the period.</summary>
    public double TimedWriteWaiting { get; set; }

    /// <summary>True if it is slowed, or its load is high enough for that.</summary>
    public bool IsHeavy { get; internal set; }

    /// <summary>True while it is limited to <see cref="FloodControl.Share"/>.</summary>
    public bool IsSlowed { get; internal set; }

    /// <summary>Periods in a row in which it was slowed and used less than half of its share.</summary>
    internal int ModestPeriods { get; set; }
}
