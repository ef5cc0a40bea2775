using System.IO.Compression;
using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>
/// Compares answers with api/Manual/openapi.json. It is stricter than JSON Schema: an object may have only the members that its schema
/// names. The document itself does not say so, because clients must accept the members that a later release adds. Thread-safe.
/// </summary>
internal static class ApiContract
{
    /// <summary>Longer answers repeat what short ones show, so only their status and media type are checked.</summary>
    private const int MaxBytes = 128 * 1024;

    private const string Rest = "{rest}";

    private static readonly JsonElement s_document = JsonElement.Parse(File.ReadAllBytes(Repository.PathOf(OpenApiDocument.File)));

    private static readonly Dictionary<string, JsonElement> s_components = s_document.GetProperty("components").EnumerateObject()
        .SelectMany(static section => section.Value.EnumerateObject()
            .Select(each => KeyValuePair.Create($"#/components/{section.Name}/{each.Name}", each.Value))).ToDictionary();

    /// <summary>The paths of the document, the longest first, as the agent matches them.</summary>
    public static (string Name, JsonElement Methods)[] Paths { get; } = [.. s_document.GetProperty("paths").EnumerateObject()
        .Select(static path => (path.Name, path.Value)).OrderByDescending(static path => path.Name.Replace(Rest, "").Length)];

    /// <summary>Fails for an answer that is not as described.</summary>
    public static Reply Check(HttpRequestMessage request, Reply reply)
    {
        // A stale document must not stop the run that renews it.
        bool isRenewing = Environment.GetEnvironmentVariable("PRAETOR_REWRITE_GOLDEN") == "1";
        if (isRenewing || Mismatch(request.Method.Method, request.RequestUri!.AbsolutePath, reply) is not { } mismatch)
            return reply;
        throw new InvalidDataException($"{mismatch}. Mend the answer, or renew {OpenApiDocument.File} (api/Http/README.md).");
    }

    /// <summary>Returns the first difference between an answer and its description; null if there is none.</summary>
    public static string? Mismatch(string method, string path, Reply reply)
    {
        // The agent redirects, and answers OPTIONS, before it looks for an operation.
        if (!path.StartsWith("/v1/", StringComparison.Ordinal) || method == "OPTIONS" || reply.Status == 301)
            return null;
        if (Find(method, path) is not var (name, operation))
            return reply.Status < 400 ? $"{method} {path}: the operation is not described" : null;
        JsonElement responses = operation.GetProperty("responses");
        string? mismatch = (Keyword(responses, $"{reply.Status}") ?? Keyword(responses, "default")) is { } response
            ? InResponse(Resolved(response), reply)
            : "the status is not described";
        return mismatch is null ? null : $"{method} {name} {reply.Status}: {mismatch}";
    }

    /// <summary>Returns the operation that answers a path, with the name of that path in the document.</summary>
    public static (string Name, JsonElement Operation)? Find(string method, string path)
    {
        path = string.Join('/', path.Split('/').Select(static part => Uri.UnescapeDataString(part).Replace("/", "%2F")));
        (string? name, JsonElement methods) = Array.Find(Paths, each => each.Name == path
            || (each.Name.EndsWith('}') && path.AsSpan().StartsWith(each.Name.AsSpan(0, each.Name.Length - Rest.Length))));
        return name is not null && Keyword(methods, method.ToLowerInvariant()) is { } found ? (name, found) : null;
    }

    public static JsonElement Resolved(JsonElement node) => Keyword(node, "$ref") is { } link ? s_components[link.GetString()!] : node;

    public static JsonElement? Keyword(JsonElement? node, string name) =>
        node is { } found && found.TryGetProperty(name, out JsonElement value) ? value : null;

    /// <summary>Returns the values of a keyword that has none, one or a list of them.</summary>
    public static JsonElement[] Values(JsonElement node, string name) =>
        Keyword(node, name) is not { } value ? [] : value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];

    private static string? InResponse(JsonElement response, Reply reply)
    {
        JsonElement? content = Keyword(response, "content");
        byte[] body = reply.Header("Content-Encoding") == "gzip" ? Unpacked(reply.Bytes) : reply.Bytes;
        bool mayBeEmpty = content is not { } types || types.EnumerateObject().Any(static each => each.Name != OpenApiDocument.Json)
            || response.GetProperty("description").GetString()!.EndsWith(OpenApiDocument.MayBeEmpty, StringComparison.Ordinal);
        if (body.Length == 0)
            return mayBeEmpty ? null : "the body is missing";
        string type = (reply.ContentType ?? "").Split(';')[0];
        if (Keyword(content, type) is not { } media)
            return Keyword(content, "*/*") is null ? $"a body of the type '{type}' is not described" : null;
        if (type != OpenApiDocument.Json || body.Length > MaxBytes)
            return null;
        JsonElement value = JsonElement.Parse(body, new JsonDocumentOptions { MaxDepth = MaxBytes });
        return InValue(media.GetProperty("schema"), value) is { } wrong ? $"body{wrong}" : null;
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
            return InAlternatives(alternatives, value);
        string type = TypeOf(value);
        if (Values(schema, "type") is not [_, ..] types)
            return null;
        if (!Array.Exists(types, each => each.ValueEquals(type) || (type == "integer" && each.ValueEquals("number"))))
            return $" is {type}, not {string.Join(" or ", types)}";
        if (Values(schema, "enum") is [_, ..] allowed && !Array.Exists(allowed, each => JsonElement.DeepEquals(each, value)))
            return $" is {value.GetRawText()}, which is not described";
        if (type == "object")
            return InObject(schema, value);
        if (type != "array")
            return null;
        JsonElement items = schema.GetProperty("items");
        return value.EnumerateArray().Select(item => InValue(items, item)).OfType<string>().Select(static wrong => $"[]{wrong}")
            .FirstOrDefault();
    }

    private static string? InAlternatives(JsonElement alternatives, JsonElement value)
    {
        List<string> mismatches = [];
        foreach (JsonElement alternative in alternatives.EnumerateArray())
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
