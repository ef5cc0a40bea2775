using Praetor.Core;
using Praetor.Core.Fairness;

namespace Praetor.Api.Http.Fairness;

/// <summary>What one client asks of one route. Any thread may count; the rest needs the lock of <see cref="ClientTable"/>.</summary>
internal sealed class RouteUsage(string route, Lane lane, bool isWrite)
{
    private readonly StripedSum<Period> _open = new(usesPerStripe: 128);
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

    public long Requests => _requests + Open().Requests;

    public long CostUs => _costUs + Open().CostUs;

    public long Refused => Volatile.Read(ref _refused);

    /// <summary>Counts an answered request. Returns its number in the period; a busy thread numbers its own.</summary>
    public long Add(long costUs)
    {
        using StripedSum<Period>.Access part = _open.Add();
        part.Value.CostUs += costUs;
        return ++part.Value.Requests;
    }

    public void AddRefused() => Interlocked.Increment(ref _refused);

    public void EndPeriod(TimeSpan length)
    {
        using StripedSum<Period>.Access ended = _open.EndPeriod();
        (long requests, long costUs) = ended.Value;
        ended.Value = default;
        _requests += requests;
        _costUs += costUs;
        (Rate, Load) = (requests / length.TotalSeconds, costUs / length.TotalMicroseconds);
    }

    private Period Open()
    {
        using StripedSum<Period>.Access all = _open.Read();
        return all.Value;
    }

    private record struct Period(long Requests, long CostUs) : ISummand<Period>
    {
        public void MoveTo(ref Period sum) => (sum, this) = (new Period(sum.Requests + Requests, sum.CostUs + CostUs), default);
    }
}
