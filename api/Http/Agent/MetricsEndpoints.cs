using System.Globalization;
using System.IO.Pipelines;
using Praetor.Api.Http.Reads;
using Praetor.Core.Json;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Http.Agent;

/// <summary>agent/metrics and agent/metrics/stream (http-agent 2.5), and what the web UI draws of them. Thread-safe.</summary>
internal sealed class MetricsEndpoints(MetricStore store)
{
    private const string NotEnabled = "Prometheus is not enabled since its retention time is not positive";

    public ValueTask AnswerAsync(ApiRequest request)
    {
        if (!WantsPrometheus(request))
            return request.RespondJsonAsync(json => MetricsJson.Write(json, store, store.Latest));
        if (store.Options.Retention <= TimeSpan.Zero)
        {
            request.SetHeader("X-Consul-Reason", NotEnabled);
            return request.RespondEmptyAsync();
        }

        request.Rendering.Clear();
        PrometheusText.Write(store, request.Rendering);
        return request.SendAsync(200, ContentTypes.Prometheus, request.Rendering.Memory);
    }

    /// <summary>The last hour for the charts of the web UI (ui 2.2): one value for each interval, the newest last.</summary>
    public ValueTask AnswerHistoryAsync(ApiRequest request) => request.RespondObjectAsync(json =>
    {
        json.Member("step"u8, MetricStore.IntervalLength.TotalSeconds);
        json.Name("lines"u8);
        json.ObjectList(store.History.Lines, line =>
        {
            json.Member("name"u8, line.Name);
            json.Member("kind"u8, line.Kind switch { MetricKind.Gauge => "gauge", MetricKind.Counter => "counter", _ => "sample" });
            WritePoints(json, "values"u8, line.Values);
            if (line.Kind == MetricKind.Sample)
            {
                WritePoints(json, "worst"u8, line.Worst);
                WritePoints(json, "p99"u8, line.Percentile99);
            }
        });
    });

    /// <summary>An interval after the other, as they end, until the client goes or loses its right.</summary>
    public async ValueTask StreamAsync(ApiRequest request)
    {
        using var stream = new EventStream(request, ContentTypes.Json);
        await stream.StartAsync().ConfigureAwait(false);
        var json = new GoJsonWriter();
        var buffer = new System.Buffers.ArrayBufferWriter<byte>();
        while (await stream.WaitAsync(store.NextInterval).ConfigureAwait(false))
        {
            buffer.ResetWrittenCount();
            json.Reset(buffer, pretty: true);
            MetricsJson.Write(json, store, store.Latest);
            json.Flush();
            System.Buffers.BuffersExtensions.Write(buffer, "\n"u8);
            if (!await stream.WriteAsync(buffer.WrittenMemory).ConfigureAwait(false))
                return;
        }
    }

    private static void WritePoints(GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<float> points)
    {
        json.Name(name);
        json.BeginArray();
        foreach (float point in points)
        {
            // A gap stays a gap.
            if (float.IsNaN(point))
                json.Null();
            else
                json.Number(Math.Round((double)point, 2));
        }

        json.EndArray();
    }

    private static bool WantsPrometheus(ApiRequest request)
    {
        if (request.Query.Get("format") == "prometheus")
            return true;
        foreach (Range part in request.Header("Accept").AsSpan().Split(','))
        {
            ReadOnlySpan<char> accepted = request.Header("Accept").AsSpan(part).Trim();
            if (accepted.StartsWith("application/openmetrics-text") || accepted.StartsWith("text/plain;version=0.4.0"))
                return true;
        }

        return false;
    }
}

/// <summary>Metrics of an interval as JSON (http-agent 2.5).</summary>
internal static class MetricsJson
{
    public static void Write(GoJsonWriter json, MetricStore store, MetricInterval interval)
    {
        json.BeginObject();
        json.Member("Timestamp"u8, interval.Start.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss +0000 'UTC'", CultureInfo.InvariantCulture));
        json.Name("Gauges"u8);
        // JSON has no word for what is not a number.
        json.ObjectList(Of(interval, MetricKind.Gauge).Where(static gauge => double.IsFinite(gauge.Summary.Sum)), gauge =>
        {
            json.Member("Name"u8, store.NameOf(gauge.Series));
            json.Member("Value"u8, gauge.Summary.Sum);
            WriteLabels(json, gauge.Series);
        });
        json.Name("Points"u8);
        json.BeginArray();
        json.EndArray();
        WriteSums(json, store, "Counters"u8, interval, MetricKind.Counter);
        WriteSums(json, store, "Samples"u8, interval, MetricKind.Sample);
        json.EndObject();
    }

    private static void WriteSums(GoJsonWriter json, MetricStore store, ReadOnlySpan<byte> name, MetricInterval interval, MetricKind kind)
    {
        json.Name(name);
        json.BeginArray();
        foreach ((MetricSeries series, MetricSummary summary) in Of(interval, kind))
        {
            json.BeginObject();
            json.Member("Name"u8, store.NameOf(series));
            json.Member("Count"u8, summary.Count);
            json.Member("Rate"u8, summary.Sum / MetricStore.IntervalLength.TotalSeconds);
            json.Member("Sum"u8, summary.Sum);
            json.Member("Min"u8, summary.Min);
            json.Member("Max"u8, summary.Max);
            json.Member("Mean"u8, summary.Mean);
            json.Member("Stddev"u8, summary.Deviation);
            WriteLabels(json, series);
            json.EndObject();
        }

        json.EndArray();
    }

    private static IEnumerable<MetricValue> Of(MetricInterval interval, MetricKind kind) => interval.Values.Where(pair => pair.Series.Kind == kind);

    private static void WriteLabels(GoJsonWriter json, MetricSeries series)
    {
        json.Name("Labels"u8);
        json.BeginObject();
        foreach ((string name, string value) in series.Labels)
        {
            json.Name(name);
            json.String(value);
        }

        json.EndObject();
    }
}
