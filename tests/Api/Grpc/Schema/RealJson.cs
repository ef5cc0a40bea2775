using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Types;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Praetor.Tests.Grpc.Schema;

/// <summary>
/// Reads JSON by Envoy's schema, and finds its faults. The result is the same for all spellings of a message:
/// no defaults, enums as numbers, numbers as strings, and each TypedStruct replaced by the message that it stands for.
/// </summary>
internal sealed class RealJson(RealSchema schema, IReadOnlyDictionary<string, string> excused, List<string> faults)
{
    public const string AnyType = ".google.protobuf.Any";
    public const string TypedStructType = ".xds.type.v3.TypedStruct";

    private readonly RealRules _rules = new(schema, faults);

    public static bool HasOwnForm(string type) => type == AnyType || RealDecoder.WellKnown.ContainsKey(type);

    public JsonNode Message(string type, JsonNode node, string path)
    {
        if (type == AnyType)
            return Any(node.AsObject(), path);
        if (!RealDecoder.WellKnown.TryGetValue(type, out MessageDescriptor? known))
            return Fields(type, node.AsObject(), path);
        return known.File.Name.EndsWith("wrappers.proto", StringComparison.Ordinal)
            ? Value(known.ToProto().Field[0], node, path)
            : JsonNode.Parse(JsonFormatter.Default.Format(JsonParser.Default.Parse(node.ToJsonString(), known)))!;
    }

    private JsonObject Fields(string type, JsonObject given, string path)
    {
        DescriptorProto descriptor = schema.Messages[type];
        var message = new JsonObject();
        foreach ((string name, JsonNode? node) in given.Where(member => member.Value is not null && member.Key != "@type"))
        {
            if (descriptor.Field.FirstOrDefault(each => each.Name == name || each.JsonName == name) is not { } field)
            {
                faults.Add($"{path}.{name}: unknown field");
                continue;
            }

            JsonNode value = Field(field, node!, $"{path}.{field.JsonName}");
            if (!RealSchema.HasPresence(field) && JsonNode.DeepEquals(value, Default(field)))
                continue;
            message[field.JsonName] = value;
            if (field.Options?.Deprecated == true)
                Deprecated($"{type}.{field.Name}", $"{path}.{field.JsonName}");
        }

        // Of a oneof, only the member that is set has to keep its rules.
        foreach (FieldDescriptorProto field in descriptor.Field.Where(each => !each.HasOneofIndex || message.ContainsKey(each.JsonName)))
        {
            if (field.Options is not null && schema.Options(field.Options)["rules"] is JsonObject rules)
                _rules.Check(field, rules, message[field.JsonName] ?? Default(field), $"{path}.{field.JsonName}");
        }

        foreach ((int index, OneofDescriptorProto oneof) in descriptor.OneofDecl.Index())
        {
            int set = descriptor.Field.Count(each => each.HasOneofIndex && each.OneofIndex == index && message.ContainsKey(each.JsonName));
            if (set > 1)
                faults.Add($"{path}: sets several of {oneof.Name}");
            if (set == 0 && (bool?)schema.Options(oneof.Options)["required"] == true)
                faults.Add($"{path}: needs one of {oneof.Name}");
        }

        return message;
    }

    private JsonNode? Default(FieldDescriptorProto field) => field switch
    {
        { Label: Label.Repeated } => schema.MapValue(field) is null ? new JsonArray() : new JsonObject(),
        _ when RealSchema.HasPresence(field) => null,
        { Type: Kind.String or Kind.Bytes } => "",
        { Type: Kind.Bool } => false,
        _ => "0",
    };

    private JsonNode Field(FieldDescriptorProto field, JsonNode node, string path)
    {
        if (schema.MapValue(field) is { } values)
        {
            return new JsonObject(node.AsObject().Select(entry =>
                KeyValuePair.Create(entry.Key, (JsonNode?)Value(values, entry.Value!, $"{path}.{entry.Key}"))));
        }

        return field.Label == Label.Repeated
            ? new JsonArray([.. node.AsArray().Select((item, index) => Value(field, item!, $"{path}[{index}]"))])
            : Value(field, node, path);
    }

    private JsonNode Value(FieldDescriptorProto field, JsonNode node, string path)
    {
        CultureInfo invariant = CultureInfo.InvariantCulture;
        try
        {
            return field.Type switch
            {
                Kind.Message => Message(field.TypeName, node, path),
                Kind.String => (string)node!,
                Kind.Bytes => ((string)node!).Replace('-', '+').Replace('_', '/').TrimEnd('='),
                Kind.Bool => (bool)node,
                Kind.Enum => Enum(field.TypeName, node.ToString(), path),
                Kind.Double => double.Parse(node.ToString(), invariant).ToString(invariant),
                Kind.Float => float.Parse(node.ToString(), invariant).ToString(invariant),
                _ => Int128.Parse(node.ToString(), NumberStyles.Float, invariant).ToString(invariant),
            };
        }
        catch (Exception error) when (error is FormatException or OverflowException or InvalidOperationException or IOException)
        {
            // Only the content of a TypedStruct gets here: the encoder has checked everything else.
            throw new InvalidDataException($"{path}: is no {field.Type}{field.TypeName}", error);
        }
    }

    private string Enum(string type, string given, string path)
    {
        EnumValueDescriptorProto? value = schema.Enums[type].Value.FirstOrDefault(each => each.Name == given || $"{each.Number}" == given);
        if (value is { Options.Deprecated: true, Number: not 0 })
            Deprecated($"{type}.{value.Name}", path);
        return $"{value?.Number ?? int.Parse(given, CultureInfo.InvariantCulture)}";
    }

    private JsonObject Any(JsonObject any, string path)
    {
        if (any.Count == 0)
            return [];
        string url = (string)any["@type"]!;
        if (RealSchema.TypeOfUrl(url) == TypedStructType)
            (url, any) = ((string)(any["typeUrl"] ?? any["type_url"])!, any["value"]?.AsObject() ?? []);

        string type = RealSchema.TypeOfUrl(url);
        JsonObject message = [];
        if (!schema.Messages.ContainsKey(type))
            faults.Add($"{path}: unknown type {url}");
        else
            message = HasOwnForm(type) ? new JsonObject { ["value"] = Message(type, any["value"]!, path) } : Fields(type, any, path);
        message["@type"] = url;
        return message;
    }

    private void Deprecated(string name, string path)
    {
        if (!excused.ContainsKey(name[1..]))
            faults.Add($"{path}: deprecated ({name[1..]})");
    }
}
