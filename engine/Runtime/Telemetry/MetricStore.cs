using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Praetor.Core.Background;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Telemetry;

/// <summary>What was measured in an interval.</summary>
/// <param name="Start">When it began.</param>
/// <param name="Values">Each series that measured something, by kind, then name, then labels.</param>
public sealed record MetricInterval(DateTimeOffset Start, IReadOnlyList<MetricValue> Values);

/// <summary>What one series measured in an interval.</summary>
public sealed record MetricValue(MetricSeries Series, MetricSummary Summary);

/// <summary>How metrics are kept (config, telemetry).</summary>
/// <param name="Prefix">First part of every name.</param>
/// <param name="HostName">Part of gauge names behind the prefix; empty for none.</param>
/// <param name="Retention">How long a series without measurements is told in the form that accumulates; zero: that form is off.</param>
/// <param name="Filters">Names to keep (+) or drop (-), with the prefix; the longest that fits decides.</param>
/// <param name="KeepsByDefault">Whether a name is kept that no filter fits.</param>
public sealed record MetricOptions(string Prefix = "consul", string HostName = "", TimeSpan Retention = default, IReadOnlyList<string>? Filters = null, bool KeepsByDefault = true);

/// <summary>
/// Listens to one <see cref="Meter"/> and keeps what it measures: per interval of ten seconds, and since the start. Thread-safe.
/// </summary>
public sealed class MetricStore : IDisposable
{
    /// <summary>Length of an interval; they begin at whole multiples of it.</summary>
    public static readonly TimeSpan IntervalLength = TimeSpan.FromSeconds(10);

    /// <summary>Series of one instrument: labels may carry names that clients choose.</summary>
    private const int MaxSeries = 2000;

    /// <summary>Longer values of labels are cut. Clients choose some, such as the name of a service that they ask for.</summary>
    private const int MaxLabelLength = 512;

    /// <summary>All label values of one instrument. That is enough for all its series with usual names.</summary>
    private const int MaxLabelChars = 100 * MaxSeries;

    /// <summary>Intervals after which the older half of what quantiles are made of goes.</summary>
    private const int AgeAfter = 30;

    /// <summary>A minute (config 5.11).</summary>
    private const int KeptIntervals = 6;

    private static readonly ConditionalWeakTable<Meter, MetricStore> s_byMeter = [];

    private readonly Duties _duties;
    private readonly Meter _meter;
    private readonly TimeProvider _time;
    private readonly MeterListener _listener = new();
    private readonly Lock _filtering = new();
    private readonly Lock _reading = new();
    private readonly Lock _ordering = new();
    private readonly ConcurrentDictionary<Instrument, InstrumentSeries> _instruments = new();
    private readonly ChangeSignal _intervalEnded = new();
    private volatile MetricInterval[] _finished = [];
    private MetricSeries[] _ordered = [];
    private int _additions;
    private int _orderedAdditions;
    private DateTimeOffset _begun;
    private int _intervals;

    /// <summary>Begins to listen.</summary>
    public MetricStore(Meter meter, MetricOptions options, TimeProvider time)
    {
        _duties = new Duties(time);
        _meter = meter;
        _time = time;
        Options = options;
        _begun = Floor(time.GetUtcNow());
        _listener.InstrumentPublished = OnPublished;
        // Without a series: a filter or the end let the instrument go while the gauges were read.
        _listener.SetMeasurementEventCallback<double>(static (_, value, tags, state) => (state as InstrumentSeries)?.Measure(value, tags));
        _listener.SetMeasurementEventCallback<long>(static (_, value, tags, state) => (state as InstrumentSeries)?.Measure(value, tags));
        s_byMeter.AddOrUpdate(meter, this);
        _listener.Start();
        // The interval may have ended since the clock was read: a timer takes no time that has passed.
        TimeSpan left = _begun + IntervalLength - time.GetUtcNow();
        _duties.Timer("metrics", Roll).Every(IntervalLength, first: left > TimeSpan.Zero ? left : TimeSpan.Zero);
    }

    /// <summary>How metrics are kept.</summary>
    public MetricOptions Options { get; private set; }

    /// <summary>Names of gauges that are among the <see cref="Silent"/> while they have nothing to measure.</summary>
    public IReadOnlyList<string> Announced { get; init; } = [];

    /// <summary>Told of every measurement that is kept, on the thread that measured: whoever listens must be quick.</summary>
    public event Action<MetricSeries, double>? Measured;

    /// <summary>The finished intervals of the last minute, oldest first.</summary>
    public IReadOnlyList<MetricInterval> Finished => _finished;

    /// <summary>Some metrics of the last hour.</summary>
    public MetricHistory History { get; } = new();

    /// <summary>Completes with the interval under way. Take it before looking.</summary>
    public Task NextInterval => _intervalEnded.Next;

    /// <summary>The last finished interval; before there is one, that under way.</summary>
    public MetricInterval Latest
    {
        get
        {
            if (_finished is [.., var last])
                return last;
            ReadGauges();
            return Collect(static series => series.Interval);
        }
    }

    /// <summary>All series with what they measured since the start, gauges as of now; those that measured nothing for the time of retention are left out.</summary>
    public IReadOnlyList<MetricSeries> Accumulated()
    {
        ReadGauges();
        return [.. Series().Where(series => series.ChangedAt is not { } at || _time.GetElapsedTime(at) <= Options.Retention)];
    }

    /// <summary>
    /// Counters and samples without a series among those: what they counted stands still and does not vanish, for readers that compute rates or look for missing series. One that
    /// never measured anything has a series without labels and measurements.
    /// </summary>
    public IReadOnlyList<MetricSeries> Silent(IReadOnlyList<MetricSeries> accumulated)
    {
        HashSet<string> told = [.. accumulated.Select(static series => series.Name)];
        return [.. _instruments.Values.Where(series => series.Kind != MetricKind.Gauge || Announced.Contains(series.Name))
            .Where(series => !told.Contains(series.Name) && IsKept($"{Options.Prefix}.{series.Name}"))
            .Select(static series => series.Bare).DistinctBy(static series => series.Name)];
    }

    /// <summary>Full name of a series.</summary>
    public string NameOf(MetricSeries series) => series.Kind == MetricKind.Gauge && Options.HostName.Length > 0
        ? $"{Options.Prefix}.{Options.HostName}.{series.Name}"
        : $"{Options.Prefix}.{series.Name}";

    /// <inheritdoc/>
    public void Dispose()
    {
        _duties.Dispose();
        _listener.Dispose();
    }

    /// <summary>Takes other filters; what was measured under the old ones stays until it is forgotten.</summary>
    public void Filter(IReadOnlyList<string>? filters, bool keepsByDefault)
    {
        lock (_filtering)
        {
            Options = Options with { Filters = filters, KeepsByDefault = keepsByDefault };
            foreach ((Instrument instrument, InstrumentSeries series) in _instruments)
                Listen(_listener, instrument, series);
        }
    }

    /// <summary>Returns the store that listens to a meter, if one does.</summary>
    internal static MetricStore? Of(Meter meter) => s_byMeter.TryGetValue(meter, out MetricStore? store) ? store : null;

    /// <summary>Null if the instrument has no room for a further series.</summary>
    internal MetricSeries? SeriesOf(Instrument instrument, ReadOnlySpan<KeyValuePair<string, object?>> labels) =>
        _instruments.TryGetValue(instrument, out InstrumentSeries? all) ? all.SeriesOf(labels) : null;

    internal void Measure(MetricSeries series, double value, bool isWait)
    {
        series.Measure(value, isWait);
        Measured?.Invoke(series, value);
    }

    private void OnPublished(Instrument instrument, MeterListener listener)
    {
        if (!ReferenceEquals(instrument.Meter, _meter))
            return;
        MetricKind kind = instrument is Counter<long> or Counter<double> ? MetricKind.Counter : instrument.IsObservable ? MetricKind.Gauge : MetricKind.Sample;
        var series = new InstrumentSeries(this, kind, instrument.Name);
        lock (_filtering)
        {
            _instruments[instrument] = series;
            Listen(listener, instrument, series);
        }
    }

    private void Listen(MeterListener listener, Instrument instrument, InstrumentSeries series)
    {
        if (IsKept($"{Options.Prefix}.{instrument.Name}"))
            listener.EnableMeasurementEvents(instrument, series);
        else
            listener.DisableMeasurementEvents(instrument);
    }

    private bool IsKept(string name)
    {
        string? best = Options.Filters?.Where(filter => name.StartsWith(filter[1..], StringComparison.Ordinal)).MaxBy(static filter => filter.Length);
        return best is null ? Options.KeepsByDefault : best[0] == '+';
    }

    /// <summary>One that cannot be read (its disk is gone, its part ends) has no value, and keeps none of the others from theirs. One reader at a time: some tell what changed since the last.</summary>
    private void ReadGauges()
    {
        lock (_reading)
        {
            try
            {
                _listener.RecordObservableInstruments();
            }
            catch (AggregateException)
            {
                // The listener asks all of them before it throws.
            }
        }
    }

    private void Roll()
    {
        ReadGauges();
        long now = _time.GetTimestamp();
        MetricInterval ended = Collect(series => series.TakeInterval(now));
        _finished = [.. _finished.TakeLast(KeptIntervals - 1), ended];
        History.Add(ended);
        _begun = Floor(_time.GetUtcNow());
        if (++_intervals % AgeAfter == 0)
        {
            foreach (MetricSeries series in Series())
                series.Age();
        }

        _intervalEnded.Raise();
    }

    private MetricInterval Collect(Func<MetricSeries, MetricSummary> take) =>
        new(_begun, [.. Series().Select(series => new MetricValue(series, take(series))).Where(static pair => pair.Summary.Count > 0)]);

    /// <summary>Returns all series in their order. None is ever removed, so they are sorted again only after one was added.</summary>
    private MetricSeries[] Series()
    {
        lock (_ordering)
        {
            int additions = Volatile.Read(ref _additions);
            if (additions != _orderedAdditions)
                _ordered = [.. Sorted()];
            _orderedAdditions = additions;
            return _ordered;
        }
    }

    /// <summary>Call it after <see cref="Sorted"/> can find the series.</summary>
    private MetricSeries NoteAdded(MetricSeries series)
    {
        Interlocked.Increment(ref _additions);
        return series;
    }

    private IEnumerable<MetricSeries> Sorted() => _instruments.Values.SelectMany(static instrument => instrument.Series)
        .OrderBy(static series => series.Kind).ThenBy(static series => series.Name, StringComparer.Ordinal)
        .ThenBy(static series => string.Join(';', series.Labels.Select(static label => label.Value)), StringComparer.Ordinal);

    private static DateTimeOffset Floor(DateTimeOffset time) => new(time.Ticks - (time.Ticks % IntervalLength.Ticks), TimeSpan.Zero);

    /// <summary>The series of one instrument.</summary>
    private sealed class InstrumentSeries(MetricStore store, MetricKind kind, string name)
    {
        private readonly bool _isCumulative = store.Options.Retention > TimeSpan.Zero;
        private readonly ConcurrentDictionary<LabelValues, MetricSeries> _series = new();
        private MetricSeries? _bare;
        private bool _isFull;
        private int _labelChars;

        public MetricKind Kind => kind;

        public string Name => name;

        /// <summary>The series without labels; an empty one if nothing was measured for it.</summary>
        public MetricSeries Bare => _bare ?? new MetricSeries(kind, name, [], isCumulative: false);

        public IEnumerable<MetricSeries> Series => _bare is { } bare ? _series.Values.Append(bare) : _series.Values;

        public void Measure(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (((tags.IsEmpty ? _bare : null) ?? SeriesOf(tags)) is { } series)
                store.Measure(series, value, isWait: false);
        }

        public MetricSeries? SeriesOf(ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags.IsEmpty)
                return _bare ?? AddBare();
            var values = new LabelValues(
                ValueOf(tags[0]), tags.Length > 1 ? ValueOf(tags[1]) : null, tags.Length > 2 ? ValueOf(tags[2]) : null);
            return _series.TryGetValue(values, out MetricSeries? known) ? known : TryAdd(values, tags);
        }

        private MetricSeries AddBare() =>
            store.NoteAdded(Interlocked.CompareExchange(ref _bare, new MetricSeries(kind, name, [], _isCumulative), null) ?? _bare);

        private MetricSeries? TryAdd(LabelValues values, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            // Counting takes all locks of the dictionary.
            if (_isFull || (_isFull = _series.Count >= MaxSeries || _labelChars >= MaxLabelChars))
                return null;
            Interlocked.Add(ref _labelChars, values.Length);
            var labels = new List<KeyValuePair<string, string>>();
            foreach (KeyValuePair<string, object?> tag in tags[..Math.Min(tags.Length, 3)])
                labels.Add(KeyValuePair.Create(tag.Key, ValueOf(tag) ?? ""));
            labels.Sort(static (a, b) => string.CompareOrdinal(a.Key, b.Key));
            return store.NoteAdded(_series.GetOrAdd(values, new MetricSeries(kind, name, labels, _isCumulative)));
        }

        private static string? ValueOf(KeyValuePair<string, object?> tag) => tag.Value is not string text ? null
            : text.Length <= MaxLabelLength ? text
            : text[..(char.IsHighSurrogate(text[MaxLabelLength - 1]) ? MaxLabelLength - 1 : MaxLabelLength)];
    }

    /// <summary>Values of up to three labels, in the order in which the instrument gives them.</summary>
    private readonly record struct LabelValues(string? First, string? Second, string? Third)
    {
        public int Length => (First?.Length ?? 0) + (Second?.Length ?? 0) + (Third?.Length ?? 0);

        public override int GetHashCode()
        {
            int hash = Second is null ? QuickHash.Of(First) : QuickHash.Of(Second, QuickHash.Of(First));
            return Third is null ? hash : QuickHash.Of(Third, hash);
        }
    }
}
