using System.Text.Json;

namespace Praetor.Runtime.Outbound;

/// <summary>Reads JSON from other systems, where any value may be missing or have another type.</summary>
public static class JsonText
{
    /// <summary>Parses an answer; null if it is not a JSON object.</summary>
    public static JsonElement? ParseObject(byte[] body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            return document.RootElement.ValueKind == JsonValueKind.Object ? document.RootElement.Clone() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns a member of an object; null if it is missing or null.</summary>
    public static JsonElement? Member(this JsonElement? of, string name) => OrNull(() =>
        of is { ValueKind: JsonValueKind.Object } parent && parent.TryGetProperty(name, out JsonElement member) && member.ValueKind != JsonValueKind.Null ? member : (JsonElement?)null);

    /// <summary>Returns a string value; empty for other types.</summary>
    public static string Text(this JsonElement? value) => OrNull(() => value is { ValueKind: JsonValueKind.String } text ? text.GetString() : null) ?? "";

    /// <summary>Escapes may contain half of a surrogate pair, which cannot be converted to text.</summary>
    private static T? OrNull<T>(Func<T?> read)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException)
        {
            return default;
        }
    }
}
