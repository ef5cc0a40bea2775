using System.Globalization;
using System.Text.Json;

namespace Praetor.Api.Client;

/// <summary>Reads JSON in which any value may be missing or have another type. An absent or null field counts as empty.</summary>
internal static class JsonFields
{
    /// <summary>Text of a field; numbers and booleans as they are written.</summary>
    public static string Text(this JsonElement element, string name) => element.Field(name).AsText();

    /// <summary>Text of a string; empty for other types, and for one with half of a surrogate pair.</summary>
    public static string Text(this JsonElement? value)
    {
        try
        {
            return value is { ValueKind: JsonValueKind.String } text ? text.GetString()! : "";
        }
        catch (InvalidOperationException)
        {
            return "";
        }
    }

    /// <summary>Text of a value.</summary>
    public static string AsText(this JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString() ?? "",
        JsonValueKind.Null or JsonValueKind.Undefined => "",
        _ => value.GetRawText(),
    };

    /// <summary>A number; 0 if absent.</summary>
    public static long Number(this JsonElement element, string name) =>
        long.TryParse(element.Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : 0;

    /// <summary>True if a field is <c>true</c>.</summary>
    public static bool IsSet(this JsonElement element, string name) => element.Field(name).ValueKind == JsonValueKind.True;

    /// <summary>Elements of an array; none for null or anything else.</summary>
    public static IEnumerable<JsonElement> Elements(this JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? value.EnumerateArray() : [];

    /// <summary>Texts of a list; empty if absent.</summary>
    public static string[] Strings(this JsonElement element, string name) => [.. element.Field(name).Elements().Select(AsText)];

    /// <summary>Members of an object; none for null or anything else.</summary>
    public static IReadOnlyList<JsonMember> Members(this JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object)
            return [];
        var members = new List<JsonMember>();
        foreach (var member in value.EnumerateObject())
            members.Add(new JsonMember(member.Name, member.Value));
        return members;
    }

    /// <summary>A field; undefined if absent.</summary>
    public static JsonElement Field(this JsonElement element, string name)
    {
        try
        {
            return element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var field) ? field : default;
        }
        catch (InvalidOperationException)
        {
            // A name has half of a surrogate pair.
            return default;
        }
    }

    /// <summary>A field; null if it is absent or null.</summary>
    public static JsonElement? Member(this JsonElement? element, string name) =>
        element?.Field(name) is { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } field ? field : null;

    /// <summary>The field at a path of snake_case names in protobuf's JSON form, which also allows lowerCamelCase.</summary>
    public static JsonElement At(this JsonElement message, params ReadOnlySpan<string> path)
    {
        foreach (string name in path)
        {
            message = message.Field(name) is { ValueKind: not JsonValueKind.Undefined } found
                ? found
                : message.Field(name.Split('_').Aggregate(static (start, word) => start + char.ToUpperInvariant(word[0]) + word[1..]));
        }

        return message;
    }
}

/// <summary>A member of an object.</summary>
internal sealed record JsonMember(string Name, JsonElement Value);
