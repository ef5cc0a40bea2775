using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using Praetor.Api.Grpc.Schema;

namespace Praetor.Tests.Grpc.Schema;

/// <summary>Our .proto files against Envoy's.</summary>
public class ProtoFileTests
{
    internal static RealSchema Ours()
    {
        using var bytes = new MemoryStream();
        using (Stream resource = typeof(EnvoySchema).Assembly.GetManifestResourceStream("envoy.desc")!)
            resource.CopyTo(bytes);
        return new RealSchema(bytes.ToArray());
    }

    private static IEnumerable<string> Fields(RealSchema schema) =>
        from message in schema.Messages
        from field in message.Value.Field
        let oneof = field.HasOneofIndex ? message.Value.OneofDecl[field.OneofIndex].Name : ""
        select $"{message.Key} {field.Label} {field.Type}{field.TypeName} {field.Name} {field.JsonName} = {field.Number} {oneof}";

    private static IEnumerable<string> Enums(RealSchema schema) =>
        schema.Enums.Select(each => $"{each.Key} {string.Join(' ', each.Value.Value.Select(value => $"{value.Name}={value.Number}"))}");

    private static void AssertAllAreEnvoys(Func<RealSchema, IEnumerable<string>> facts)
    {
        string[] ours = [.. facts(Ours())];
        Assert.NotEmpty(ours);
        Assert.Empty(ours.Except(facts(RealSchema.Installed)));
    }

    [Fact]
    public void Every_message_has_the_name_of_one_of_Envoy() => AssertAllAreEnvoys(schema => schema.Messages.Keys);

    [Fact]
    public void Every_field_equals_that_of_Envoy_in_name_number_type_label_and_oneof() => AssertAllAreEnvoys(Fields);

    [Fact]
    public void Every_enum_has_all_values_of_Envoy() => AssertAllAreEnvoys(Enums);

    [Fact]
    public void The_keys_of_all_maps_are_strings() => Assert.All(
        Ours().Messages.Values.Where(message => message.Options?.MapEntry == true),
        entry => Assert.Equal(FieldDescriptorProto.Types.Type.String, entry.Field[0].Type));

    /// <summary>Random values break rules and use what is deprecated. No other fault may remain.</summary>
    [Fact]
    public void Every_field_arrives_with_its_value()
    {
        var random = new Random(34);
        foreach (ProtoField field in PlainFields())
        {
            var message = new JsonObject { [random.Next(2) == 0 ? field.Name : field.JsonName] = Content(field, random) };
            Assert.All(
                RealEnvoy.Faults(field.Owner.Name, message, ProtoJson.Encode(field.Owner.Name, message)),
                fault => Assert.Matches(": (breaks|needs one of|deprecated) ", fault));
        }
    }

    [Fact]
    public void A_value_of_another_field_is_taken_or_refused_by_name()
    {
        var random = new Random(35);
        ProtoField[] fields = [.. PlainFields()];
        foreach (ProtoField field in fields)
        {
            var message = new JsonObject { [field.Name] = Content(fields[random.Next(fields.Length)], random) };
            if (Record.Exception(() => ProtoJson.Parse(field.Owner.Name, message.ToJsonString())) is { } error)
                Assert.StartsWith(field.Name, Assert.IsType<FormatException>(error).Message);
        }
    }

    private static IEnumerable<ProtoField> PlainFields() =>
        EnvoySchema.Messages.Where(message => message.Form == JsonForm.Plain).SelectMany(message => message.Fields);

    private static JsonNode Content(ProtoField field, Random random) =>
        field.IsMap ? new JsonObject { ["b"] = Value(field, random), ["a"] = Value(field, random) }
        : field.IsRepeated ? new JsonArray(Value(field, random), Value(field, random))
        : Value(field, random);

    private static JsonNode Value(ProtoField field, Random random) => (field.Kind, field.Message?.Form) switch
    {
        (ProtoKind.Bool, _) => true,
        (ProtoKind.String, _) => $"text {random.Next()}",
        (ProtoKind.Bytes, _) => Convert.ToBase64String(BitConverter.GetBytes(random.Next())),
        (ProtoKind.Int32, _) => random.Next(int.MinValue, int.MaxValue),
        (ProtoKind.UInt32, _) => random.NextInt64(uint.MaxValue),
        (ProtoKind.Int64, _) => random.NextInt64(long.MinValue, long.MaxValue),
        (ProtoKind.UInt64, _) => $"{2 * (ulong)random.NextInt64()}",
        (ProtoKind.Double or ProtoKind.Float, _) => random.NextDouble(),
        (ProtoKind.Enum, _) => field.EnumValues!.Keys.ElementAt(random.Next(field.EnumValues.Count)),
        (_, JsonForm.Wrapper) => Value(field.Message!.Fields[0], random),
        (_, JsonForm.Duration) => $"{random.Next()}.{random.Next(1000)}s",
        (_, JsonForm.Struct) => new JsonObject { ["key"] = random.Next() },
        (_, JsonForm.Any) => ProtoJsonTests.Message("{'@type':'type.googleapis.com/envoy.type.v3.Percent','value':2}"),
        _ => new JsonObject(),
    };
}
