namespace Praetor.Api.Config.Schema;

/// <summary>Reads members of a canonical block; what is missing counts as empty.</summary>
internal static class ConfigBlockValues
{
    public static string Text(this ConfigValue block, string key) => block.Find(key)?.AsString ?? "";

    public static bool Flag(this ConfigValue block, string key, bool unset = false) => block.Find(key)?.AsBool ?? unset;

    public static int Integer(this ConfigValue block, string key, int unset = 0) =>
        block.Find(key) is { } value ? (int)Math.Clamp(value.AsNumber, int.MinValue, int.MaxValue) : unset;

    public static IReadOnlyList<ConfigValue> Blocks(this ConfigValue block, string key) => block.Find(key)?.Items ?? [];

    public static T[] ToArray<T>(this ConfigValue list, Func<ConfigValue, T> read) where T : class => [.. list.Items.Select(read)];

    /// <summary>A list; null if the key is not set.</summary>
    public static T[]? List<T>(this ConfigValue block, string key, Func<ConfigValue, T> read) where T : class =>
        block.Find(key)?.ToArray(read);

    /// <summary>A map, sorted; null if the key is not set.</summary>
    public static SortedList<string, T>? Map<T>(this ConfigValue block, string key, Func<ConfigValue, T> read) where T : class
    {
        if (block.Find(key) is not { } map)
            return null;
        var sorted = new SortedList<string, T>(StringComparer.Ordinal);
        foreach (var (name, value) in map.Members)
            sorted[name] = read(value);
        return sorted;
    }

    /// <summary>An opaque map as compact JSON with sorted keys; null if the key is not set.</summary>
    public static string? CompactJson(this ConfigValue block, string key) => block.Find(key)?.JsonText();

    /// <summary>The value as compact JSON with sorted keys.</summary>
    public static string JsonText(this ConfigValue value) => Core.Json.CompactJson.Of(json => json.Any(ToJson(value)));

    /// <summary>The value in the shape that the JSON writer takes.</summary>
    public static object? ToJson(ConfigValue value)
    {
        switch (value.Kind)
        {
            case ConfigKind.Bool:
                return value.AsBool;
            case ConfigKind.Number:
                return value.AsNumber;
            case ConfigKind.String:
                return value.AsString;
            case ConfigKind.List:
                return value.Items.Select(ToJson).ToList();
            case ConfigKind.Object:
                // Sorted once at the end: a request may have very many keys.
                return new SortedList<string, object?>(value.Members.ToDictionary(static member => member.Key, static member => ToJson(member.Value)), StringComparer.Ordinal);
            default:
                return null;
        }
    }
}
