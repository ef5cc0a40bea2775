using System.Globalization;
using System.Text;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Http.Agent;

/// <summary>Metrics since the start in Prometheus' text form 0.0.4 (config 8).</summary>
internal static class PrometheusText
{
    /// <summary>The longest double, such as -1.7976931348623157E+308, has 24 characters.</summary>
    private const int NumberBytes = 32;

    /// <summary>Returns them as a string.</summary>
    public static string Write(MetricStore store)
    {
        using var text = new PooledBuffer();
        Write(store, text);
        return Encoding.UTF8.GetString(text.Span);
    }

    /// <summary>Appends them as UTF-8.</summary>
    public static void Write(MetricStore store, PooledBuffer text)
    {
        IReadOnlyList<MetricSeries> measured = store.Accumulated();
        IEnumerable<IGrouping<string, MetricSeries>> families = measured.Concat(store.Silent(measured))
            .GroupBy(series => NameOf(store.NameOf(series)))
            .OrderBy(static family => family.Key, StringComparer.Ordinal);
        foreach (IGrouping<string, MetricSeries> family in families)
        {
            WriteHead(text, family.Key, family.First().Kind);
            foreach (MetricSeries series in family)
                WriteSeries(text, family.Key, series);
        }

        ProcessText.Write(text);
    }

    /// <summary>Appends a family that has one value, and no labels.</summary>
    public static void WriteSingle(PooledBuffer text, string name, MetricKind kind, double value)
    {
        WriteHead(text, name, kind);
        WriteValue(text.Append(name), value);
    }

    private static void WriteHead(PooledBuffer text, string name, MetricKind kind)
    {
        text.Append("# HELP "u8).Append(name).Append(" "u8).Append(name);
        text.Append("\n# TYPE "u8).Append(name).Append(kind switch
        {
            MetricKind.Gauge => " gauge\n"u8,
            MetricKind.Counter => " counter\n"u8,
            _ => " summary\n"u8,
        });
    }

    private static void WriteSeries(PooledBuffer text, string name, MetricSeries series)
    {
        (long count, double sum) = series.Total;
        if (series.Kind != MetricKind.Sample)
        {
            WriteLine(text.Append(name), series, series.Kind == MetricKind.Gauge && count == 0 ? double.NaN : sum);
            return;
        }

        WriteLine(text.Append(name), series, series.Quantile(0.5), "quantile=\"0.5\""u8);
        WriteLine(text.Append(name), series, series.Quantile(0.9), "quantile=\"0.9\""u8);
        WriteLine(text.Append(name), series, series.Quantile(0.99), "quantile=\"0.99\""u8);
        WriteLine(text.Append(name).Append("_sum"u8), series, sum);
        WriteLine(text.Append(name).Append("_count"u8), series, count);
    }

    /// <summary>Appends what follows the name.</summary>
    private static void WriteLine(PooledBuffer text, MetricSeries series, double value, ReadOnlySpan<byte> lastLabel = default)
    {
        ReadOnlySpan<byte> separator = "{"u8;
        for (int i = 0; i < series.Labels.Count; i++)
        {
            (string label, string content) = series.Labels[i];
            text.Append(separator).Append(NameOf(label)).Append("="u8).AppendLabel(content);
            separator = ","u8;
        }

        if (!lastLabel.IsEmpty)
            text.Append(separator).Append(lastLabel);
        if (series.Labels.Count > 0 || !lastLabel.IsEmpty)
            text.Append("}"u8);
        WriteValue(text, value);
    }

    private static void WriteValue(PooledBuffer text, double value)
    {
        text.Append(" "u8);
        value.TryFormat(text.GetSpan(NumberBytes), out int written, "R", CultureInfo.InvariantCulture);
        text.Advance(written);
        text.Append("\n"u8);
    }

    /// <summary>Every other character becomes '_'.</summary>
    private static string NameOf(string name) => string.Create(name.Length, name, static (to, from) =>
    {
        for (int i = 0; i < from.Length; i++)
            to[i] = char.IsAsciiLetterOrDigit(from[i]) || from[i] is '_' or ':' ? from[i] : '_';
    });
}
