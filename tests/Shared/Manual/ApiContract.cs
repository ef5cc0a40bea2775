using System.IO.Compression;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>
/// Compares answers with api/Manual/openapi.json. It is stricter than JSON Schema: an object may have only the members that its schema
/// names. The document itself does not say so, because clients must accept the members that a later release adds. Thread-safe.
/// </summary>
internal static class ApiContract
{
    private const string Document = "api/Manual/openapi.json";
    private const string Json = "application/json";
    private const string MayBeEmpty = "It may have no body.";
    private const string OtherAnswers = "x-answer-with";

    /// <summary>Longer answers repeat what short ones show, so only their status and media type are checked.</summary>
    private const int MaxBytes = 128 * 1024;

    /// <summary>Stands for all that follows the path of a route.</summary>
    public const string Rest = "{rest}";

    /// <summary>The key under which the document has the parameters of a path, beside its methods.</summary>
    private const string Parameters = "parameters";

    private static readonly JsonElement s_document = JsonElement.Parse(File.ReadAllBytes(Repository.PathOf(Document)));

    private static readonly Dictionary<string, JsonElement> s_components = s_document.GetProperty("components").EnumerateObject()
        .SelectMany(static section => section.Value.EnumerateObject()
            .Select(each => KeyValuePair.Create($"#/components/{section.Name}/{each.Name}", each.Value))).ToDictionary();

    /// <summary>The operations of the document, those with the longest route first, as the agent matches them.</summary>
    public static DescribedOperation[] Operations { get; } =
        [.. OperationsOf(s_document).OrderByDescending(static each => each.Route.Length)];

    /// <summary>Returns the routes behind a document, each once. The path of one that takes more ends in <see cref="Rest"/>.</summary>
    public static IEnumerable<(string Method, string Path)> RoutesOf(JsonElement document) =>
        OperationsOf(document).Select(static each => (each.Method, each.Route + (each.Route == each.Path ? "" : Rest))).Distinct();

    /// <summary>Fails for an answer that is not as described.</summary>
    public static Reply Check(HttpRequestMessage request, Reply reply) =>
        Mismatch(request.Method.Method, request.RequestUri!.PathAndQuery, reply) is { } mismatch
            ? throw new InvalidDataException($"{mismatch}. Mend the answer, or renew {Document} (api/Http/README.md).")
            : reply;

    /// <summary>Returns the first difference between an answer and its description; null if there is none.</summary>
    public static string? Mismatch(string method, string target, Reply reply)
    {
        // The agent redirects, and answers OPTIONS, before it looks for an operation.
        if (!target.StartsWith("/v1/", StringComparison.Ordinal) || method == "OPTIONS" || reply.Status == 301)
            return null;
        if (Find(method, target) is not { } operation)
            return reply.Status < 400 ? $"{method} {target}: the operation is not described" : null;
        JsonElement responses = operation.Description.GetProperty("responses");
        string? mismatch = (Keyword(responses, $"{reply.Status}") ?? Keyword(responses, "default")) is { } response
            ? InResponse(Resolved(response), reply, ParametersOf(target))
            : "the status is not described";
        return mismatch is null ? null : $"{method} {operation.Path} {reply.Status}: {mismatch}";
    }

    /// <summary>Returns the operation that answers a path and query. Among those of one route, the most exact one wins.</summary>
    public static DescribedOperation? Find(string method, string target)
    {
        string[] parts = target.Split('?')[0].Split('/');
        string path = string.Join('/', parts.Select(static part => Uri.UnescapeDataString(part).Replace("/", "%2F")));
        string? route = Array.Find(Operations, each => each.IsRouteOf(path))?.Route;
        DescribedOperation[] ofRoute =
            [.. Operations.Where(each => each.Route == route && each.Method == method).OrderBy(static each => each.Path.Length)];
        return Array.FindLast(ofRoute, each => each.Fits(path, ParametersOf(target))) ?? ofRoute.FirstOrDefault();
    }

    public static JsonElement Resolved(JsonElement node) => Keyword(node, "$ref") is { } link ? s_components[link.GetString()!] : node;

    public static JsonElement? Keyword(JsonElement? node, string name) =>
        node is { } found && found.TryGetProperty(name, out JsonElement value) ? value : null;

    /// <summary>Returns the values of a keyword that has none, one or a list of them.</summary>
    public static JsonElement[] Values(JsonElement node, string name) =>
        Keyword(node, name) is not { } value ? [] : value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];

    private static IEnumerable<DescribedOperation> OperationsOf(JsonElement document) =>
        from path in document.GetProperty("paths").EnumerateObject()
        from method in path.Value.EnumerateObject()
        where method.Name != Parameters
        select new DescribedOperation(method.Name.ToUpperInvariant(), path.Name, method.Value);

    private static string[] ParametersOf(string target) =>
        [.. Regex.Matches(target, "(?<=[?&])[^=&]+").Select(static name => Uri.UnescapeDataString(name.Value))];

    private static string? InResponse(JsonElement response, Reply reply, string[] parameters)
    {
        JsonElement? content = Keyword(response, "content");
        byte[] body = reply.Header("Content-Encoding") == "gzip" ? Unpacked(reply.Bytes) : reply.Bytes;
        bool mayBeEmpty = content is not { } types || types.EnumerateObject().Any(static each => each.Name != Json)
            || response.GetProperty("description").GetString()!.Contains(MayBeEmpty, StringComparison.Ordinal);
        if (body.Length == 0)
            return mayBeEmpty ? null : "the body is missing";
        string type = (reply.ContentType ?? "").Split(';')[0];
        if (Keyword(content, type) is not { } media)
            return Keyword(content, "*/*") is null ? $"a body of the type '{type}' is not described" : null;
        if (type != Json || body.Length > MaxBytes)
            return null;
        JsonElement value = JsonElement.Parse(body, new JsonDocumentOptions { MaxDepth = MaxBytes });
        JsonElement? others = Keyword(response, OtherAnswers);
        IEnumerable<JsonElement> askedFor = parameters.Select(name => Keyword(others, name)).OfType<JsonElement>();
        return InAlternatives(askedFor.DefaultIfEmpty(media.GetProperty("schema")), value) is { } wrong ? $"body{wrong}" : null;
    }

    private static byte[] Unpacked(byte[] packed)
    {
        using var stream = new GZipStream(new MemoryStream(packed), CompressionMode.Decompress);
        using var reader = new BinaryReader(stream);
        return reader.ReadBytes(MaxBytes + 1);
    }

    /// <summary>Returns the path to the first wrong value, with what is wrong there.</summary>
    private static string? InValue(JsonElement schema, JsonElement value)
    {
        schema = Resolved(schema);
        if ((Keyword(schema, "anyOf") ?? Keyword(schema, "oneOf")) is { } alternatives)
            return InAlternatives(alternatives.EnumerateArray(), value);
        string type = TypeOf(value);
        if (Values(schema, "type") is not [_, ..] types)
            return null;
        if (!Array.Exists(types, each => each.ValueEquals(type) || (type == "integer" && each.ValueEquals("number"))))
            return $" is {type}, not {string.Join(" or ", types)}";
        if (Values(schema, "enum") is [_, ..] allowed && !Array.Exists(allowed, each => JsonElement.DeepEquals(each, value)))
            return $" is {value.GetRawText()}, which is not described";
        if (type == "integer" && !Fits(value, Keyword(schema, "format")?.GetString()))
            return $" is {value.GetRawText()}, which its format cannot hold";
        if (type == "object")
            return InObject(schema, value);
        if (type != "array")
            return null;
        JsonElement items = schema.GetProperty("items");
        return value.EnumerateArray().Select(item => InValue(items, item)).OfType<string>().Select(static wrong => $"[]{wrong}")
            .FirstOrDefault();
    }

    private static string? InAlternatives(IEnumerable<JsonElement> alternatives, JsonElement value)
    {
        List<string> mismatches = [];
        foreach (JsonElement alternative in alternatives)
        {
            if (InValue(alternative, value) is not { } wrong)
                return null;
            mismatches.Add(wrong);
        }

        // Config entries of other kinds were not meant.
        return string.Join(", or ", mismatches.Where(static each => !each.StartsWith(".Kind is \"", StringComparison.Ordinal))
            .DefaultIfEmpty(mismatches[0]));
    }

    private static string? InObject(JsonElement schema, JsonElement value)
    {
        JsonElement? members = Keyword(schema, "properties"), others = Keyword(schema, "additionalProperties");
        foreach (JsonProperty member in value.EnumerateObject().OrderBy(static member => !member.NameEquals("Kind")))
        {
            JsonElement? own = Keyword(members, member.Name);
            if (((own ?? others) is { } described ? InValue(described, member.Value) : " is not described") is { } wrong)
                return $".{(own is null && others is not null ? "*" : member.Name)}{wrong}";
        }

        return Values(schema, "required").Where(name => Keyword(value, name.GetString()!) is null)
            .Select(static name => $".{name} is missing").FirstOrDefault();
    }

    private static bool Fits(JsonElement number, string? format) => format switch
    {
        "int32" => number.TryGetInt32(out _),
        "int64" => number.TryGetInt64(out _),
        _ => true,
    };

    private static string TypeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "object",
        JsonValueKind.Array => "array",
        JsonValueKind.String => "string",
        JsonValueKind.Number => double.IsInteger(value.GetDouble()) ? "integer" : "number",
        JsonValueKind.Null => "null",
        _ => "boolean",
    };
}
