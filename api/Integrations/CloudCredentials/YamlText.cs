using System.Text.Json;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>Turns the first document of a YAML text into JSON nodes, with the parser of YamlDotNet. All scalars are strings.</summary>
internal sealed class YamlText
{
    private const int MaxDepth = 64;

    /// <summary>Aliases of aliases grow exponentially, so their copies are counted.</summary>
    private const int MaxNodes = 1_000_000;

    private readonly Parser _parser;
    private readonly Dictionary<string, (JsonNode? Node, int Count)> _anchors = new(StringComparer.Ordinal);
    private int _nodes;

    private YamlText(string text) => _parser = new Parser(new StringReader(text));

    /// <summary>The document; null if the text has none.</summary>
    /// <exception cref="IOException">It is malformed. The message names <paramref name="what"/> and the line, but no content.</exception>
    public static JsonNode? Parse(string text, string what)
    {
        if (AsJson(text) is { } json)
            return json;
        var reader = new YamlText(text);
        try
        {
            reader._parser.Consume<StreamStart>();
            while (reader._parser.TryConsume<DocumentStart>(out _))
            {
                var root = reader.Read(depth: 0);
                reader._parser.Consume<DocumentEnd>();
                if (root is not null)
                    return root;
            }

            return null;
        }
        catch (Exception odd) when (odd is YamlException or InvalidOperationException or ArgumentException)
        {
            // Some errors of the parser have no position; they follow the last event.
            var line = odd is YamlException { End.Line: > 1 } placed ? placed.End.Line : reader._parser.Current?.End.Line ?? 1;
            throw new IOException($"{what} is not valid YAML near line {line}");
        }
    }

    /// <summary>JSON allows a few things that YAML does not, such as escaped surrogate pairs.</summary>
    private static JsonNode? AsJson(string text)
    {
        try
        {
            return text.AsSpan().TrimStart() is ['{', ..] ? JsonNode.Parse(text) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private JsonNode? Read(int depth)
    {
        if (depth > MaxDepth || ++_nodes > MaxNodes)
            throw Refusal("too large");
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            if (!_anchors.TryGetValue(alias.Value.Value, out var known) || (_nodes += known.Count) > MaxNodes)
                throw new YamlException(alias.Start, alias.End, "unknown or too large an alias");
            return known.Node?.DeepClone();
        }

        var before = _nodes;
        var start = _parser.Consume<NodeEvent>();
        JsonNode? node = start switch
        {
            Scalar { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" } => null,
            Scalar scalar => JsonValue.Create(scalar.Value),
            SequenceStart => ReadList(depth + 1),
            _ => ReadMapping(depth + 1),
        };
        if (!start.Anchor.IsEmpty)
            _anchors[start.Anchor.Value] = (node, _nodes - before);
        return node;
    }

    private JsonArray ReadList(int depth)
    {
        var list = new JsonArray();
        while (!_parser.TryConsume<SequenceEnd>(out _))
            list.Add(Read(depth));
        return list;
    }

    private JsonObject ReadMapping(int depth)
    {
        var mapping = new JsonObject();
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var key = _parser.Consume<Scalar>();
            var value = Read(depth);
            if (key is not { Value: "<<", Style: ScalarStyle.Plain })
            {
                mapping[key.Value] = value;
                continue;
            }

            // A merge adds the keys that the mapping does not have itself.
            JsonNode?[] sources = value is JsonArray several ? [.. several] : [value];
            foreach (var source in sources)
            {
                foreach (var (name, merged) in source as JsonObject ?? throw Refusal("no mapping to merge"))
                {
                    if (!mapping.ContainsKey(name))
                        mapping[name] = merged?.DeepClone();
                }
            }
        }

        return mapping;
    }

    private YamlException Refusal(string why) => new(_parser.Current!.Start, _parser.Current.End, why);
}
