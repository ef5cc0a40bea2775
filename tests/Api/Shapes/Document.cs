using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Api.Config.Schema;
using Praetor.Core.Import;

namespace Praetor.Tests.Shapes;

/// <summary>Edits JSON as text, where a name may stand twice, and converts it for the readers of other formats.</summary>
internal static partial class Document
{
    private static readonly string[] s_oddValues =
        ["null", "\"\"", "\"3s\"", "0", "7", "-1.5", "4294967296", "false", "{}", "[]", "[null]"];

    /// <summary>The document with one change each: every member missing, respelled, odd, repeated, and beside an unknown one.</summary>
    public static IEnumerable<string> Variants(string json) => Variants(JsonElement.Parse(json));

    /// <summary>Renames members at any depth. A null name removes one.</summary>
    public static string Renamed(string json, Func<string, string?> rename) => Renamed(JsonElement.Parse(json), rename);

    public static string WithUnderscores(string name) => WordStart().Replace(name, "_").ToLowerInvariant();

    /// <summary>The dotted path of every member, with its value.</summary>
    public static IEnumerable<(string Path, JsonElement Value)> Paths(JsonElement json, string prefix = "") => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject()
            .SelectMany(member => Paths(member.Value, $"{prefix}{member.Name}.").Prepend((prefix + member.Name, member.Value))),
        JsonValueKind.Array => json.EnumerateArray().SelectMany(item => Paths(item, prefix)),
        _ => [],
    };

    public static ConfigValue ToConfig(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => ConfigValue.OfMembers(json.EnumerateObject()
            .Where(static each => each.Value.ValueKind != JsonValueKind.Null)
            .Select(static each => KeyValuePair.Create(each.Name, ToConfig(each.Value))).DistinctBy(static each => each.Key)),
        JsonValueKind.Array => ConfigValue.OfList(json.EnumerateArray().Select(ToConfig)),
        JsonValueKind.String => ConfigValue.Of(json.GetString()!),
        JsonValueKind.Number => ConfigValue.Of(json.GetDouble()),
        _ => ConfigValue.Of(json.ValueKind == JsonValueKind.True),
    };

    public static object? ToPack(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().Aggregate(new PackMap(), static (map, member) =>
        {
            map.Members[member.Name] = ToPack(member.Value);
            return map;
        }),
        JsonValueKind.Array => json.EnumerateArray().Select(ToPack).ToList(),
        JsonValueKind.String => Encoding.UTF8.GetBytes(json.GetString()!),
        JsonValueKind.Number => json.TryGetInt64(out long number) ? (object)number : json.GetDouble(),
        JsonValueKind.Null => null,
        _ => json.GetBoolean(),
    };

    private static IEnumerable<string> Variants(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Array && json.GetArrayLength() > 0)
            return Variants(json[0]).Select(static item => $"[{item}]");
        if (json.ValueKind != JsonValueKind.Object)
            return [];
        JsonProperty[] members = [.. json.EnumerateObject()];
        return members.SelectMany((member, at) => Variants(member).Select(variant =>
            Object(members.Select((each, i) => i == at ? variant : each.ToString()))));
    }

    private static IEnumerable<string?> Variants(JsonProperty member) =>
    [
        null,
        Member(WithUnderscores(member.Name), member.Value.GetRawText()),
        Member(member.Name.ToUpperInvariant(), member.Value.GetRawText()),
        $"{member},{Member(member.Name, "null")}",
        $"{member},{Member(member.Name, "{}")}",
        $"{member},\"Unknown\":1",
        .. s_oddValues.Concat(Variants(member.Value)).Select(value => Member(member.Name, value)),
    ];

    private static string Renamed(JsonElement json, Func<string, string?> rename) => json.ValueKind switch
    {
        JsonValueKind.Object => Object(json.EnumerateObject()
            .Select(each => rename(each.Name) is { } name ? Member(name, Renamed(each.Value, rename)) : null)),
        JsonValueKind.Array => $"[{string.Join(',', json.EnumerateArray().Select(item => Renamed(item, rename)))}]",
        _ => json.GetRawText(),
    };

    private static string Member(string name, string value) => $"\"{JsonEncodedText.Encode(name)}\":{value}";

    private static string Object(IEnumerable<string?> members) => $"{{{string.Join(',', members.OfType<string>())}}}";

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")]
    private static partial Regex WordStart();
}
