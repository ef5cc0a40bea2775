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
        Hits = meter.CreateCounter<long>("views.hits");
        Ended = meter.CreateCounter<long>("views.ended");
        meter.CreateObservableGauge("views.count", () => figures().Count);
        meter.CreateObservableGauge("views.bytes", () => figures().Bytes);
        meter.CreateObservableGauge("views.resets", () => figures().Resets);
        meter.CreateObservableGauge("views.streams", streams);
        meter.CreateObservableGauge("views.datacenters", datacenters);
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
