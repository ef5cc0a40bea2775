using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Praetor.Api.Grpc.Schema;

/// <summary>Reads single values in protobuf's JSON form. Each gives null for a node that is not such a value.</summary>
internal static class JsonScalars
{
    private const NumberStyles Numeral = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>Ten thousand years, the bound of a Duration.</summary>
    private const long MaxSeconds = 315_576_000_000;

    public static string? Text(JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : null;

    public static bool? Bool(JsonNode? node) => node is JsonValue value && value.TryGetValue(out bool flag) ? flag : null;

    /// <summary>A whole number within bounds, with or without quotes, in two's complement.</summary>
    public static ulong? Integer(JsonNode? node, long min, ulong max)
    {
        decimal number;
        if (node is JsonValue value && value.TryGetValue(out int small))
            number = small;
        else if (!decimal.TryParse(NumberText(node), Numeral, CultureInfo.InvariantCulture, out number) || !decimal.IsInteger(number))
            return null;
        return number < min || number > max ? null : number < 0 ? (ulong)(long)number : (ulong)number;
    }

    public static double? Real(JsonNode? node) => NumberText(node) switch
    {
        "NaN" => double.NaN,
        "Infinity" => double.PositiveInfinity,
        "-Infinity" => double.NegativeInfinity,
        var text => double.TryParse(text, Numeral, CultureInfo.InvariantCulture, out double real) && double.IsFinite(real) ? real : null,
    };

    /// <summary>Base64 in either alphabet, with or without padding.</summary>
    public static byte[]? Bytes(JsonNode? node)
    {
        string? text = Text(node)?.Replace('+', '-').Replace('/', '_');
        return text is not null && Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : null;
    }

    /// <summary>Seconds with at most nine decimals, and an s. Both parts carry the sign.</summary>
    public static (long Seconds, int Nanos)? Duration(JsonNode? node)
    {
        const NumberStyles Plain = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint;
        if (Text(node) is not [.. string digits, 's'] || !decimal.TryParse(digits, Plain, CultureInfo.InvariantCulture, out decimal time))
            return null;
        return time.Scale > 9 || Math.Abs(time) >= MaxSeconds + 1 ? null : ((long)time, (int)(time % 1 * 1_000_000_000));
    }

    // A node that was built in code yields only the very type that it was given, so a number is read from its text.
    private static string? NumberText(JsonNode? node)
    {
        if (node is not JsonValue value || value.GetValueKind() != JsonValueKind.Number)
            return Text(node);
        return value.TryGetValue(out double real) && !double.IsFinite(real) ? null : value.ToJsonString();
    }
}
