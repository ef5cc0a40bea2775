namespace Praetor.Core.Fairness;

/// <summary>What one client did in the last period, and whether it is slowed (http-core 1.8). Not thread-safe.</summary>
public sealed class Standing
{
    /// <summary>A period of flood adds two points and any other takes one, so short pauses do not hide a flood. Three periods in a row reach the limit.</summary>
    private const int FloodPoints = 2, MaxPoints = 6;

    private const int CalmPeriods = 3;

    /// <summary>The real demand of a slowed client is unknown, so it is released on trial after a term. The term doubles while the flood goes on.</summary>
    private const int FirstTermPeriods = 15, LongestTermPeriods = 240;

    private int _points;
    private int _calmPeriods;
    private int _termPeriods;
    private int _periodsLeft;

    /// <summary>The load of its requests.</summary>
    public double Load { get; set; }

    /// <summary>Its requests per second, without blocking queries: the writes of a lone client cause those of others.</summary>
    public double Rate { get; set; }

    /// <summary>True if one of its requests had to wait, or was refused.</summary>
    public bool WasHeld { get; set; }

    /// <summary>True while it is limited to a share.</summary>
    public bool IsSlowed => _periodsLeft > 0;

    /// <summary>Ends a period for all clients of an agent. Returns the load that each slowed client may cause in the next one.</summary>
    /// <param name="clients">The clients, with the figures of the period.</param>
    /// <param name="processLoad">The measured load of the whole process.</param>
    /// <param name="limits">What counts as a flood.</param>
    public static double Judge(IReadOnlyList<Standing> clients, double processLoad, FloodLimits limits)
    {
        double otherLoad = 0, otherRate = 0;
        foreach (Standing client in clients)
        {
            if (client.IsSlowed || client.Load >= limits.HeavyLoad)
                continue;
            otherLoad += client.Load;
            otherRate += client.Rate;
        }

        bool hasOthers = otherRate >= FloodLimits.LeastOtherRate;
        foreach (Standing client in clients)
        {
            if (client.IsSlowed)
                client.StepSlowed(isNeeded: hasOthers && client.WasHeld);
            else
                client.StepFree(floods: hasOthers && processLoad >= limits.BusyLoad && client.Load >= Math.Max(limits.HeavyLoad, 2 * otherLoad));
        }

        return Math.Max(limits.LeastShare, otherLoad);
    }

    /// <summary>Releases the client and forgets its floods.</summary>
    public void Clear() => _points = _periodsLeft = _termPeriods = 0;

    private void StepFree(bool floods)
    {
        _points = Math.Clamp(_points + (floods ? FloodPoints : -1), 0, MaxPoints);
        if (_points == 0)
            _termPeriods = 0;
        if (_points < MaxPoints)
            return;
        _periodsLeft = _termPeriods = Math.Clamp(2 * _termPeriods, FirstTermPeriods, LongestTermPeriods);
        _calmPeriods = 0;
    }

    private void StepSlowed(bool isNeeded)
    {
        _calmPeriods = isNeeded ? 0 : _calmPeriods + 1;
        _periodsLeft = _calmPeriods < CalmPeriods ? _periodsLeft - 1 : 0;
    }
}
