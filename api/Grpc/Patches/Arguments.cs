using System.Globalization;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;
using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Core.Codec;

namespace Praetor.Api.Grpc.Patches;

/// <summary>
/// One object in the arguments of an extension. Names match in any case and with underscores, and types are as weak as in config
/// entries (mesh 3.1). All errors are a <see cref="FormatException"/> that names the argument and never quotes its value.
/// </summary>
internal sealed class Arguments
{
    /// <summary>Enough for HCL's lists around each block, and little enough for protobuf's limit on what is made of it.</summary>
    private const int MaxDepth = 24;

    private readonly JsonObject _members;
    private readonly string _path;
    private readonly HashSet<string> _read = new(StringComparer.Ordinal);
    private readonly List<Arguments> _parts = [];

    private Arguments(JsonObject members, string path, Findings findings)
    {
        _members = members;
        _path = path;
        Findings = findings;
    }

    /// <summary>Shared by all objects of one extension.</summary>
    public Findings Findings { get; }

    public static Arguments Parse(string? json, EnvoyRelease envoy = default)
    {
        try
        {
            if (AsObject(ProtoJson.Read(json ?? "{}", MaxDepth) ?? new JsonObject()) is { } members)
                return new Arguments(members, "", new Findings(envoy));
        }
        catch (FormatException)
        {
            // All causes get the message below.
        }

        throw new FormatException($"Arguments must be a JSON object, at most {MaxDepth} levels deep");
    }

    /// <summary>A copy of an object, or the union of a list of objects, which is what HCL makes of blocks. Otherwise null.</summary>
    public static JsonObject? AsObject(JsonNode? value)
    {
        if (value is not JsonArray list || !list.All(static item => item is JsonObject))
            return (value as JsonObject)?.Copy();
        var merged = new JsonObject();
        foreach (JsonNode? item in list)
        {
            foreach ((string name, JsonNode? member) in (JsonObject)item!)
            {
                if (!merged.TryAdd(name, member?.DeepClone()))
                    return null;
            }
        }

        return merged;
    }

    /// <summary>True if a key is that name, in any case and with any underscores.</summary>
    public static bool Means(string key, string name) =>
        key.Replace("_", "", StringComparison.Ordinal).Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>The value as it was written; null if there is none. Of several spellings the closest one counts, as in Consul.</summary>
    public JsonNode? Raw(string name)
    {
        List<string> keys = [.. Shapes.Spellings(_members, name).OrderBy(Distance)];
        if (keys.Count == 0)
            return null;
        if (keys.Count > 1 && Distance(keys[0]) == Distance(keys[1]))
            throw Error(name, "is given twice");
        _read.Add(keys[0]);
        foreach (string other in keys.Skip(1).Where(_read.Add))
            Remark(other, "has no effect");
        return _members[keys[0]];

        int Distance(string key) => (key == name ? 0 : 1) + (key.Length == name.Length ? 0 : 1);
    }

    /// <summary>Empty if there is none.</summary>
    public string Text(string name) => TextOf(Raw(name), name);

    public string Text(string name, string usual) => Text(name) is { Length: > 0 } text ? text : usual;

    public string NeedText(string name) => Text(name) is { Length: > 0 } text ? text : throw Error(name, "is required");

    /// <summary>One of some words. Without a usual one it is required.</summary>
    public string Choice(string name, string? usual, params string[] choices)
    {
        string text = usual is null ? NeedText(name) : Text(name, usual);
        return choices.Contains(text) ? text : throw Error(name, $"must be {string.Join(" or ", choices)}");
    }

    public bool IsInbound(string name, string? usual) => Choice(name, usual, "inbound", "outbound") == "inbound";

    public bool Flag(string name, bool usual = false)
    {
        if (GoValues.NumberOf(Raw(name)) is { } number)
            return number != 0;
        if (Text(name).Length == 0)
            return usual;
        return GoStrconv.TryParseBool(Text(name), out bool flag, out _) ? flag : throw Error(name, "must be true or false");
    }

    /// <summary>A number for a field of 32 bits. A larger one loses its upper bits, as in Consul.</summary>
    public long? Number(string name, long least = 0)
    {
        string text = WholeText(name);
        if (text.Length == 0)
            return null;
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) || number < least)
            throw Error(name, $"must be a whole number from {Math.Max(least, -1)} to {uint.MaxValue}");
        if (number > uint.MaxValue)
            Remark(name, "is too large, and loses its upper bits");
        return number < 0 ? number : number & uint.MaxValue;
    }

    /// <summary>Nanoseconds, from Go's text or from a number. Zero is taken for none.</summary>
    public long? Duration(string name) => SignedDuration(name) switch
    {
        < 0 => throw NoDuration(name),
        0 => null,
        long nanoseconds => nanoseconds,
    };

    /// <summary>Nanoseconds; zero if there is none.</summary>
    public long SignedDuration(string name)
    {
        string text = GoValues.NumberOf(Raw(name)) is null ? Text(name, "0") : WholeText(name) + "ns";
        return GoDuration.TryParse(text, out long nanoseconds, out _) ? nanoseconds : throw NoDuration(name);
    }

    /// <summary>A list of texts; a single one is a list of one.</summary>
    public List<string> Texts(string name) => [.. Items(name).Select(item => TextOf(item, name))];

    /// <summary>A copy of an object whose keys are the user's own; empty if there is none.</summary>
    public JsonObject Map(string name) => AsObject(Raw(name) ?? new JsonObject()) ?? throw Error(name, "must be an object");

    /// <summary>An object of further arguments; null if there is none.</summary>
    public Arguments? Part(string name) => Raw(name) is null ? null : Below(Map(name), name);

    /// <summary>The same for a mere look: what it leaves unread is not noted as unknown.</summary>
    public Arguments? Peek(string name) => Raw(name) is null ? null : new Arguments(Map(name), $"{_path}{name}.", Findings);

    public Arguments NeedPart(string name) => Part(name) ?? throw Error(name, "is required");

    public List<Arguments> Parts(string name) =>
        [.. Items(name).Select((item, i) => Below(AsObject(item) ?? throw Error(name, "must be a list of objects"), $"{name}[{i}]"))];

    /// <summary>Notes the arguments, at any depth, that nothing has asked for.</summary>
    public void NoteUnread()
    {
        foreach ((string key, _) in _members)
        {
            if (!_read.Contains(key))
                Findings.Unknown.Add($"unknown argument {GoQuote.Quote(_path + key)}");
        }

        _parts.ForEach(static part => part.NoteUnread());
    }

    public FormatException Error(string name, string problem) => new($"{_path}{name} {problem}");

    /// <summary>Notes an argument that is well-formed, but for which Envoy would refuse the resource. Null is no problem.</summary>
    public void Refuse(string name, string? problem) => Findings.Refusal ??= problem is null ? null : $"{_path}{name} {problem}";

    /// <summary>Notes an argument that Consul takes, but that does not do what it seems to.</summary>
    public void Remark(string name, string remark) => Findings.Remarks.Add($"{GoQuote.Printable(_path + name)} {remark}");

    public string TextOf(JsonNode? value, string name) => value switch
    {
        null => "",
        JsonValue plain => plain.TryGetValue(out string? text) ? text : plain.ToJsonString(),
        _ => throw Error(name, "must be a single value"),
    };

    /// <summary>The text of an argument. A number loses its fraction.</summary>
    private string WholeText(string name) => GoValues.WholeOf(Raw(name))?.ToString(CultureInfo.InvariantCulture) ?? Text(name);

    private FormatException NoDuration(string name) => Error(name, "must be a duration, such as \"2s\"");

    private IEnumerable<JsonNode?> Items(string name) => Raw(name) switch
    {
        null or JsonObject { Count: 0 } => [],
        JsonArray list => list,
        JsonNode single => (JsonNode?[])[single],
    };

    private Arguments Below(JsonObject members, string name)
    {
        _parts.Add(new Arguments(members, $"{_path}{name}.", Findings));
        return _parts[^1];
    }
}

/// <summary>What reading the arguments of an extension for one Envoy has found.</summary>
internal sealed class Findings(EnvoyRelease envoy)
{
    public EnvoyRelease Envoy => envoy;

    /// <summary>The first argument that this Envoy would refuse; null if there is none.</summary>
    public string? Refusal { get; set; }

    /// <summary>The unknown arguments. A write is refused for them. A stored extension applies without them, as in Consul.</summary>
    public List<string> Unknown { get; } = [];

    /// <summary>The arguments that are taken without their effect, as in Consul. They are only logged.</summary>
    public List<string> Remarks { get; } = [];

    /// <summary>The operators that <see cref="Formats"/> has left out.</summary>
    public List<string> Problems { get; } = [];

    public Formats Formats => field ??= new Formats(envoy.Is140, Problems.Add);
}
