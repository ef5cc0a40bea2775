using System.Text.Json.Nodes;
using Praetor.Api.Config.Schema;

namespace Praetor.Api.Manual.Generator;

/// <summary>Writes the fields of a schema as tables on one page: first its own, and then those of each block in it.</summary>
internal sealed class FieldTables(Markdown page)
{
    /// <summary>The path at which each block is explained, by its fields. A block that comes again links there.</summary>
    private readonly Dictionary<string, string> _explained = [];

    /// <summary>Adds the tables.</summary>
    /// <param name="schema">The schema of an object.</param>
    /// <param name="inFiles">Its keys in an agent's configuration; null if it has no names of its own there.</param>
    /// <param name="path">The names of the blocks around it, each with a dot behind it.</param>
    public void Add(JsonObject schema, ConfigBlock? inFiles, string path = "")
    {
        List<string> rows = [];
        List<(string Name, JsonObject Schema)> newBlocks = [];
        // Answers have some fields before the kind and the name, with which a reader begins.
        var ordered = SchemaTree.MembersOf(schema).OrderBy(static each => each.Name is not ("Kind" or "Name"));
        foreach ((string name, JsonObject field) in ordered)
        {
            JsonObject item = SchemaTree.ItemOf(field);
            if (item["properties"] is { } fields && _explained.TryAdd(fields.ToJsonString(), path + name))
                newBlocks.Add((name, item));
            string key = inFiles is null ? "" : $"{Quoted(KeyOf(name, inFiles)?.Name)} | ";
            string meaning = $"{field["description"]}".Replace("|", @"\|", StringComparison.Ordinal);
            rows.Add($"`{name}` | {key}{TypeOf(field)} | {field[SchemaText.Default]} | {meaning}");
        }

        page.Table($"field | {(inFiles is null ? "" : "in a file | ")}type | default | meaning", rows);
        foreach ((string name, JsonObject block) in newBlocks)
        {
            page.Block($"### {path}{name}");
            Add(block, inFiles is null ? null : KeyOf(name, inFiles)?.Block, $"{path}{name}.");
        }
    }

    private static string Quoted(string? name) => name is null ? "" : $"`{name}`";

    /// <summary>Returns the key for a field, which differs in case and underscores; null if files cannot set the field.</summary>
    private static ConfigField? KeyOf(string name, ConfigBlock inFiles) => inFiles.Fields.FirstOrDefault(key =>
        key.Name.Replace("_", "", StringComparison.Ordinal).Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the type as users write it.</summary>
    private string TypeOf(JsonObject schema, string plural = "") => SchemaText.Texts(schema["type"]).FirstOrDefault() switch
    {
        _ when (string?)schema["$ref"] is { } target => FieldPages.LinkTo(target[SchemaText.Prefix.Length..]),
        _ when schema["anyOf"] is JsonArray valueOrNull => TypeOf(valueOrNull[0]!.AsObject(), plural),
        _ when schema.ContainsKey(SchemaText.Unit) || (string?)schema["format"] == SchemaText.DurationFormat => $"duration{plural}",
        _ when schema["enum"] is { } values => string.Join(", ", SchemaText.Texts(values).Select(Quoted)),
        _ when schema["properties"] is { } fields => $"[block{plural}](#{AnchorOf(_explained[fields.ToJsonString()])})",
        "string" => ((string?)schema["format"] == "date-time" ? "time" : "text") + plural,
        "array" => $"list{plural} of {TypeOf(schema["items"]!.AsObject(), "s")}",
        "object" when schema["additionalProperties"] is JsonObject { Count: > 0 } values => $"map{plural} of {TypeOf(values, "s")}",
        "object" => $"map{plural}",
        "number" when (string?)schema["format"] == "decimal" => $"integer{plural}",
        null => "any value",
        var other => other + plural,
    };

    /// <summary>Returns the anchor that a heading gets in Markdown.</summary>
    public static string AnchorOf(string heading) => heading.Replace(".", "", StringComparison.Ordinal).ToLowerInvariant();
}
