using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Praetor.Tests.Support;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Types;

namespace Praetor.Tests.Grpc.Schema;

/// <summary>Envoy's own descriptors, as .ci/envoy-schema installs them. Nothing here uses the product's reading of a schema.</summary>
internal sealed class RealSchema
{
    private static readonly string s_file = Path.Combine(
        Environment.GetEnvironmentVariable("PRAETOR_ENVOY_SCHEMA") is { Length: > 0 } folder ? folder : DefaultFolder(), "envoy.desc");

    private static readonly Lazy<RealSchema> s_installed =
        new(() => new RealSchema(File.ReadAllBytes(s_file)).WithSourcedMetadata());

    private readonly ConcurrentDictionary<IMessage, JsonObject> _options = new(ReferenceEqualityComparer.Instance);

    public RealSchema(byte[] descriptorSet)
    {
        FileDescriptorSet set = FileDescriptorSet.Parser.ParseFrom(descriptorSet);
        foreach (FileDescriptorProto file in set.File)
            Add("." + file.Package, file.MessageType, file.EnumType);

        // Validation rules are extensions of the options. As ordinary fields, they are decoded like anything else.
        foreach (FieldDescriptorProto extension in set.File.Where(file => file.Package == "validate").SelectMany(file => file.Extension))
            Messages[extension.Extendee].Field.Add(extension);
    }

    /// <summary>Skips the test if the schema is not installed.</summary>
    public static RealSchema Installed
    {
        get
        {
            Assert.SkipUnless(File.Exists(s_file), "needs Envoy's schema: .ci/envoy-schema");
            return s_installed.Value;
        }
    }

    /// <summary>By full name with a leading dot, as fields name their types.</summary>
    public Dictionary<string, DescriptorProto> Messages { get; } = [];

    public Dictionary<string, EnumDescriptorProto> Enums { get; } = [];

    public static string TypeOfUrl(string url) => "." + url[(url.LastIndexOf('/') + 1)..];

    /// <summary>Whether a value that equals the default still travels.</summary>
    public static bool HasPresence(FieldDescriptorProto field) =>
        field.Label != Label.Repeated && (field.HasOneofIndex || field.Type == FieldDescriptorProto.Types.Type.Message);

    /// <summary>The field that holds the values, if this is a map.</summary>
    public FieldDescriptorProto? MapValue(FieldDescriptorProto field) =>
        Messages.GetValueOrDefault(field.TypeName) is { Options.MapEntry: true } entry ? entry.Field[1] : null;

    /// <summary>A copy of the options of a field or a oneof. Validation rules are <c>rules</c> and <c>required</c>.</summary>
    public JsonObject Options(IMessage? options)
    {
        if (options is null)
            return [];
        JsonObject shared = _options.GetOrAdd(options, _ =>
            new RealDecoder(this, faults: []).Message("." + options.Descriptor.FullName, options.ToByteString(), "").AsObject());
        lock (shared)
            return shared.DeepClone().AsObject();
    }

    private static string DefaultFolder() => Repository.PathOf(".artifacts/envoy-schema");

    /// <summary>Envoy has these fields since 1.33, and the package is older. Envoy 1.36.4 and 1.40.2 have taken these numbers.</summary>
    private RealSchema WithSourcedMetadata()
    {
        const string Rbac = ".envoy.config.rbac.v3.";
        FieldDescriptorProto Like(string owner, string name, string jsonName, int number)
        {
            FieldDescriptorProto field = Messages[Rbac + owner].Field.Single(static each => each.Name == "metadata").Clone();
            (field.Name, field.JsonName, field.Number) = (name, jsonName, number);
            return field;
        }

        FieldDescriptorProto matcher = Like("Permission", "metadata_matcher", "metadataMatcher", 1);
        matcher.ClearOneofIndex();
        Messages.Add(Rbac + "SourcedMetadata", new() { Name = "SourcedMetadata", Field = { matcher } });
        foreach ((string owner, int number) in new[] { ("Permission", 14), ("Principal", 13) })
        {
            FieldDescriptorProto field = Like(owner, "sourced_metadata", "sourcedMetadata", number);
            field.TypeName = Rbac + "SourcedMetadata";
            Messages[Rbac + owner].Field.Add(field);
        }

        return this;
    }

    private void Add(string scope, IEnumerable<DescriptorProto> messages, IEnumerable<EnumDescriptorProto> enums)
    {
        foreach (EnumDescriptorProto each in enums)
            Enums[$"{scope}.{each.Name}"] = each;
        foreach (DescriptorProto message in messages)
        {
            Messages[$"{scope}.{message.Name}"] = message;
            Add($"{scope}.{message.Name}", message.NestedType, message.EnumType);
        }
    }
}
