namespace Praetor.Core.Fairness;

/// <summary>
/// Decides which clients of an agent are slowed, and to what share (http-core 1.8). It works like the congestion control of TCP: the
/// share falls while light clients wait for heavy ones, and rises while they do not. Not thread-safe.
/// </summary>
public sealed class FloodControl
{
    /// <summary>A period with waits adds two points and any other takes one, so that short pauses do not hide a flood.</summary>
    private const int FloodPoints = 2, MaxPoints = 6;

    /// <summary>Longer than the longest pause of <see cref="PacedQueue{T}"/>: a client without answers may still be waiting.</summary>
    private const int SilentPeriods = 6;

    /// <summary>After a cut the share returns fast to this part of the load at which the waits began.</summary>
    private const double SafePart = 0.9;

    /// <summary>Beyond that, the n-th calm period in a row adds n * n times this part. Small first steps keep new waits short.</summary>
    private const double Growth = 0.001;

    private int _points;
    private int _calmPeriods;
    private int _periodsWithoutLight = SilentPeriods;
    private double _loadOfWaits;

    /// <summary>The load that each slowed client may cause.</summary>
    public double Share { get; private set; }

    /// <summary>True while there are heavy and light clients. Only then must waits be measured.</summary>
    public bool IsContended { get; private set; }

    /// <summary>Ends a period for all clients of an agent.</summary>
    /// <param name="clients">The clients, with the figures of the period.</param>
    /// <param name="threadWait">The mean time that new work waited for a thread.</param>
    /// <param name="limits">What counts as a flood.</param>
    public void Judge(IReadOnlyList<Standing> clients, TimeSpan threadWait, FloodLimits limits)
    {
        Standing heavy = new(), light = new();
        double heaviest = 0, heavyLoad = HeavyLoadOf(clients, limits);
        foreach (Standing client in clients)
        {
            client.IsHeavy = client.IsSlowed || client.Load >= heavyLoad;
            Add(client.IsHeavy ? heavy : light, client);
            heaviest = Math.Max(heaviest, client.IsHeavy ? client.Load : 0);
        }

        _periodsWithoutLight = light.Rate > 0 ? 0 : Math.Min(_periodsWithoutLight + 1, SilentPeriods);
        if (_periodsWithoutLight == SilentPeriods)
        {
            Release(clients);
            return;
        }

        IsContended = heavy.IsHeavy;
        double pressure = Pressure(heavy, light, threadWait, limits);
        _points = Math.Clamp(_points + (pressure > 1 ? FloodPoints : -1), 0, MaxPoints);
        bool isCut = pressure > 1 && (heavy.IsSlowed || _points == MaxPoints);
        if (isCut)
        {
            double used = heavy.IsSlowed ? Math.Min(Share, heaviest) : heaviest;
            // Further cuts in a row only work off the requests that have queued up.
            if (!heavy.IsSlowed || _calmPeriods > 0)
                _loadOfWaits = used;
            Share = Math.Max(used * Math.Clamp(1 / pressure, 0.5, 0.8), Math.Max(limits.LeastShare, light.Load));
            _calmPeriods = 0;
        }
        else if (heavy.IsSlowed)
        {
            _calmPeriods++;
            double trial = Growth * _calmPeriods * _calmPeriods * Math.Max(_loadOfWaits, limits.HeavyLoad);
            Share += Math.Max(((SafePart * _loadOfWaits) - Share) / 2, trial);
        }

        foreach (Standing client in clients)
        {
            client.ModestPeriods = client.IsSlowed && client.Load < Share / 2 ? client.ModestPeriods + 1 : 0;
            client.IsSlowed = client.IsSlowed ? client.ModestPeriods < SilentPeriods : isCut && client.IsHeavy && client.Load > Share;
        }
    }

    /// <summary>Ends a period by releasing all clients.</summary>
    public void Release(IReadOnlyList<Standing> clients)
    {
        (_points, IsContended) = (0, false);
        foreach (Standing client in clients)
            client.IsSlowed = false;
    }

    /// <summary>
    /// Returns the load from which a client is heavy. On a slow disk or a crowded machine a flood stays below the usual limit, so the
    /// client that causes most of the load counts, too. That does not hold beside a slowed client, whose load says nothing of its demand.
    /// </summary>
    private static double HeavyLoadOf(IReadOnlyList<Standing> clients, FloodLimits limits)
    {
        double total = 0;
        foreach (Standing client in clients)
        {
            if (client.IsSlowed)
                return limits.HeavyLoad;
            total += client.Load;
        }

        return Math.Clamp(total * 2 / 3, limits.LeastShare, limits.HeavyLoad);
    }

    /// <summary>
    /// Returns how long light clients waited for heavy ones; 1 is what is tolerated. Heavy clients answer for the part of the threads, or
    /// of the log, that they keep busy. So a slow disk or another program does not take their whole share.
    /// </summary>
    private static double Pressure(Standing heavy, Standing light, TimeSpan threadWait, FloodLimits limits)
    {
        // A request that waits through the whole period is not in the rate.
        double rate = Math.Max(light.Rate, 1);
        double forThreads = rate * threadWait.TotalSeconds * Math.Min(heavy.Load / limits.FullLoad, 1);
        double forLog = light.TimedWriteWaiting * Math.Min(heavy.WriteLoad, 1);
        return Math.Max(
            forThreads / Math.Max(limits.ToleratedWaiting, rate * limits.ToleratedThreadWait.TotalSeconds),
            forLog / Math.Max(limits.ToleratedWaiting, light.TimedWriteRate * limits.ToleratedWriteWait.TotalSeconds));
    }

    private static void Add(Standing sum, Standing client)
    {
        sum.Load += client.Load;
        sum.WriteLoad += client.WriteLoad;
        sum.Rate += client.Rate;
        sum.TimedWriteRate += client.TimedWriteRate;
        sum.TimedWriteWaiting += client.TimedWriteWaiting;
        sum.IsHeavy |= client.IsHeavy;
        sum.IsSlowed |= client.IsSlowed;
    }
}
