using System.Diagnostics.Metrics;

namespace Praetor.Runtime.Telemetry;

/// <summary>
/// An instrument with fixed labels, for what every request measures. It finds its series in the <see cref="MetricStore"/> once. Other
/// listeners of the meter do not see it. Thread-safe.
/// </summary>
public sealed class PreparedSeries(Instrument instrument, params KeyValuePair<string, object?>[] labels)
{
    private Found? _found;

    /// <summary>Adds a measurement, unless a filter drops it.</summary>
    /// <param name="value">The measurement.</param>
    /// <param name="isWait">True for a wait that the client has asked for. The store's history does not take it for slowness.</param>
    public void Measure(double value, bool isWait = false)
    {
        if (instrument.Enabled && (_found ??= Find()) is { } found)
            found.Store.Measure(found.Series, value, isWait);
    }

    private Found? Find() =>
        MetricStore.Of(instrument.Meter) is { } store && store.SeriesOf(instrument, labels) is { } series ? new(store, series) : null;

    private sealed record Found(MetricStore Store, MetricSeries Series);
}
