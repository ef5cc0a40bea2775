using System.Diagnostics.Metrics;
using Praetor.Core.Views;

namespace Praetor.Runtime.Views;

/// <summary>The views of an agent in numbers (views 5).</summary>
public readonly record struct ViewFigures(long Count, long Bytes, long Hits, long Resets, long LagMs);

/// <summary>The metrics of an agent's views. Thread-safe.</summary>
internal sealed class ViewMeters
{
    public ViewMeters(Meter meter, Func<ViewFigures> figures, Func<long> streams, Func<long> datacenters)
    {
        Hits = meter.CreateCounter<long>("views.hits"); // Counter: Queries that a client agent answered from a view.
        Ended = meter.CreateCounter<long>("views.ended"); // Counter [reason]: Views of a client agent that ended.
        meter.CreateObservableGauge("views.count", () => figures().Count); // Gauge: Views that a client agent holds.
        // Gauge: Bytes of `views.max_bytes` that a client agent's views take.
        meter.CreateObservableGauge("views.bytes", () => figures().Bytes);
        meter.CreateObservableGauge("views.resets", () => figures().Resets); // Gauge: Views since the start that fell too far behind.
        meter.CreateObservableGauge("views.streams", streams); // Gauge: Streams of views begun since the start.
        meter.CreateObservableGauge("views.datacenters", datacenters); // Gauge: Other datacenters that a client agent has views of.
        // Gauge: Milliseconds since the last message of this datacenter's stream of views.
        meter.CreateObservableGauge("views.lag", () => figures().LagMs);
    }

    /// <summary>Counts questions that a view has answered.</summary>
    public Counter<long> Hits { get; }

    /// <summary>Counts views that have ended, by reason.</summary>
    public Counter<long> Ended { get; }

    public static KeyValuePair<string, object?> Label(ViewEnd reason) => new("reason", reason.ToString().ToLowerInvariant());

    public static KeyValuePair<string, object?> Label(StreamDrop reason) => new("reason", reason.ToString().ToLowerInvariant());

    /// <summary>The clock of views.</summary>
    public static long NowMs(TimeProvider time) => (long)time.GetElapsedTime(0).TotalMilliseconds;
}
