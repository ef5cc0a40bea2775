using System.Diagnostics.Metrics;
using Praetor.Runtime.Telemetry;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Telemetry;

/// <summary>Metrics in intervals and since the start (http-agent 2.5).</summary>
public sealed class MetricStoreTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly Meter _meter = new("Praetor");
    private readonly Histogram<double> _timer;
    private readonly Counter<long> _counter;
    private MetricStore _store;

    public MetricStoreTests()
    {
        _timer = _meter.CreateHistogram<double>("kvs.apply", "ms");
        _counter = _meter.CreateCounter<long>("raft.apply");
        _store = Store(new MetricOptions());
    }

    public void Dispose()
    {
        _store.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public void An_interval_contains_the_measurements_taken_in_it()
    {
        foreach (double value in (ReadOnlySpan<double>)[2, 4, 4, 4, 5, 5, 7, 9])
            _timer.Record(value);
        _counter.Add(3);
        _counter.Add(2);

        MetricInterval interval = Next();

        MetricSummary timer = Of(interval, "kvs.apply").Summary;
        Assert.Equal((8, 40, 2, 9, 5), (timer.Count, timer.Sum, timer.Min, timer.Max, timer.Mean));
        Assert.Equal(2.138, timer.Deviation, 3);
        Assert.Equal((MetricKind.Counter, 2, 5), (Of(interval, "raft.apply").Series.Kind, Of(interval, "raft.apply").Summary.Count, Of(interval, "raft.apply").Summary.Sum));
        Assert.Equal(0, interval.Start.Ticks % TimeSpan.FromSeconds(10).Ticks);
    }

    [Fact]
    public void The_history_sums_families_of_metrics_and_keeps_the_growth_of_the_index()
    {
        long index = 5_000_000_000;
        _meter.CreateObservableGauge("raft.applied_index", () => index);
        Next();
        index += 3;
        foreach (string name in new[] { "fsm.kvs", "fsm.txn", "fsm.persist" })
            _meter.CreateHistogram<double>(name).Record(1);
        _meter.CreateCounter<long>("acl.blocked.service.registration").Add(4);
        Next();

        Assert.Equal(["raft.applied_index NaN 3", "fsm.* 0 2", "acl.blocked.* 0 4"], _store.History.Lines.Select(static line => $"{line.Name} {string.Join(' ', line.Values)}"));
    }

    [Fact]
    public void The_history_has_the_p99_of_each_interval_over_all_labels()
    {
        _store.Dispose();
        _store = Store(new MetricOptions(Retention: TimeSpan.FromHours(1)));
        Histogram<double> requests = _meter.CreateHistogram<double>("api.http");
        // Longer than a window of the quantiles.
        for (int usual = 40; usual > 0; usual--)
        {
            for (int i = 0; i < 200; i++)
                requests.Record(usual);
            requests.Record(900, new KeyValuePair<string, object?>("path", "slow"));
            Next();

            Assert.InRange(Assert.Single(_store.History.Lines).Percentile99[^1], usual * 0.97, usual * 1.03);
        }
    }

    [Fact]
    public void A_prepared_series_follows_the_filters()
    {
        var prepared = new PreparedSeries(_counter);
        prepared.Measure(1);
        _store.Filter(["-consul.raft"], keepsByDefault: true);
        prepared.Measure(10);
        _store.Filter(null, keepsByDefault: true);
        prepared.Measure(100);

        Assert.Equal(new MetricSummary(2, 101, 1, 100, 10_001), Assert.Single(_store.Latest.Values).Summary);
    }

    [Fact]
    public void A_wait_counts_in_its_series_but_is_no_slowness_in_the_history()
    {
        _store.Dispose();
        _store = Store(new MetricOptions(Retention: TimeSpan.FromHours(1)));
        Histogram<double> requests = _meter.CreateHistogram<double>("api.http");
        requests.Record(2);
        new PreparedSeries(requests).Measure(8000, isWait: true);
        Next();

        MetricLine line = Assert.Single(_store.History.Lines);
        Assert.Equal((2, 2), (line.Values[0], line.Worst[0]));
        Assert.InRange(line.Percentile99[0], 1.9, 2);
        Assert.InRange(Assert.Single(_store.Accumulated()).Quantile(0.99), 7700, 8300);
    }

    [Fact]
    public void The_last_hour_of_some_metrics_is_remembered()
    {
        _counter.Add(3);
        Next();
        Next();
        _counter.Add(4);
        Next();

        MetricLine line = Assert.Single(_store.History.Lines);
        Assert.Equal(("raft.apply", MetricKind.Counter), (line.Name, line.Kind));
        Assert.Equal([3, 0, 4], line.Values);

        for (int i = 0; i < 359; i++)
            Next();
        Assert.Equal([4f], Assert.Single(_store.History.Lines).Values.Where(static value => value > 0));
        Next();
        Assert.Empty(_store.History.Lines);
    }

    /// <summary>An agent that started at such a moment ended with an exception.</summary>
    [Fact]
    public void An_interval_may_end_while_the_store_is_created() => Assert.Null(Record.Exception(() => new MetricStore(_meter, new MetricOptions(), new LeapingTime()).Dispose()));

    /// <summary>More than an interval passes between two looks.</summary>
    private sealed class LeapingTime : TimeProvider
    {
        private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

        public override DateTimeOffset GetUtcNow() => _now += TimeSpan.FromSeconds(11);
    }

    /// <summary>An agent that ended at the end of an interval, or was reloaded then, died of it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Gauges_may_be_removed_while_they_are_read(bool isEnd)
    {
        foreach (string name in (ReadOnlySpan<string>)["a", "b"])
        {
            _meter.CreateObservableGauge(name, () =>
            {
                if (isEnd)
                    _store.Dispose();
                else
                    _store.Filter(["-consul"], keepsByDefault: false);
                return 1L;
            });
        }

        Assert.Null(Record.Exception(() => _time.Advance(MetricStore.IntervalLength)));
    }

    [Fact]
    public void A_failing_gauge_does_not_hide_the_others()
    {
        _meter.CreateObservableGauge("broken", static long () => throw new IOException("the disk is gone"));
        _meter.CreateObservableGauge("whole", static () => 7L);

        MetricInterval interval = Next();

        Assert.Equal(7, Of(interval, "whole").Summary.Sum);
        Assert.DoesNotContain(interval.Values, static value => value.Series.Name == "broken");
    }

    [Fact]
    public void The_next_interval_starts_empty()
    {
        _counter.Add(1);
        Next();

        Assert.DoesNotContain(Next().Values, static value => value.Series.Name == "raft.apply");
    }

    [Fact]
    public void Before_the_first_interval_ends_the_current_one_is_reported()
    {
        _counter.Add(1);

        Assert.Equal(1, Of(_store.Latest, "raft.apply").Summary.Sum);
        Assert.Equal(1, Of(_store.Latest, "raft.apply").Summary.Sum);
    }

    [Fact]
    public void Gauges_are_reported_with_their_value_at_the_end_of_the_interval()
    {
        long value = 1;
        _meter.CreateObservableGauge("raft.peers", () => value);
        Next();
        value = 3;

        Assert.Equal(3, Of(Next(), "raft.peers").Summary.Sum);
    }

    [Fact]
    public void Series_differ_by_their_labels_and_are_sorted()
    {
        _counter.Add(1, KeyValuePair.Create<string, object?>("b", "2"), KeyValuePair.Create<string, object?>("a", "x"));
        _counter.Add(1, KeyValuePair.Create<string, object?>("b", "1"), KeyValuePair.Create<string, object?>("a", "x"));
        _counter.Add(1, KeyValuePair.Create<string, object?>("b", "1"), KeyValuePair.Create<string, object?>("a", "x"));

        MetricValue[] values = [.. Next().Values];

        Assert.Equal(["a=x b=1: 2", "a=x b=2: 1"], values.Select(static value => $"{string.Join(' ', value.Series.Labels.Select(static label => $"{label.Key}={label.Value}"))}: {value.Summary.Sum}"));
    }

    [Fact]
    public void Labels_chosen_by_clients_cannot_exhaust_memory()
    {
        for (int i = 0; i < 5000; i++)
            _counter.Add(1, KeyValuePair.Create<string, object?>("service", $"s{i}"));

        Assert.Equal(2000, Next().Values.Count);
    }

    [Fact]
    public void Meters_of_other_libraries_are_ignored()
    {
        using var other = new Meter("Praetor");
        other.CreateCounter<long>("raft.apply").Add(1);

        Assert.Empty(Next().Values);
    }

    [Theory]
    [InlineData("", true, "kvs.apply raft.apply")]
    [InlineData("-consul.raft", true, "kvs.apply")]
    [InlineData("-consul.raft +consul.raft.apply", true, "kvs.apply raft.apply")]
    [InlineData("+consul.raft", false, "raft.apply")]
    [InlineData("", false, "")]
    public void The_longest_matching_filter_decides(string filters, bool keepsByDefault, string kept)
    {
        _store.Dispose();
        _store = Store(new MetricOptions(Filters: filters.Split(' ', StringSplitOptions.RemoveEmptyEntries), KeepsByDefault: keepsByDefault));
        _timer.Record(1);
        _counter.Add(1);

        Assert.Equal(kept, string.Join(' ', Next().Values.Select(static value => value.Series.Name).Order()));
    }

    [Fact]
    public void Cumulative_series_without_measurements_are_removed_after_the_retention_time()
    {
        _store.Dispose();
        _store = Store(new MetricOptions(Retention: TimeSpan.FromSeconds(60)));
        _counter.Add(1);
        _time.Advance(TimeSpan.FromSeconds(50));
        _counter.Add(2);

        MetricSeries series = Assert.Single(_store.Accumulated());
        Assert.Equal((2, 3), (series.Total.Count, series.Total.Sum));
        for (int i = 0; i < 8; i++)
            _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(_store.Accumulated());
    }

    [Fact]
    public void A_counter_starts_at_zero_and_keeps_its_value_without_measurements()
    {
        _store.Dispose();
        _store = Store(new MetricOptions(Retention: TimeSpan.FromSeconds(60)));
        _counter.Add(3);
        for (int i = 0; i < 8; i++)
            _time.Advance(TimeSpan.FromSeconds(10));

        IReadOnlyList<MetricSeries> silent = _store.Silent(_store.Accumulated());

        Assert.Equal(3, Assert.Single(silent, series => series.Name == _counter.Name).Total.Sum);
        Assert.Equal((0, 0), Assert.Single(silent, series => series.Name == _timer.Name).Total);
        _counter.Add(1);
        Assert.DoesNotContain(_store.Silent(_store.Accumulated()), series => series.Name == _counter.Name);
    }

    [Theory]
    [InlineData(0.5, 500)]
    [InlineData(0.9, 900)]
    [InlineData(0.99, 990)]
    public void Quantiles_are_accurate_within_three_percent(double share, double expected)
    {
        _store.Dispose();
        _store = Store(new MetricOptions(Retention: TimeSpan.FromSeconds(60)));
        for (int i = 1; i <= 1000; i++)
            _timer.Record(i);

        Assert.InRange(Assert.Single(_store.Accumulated()).Quantile(share), expected * 0.97, expected * 1.03);
    }

    [Fact]
    public void A_series_that_is_new_since_the_last_reading_takes_its_place_at_once()
    {
        _counter.Add(1, KeyValuePair.Create<string, object?>("service", "b"));
        Assert.Single(_store.Accumulated());
        _counter.Add(2, KeyValuePair.Create<string, object?>("service", "a"));
        Assert.Equal([2, 1], _store.Accumulated().Select(static series => series.Total.Sum));
        _counter.Add(3);
        Assert.Equal([3, 2, 1], _store.Accumulated().Select(static series => series.Total.Sum));
    }

    [Fact]
    public void A_label_that_a_client_has_made_long_is_cut()
    {
        _counter.Add(1, KeyValuePair.Create<string, object?>("service", new string('a', 100_000)));

        Assert.Equal(new string('a', 512), Assert.Single(Of(Next(), "raft.apply").Series.Labels).Value);
    }

    [Fact]
    public void Quantiles_ignore_old_measurements()
    {
        _store.Dispose();
        _store = Store(new MetricOptions(Retention: TimeSpan.FromHours(1)));
        _timer.Record(1000);
        for (int i = 0; i < 61; i++)
            _time.Advance(TimeSpan.FromSeconds(10));
        _timer.Record(1);

        Assert.InRange(Assert.Single(_store.Accumulated()).Quantile(0.99), 0.9, 1.1);
    }

    private MetricStore Store(MetricOptions options) => new(_meter, options, _time);

    private MetricInterval Next()
    {
        _time.Advance(TimeSpan.FromSeconds(10));
        return _store.Latest;
    }

    private static MetricValue Of(MetricInterval interval, string name) => Assert.Single(interval.Values, value => value.Series.Name == name);
}
