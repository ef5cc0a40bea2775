using System.Text;

namespace Praetor.Api.Http;

/// <summary>The value of a label in Prometheus' text form. No state.</summary>
internal static class PrometheusLabel
{
    /// <summary>Appends any text in quotes, so that it stays one value.</summary>
    public static PooledBuffer AppendLabel(this PooledBuffer text, string value)
    {
        string escaped = value
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
        EncodingExtensions.GetBytes(Encoding.UTF8, escaped, text.Append("\""u8));
        return text.Append("\""u8);
    }
}
