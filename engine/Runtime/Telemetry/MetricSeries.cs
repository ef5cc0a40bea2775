using System.Runtime.CompilerServices;
using Praetor.Core;

namespace Praetor.Runtime.Telemetry;

/// <summary>What a series counts.</summary>
public enum MetricKind
{
    /// <summary>A value of now.</summary>
    Gauge,

    /// <summary>A sum that grows.</summary>
    Counter,

    /// <summary>Single measurements: a time in milliseconds or a size.</summary>
    Sample,
}

/// <summary>What one series measured in an interval.</summary>
/// <param name="Count">Measurements.</param>
/// <param name="Sum">Their sum; of a gauge its value.</param>
/// <param name="Min">The least.</param>
/// <param name="Max">The greatest.</param>
/// <param name="SumOfSquares">For the deviation.</param>
public record struct MetricSummary(long Count, double Sum, double Min, double Max, double SumOfSquares)
{
    /// <summary>Mean; 0 without measurements.</summary>
    public readonly double Mean => Count == 0 ? 0 : Sum / Count;

    /// <summary>Sample standard deviation; 0 for less than two measurements.</summary>
    public readonly double Deviation =>
        Count < 2 ? 0 : Math.Sqrt(Math.Max(0, (Count * SumOfSquares) - (Sum * Sum)) / (Count * (double)(Count - 1)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Add(long count, double sum, double min, double max, double sumOfSquares)
    {
        if (Count == 0 || min < Min)
            Min = min;
        if (Count == 0 || max > Max)
            Max = max;
        Count += count;
        Sum += sum;
        SumOfSquares += sumOfSquares;
    }
}

/// <summary>One instrument with one set of labels. Any thread may measure and look.</summary>
public sealed class MetricSeries
{
    /// <summary>A stripe with quantiles takes 6 KB, so it needs a hundred measurements a second.</summary>
    private readonly StripedSum<Figures> _figures = new(usesPerStripe: 1024);
    private readonly bool _hasQuantiles;
    private long _changedAt;

    internal MetricSeries(MetricKind kind, string name, IReadOnlyList<KeyValuePair<string, string>> labels, bool isCumulative)
    {
        Kind = kind;
        Name = name;
        Labels = labels;
        _hasQuantiles = isCumulative && kind == MetricKind.Sample;
    }

    /// <summary>What it counts.</summary>
    public MetricKind Kind { get; }

    /// <summary>Name without prefix: <c>raft.apply</c>.</summary>
    public string Name { get; }

    /// <summary>Labels, by name.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Labels { get; }

    /// <summary>Since the start: measurements, and their sum (of a gauge its last value).</summary>
    public (long Count, double Sum) Total
    {
        get
        {
            using StripedSum<Figures>.Access all = _figures.Read();
            return (all.Value.Count, all.Value.Sum);
        }
    }

    /// <summary>End of the last interval in which something was measured (timestamp of the store's clock); null if that is the interval under way.</summary>
    internal long? ChangedAt
    {
        get
        {
            using StripedSum<Figures>.Access all = _figures.Read();
            return all.Value.Interval.Count > 0 ? null : _changedAt;
        }
    }

    /// <summary>About the value that this share of the last minutes' measurements does not exceed; NaN without any.</summary>
    public double Quantile(double share)
    {
        using StripedSum<Figures>.Access all = _figures.Read();
        return all.Value.Quantiles?.Quantile(share) ?? double.NaN;
    }

    internal void Measure(double value, bool isWait)
    {
        using StripedSum<Figures>.Access part = Kind == MetricKind.Gauge ? _figures.Read() : _figures.Add();
        ref Figures figures = ref part.Value;
        if (Kind == MetricKind.Gauge)
            (figures.Interval, figures.Sum) = (default, 0);
        figures.Interval.Add(1, value, value, value, Kind == MetricKind.Gauge ? 0 : value * value);
        figures.Count++;
        figures.Sum += value;
        if (_hasQuantiles)
            (figures.Quantiles ??= new QuantileSketch()).Add(value, isCopied: isWait);
        if (!isWait)
            figures.NoteNew(value);
    }

    /// <summary>What was measured since the last call.</summary>
    /// <param name="now">Timestamp of the store's clock.</param>
    internal MetricSummary TakeInterval(long now)
    {
        using StripedSum<Figures>.Access all = _figures.EndPeriod();
        MetricSummary taken = all.Value.Interval;
        if (taken.Count > 0)
            _changedAt = now;
        all.Value.Interval = default;
        return taken;
    }

    /// <summary>What was measured since the last <see cref="TakeInterval"/>.</summary>
    internal MetricSummary Interval
    {
        get
        {
            using StripedSum<Figures>.Access all = _figures.Read();
            return all.Value.Interval;
        }
    }

    /// <summary>Adds the measurements since the last call to a sketch, if this series keeps quantiles. Waits are left out.</summary>
    /// <returns>The greatest of them; negative infinity for none.</returns>
    internal double CopyNewTo(ref QuantileSketch? sum)
    {
        using StripedSum<Figures>.Access all = _figures.Read();
        all.Value.Quantiles?.CopyNewTo(sum ??= new QuantileSketch());
        (double? worst, all.Value.WorstNew) = (all.Value.WorstNew, null);
        return worst ?? double.NegativeInfinity;
    }

    /// <summary>Lets measurements of long ago go.</summary>
    internal void Age()
    {
        using StripedSum<Figures>.Access all = _figures.Read();
        all.Value.Quantiles?.Age();
    }

    private struct Figures : ISummand<Figures>
    {
        public MetricSummary Interval;
        public long Count;
        public double Sum;
        public double? WorstNew;
        public QuantileSketch? Quantiles;

        public void NoteNew(double? value)
        {
            if (value > (WorstNew ?? double.NegativeInfinity))
                WorstNew = value;
        }

        public void MoveTo(ref Figures sum)
        {
            if (Count == 0)
                return;
            sum.Interval.Add(Interval.Count, Interval.Sum, Interval.Min, Interval.Max, Interval.SumOfSquares);
            (sum.Count, sum.Sum) = (sum.Count + Count, sum.Sum + Sum);
            sum.NoteNew(WorstNew);
            Quantiles?.MoveTo(sum.Quantiles ??= new QuantileSketch());
            this = new Figures { Quantiles = Quantiles };
        }
    }
}
