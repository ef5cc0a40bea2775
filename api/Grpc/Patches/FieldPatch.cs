using System.Globalization;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Codec;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Op, Path and Value of one patch of property-override, checked against the schema.</summary>
internal sealed class FieldPatch
{
    /// <summary>How many names of fields an error lists without the argument Debug.</summary>
    private const int FieldsListed = 10;

    private readonly IReadOnlyList<ProtoField> _fields;

    // Null clears the field.
    private readonly JsonNode? _value;

    public FieldPatch(Arguments patch, string type, bool debug)
    {
        bool adds = patch.Choice("Op", usual: null, "add", "remove") == "add";
        JsonNode? value = patch.Raw("Value");
        if (adds != value is not null)
            throw patch.Error("Value", adds ? "is required to add" : "has no meaning with remove");
        if (patch.NeedText("Path").Split('/') is not ["", _, ..] steps)
            throw patch.Error("Path", "must begin with /");
        string[] path = steps[1..];

        // In protobuf's own form a duration is a message.
        if (path is [_, .., "seconds"] && FieldsAt(patch, type, path[..^1], debug)[^1].Message?.Form == JsonForm.Duration)
        {
            path = path[..^1];
            value = adds ? new JsonObject { ["seconds"] = value!.DeepClone() } : null;
        }

        _fields = FieldsAt(patch, type, path, debug);
        if (TopField is "name" or "clusterName")
            throw patch.Error("Path", "must not be the name of the resource");
        if (_fields[^1].IsMap || _fields[^1].Message?.Form == JsonForm.Any)
            throw patch.Error("Path", "must not lead to a map or to an Any");
        _value = value is null ? null : Checked(patch, type, value);
        patch.Refuse("Value", FieldRanges.FaultOf(_fields[^1], _value) is { } fault ? $"does not fit: {fault}" : null);
    }

    /// <summary>The field of the resource itself that is changed, or that holds the changed one.</summary>
    public string TopField => _fields[0].JsonName;

    public void Apply(JsonObject resource)
    {
        if (_value is not null)
        {
            Set(resource, _value.DeepClone());
            return;
        }

        JsonNode? parent = resource;
        foreach (ProtoField field in _fields.SkipLast(1))
            parent = parent?[field.JsonName];
        (parent as JsonObject)?.Remove(_fields[^1].JsonName);
    }

    private void Set(JsonObject resource, JsonNode value)
    {
        JsonNode parent = resource;
        for (int i = 0; i < _fields.Count; i++)
        {
            foreach (ProtoField rival in _fields[i].Rivals)
                parent.AsObject().Remove(rival.JsonName);
            string name = _fields[i].JsonName;
            parent = i == _fields.Count - 1 ? parent[name] = value : parent[name] ??= new JsonObject();
        }
    }

    /// <summary>Returns the value in the form of the generated resources.</summary>
    private JsonNode Checked(Arguments patch, string type, JsonNode written)
    {
        ProtoField field = _fields[^1];
        JsonNode value = (field.IsRepeated ? null : Arguments.AsObject(written)) ?? written.DeepClone();
        // This extension needs no mesh:write, so it must not be able to bring a filter or a socket of its own.
        if (!(value is JsonObject members ? ((IDictionary<string, JsonNode?>)members).Values.All(IsPlain) : IsPlain(value)))
            throw patch.Error("Value", "must be a plain value, a list of such, or an object of such");
        if (field.Message?.Form == JsonForm.Duration && value is JsonObject duration)
            value = DurationOf(duration) ?? throw patch.Error("Value", "must have only whole numbers for seconds and nanos");

        var probe = new JsonObject();
        Set(probe, value);
        try
        {
            return _fields.Aggregate((JsonNode)ProtoJson.Checked(type, probe), static (parent, step) => parent[step.JsonName]!);
        }
        catch (FormatException error)
        {
            throw patch.Error("Value", $"does not fit: {error.Message}");
        }
    }

    private static bool IsPlain(JsonNode? value) =>
        value is JsonValue || (value is JsonArray list && list.All(static item => item is JsonValue));

    private static string? DurationOf(JsonObject parts)
    {
        long nanoseconds = 0;
        foreach ((string unit, JsonNode? part) in parts)
        {
            if (unit is not ("seconds" or "nanos") || !uint.TryParse(part?.ToString(), CultureInfo.InvariantCulture, out uint count))
                return null;
            nanoseconds += count * (unit == "seconds" ? GoDuration.Second : 1);
        }

        return Messages.Seconds(nanoseconds);
    }

    private static IReadOnlyList<ProtoField> FieldsAt(Arguments patch, string type, string[] path, bool debug)
    {
        try
        {
            return ProtoJson.FieldsAt(type, path, debug ? int.MaxValue : FieldsListed);
        }
        catch (FormatException error)
        {
            throw patch.Error("Path", GoQuote.Printable(error.Message));
        }
    }
}
