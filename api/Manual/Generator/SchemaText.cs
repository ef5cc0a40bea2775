using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Praetor.Api.Manual.Generator;

/// <summary>Translates a type in the notation of schemas.txt to JSON Schema.</summary>
internal sealed class SchemaText(string text, JsonObject named)
{
    public const string Prefix = "#/components/schemas/";
    public const string DurationFormat = "go-duration";

    /// <summary>The keyword for the unit of a number. Only durations have it.</summary>
    public const string Unit = "x-unit";

    /// <summary>The keyword for what is in force without a field, as Markdown.</summary>
    public const string Default = "x-default";

    private readonly Queue<string> _words = new(Regex.Matches(text, """\.\.\.|"[^"]*"|\w+|\S""").Select(static word => word.Value));

    /// <summary>Returns the schema of a type. It can use the members of those that are named so far.</summary>
    public static JsonObject Parse(string text, JsonObject named)
    {
        var parser = new SchemaText(text, named);
        JsonObject schema = parser.Alternatives();
        return parser._words.Count == 0 ? schema : throw parser.Malformed();
    }

    public static JsonObject Of(string type, string? format = null) =>
        format is null ? new() { ["type"] = type } : new() { ["type"] = type, ["format"] = format };

    /// <summary>Returns the schema of 64 bits without a sign. Kiota would take 32 bits for the format <c>uint64</c>.</summary>
    public static JsonObject Unsigned() => Of("number", "decimal");

    public static JsonArray ListOf(IEnumerable<string> texts) => [.. texts.Select(static each => (JsonNode)each)];

    /// <summary>Returns the texts of a keyword that has one or a list of them.</summary>
    public static string[] Texts(JsonNode? node) =>
        node is JsonArray list ? [.. list.Select(static each => (string)each!)] : node is null ? [] : [(string)node!];

    public static JsonObject OrNull(JsonObject schema)
    {
        if (schema["type"] is null || schema["enum"] is not null)
            return new() { ["anyOf"] = new JsonArray(schema, Of("null")) };
        schema["type"] = ListOf([.. Texts(schema["type"]), "null"]);
        return schema;
    }

    /// <summary>Changes a schema so that no member is required.</summary>
    public static JsonObject Optional(JsonObject schema)
    {
        foreach (JsonObject each in SchemaTree.AllIn(schema).ToArray())
            each.Remove("required");
        return schema;
    }

    /// <summary>Changes the schema of an answer to that of a request, in which a duration is a text.</summary>
    public static JsonObject Loosen(JsonObject schema)
    {
        foreach (JsonObject duration in SchemaTree.AllIn(schema).Where(static each => each.ContainsKey(Unit)).ToArray())
        {
            duration.Remove(Unit);
            (duration["type"], duration["format"]) = ("string", DurationFormat);
        }

        return Optional(schema);
    }

    private JsonObject Alternatives()
    {
        List<JsonObject> all = [Term()];
        while (Take("|"))
            all.Add(Term());
        if (all is [var only])
            return only;
        if (all.TrueForAll(static each => each["enum"] is not null))
            return new() { ["type"] = "string", ["enum"] = ListOf(all.SelectMany(static each => Texts(each["enum"]))) };
        return all is [var first, var last] && Texts(last["type"]) is ["null"]
            ? OrNull(first)
            : new() { ["anyOf"] = new JsonArray([.. all]) };
    }

    private JsonObject Term()
    {
        JsonObject schema = Atom();
        while (true)
        {
            if (Take("["))
                schema = Before("]", new() { ["type"] = "array", ["items"] = schema });
            else if (Take("{"))
                schema = Before("}", new() { ["type"] = "object", ["additionalProperties"] = schema });
            else
                return schema;
        }
    }

    private JsonObject Atom() => (_words.TryDequeue(out string? next) ? next : "") switch
    {
        "(" => Before(")", Alternatives()),
        "{" => Before("}", Members()),
        "~" => Loosen(Resolved(Atom())),
        ("string" or "number" or "null") and var type => Of(type),
        "int" => Of("integer", "int64"),
        "uint" => Unsigned(),
        "bool" => Of("boolean"),
        "time" => Of("string", "date-time"),
        "duration" => Of("string", DurationFormat),
        "bytes" => new() { ["type"] = "string", ["contentEncoding"] = "base64" },
        "object" => new() { ["type"] = "object", ["additionalProperties"] = new JsonObject() },
        "any" => [],
        ['"', .. var literal, '"'] => new() { ["type"] = "string", ["enum"] = ListOf([literal]) },
        [>= 'A' and <= 'Z', ..] name => new() { ["$ref"] = Prefix + name },
        _ => throw Malformed(),
    };

    private JsonObject Members()
    {
        JsonObject members = [], schema = new() { ["type"] = "object", ["properties"] = members };
        List<string> required = [];
        do
        {
            if (Take("..."))
            {
                JsonObject other = Resolved(Atom());
                foreach ((string name, JsonNode? member) in other["properties"]!.AsObject())
                    Set(name, member, Texts(other["required"]).Contains(name));
            }
            else if (Take("-"))
            {
                foreach ((string name, _) in Names())
                    Set(members.ContainsKey(name) ? name : throw Malformed(), null, isRequired: false);
            }
            else if (Take("*"))
            {
                schema["additionalProperties"] = Take(":") ? Alternatives() : throw Malformed();
            }
            else
            {
                List<(string Name, bool IsRequired)> names = Names();
                JsonObject type = Take(":") ? Alternatives() : Of("string");
                names.ForEach(each => Set(each.Name, type, each.IsRequired));
            }
        }
        while (Take(","));
        if (required.Count > 0)
            schema["required"] = ListOf(required);
        return schema;

        void Set(string name, JsonNode? type, bool isRequired)
        {
            required.Remove(name);
            if (isRequired)
                required.Add(name);
            if (type is null)
            {
                members.Remove(name);
                return;
            }

            JsonNode member = type.DeepClone();
            // A member that only gets another type keeps its meaning.
            if (member["description"] is null && (string?)members[name]?["description"] is { } meaning)
                member["description"] = meaning;
            members[name] = member;
        }
    }

    private List<(string Name, bool IsRequired)> Names()
    {
        List<(string, bool)> names = [];
        while (_words.TryPeek(out string? next) && char.IsAsciiLetter(next[0]))
            names.Add((_words.Dequeue(), !Take("?")));
        return names;
    }

    private JsonObject Resolved(JsonObject schema) =>
        (string?)schema["$ref"] is { } target ? named[target[Prefix.Length..]]?.DeepClone().AsObject() ?? throw Malformed() : schema;

    private JsonObject Before(string end, JsonObject schema) => Take(end) ? schema : throw Malformed();

    private bool Take(string word) => _words.TryPeek(out string? next) && next == word && _words.TryDequeue(out _);

    private FormatException Malformed() => new($"A mistake or an unknown name before \"{string.Join(' ', _words.Take(5))}\" in: {text}");
}
