using Praetor.Core.Fairness;

namespace Praetor.Api.Http.Fairness;

/// <summary>What one client asks of one route. Any thread may count; the rest needs the lock of <see cref="ClientTable"/>.</summary>
internal sealed class RouteUsage(string route, Lane lane, bool isWrite)
{
    /// <summary>One word holds the requests of a period above their cost, so that a request needs one atomic operation.</summary>
    private const int CostBits = 36;

    private const long CostMask = (1L << CostBits) - 1;

    private long _open;
    private long _requests;
    private long _costUs;
    private long _refused;

    public string Route => route;

    public Lane Lane => lane;

    public bool IsWrite => isWrite;

    /// <summary>Requests per second in the last period.</summary>
    public double Rate { get; private set; }

    /// <summary>Busy processors in the last period.</summary>
    public double Load { get; private set; }

    public long Requests => _requests + (Volatile.Read(ref _open) >>> CostBits);

    public long CostUs => _costUs + (Volatile.Read(ref _open) & CostMask);

    public long Refused => Volatile.Read(ref _refused);

    /// <summary>Counts an answered request. Returns its number in the period.</summary>
    public long Add(long costUs) => Interlocked.Add(ref _open, (1L << CostBits) + costUs) >>> CostBits;

    public void AddRefused() => Interlocked.Increment(ref _refused);

    public void EndPeriod(TimeSpan length)
    {
        long ended = Interlocked.Exchange(ref _open, 0);
        (long requests, long costUs) = (ended >>> CostBits, ended & CostMask);
        _requests += requests;
        _costUs += costUs;
        (Rate, Load) = (requests / length.TotalSeconds, costUs / length.TotalMicroseconds);
    }
}
