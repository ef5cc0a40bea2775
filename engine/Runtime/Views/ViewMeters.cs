using System.Diagnostics.Metrics;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;

namespace Praetor.Runtime.Views;

/// <summary>The metrics of an agent's views. Thread-safe.</summary>
internal sealed class ViewMeters
{
    public ViewMeters(Meter meter, Follower follower, TimeProvider time)
    {
        Hits = meter.CreateCounter<long>("views.hits");
        Ended = meter.CreateCounter<long>("views.ended");
        meter.CreateObservableGauge("views.count", () => (long)follower.Count);
        meter.CreateObservableGauge("views.bytes", () => follower.Bytes);
        meter.CreateObservableGauge("views.resets", () => follower.Resets);
        meter.CreateObservableGauge("views.streams", () => follower.Streams);
        meter.CreateObservableGauge("views.lag", () => follower.Count == 0 ? 0 : NowMs(time) - follower.Progress.ReceivedMs);
    }

    /// <summary>Counts questions that a view has answered.</summary>
    public Counter<long> Hits { get; }

    /// <summary>Counts views that have ended, by reason.</summary>
    public Counter<long> Ended { get; }

    public static KeyValuePair<string, object?> Label(ViewEnd reason) => new("reason", reason.ToString().ToLowerInvariant());

    /// <summary>The clock of views.</summary>
    public static long NowMs(TimeProvider time) => (long)time.GetElapsedTime(0).TotalMilliseconds;
}
