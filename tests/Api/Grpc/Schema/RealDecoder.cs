using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Types;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace Praetor.Tests.Grpc.Schema;

/// <summary>Turns bytes into protobuf's JSON form by Envoy's schema, with Google's reader.</summary>
internal sealed class RealDecoder(RealSchema schema, List<string> faults)
{
    /// <summary>The well-known types that have a JSON form of their own, besides Any.</summary>
    public static readonly Dictionary<string, MessageDescriptor> WellKnown =
        new[] { WrappersReflection.Descriptor, StructReflection.Descriptor, DurationReflection.Descriptor }
            .SelectMany(file => file.MessageTypes).ToDictionary(type => "." + type.FullName);

    /// <summary>The paths at which a TypedStruct was found.</summary>
    public List<string> TypedStructs { get; } = [];

    public JsonNode Message(string type, ByteString bytes, string path)
    {
        if (WellKnown.TryGetValue(type, out MessageDescriptor? known))
            return JsonNode.Parse(JsonFormatter.Default.Format(known.Parser.ParseFrom(bytes)))!;
        if (type == RealJson.AnyType)
            return Unpacked(Any.Parser.ParseFrom(bytes), path);

        var message = new JsonObject();
        using CodedInputStream input = bytes.CreateCodedInput();
        while (input.ReadTag() is not 0 and uint tag)
        {
            int number = WireFormat.GetTagFieldNumber(tag);
            WireType wire = WireFormat.GetTagWireType(tag);
            FieldDescriptorProto? field = schema.Messages[type].Field.FirstOrDefault(each => each.Number == number);
            if (field is not null && wire == WireTypeOf(field))
            {
                Put(message, field, Value(field, input, $"{path}.{field.JsonName}"));
            }
            else if (field?.Label == Label.Repeated && wire == WireType.LengthDelimited)
            {
                using CodedInputStream packed = input.ReadBytes().CreateCodedInput();
                while (!packed.IsAtEnd)
                    Put(message, field, Value(field, packed, path));
            }
            else
            {
                faults.Add($"{path}: unknown field {number} of wire type {wire}");
                input.SkipLastField();
            }
        }

        return message;
    }

    private void Put(JsonObject message, FieldDescriptorProto field, JsonNode value)
    {
        if (schema.MapValue(field) is not null)
            (message[field.JsonName] ??= new JsonObject())[(string)value["key"]!] = value["value"]?.DeepClone();
        else if (field.Label == Label.Repeated)
            (message[field.JsonName] ??= new JsonArray()).AsArray().Add(value);
        else
            message[field.JsonName] = value;
    }

    private JsonObject Unpacked(Any any, string path)
    {
        if (any.TypeUrl.Length == 0)
            return [];
        string type = RealSchema.TypeOfUrl(any.TypeUrl);
        if (type == RealJson.TypedStructType)
            TypedStructs.Add(path);

        // A type that Envoy lacks is reported when the result is read.
        JsonNode content = schema.Messages.ContainsKey(type) ? Message(type, any.Value, path) : new JsonObject();
        JsonObject unpacked = RealJson.HasOwnForm(type) ? new JsonObject { ["value"] = content } : content.AsObject();
        unpacked["@type"] = any.TypeUrl;
        return unpacked;
    }

    private JsonNode Value(FieldDescriptorProto field, CodedInputStream input, string path) => field.Type switch
    {
        Kind.Message => Message(field.TypeName, input.ReadBytes(), path),
        Kind.String => input.ReadString(),
        Kind.Bytes => input.ReadBytes().ToBase64(),
        Kind.Bool => input.ReadBool(),
        Kind.Enum => input.ReadEnum(),
        Kind.Int32 => input.ReadInt32(),
        Kind.Int64 => input.ReadInt64(),
        Kind.Uint32 => input.ReadUInt32(),
        Kind.Uint64 => input.ReadUInt64(),
        Kind.Double => input.ReadDouble().ToString(CultureInfo.InvariantCulture),
        Kind.Float => input.ReadFloat().ToString(CultureInfo.InvariantCulture),
        _ => throw new NotSupportedException($"{path}: the checker cannot read {field.Type}"),
    };

    private static WireType WireTypeOf(FieldDescriptorProto field) => field.Type switch
    {
        Kind.Message or Kind.String or Kind.Bytes => WireType.LengthDelimited,
        Kind.Double => WireType.Fixed64,
        Kind.Float => WireType.Fixed32,
        _ => WireType.Varint,
    };
}
