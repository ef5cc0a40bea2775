using System.Text.Json.Nodes;

namespace Praetor.Api.Manual.Generator;

/// <summary>Walks through JSON Schemas. It follows no reference.</summary>
internal static class SchemaTree
{
    /// <summary>Returns all objects in a schema or a document, the outer ones first, except the maps of properties.</summary>
    public static IEnumerable<JsonObject> AllIn(JsonNode? node) => node switch
    {
        JsonArray items => items.SelectMany(AllIn),
        JsonObject map when map.Parent is JsonObject && map.GetPropertyName() == "properties" => Inside(map),
        JsonObject map => Inside(map).Prepend(map),
        _ => [],
    };

    /// <summary>Returns the properties of the schema of an object; none for any other schema.</summary>
    public static IEnumerable<(string Name, JsonObject Schema)> MembersOf(JsonObject schema) =>
        (schema["properties"]?.AsObject() ?? []).Select(static member => (member.Key, member.Value!.AsObject()));

    /// <summary>Returns the schema of the items of a list or the values of a map, however deep; any other schema as it is.</summary>
    public static JsonObject ItemOf(JsonObject schema) =>
        schema["properties"] is null && (schema["items"] ?? schema["additionalProperties"]) is JsonObject inner ? ItemOf(inner) : schema;

    private static IEnumerable<JsonObject> Inside(JsonObject map) => map.SelectMany(static member => AllIn(member.Value));
}
