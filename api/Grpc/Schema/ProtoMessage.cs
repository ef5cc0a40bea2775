namespace Praetor.Api.Grpc.Schema;

/// <summary>How a message is written in JSON. All but the first belong to protobuf's well-known types.</summary>
internal enum JsonForm
{
    Plain,
    Wrapper,
    Duration,
    Struct,
    Value,
    List,
    Any,
}

/// <summary>A type of message. It does not change once the schema is loaded.</summary>
internal sealed class ProtoMessage(string name, JsonForm form = JsonForm.Plain)
{
    private readonly List<ProtoField> _fields = [];
    private readonly Dictionary<string, ProtoField> _byName = new(StringComparer.Ordinal);

    /// <summary>The full name, such as envoy.config.listener.v3.Listener.</summary>
    public string Name => name;

    public JsonForm Form => form;

    /// <summary>Of the well-known types, only a wrapper has a field here.</summary>
    public IReadOnlyList<ProtoField> Fields => _fields;

    /// <summary>The field of that name, in snake_case or in lowerCamelCase.</summary>
    public ProtoField? Find(string fieldName) => _byName.GetValueOrDefault(fieldName);

    public void Add(ProtoField field)
    {
        _fields.Add(field);
        _byName[field.Name] = _byName[field.JsonName] = field;
    }
}
