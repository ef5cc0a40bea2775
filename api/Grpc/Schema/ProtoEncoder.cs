using System.Text.Json;
using System.Text.Json.Nodes;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace Praetor.Api.Grpc.Schema;

/// <summary>Checks one message in JSON form and writes its bytes. Errors name the place, never the value: it may be a key.</summary>
internal sealed class ProtoEncoder
{
    private const string TypedStructUrl = "type.googleapis.com/xds.type.v3.TypedStruct";

    private readonly WireWriter _wire = new();
    private readonly JsonObject _root;

    /// <summary>Messages that are open on the wire.</summary>
    private int _depth;

    /// <summary>Whether the innermost Any has a field that our files lack. Null outside an Any.</summary>
    private bool? _anyHasUnknown;

    private ProtoEncoder(JsonObject root) => _root = root;

    public static byte[] Encode(ProtoMessage type, JsonObject message)
    {
        var encoder = new ProtoEncoder(message);
        if (message[ProtoJson.TypeKey] is { } url && EnvoySchema.FindByUrl(JsonScalars.Text(url) ?? "") != type)
            throw new FormatException($"{ProtoJson.TypeKey}: must be type.googleapis.com/{type.Name}");
        encoder.Fields(type, message, typed: true);
        return encoder._wire.ToArray();
    }

    private void Fields(ProtoMessage type, JsonObject message, bool typed)
    {
        var fields = new List<ProtoField>(message.Count);
        foreach ((string name, JsonNode? node) in message)
        {
            if (node is null || (typed && name == ProtoJson.TypeKey))
                continue;
            if (type.Find(name) is not { } field)
            {
                _anyHasUnknown = _anyHasUnknown is null ? throw Error(node, $"unknown field of {type.Name}") : true;
                continue;
            }

            foreach (ProtoField earlier in fields)
            {
                if (earlier == field)
                    throw Error(node, $"is given both as {field.Name} and as {field.JsonName}");
                if (field.Oneof is not null && earlier.Oneof == field.Oneof)
                    throw Error(node, $"cannot be set together with {earlier.JsonName}");
            }

            fields.Add(field);
        }

        fields.Sort(static (a, b) => a.Number - b.Number);
        foreach (ProtoField field in fields)
        {
            JsonNode node = (message[field.JsonName] ?? message[field.Name])!;
            if (field.IsMap)
                Map(field, Object(node));
            else if (field.IsRepeated)
                List(field, Array(node));
            else
                Single(field, field.Number, node, keepDefault: field.Oneof is not null);
        }
    }

    private void Map(ProtoField field, JsonObject map)
    {
        foreach (string key in SortedKeys(map))
        {
            int start = Begin(field.Number, map);
            _wire.String(1, key);
            Single(field, 2, map[key] ?? throw Error(map, $"the entry {key} must not be null"), keepDefault: true);
            End(start);
        }
    }

    private void List(ProtoField field, JsonArray list)
    {
        if (list.Contains(null))
            throw Error(list, "must not contain null");
        if (field.Kind is ProtoKind.Message or ProtoKind.String or ProtoKind.Bytes)
        {
            foreach (JsonNode? item in list)
                Single(field, field.Number, item!, keepDefault: true);
        }
        else if (list.Count > 0)
        {
            int start = _wire.Begin(field.Number);
            foreach (JsonNode? item in list)
                Number(field.Kind, Bits(field, item!));
            _wire.End(start);
        }
    }

    private void Single(ProtoField field, int number, JsonNode node, bool keepDefault)
    {
        switch (field.Kind)
        {
            case ProtoKind.Message:
                int start = Begin(number, node);
                Message(field.Message!, node);
                End(start);
                break;
            case ProtoKind.String:
                string text = JsonScalars.Text(node) ?? throw Error(node, "must be a string");
                if (keepDefault || text.Length > 0)
                    _wire.String(number, text);
                break;
            case ProtoKind.Bytes:
                byte[] bytes = JsonScalars.Bytes(node) ?? throw Error(node, "must be a string in base64");
                if (keepDefault || bytes.Length > 0)
                    _wire.Bytes(number, bytes);
                break;
            default:
                ulong bits = Bits(field, node);
                if (keepDefault || bits != 0)
                    Number(number, field.Kind, bits);
                break;
        }
    }

    private ulong Bits(ProtoField field, JsonNode node) => field.Kind switch
    {
        ProtoKind.Bool => (JsonScalars.Bool(node) ?? throw Error(node, "must be true or false")) ? 1UL : 0UL,
        ProtoKind.Int32 => Integer(node, int.MinValue, int.MaxValue),
        ProtoKind.UInt32 => Integer(node, 0, uint.MaxValue),
        ProtoKind.Int64 => Integer(node, long.MinValue, long.MaxValue),
        ProtoKind.UInt64 => Integer(node, 0, ulong.MaxValue),
        ProtoKind.Double => BitConverter.DoubleToUInt64Bits(Real(node, double.MaxValue)),
        ProtoKind.Float => BitConverter.SingleToUInt32Bits((float)Real(node, float.MaxValue)),
        ProtoKind.Enum when JsonScalars.Text(node) is { } name && field.EnumValues!.TryGetValue(name, out int number) => (ulong)number,
        ProtoKind.Enum => JsonScalars.Integer(node, int.MinValue, int.MaxValue)
            ?? throw Error(node, $"must be one of {string.Join(", ", field.EnumValues!.Keys)}"),
        _ => throw new NotSupportedException($"the type of {field.Owner.Name}.{field.Name} has no encoding"),
    };

    private ulong Integer(JsonNode node, long min, ulong max) =>
        JsonScalars.Integer(node, min, max) ?? throw Error(node, $"must be a whole number from {min} to {max}");

    private double Real(JsonNode node, double max) =>
        JsonScalars.Real(node) is double real && (!double.IsFinite(real) || Math.Abs(real) <= max)
            ? real
            : throw Error(node, "must be a number within the range of its type");

    private void Number(int number, ProtoKind kind, ulong bits)
    {
        _wire.Tag(number, kind == ProtoKind.Double ? WireType.Fixed64 : kind == ProtoKind.Float ? WireType.Fixed32 : WireType.Varint);
        Number(kind, bits);
    }

    private void Number(ProtoKind kind, ulong bits)
    {
        if (kind == ProtoKind.Double)
            _wire.Fixed64(bits);
        else if (kind == ProtoKind.Float)
            _wire.Fixed32((uint)bits);
        else
            _wire.Varint(bits);
    }

    private void Message(ProtoMessage type, JsonNode node)
    {
        switch (type.Form)
        {
            case JsonForm.Plain:
                Fields(type, Object(node), typed: false);
                break;
            case JsonForm.Wrapper:
                Single(type.Fields[0], 1, node, keepDefault: false);
                break;
            case JsonForm.Duration:
                (long seconds, int nanos) = JsonScalars.Duration(node) ?? throw Error(node, "must be a duration in seconds, as \"1.5s\"");
                if (seconds != 0)
                    Number(1, ProtoKind.Int64, (ulong)seconds);
                if (nanos != 0)
                    Number(2, ProtoKind.Int32, (ulong)nanos);
                break;
            case JsonForm.Struct:
                Struct(Object(node), without: null);
                break;
            case JsonForm.List:
                Values(Array(node));
                break;
            case JsonForm.Value:
                Value(node);
                break;
            case JsonForm.Any:
                Any(Object(node));
                break;
        }
    }

    private void Any(JsonObject any)
    {
        if (any.Count == 0)
            return;
        if (JsonScalars.Text(any[ProtoJson.TypeKey]) is not { } url || !url.Contains('/', StringComparison.Ordinal) || url.EndsWith('/'))
            throw Error(any, "needs a \"@type\" of the form type.googleapis.com/NAME");

        int before = _wire.Length;
        if (EnvoySchema.FindByUrl(url) is { } type && TryKnown(url, type, any))
            return;

        // Envoy has the schema that we lack, and makes the message from the Struct itself.
        _wire.Length = before;
        _wire.String(1, TypedStructUrl);
        int typedStruct = Begin(2, any);
        _wire.String(1, url);
        int value = Begin(2, any);
        Struct(any, without: ProtoJson.TypeKey);
        End(value);
        End(typedStruct);
    }

    private bool TryKnown(string url, ProtoMessage type, JsonObject any)
    {
        bool? outer = _anyHasUnknown;
        _anyHasUnknown = false;
        _wire.String(1, url);
        int before = _wire.Length;
        int start = Begin(2, any);
        if (type.Form == JsonForm.Plain)
            Fields(type, any, typed: true);
        else if (any.Count == 2 && any["value"] is { } value)
            Message(type, value);
        else
            throw Error(any, $"must have just \"@type\" and \"value\" for {type.Name}");
        End(start);
        if (_wire.Length == start)
            _wire.Length = before;

        bool whole = _anyHasUnknown == false;
        _anyHasUnknown = outer;
        return whole;
    }

    private void Struct(JsonObject members, string? without)
    {
        foreach (string key in SortedKeys(members))
        {
            if (key == without)
                continue;
            int entry = Begin(1, members);
            _wire.String(1, key);
            int value = Begin(2, members);
            Value(members[key]);
            End(value);
            End(entry);
        }
    }

    private void Values(JsonArray items)
    {
        foreach (JsonNode? item in items)
        {
            int start = Begin(1, items);
            Value(item);
            End(start);
        }
    }

    private void Value(JsonNode? node)
    {
        switch (node)
        {
            case null:
                Number(1, ProtoKind.Enum, 0);
                break;
            case JsonObject members:
                int nested = Begin(5, node);
                Struct(members, without: null);
                End(nested);
                break;
            case JsonArray items:
                int list = Begin(6, node);
                Values(items);
                End(list);
                break;
            case JsonValue when JsonScalars.Bool(node) is bool flag:
                Number(4, ProtoKind.Bool, flag ? 1UL : 0UL);
                break;
            case JsonValue when node.GetValueKind() == JsonValueKind.Number:
                Number(2, ProtoKind.Double, BitConverter.DoubleToUInt64Bits(Real(node, double.MaxValue)));
                break;
            default:
                _wire.String(3, JsonScalars.Text(node) ?? throw Error(node, "must be a plain value of JSON"));
                break;
        }
    }

    private int Begin(int number, JsonNode node) =>
        ++_depth <= ProtoJson.MaxDepth ? _wire.Begin(number) : throw Error(node, "is nested too deeply");

    private void End(int start)
    {
        _depth--;
        _wire.End(start);
    }

    private static List<string> SortedKeys(JsonObject members)
    {
        List<string> keys = [.. ((IDictionary<string, JsonNode?>)members).Keys];
        keys.Sort(StringComparer.Ordinal);
        return keys;
    }

    private JsonObject Object(JsonNode node) => node as JsonObject ?? throw Error(node, "must be an object");

    private JsonArray Array(JsonNode node) => node as JsonArray ?? throw Error(node, "must be a list");

    private FormatException Error(JsonNode node, string problem) =>
        new($"{node.GetPath()[_root.GetPath().Length..].TrimStart('.')}: {problem}");
}
