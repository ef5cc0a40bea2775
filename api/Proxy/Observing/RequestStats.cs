using System.Globalization;
using System.Text;

namespace Praetor.Api.Proxy.Observing;

/// <summary>Counts requests by the class of their status, and by their time. Thread-safe.</summary>
internal sealed class RequestStats(StatGroup group, string prefix)
{
    private static readonly double[] s_boundsMs = [0.5, 1, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000, 30_000, 60_000, 300_000, 600_000, 1_800_000, 3_600_000];
    private static readonly string[] s_classes = ["1", "2", "3", "4", "5"];

    private readonly Stat _completed = group.NewStat($"{prefix}_completed");
    private readonly Stat[] _byClass = [.. s_classes.Select(name => group.NewStat($"{prefix}_xx", "envoy_response_code_class", name))];
    private readonly long[] _buckets = new long[s_boundsMs.Length + 1];
    private long _sumTicks;

    public string HistogramName { get; } = $"{prefix}_time";

    public long Completed => _completed.Value;

    /// <summary>The status is 0 for a request without a response.</summary>
    public void Add(int status, TimeSpan time)
    {
        int bucket = 0;
        while (bucket < s_boundsMs.Length && time.TotalMilliseconds > s_boundsMs[bucket])
            bucket++;
        Interlocked.Increment(ref _buckets[bucket]);
        Interlocked.Add(ref _sumTicks, time.Ticks);
        if (status is >= 100 and < 600)
            _byClass[(status / 100) - 1].Add(1);
        _completed.Add(1);
    }

    public void WriteHistogram(StringBuilder text, string labels)
    {
        long count = 0;
        for (int at = 0; at < _buckets.Length; at++)
        {
            string bound = at < s_boundsMs.Length ? s_boundsMs[at].ToString(CultureInfo.InvariantCulture) : "+Inf";
            text.Append(CultureInfo.InvariantCulture, $"{HistogramName}_bucket{{{labels},le=\"{bound}\"}} {count += Volatile.Read(ref _buckets[at])}\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"{HistogramName}_sum{{{labels}}} {TimeSpan.FromTicks(_sumTicks).TotalMilliseconds}\n{HistogramName}_count{{{labels}}} {count}\n");
    }
}
