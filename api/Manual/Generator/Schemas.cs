using System.Text.Json.Nodes;

namespace Praetor.Api.Manual.Generator;

/// <summary>The schemas of all bodies and answers, with the meaning of each member.</summary>
internal static class Schemas
{
    /// <summary>Returns those of the records and those of schemas.txt, by name.</summary>
    public static JsonObject All()
    {
        var meanings = new Meanings();
        JsonObject all = RecordSchemas.All();
        foreach ((string name, JsonNode? schema) in all)
            meanings.AddTo(schema!.AsObject(), name);
        // Each gets its meanings at once, so that those which take its members take them along.
        foreach ((string name, string type) in DataFile.Pairs("schemas.txt", " = "))
        {
            JsonObject schema = SchemaText.Parse(type, all);
            meanings.AddTo(schema, name);
            all[name] = schema;
        }

        Mistakes.Refuse(meanings.Unused.Select(static key => $"meanings.txt describes {key}, which is no member."));
        return all;
    }
}
