using Google.Protobuf;

namespace Praetor.Api.Grpc.Schema;

/// <summary>The messages of our .proto files and protobuf's well-known types, loaded at the first question.</summary>
internal sealed class EnvoySchema
{
    // Numbers of fields in descriptor.proto.
    private const int SetFiles = 1, Name = 1;
    private const int FilePackage = 2, FileMessages = 4, FileEnums = 5;
    private const int MessageFields = 2, MessageMessages = 3, MessageEnums = 4, MessageOptions = 7, MessageOneofs = 8, OptionMapEntry = 7;
    private const int FieldNumber = 3, FieldLabel = 4, FieldKind = 5, FieldType = 6, FieldOneof = 9, FieldJsonName = 10, Repeated = 3;
    private const int EnumValues = 2, ValueNumber = 2;

    private static readonly Lazy<EnvoySchema> s_loaded = new(static () => new EnvoySchema());

    private readonly Dictionary<string, ProtoMessage> _messages = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<string, int>> _enums = new(StringComparer.Ordinal);

    private EnvoySchema()
    {
        using Stream stream = typeof(EnvoySchema).Assembly.GetManifestResourceStream("envoy.desc")!;
        using var input = new CodedInputStream(stream);
        var declared = new Dictionary<string, DescriptorNode>(StringComparer.Ordinal);
        foreach (DescriptorNode file in new DescriptorNode(input).Children(SetFiles))
            Declare(file.Text(FilePackage), file.Children(FileMessages), file.Children(FileEnums), declared);
        DeclareWellKnown();

        // Messages refer to each other in circles, so fields come when all of them exist.
        foreach ((string name, DescriptorNode node) in declared)
        {
            if (_messages.TryGetValue(name, out ProtoMessage? message))
                AddFields(message, node, declared);
        }
    }

    public static IEnumerable<ProtoMessage> Messages => s_loaded.Value._messages.Values;

    public static ProtoMessage? Find(string typeName) => s_loaded.Value._messages.GetValueOrDefault(typeName);

    /// <summary>The type that the <c>@type</c> of an Any names, if we have it.</summary>
    public static ProtoMessage? FindByUrl(string typeUrl) => Find(typeUrl[(typeUrl.LastIndexOf('/') + 1)..]);

    private void Declare(string scope, List<DescriptorNode> messages, List<DescriptorNode> enums, Dictionary<string, DescriptorNode> all)
    {
        foreach (DescriptorNode node in enums)
        {
            Dictionary<string, int> values = _enums[$"{scope}.{node.Text(Name)}"] = new(StringComparer.Ordinal);
            foreach (DescriptorNode value in node.Children(EnumValues))
                values[value.Text(Name)] = value.Number(ValueNumber) ?? 0;
        }

        foreach (DescriptorNode node in messages)
        {
            string name = $"{scope}.{node.Text(Name)}";
            all[name] = node;
            if (!IsMapEntry(node))
                _messages[name] = new ProtoMessage(name);
            Declare(name, node.Children(MessageMessages), node.Children(MessageEnums), all);
        }
    }

    private static bool IsMapEntry(DescriptorNode message) =>
        message.Children(MessageOptions).Exists(static options => options.Number(OptionMapEntry) == 1);

    private void AddFields(ProtoMessage message, DescriptorNode node, Dictionary<string, DescriptorNode> declared)
    {
        List<DescriptorNode> oneofs = node.Children(MessageOneofs);
        foreach (DescriptorNode field in node.Children(MessageFields))
        {
            bool isMap = declared.TryGetValue(TypeOf(field), out DescriptorNode? entry) && IsMapEntry(entry);
            DescriptorNode value = isMap ? entry!.Children(MessageFields)[1] : field;
            var kind = (ProtoKind)value.Number(FieldKind)!;
            message.Add(new ProtoField
            {
                Owner = message,
                Name = field.Text(Name),
                JsonName = field.Text(FieldJsonName),
                Number = (int)field.Number(FieldNumber)!,
                Kind = kind,
                Message = kind == ProtoKind.Message ? _messages[TypeOf(value)] : null,
                EnumValues = kind == ProtoKind.Enum ? _enums[TypeOf(value)] : null,
                IsRepeated = !isMap && field.Number(FieldLabel) == Repeated,
                IsMap = isMap,
                Oneof = field.Number(FieldOneof) is int index ? oneofs[index].Text(Name) : null,
            });
        }
    }

    private static string TypeOf(DescriptorNode field) => field.Text(FieldType).TrimStart('.');

    private void DeclareWellKnown()
    {
        Add("Any", JsonForm.Any);
        Add("Duration", JsonForm.Duration);
        Add("Empty", JsonForm.Plain);
        Add("Struct", JsonForm.Struct);
        Add("Value", JsonForm.Value);
        Add("ListValue", JsonForm.List);
        AddWrapper("BoolValue", ProtoKind.Bool);
        AddWrapper("BytesValue", ProtoKind.Bytes);
        AddWrapper("DoubleValue", ProtoKind.Double);
        AddWrapper("FloatValue", ProtoKind.Float);
        AddWrapper("Int32Value", ProtoKind.Int32);
        AddWrapper("Int64Value", ProtoKind.Int64);
        AddWrapper("StringValue", ProtoKind.String);
        AddWrapper("UInt32Value", ProtoKind.UInt32);
        AddWrapper("UInt64Value", ProtoKind.UInt64);

        ProtoMessage Add(string name, JsonForm form) => _messages["google.protobuf." + name] = new("google.protobuf." + name, form);

        void AddWrapper(string name, ProtoKind kind)
        {
            ProtoMessage wrapper = Add(name, JsonForm.Wrapper);
            wrapper.Add(new ProtoField { Owner = wrapper, Name = "value", JsonName = "value", Number = 1, Kind = kind });
        }
    }
}
