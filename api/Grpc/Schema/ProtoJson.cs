using System.Text.Json;
using System.Text.Json.Nodes;

namespace Praetor.Api.Grpc.Schema;

/// <summary>Envoy's messages in protobuf's JSON form. What is wrong is a <see cref="FormatException"/> that begins with its path.</summary>
internal static class ProtoJson
{
    public const string TypeKey = "@type";

    /// <summary>Protobuf's parsers refuse messages that are nested more deeply.</summary>
    public const int MaxDepth = 100;

    /// <summary>The bytes of a message. They do not depend on the order of its members.</summary>
    public static byte[] Encode(string typeName, JsonObject message) => ProtoEncoder.Encode(TypeNamed(typeName), message);

    /// <summary>
    /// Checks a user's text. The result has names in lowerCamelCase, enums by name, no null and no <c>@type</c> at its top.
    /// What our files lack inside an Any stays as it was written.
    /// </summary>
    public static JsonObject Parse(string typeName, string json) =>
        Checked(typeName, Read(json) as JsonObject ?? throw new FormatException("must be a JSON object"));

    /// <summary>The same for a message that has been read already.</summary>
    public static JsonObject Checked(string typeName, JsonObject message)
    {
        ProtoMessage type = TypeNamed(typeName);
        ProtoEncoder.Encode(type, message);
        message.Remove(TypeKey);
        return Normal(type, message);
    }

    /// <summary>The field of each step of a path, in either spelling. A path cannot lead into a list, a map or a well-known type.</summary>
    public static IReadOnlyList<ProtoField> FieldsAt(string typeName, IEnumerable<string> path, int mostListed = int.MaxValue)
    {
        ProtoMessage? type = TypeNamed(typeName);
        var fields = new List<ProtoField>();
        string walked = "";
        foreach (string name in path)
        {
            if (type is null)
                throw new FormatException($"{walked}: can only be set as a whole");
            walked += "/" + name;
            ProtoField field = type.Find(name) ?? throw new FormatException($"{walked}: unknown field of {type.Name}, which has "
                + string.Join(", ", type.Fields.Take(mostListed).Select(static each => each.Name))
                + (type.Fields.Count > mostListed ? " and more, which Debug lists" : ""));
            fields.Add(field);
            type = field is { IsRepeated: false, IsMap: false, Message.Form: JsonForm.Plain } ? field.Message : null;
        }

        return fields;
    }

    private static ProtoMessage TypeNamed(string typeName) =>
        EnvoySchema.Find(typeName) ?? throw new ArgumentException($"our schema lacks {typeName}", nameof(typeName));

    /// <summary>Reads a user's text as any JSON. No error quotes it.</summary>
    public static JsonNode? Read(string json, int maxDepth = MaxDepth)
    {
        try
        {
            var node = JsonNode.Parse(json, documentOptions: new() { AllowDuplicateProperties = false, MaxDepth = maxDepth });
            // Strings are unescaped only when they are used.
            node?.ToJsonString();
            return node;
        }
        catch (JsonException error)
        {
            // The reader's own message may quote the text, and with it a key.
            throw new FormatException(error.LineNumber is long line
                ? $"invalid or too deeply nested JSON at line {line + 1}, byte {error.BytePositionInLine + 1}"
                : "an object has the same key twice");
        }
        catch (Exception error) when (error is InvalidOperationException or ArgumentException)
        {
            throw new FormatException("a string is not valid Unicode");
        }
    }

    private static JsonObject Normal(ProtoMessage type, JsonObject message)
    {
        var normal = new JsonObject();
        foreach ((string name, JsonNode? node) in message)
        {
            if (node is null)
                continue;
            if (type.Find(name) is not { } field)
                normal[name] = node.DeepClone();
            else if (field.IsRepeated)
                normal[field.JsonName] = new JsonArray([.. node.AsArray().Select(item => Normal(field, item!))]);
            else
                normal[field.JsonName] = field.IsMap ? NormalMap(field, node.AsObject()) : Normal(field, node);
        }

        return normal;
    }

    private static JsonObject NormalMap(ProtoField field, JsonObject map)
    {
        var normal = new JsonObject();
        foreach ((string key, JsonNode? value) in map)
            normal[key] = Normal(field, value!);
        return normal;
    }

    private static JsonNode Normal(ProtoField field, JsonNode node)
    {
        if (field.EnumValues is { } values && JsonScalars.Integer(node, int.MinValue, int.MaxValue) is ulong given)
        {
            foreach ((string name, int number) in values)
            {
                if (number == (int)given)
                    return name;
            }
        }

        ProtoMessage? type = field.Message;
        if (type?.Form == JsonForm.Any)
            type = EnvoySchema.FindByUrl(JsonScalars.Text(node[TypeKey]) ?? "");
        return type?.Form == JsonForm.Plain ? Normal(type, node.AsObject()) : node.DeepClone();
    }
}
