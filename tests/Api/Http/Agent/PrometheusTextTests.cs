using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Praetor.Api.Http;
using Praetor.Api.Http.Agent;
using Praetor.Runtime.Telemetry;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Agent;

/// <summary>The text of a scrape (config 8).</summary>
public sealed class PrometheusTextTests : IDisposable
{
    private readonly Meter _meter = new("Praetor");
    private readonly MetricStore _store;

    public PrometheusTextTests() => _store = new(_meter, new MetricOptions(Retention: TimeSpan.FromMinutes(1)), new ManualTime());

    public void Dispose()
    {
        _store.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public void Families_are_sorted_by_name_and_labels_are_escaped()
    {
        Counter<long> counter = _meter.CreateCounter<long>("b.calls");
        counter.Add(2, new("to-whom", "\u00e4\"\\\n"), new("from", "y"));
        counter.Add(1, new("to-whom", "a"), new("from", "x"));
        _meter.CreateObservableGauge("c", static () => 1.5e21);
        _meter.CreateHistogram<double>("a").Record(0, new KeyValuePair<string, object?>("op", "set"));
        _meter.CreateHistogram<double>("d");

        string text = PrometheusText.Write(_store);

        Assert.StartsWith($$"""
            # HELP consul_a consul_a
            # TYPE consul_a summary
            consul_a{op="set",quantile="0.5"} 0
            consul_a{op="set",quantile="0.9"} 0
            consul_a{op="set",quantile="0.99"} 0
            consul_a_sum{op="set"} 0
            consul_a_count{op="set"} 1
            # HELP consul_b_calls consul_b_calls
            # TYPE consul_b_calls counter
            consul_b_calls{from="x",to_whom="a"} 1
            consul_b_calls{from="y",to_whom="{{'\u00e4'}}\"\\\n"} 2
            # HELP consul_c consul_c
            # TYPE consul_c gauge
            consul_c 1.5E+21
            # HELP consul_d consul_d
            # TYPE consul_d summary
            consul_d{quantile="0.5"} NaN
            consul_d{quantile="0.9"} NaN
            consul_d{quantile="0.99"} NaN
            consul_d_sum 0
            consul_d_count 0
            # HELP process_cpu_seconds_total process_cpu_seconds_total
            # TYPE process_cpu_seconds_total counter
            """, text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_figures_of_the_process_are_those_that_the_runtime_reports()
    {
        using var process = Process.GetCurrentProcess();

        // Other tests run in this process meanwhile.
        Assert.InRange(Value("process_resident_memory_bytes") / process.WorkingSet64, 0.25, 4);
        Assert.InRange(Value("process_virtual_memory_bytes") / process.VirtualMemorySize64, 0.25, 4);
        Assert.InRange(Value("process_cpu_seconds_total") / process.TotalProcessorTime.TotalSeconds, 0.25, 4);
    }

    [Fact]
    public void Open_handles_lie_between_the_standard_ones_and_the_limit()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux tells.");

        Assert.InRange(Value("process_open_fds"), 3, Value("process_max_fds"));
    }

    [Fact]
    public void A_scrape_allocates_less_than_twice_its_text()
    {
        for (int i = 0; i < 100; i++)
            _meter.CreateHistogram<double>($"some.part.time{i}").Record(i, new KeyValuePair<string, object?>("op", "set"));
        using var text = new PooledBuffer();

        long bytes = AllocatedBytes.InSteadyState(() =>
        {
            text.Clear();
            PrometheusText.Write(_store, text);
        });

        Assert.InRange(bytes, 0, 2 * text.Length);
    }

    private double Value(string name)
    {
        string line = PrometheusText.Write(_store).Split('\n').Single(each => each.StartsWith(name, StringComparison.Ordinal));
        return double.Parse(line[name.Length..], CultureInfo.InvariantCulture);
    }
}
