using Praetor.Api.Proxy;

namespace Praetor.Api.ProxyConfig;

/// <summary>Follows the counts of one cluster from look to look, and says whether its calls fail now. For one caller at a time.</summary>
internal sealed class CallTrend(long startedAt)
{
    /// <summary>Failures stop counting after this many looks without another one.</summary>
    public const int QuietLooks = 3;

    /// <summary>A session and its failure may be counted on different sides of a look.</summary>
    private const double AlmostAll = 0.9;

    /// <summary>A single failed call on a quiet service proves no outage.</summary>
    private const int LeastForAll = 2;

    private Counts _seen = new(0, 0, startedAt);
    private Counts _reported = new(0, 0, startedAt);

    /// <summary>The start of the last look with failures; null once they no longer count.</summary>
    private Counts? _failedFrom;

    /// <summary>Failures since the last look with calls that worked, however long ago.</summary>
    private long _inARow;
    private int _quiet;
    private long _mismatches;
    private double _shareForAll = AlmostAll;

    /// <summary>The same for the responses with status 403, from the first one on.</summary>
    private CallTrend? _forbidden;

    /// <summary>Which calls get status 403, in the words of <see cref="Failing"/>.</summary>
    public string Forbidden => _forbidden?.Failing ?? "";

    /// <summary>The text of the last protocol mismatch among the current failures; empty if there was none.</summary>
    public string Mismatch { get; private set; } = "";

    /// <summary><c>all</c>, <c>some</c>, or empty.</summary>
    public string Failing => _failedFrom is not { } from ? ""
        : _inARow >= LeastForAll && _seen.Failures - from.Failures >= (_seen.Calls - from.Calls) * _shareForAll ? "all" : "some";

    /// <summary>Adds failed calls that never got as far as the cluster. They count at the next look.</summary>
    public void AddMismatches(long count, string text) => (_mismatches, Mismatch) = (_mismatches + count, text);

    public void Look(ClusterStatus cluster, long now, bool hasRequests = false)
    {
        _shareForAll = hasRequests ? 1 : AlmostAll;
        if (cluster.Forbidden > 0)
        {
            _forbidden ??= new CallTrend(now) { _seen = new(_seen.Calls - _mismatches, 0, now) };
            _forbidden.Look(cluster with { Failures = cluster.Forbidden, Forbidden = 0 }, now, hasRequests);
        }

        var counts = new Counts(cluster.Calls + _mismatches, cluster.Failures + _mismatches, now);
        long failures = counts.Failures - _seen.Failures;
        _inARow = failures >= (counts.Calls - _seen.Calls) * _shareForAll ? _inARow + failures : 0;
        if (failures > 0)
            (_failedFrom, _quiet) = (_seen, 0);
        else if (_failedFrom is not null && ++_quiet >= QuietLooks)
            EndFailures();
        _seen = counts;
    }

    /// <summary>The cause is still there, although no call may have met it.</summary>
    public void Confirm() => _quiet = 0;

    /// <summary>The cause is gone.</summary>
    public void Forget()
    {
        _inARow = 0;
        _forbidden?.Forget();
        EndFailures();
    }

    /// <summary>Returns calls and failures a second: since the current failures began, or else since the last report.</summary>
    public (double Calls, double Failures) TakeRates(TimeProvider time)
    {
        Counts from = _failedFrom ?? _reported;
        _reported = _seen;
        double seconds = time.GetElapsedTime(from.At, _seen.At).TotalSeconds;
        double Rate(long count) => count <= 0 || seconds <= 0 ? 0 : Math.Max(0.01, Math.Round(count / seconds, 2));
        return (Rate(_seen.Calls - from.Calls), Rate(_seen.Failures - from.Failures));
    }

    private void EndFailures() => (_failedFrom, _reported, Mismatch) = (null, _seen, "");

    private sealed record Counts(long Calls, long Failures, long At);
}
