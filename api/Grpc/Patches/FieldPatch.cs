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

    private readonly bool _adds;

    // Null clears the field.
    private readonly JsonNode? _value;

    // The member of a wrapper or a duration that the path ends in; empty if it ends in a whole field.
    private readonly string _part = "";

    /// <param name="patch">Its arguments.</param>
    /// <param name="type">Of the resources.</param>
    /// <param name="debug">True if an error lists all fields.</param>
    /// <param name="splitsDurations">True if some patch is of nanos. Otherwise seconds stand for a whole duration.</param>
    public FieldPatch(Arguments patch, string type, bool debug, bool splitsDurations)
    {
        _adds = patch.Choice("Op", usual: null, "add", "remove") == "add";
        JsonNode? value = patch.Raw("Value");
        if (_adds != value is not null)
            throw patch.Error("Value", _adds ? "is required to add" : "has no meaning with remove");
        string[] path = patch.NeedText("Path").TrimStart('/').Split('/');

        // In protobuf's own form, wrappers and durations are messages. A member that is removed from one is zero.
        if (path is [_, .., var last and ("seconds" or "nanos" or "value")]
            && FieldsAt(patch, type, path[..^1], debug)[^1].Message?.Form == (last == "value" ? JsonForm.Wrapper : JsonForm.Duration))
        {
            path = path[..^1];
            _part = last == "seconds" && !splitsDurations ? "" : last;
            if (_adds)
                value = new JsonObject { [last] = value!.DeepClone() };
            else if (IsOfPart)
                value = new JsonObject();
        }

        _fields = FieldsAt(patch, type, path, debug);
        if (TopField is "name" or "clusterName")
            throw patch.Error("Path", "must not be the name of the resource");
        if (_adds && (_fields[^1].IsMap || _fields[^1].Message?.Form == JsonForm.Any))
            throw patch.Error("Path", "must not lead to a map or to an Any");
        _value = value is null ? null : Checked(patch, type, value);
        if (!IsOfPart || (_adds && _part == "value"))
            patch.Refuse("Value", FieldRanges.FaultOf(_fields[^1], _value) is { } fault ? $"does not fit: {fault}" : null);
    }

    /// <summary>The field of the resource itself that is changed, or that holds the changed one.</summary>
    public string TopField => _fields[0].JsonName;

    /// <summary>True if the result depends on what the field had, so that only <see cref="CheckResult"/> can judge it.</summary>
    public bool IsOfPart => _part.Length > 0;

    public void Apply(JsonObject resource)
    {
        JsonObject? parent = ParentIn(resource);
        JsonNode? present = parent?[_fields[^1].JsonName];
        if (_value is null)
            parent?.Remove(_fields[^1].JsonName);
        else if (_adds || present is not null)
            Set(resource, _part is "seconds" or "nanos" ? WithPart(present) : _value.DeepClone());
    }

    /// <summary>Fails if Envoy would refuse the field as all patches have left it.</summary>
    public void CheckResult(JsonObject resource)
    {
        if (FieldRanges.FaultOf(_fields[^1], ParentIn(resource)?[_fields[^1].JsonName]) is { } fault)
            throw new FormatException(fault);
    }

    private JsonObject? ParentIn(JsonObject resource) =>
        _fields.SkipLast(1).Aggregate((JsonNode?)resource, static (parent, step) => parent?[step.JsonName]) as JsonObject;

    /// <summary>Returns a duration with the part that this patch sets, and with the other part as it is.</summary>
    private JsonNode WithPart(JsonNode? present)
    {
        (long seconds, int nanos) = JsonScalars.Duration(present).GetValueOrDefault();
        decimal kept = _part == "nanos" ? seconds : (decimal)nanos / GoDuration.Second;
        decimal set = decimal.Parse(_value!.ToString().TrimEnd('s'), CultureInfo.InvariantCulture);
        return JsonValue.Create(string.Create(CultureInfo.InvariantCulture, $"{kept + set:0.#########}s"));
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
        Set(probe, GoValues.For(field, value)!);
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
            string? text = GoValues.WholeOf(part)?.ToString(CultureInfo.InvariantCulture) ?? part?.ToString();
            if (unit is not ("seconds" or "nanos") || !uint.TryParse(text, CultureInfo.InvariantCulture, out uint count))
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
