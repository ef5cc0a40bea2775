using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Core.Codec;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Finds the fields in which two JSON answers differ for a client. Their paths contain no text that a user has chosen.</summary>
internal sealed class AnswerComparison
{
    private static readonly JsonDocumentOptions s_deep = new() { MaxDepth = 1024 };

    /// <summary>Objects whose members users name.</summary>
    private static readonly HashSet<string> s_maps =
    [
        "Meta", "NodeMeta", "ServiceMeta", "LegacyMeta", "TaggedAddresses", "ServiceTaggedAddresses", "Config", "Header", "Services",
        "Subsets", "Arguments", "Add", "Set",
    ];

    /// <summary>Lists without an order, besides the answer itself.</summary>
    private static readonly HashSet<string> s_sets = ["Checks", "Nodes", "Services", "Roots", "Policies", "Roles"];

    /// <summary>The fields that tell the rows of a list apart.</summary>
    private static readonly string[] s_identity = ["Node", "Service", "ServiceID", "CheckID", "AccessorID", "ID", "Kind", "Name"];

    private readonly SortedSet<string> _fields = new(StringComparer.Ordinal);
    private readonly string _route;

    private AnswerComparison(string route) => _route = route;

    /// <summary>Returns the paths of the differing fields of two answers with status 200.</summary>
    public static SortedSet<string> Between(string route, ReadOnlySpan<byte> consul, ReadOnlySpan<byte> copy)
    {
        try
        {
            return consul.SequenceEqual(copy) ? [] : Between(route, Parse(consul), Parse(copy));
        }
        catch (Exception unreadable) when (unreadable is JsonException or ArgumentException or InvalidOperationException)
        {
            return ["the body"];
        }
    }

    /// <summary>The same for documents.</summary>
    public static SortedSet<string> Between(string route, JsonNode? consul, JsonNode? copy)
    {
        var comparison = new AnswerComparison(route);
        if (route is "/v1/catalog/services" or "/v1/connect/intentions/match")
            comparison.CompareMaps("", consul as JsonObject ?? [], copy as JsonObject ?? []);
        else
            comparison.Compare("", "", consul, copy);
        return comparison._fields;
    }

    public static JsonNode? Parse(ReadOnlySpan<byte> json) => JsonNode.Parse(json, documentOptions: s_deep);

    private void Compare(string path, string field, JsonNode? consul, JsonNode? copy)
    {
        if (consul is JsonArray or null && copy is JsonArray or null)
            CompareLists(path, field, consul as JsonArray ?? [], copy as JsonArray ?? []);
        else if (consul is not (JsonObject or null) || copy is not (JsonObject or null))
            Note(path, IsSameValue(consul, copy));
        else if (s_maps.Contains(field) || (field == "Failover" && _route == "/v1/config/"))
            CompareMaps(path, consul as JsonObject ?? [], copy as JsonObject ?? []);
        else if (consul is null && path.Length == 0)
            Note(path, IsZero(copy));
        else
            CompareObjects(path, consul as JsonObject ?? [], copy as JsonObject ?? []);
    }

    /// <summary>Fields that only the copy has are those of a newer Consul. A key without a lock has no field for it.</summary>
    private void CompareObjects(string path, JsonObject consul, JsonObject copy)
    {
        foreach ((string field, JsonNode? value) in consul)
        {
            // A map that a later Consul adds has keys of users, which seldom look like the name of a field.
            bool isField = field is [>= 'A' and <= 'Z', ..] && field.All(char.IsAsciiLetterOrDigit);
            if (!ExpectedChanges.Covers(_route, field, consul))
                Compare(Join(path, isField ? field : "*"), field, value, copy[field]);
        }

        Note(Join(path, "Session"), consul.ContainsKey("Session") || IsZero(copy["Session"]));
    }

    private void CompareMaps(string path, JsonObject consul, JsonObject copy)
    {
        string below = Join(path, "*");
        bool hasShapes = path.Length == 0 || path.EndsWith("Services", StringComparison.Ordinal)
            || path.EndsWith("Failover", StringComparison.Ordinal) || path.EndsWith("Subsets", StringComparison.Ordinal);
        foreach (string key in consul.Select(static pair => pair.Key).Union(copy.Select(static pair => pair.Key)))
        {
            if (ExpectedChanges.CoversKey(path, key))
                continue;
            if (consul.ContainsKey(key) != copy.ContainsKey(key))
                Note(below, false);
            else if (hasShapes)
                Compare(below, _route == "/v1/catalog/services" ? "" : "*", consul[key], copy[key]);
            else
                Note(below, JsonNode.DeepEquals(consul[key], copy[key]));
        }
    }

    private void CompareLists(string path, string field, JsonArray consul, JsonArray copy)
    {
        List<JsonNode?> left = Rows(consul), right = Rows(copy);
        if (left.Count != right.Count)
        {
            _fields.Add(path + "[] (length)");
            return;
        }

        for (int at = 0; at < left.Count; at++)
            Compare(path + "[]", "[]", left[at], right[at]);

        List<JsonNode?> Rows(JsonArray all)
        {
            IEnumerable<JsonNode?> rows = all.Where(static row => !ExpectedChanges.CoversRow(row));
            bool isSet = field.Length == 0 ? _route != "/v1/kv/" : s_sets.Contains(field);
            return [.. isSet ? rows.OrderBy(IdentityOf, StringComparer.Ordinal) : rows];
        }
    }

    private void Note(string path, bool isSame)
    {
        if (!isSame)
            _fields.Add(path.Length > 0 ? path : "the body");
    }

    private static string Join(string path, string field) => path.Length > 0 ? $"{path}.{field}" : field;

    private static string IdentityOf(JsonNode? row) =>
        row is JsonObject fields ? string.Join('\0', s_identity.Select(name => IdentityOf(fields[name]))) : row?.ToString() ?? "";

    private static bool IsSameValue(JsonNode? consul, JsonNode? copy) => JsonNode.DeepEquals(consul, copy)
        || (IsZero(consul) && IsZero(copy))
        // The import cuts times to 100 ns.
        || (consul is JsonValue && copy is JsonValue && GoTime.TryParse(consul.ToString(), out DateTimeOffset one)
            && GoTime.TryParse(copy.ToString(), out DateTimeOffset other) && one == other);

    /// <summary>True for what a client cannot tell from a missing field.</summary>
    private static bool IsZero(JsonNode? value) => value switch
    {
        null => true,
        JsonObject fields => fields.All(static pair => IsZero(pair.Value)),
        JsonArray items => items.Count == 0,
        _ => value.ToJsonString() is "\"\"" or "0" or "false" or "\"0s\"" or "\"0001-01-01T00:00:00Z\"",
    };
}
