using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Core;

namespace Praetor.Api.Manual.Generator;

/// <summary>Makes api/Manual/openapi.json.</summary>
internal sealed class OpenApiDocument
{
    public const string File = "api/Manual/openapi.json";
    public const string Json = "application/json";

    /// <summary>OpenAPI has no other way than the description to say that an answer with content may also lack it.</summary>
    public const string MayBeEmpty = "It may have no body.";

    /// <summary>The member of a response that has the schemas of its other answers, by the parameter that asks for each.</summary>
    public const string OtherAnswers = "x-answer-with";

    private const int Columns = 140;

    private static readonly JsonSerializerOptions s_plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static readonly Dictionary<string, string> s_statuses = new()
    {
        ["200"] = "The request has succeeded.",
        ["400"] = "The request is malformed.",
        ["401"] = "The feature is turned off, or the request lacks a token.",
        ["403"] = "The token is unknown or lacks a right, or the agent's configuration forbids the request.",
        ["404"] = "It does not exist.",
        ["405"] = "This form of the path does not take the method.",
        ["409"] = "The current state does not allow it, and nothing was changed.",
        ["410"] = "That version is no longer kept.",
        ["413"] = "The body is too large.",
        ["429"] = "There are too many requests. From a route that reports health, it also means a warning.",
        ["500"] = "The request has failed. As in Consul, many invalid requests get this status, too.",
        ["503"] = "It is not available or not healthy, or the leader gets more writes than its limit allows.",
        ["default"] = "Any other status.",
    };

    private readonly ParameterTable _parameters = new();
    private readonly JsonObject _schemas;

    private OpenApiDocument(JsonObject schemas) => _schemas = schemas;

    /// <summary>The tags in the order of the manual, each with what its routes are about.</summary>
    public static (string Name, string Subject)[] Tags { get; } =
    [
        ("agent", "The agent that is asked, with its services and checks."), ("catalog", "The nodes and services of the datacenter."),
        ("health", "Services and nodes with their checks."), ("kv", "Keys and values."), ("txn", "Transactions."),
        ("session", "Sessions, which hold locks."), ("watch", "Streams of changes."), ("query", "Prepared queries."),
        ("event", "User events."), ("coordinate", "Network coordinates."), ("acl", "Access control."), ("config", "Config entries."),
        ("connect", "Certificates and intentions of the service mesh."), ("discovery-chain", "The routing of calls in the mesh."),
        ("peering", "One peering with another cluster."), ("peerings", "All peerings."), ("exported-services", "Services for peers."),
        ("imported-services", "Services of peers."), ("status", "The leader and the servers."), ("snapshot", "Backups."),
        ("operator", "The operation of the cluster."), ("openapi.json", "The description of this API."),
        ("internal", "Routes for the web UI, for proxies and for other agents. All below `/v1/internal/mesh` are private: "
            + "any release may change them."),
    ];

    /// <summary>Returns the document. It fails if a field has no description.</summary>
    public static JsonObject Of(Operation[] operations, JsonObject schemas)
    {
        JsonObject document = new OpenApiDocument(schemas).Build(operations);
        Mistakes.Refuse(Undescribed(document).Select(static path => $"{path} needs a summary, or a line in meanings.txt."));
        return document;
    }

    /// <summary>Returns the text of the document's file.</summary>
    public static string TextOf(JsonObject document) => Layout(document, "", 0) + "\n";

    /// <summary>Returns the places of all properties in a document that have no description.</summary>
    public static IEnumerable<string> Undescribed(JsonNode document) =>
        from schema in SchemaTree.AllIn(document)
        from member in SchemaTree.MembersOf(schema)
        where string.IsNullOrWhiteSpace((string?)member.Schema["description"])
        select Regex.Replace(member.Schema.GetPath(), @"^\$\.components\.schemas\.|\.(properties|items|additionalProperties)\b", "");

    /// <summary>True if the content of a clause is a media type, and not a type of JSON.</summary>
    public static bool IsMediaType(string content) => content.Contains('/', StringComparison.Ordinal);

    private JsonObject Build(Operation[] operations)
    {
        JsonObject paths = [];
        foreach (Operation operation in operations)
        {
            JsonNode path = paths[operation.Path] ??= new JsonObject();
            if (operation.Rest.Length > 0)
                path["parameters"] = new JsonArray([.. operation.PathParameters.Select(_parameters.Describe)]);
            path[operation.Method.ToLowerInvariant()] = Describe(operation);
        }

        JsonObject document = JsonNode.Parse($$"""
            {
              "openapi": "3.1.0",
              "info": {
                "title": "Praetor agent",
                "version": "{{ProductVersion.Own}}",
                "description": "The HTTP API of Consul {{ProductVersion.ConsulLevel}} as this agent answers it.",
                "license": {"name": "MIT", "identifier": "MIT"}
              },
              "servers": [{"url": "/", "description": "The agent that serves this document; by default at port 8500."}]
            }
            """)!.AsObject();
        document["tags"] = new JsonArray(
            [.. Tags.Select(static tag => new JsonObject { ["name"] = tag.Name, ["description"] = tag.Subject })]);
        document["paths"] = paths;
        document["components"] = Components(paths);
        return document;
    }

    /// <summary>Returns what the paths refer to, directly or through others. Schemas that only lend their members are left out.</summary>
    private JsonObject Components(JsonObject paths)
    {
        var used = new SortedDictionary<string, JsonNode>(StringComparer.Ordinal);
        Follow(paths);
        JsonObject components = [];
        foreach ((string name, JsonNode component) in used)
            (components[name.Split('/')[0]] ??= new JsonObject())[name.Split('/')[1]] = component;
        components["securitySchemes"] = JsonNode.Parse("""
            {"token": {"type": "apiKey", "in": "header", "name": "X-Consul-Token",
            "description": "The secret of an ACL token; `Authorization: Bearer` works, too. Rights count only while ACLs are enabled."}}
            """);
        return components;

        void Follow(JsonNode from)
        {
            foreach (Match match in Regex.Matches(from.ToJsonString(), @"#/components/((\w+)/([\w.-]+))"))
            {
                GroupCollection link = match.Groups;
                if (!used.ContainsKey(link[1].Value))
                    Follow(used[link[1].Value] = Component(link[2].Value, link[3].Value));
            }
        }
    }

    private JsonNode Component(string section, string name) => section switch
    {
        "parameters" => _parameters.Describe(name),
        "responses" => Response(name, []),
        "headers" => new JsonObject { ["description"] = "The index of the answer, for `index`.", ["schema"] = Parse("int") },
        _ => Published(_schemas[name] ?? throw new FormatException($"schemas.txt has no {name}.")),
    };

    /// <summary>
    /// Returns a copy of a schema in which the description of a field also tells its unit and its default.
    /// The keyword <c>default</c> would not do: generated clients send its value, and so store it.
    /// </summary>
    private static JsonNode Published(JsonNode schema)
    {
        JsonNode copy = schema.DeepClone();
        foreach ((_, JsonObject field) in SchemaTree.AllIn(copy).SelectMany(SchemaTree.MembersOf).ToArray())
        {
            if ((string?)field["description"] is not { } meaning)
                continue;
            string unit = (string?)field[SchemaText.Unit] is { } name ? $" In {name}." : "";
            string byDefault = field.Remove(SchemaText.Default, out JsonNode? value) ? $" Default: {value}." : "";
            // A link to a page of the manual would lead nowhere from here.
            field["description"] = Regex.Replace(meaning, @"\[([^\]]+)\]\([^)]+\)", "the manual's page of $1") + unit + byDefault;
        }

        return copy;
    }

    private JsonObject Describe(Operation operation)
    {
        List<string> keys = [.. _parameters.Expand(operation.Parameters)];
        if (operation.Clauses["200"].Any(static content => content.Length > 0 && !IsMediaType(content)))
            keys.Add("pretty");
        JsonObject described = new()
        {
            ["operationId"] = operation.Id,
            ["tags"] = SchemaText.ListOf([operation.Tag]),
            ["summary"] = operation.Sentence,
            ["description"] = operation.Description,
            // The empty alternative is a request without a token, which has the rights of the anonymous one.
            ["security"] = new JsonArray(
                [.. operation.Rights.Select(static rights => new JsonObject { ["token"] = SchemaText.ListOf(rights) }), new JsonObject()]),
            ["parameters"] = new JsonArray([.. keys.Select(key => key[^1] == '!' ? _parameters.Describe(key) : Link("parameters", key))]),
        };
        if (operation.Body is { } body)
            described["requestBody"] = new JsonObject { ["required"] = operation.Clauses.Contains("body"), ["content"] = Content([body]) };
        described["responses"] = Responses(operation);
        AddOtherAnswers(described["responses"]!["200"]!, operation);
        if (keys.Contains("index"))
            described["responses"]!["200"]!["headers"] = new JsonObject { ["X-Consul-Index"] = Link("headers", "Index") };
        return described;
    }

    /// <summary>Lists the answers that parameters ask for. A union with the usual one would leave clients without a type.</summary>
    private void AddOtherAnswers(JsonNode response, Operation operation)
    {
        foreach ((string parameter, string type) in operation.OtherAnswers)
        {
            response["description"] = $"{response["description"]} With `{parameter}`, the answer has the type `{type}`.";
            (response[OtherAnswers] ??= new JsonObject())[parameter] = Parse(type);
        }
    }

    private JsonObject Responses(Operation operation)
    {
        bool Applies(string status) => operation.Clauses.Contains(status) || status is "200" or "400" or "403" or "429" or "500"
            || (status == "503" && operation.Method != "GET")
            || (status == "413" && operation.Body is not null)
            || (status == "401" && operation.Path.Contains("/acl/", StringComparison.Ordinal));

        return new(s_statuses.Keys.Where(Applies).Select(status => KeyValuePair.Create(status, (JsonNode?)(
            status == "200" || operation.Clauses[status].Any(static content => content.Length > 0)
                ? Response(status, [.. operation.Clauses[status]])
                : Link("responses", status)))));
    }

    private JsonObject Response(string status, string[] contents)
    {
        JsonObject content = Content(status == "200" ? contents : [.. contents, "text/plain"]);
        bool mayBeEmpty = status != "200" || (contents.Contains("") && content.Count > 0);
        JsonObject response = new() { ["description"] = mayBeEmpty ? $"{s_statuses[status]} {MayBeEmpty}" : s_statuses[status] };
        if (content.Count > 0)
            response["content"] = content;
        return response;
    }

    private JsonObject Content(string[] contents) => new(contents.Where(static each => each.Length > 0).Select(each => KeyValuePair.Create(
        IsMediaType(each) ? each : Json,
        (JsonNode?)new JsonObject { ["schema"] = SchemaOf(each) })));

    private JsonObject SchemaOf(string content) => content switch
    {
        "application/octet-stream" or "application/x-gzip" or "*/*" => SchemaText.Of("string", "binary"),
        _ => Parse(IsMediaType(content) ? "string" : content),
    };

    private JsonObject Parse(string type) => SchemaText.Parse(type, _schemas);

    private static JsonObject Link(string section, string name) => new() { ["$ref"] = $"#/components/{section}/{name}" };

    /// <summary>Writes on one line what fits there, so that the file stays short and a change shows as a few lines.</summary>
    private static string Layout(JsonNode node, string indent, int nameLength)
    {
        string line = node.ToJsonString(s_plain), inner = indent + " ";
        if (node is JsonValue || indent.Length + nameLength + line.Length < Columns)
            return line;
        IEnumerable<string> parts = node is JsonArray items
            ? items.Select(item => Layout(item!, inner, 0))
            : node.AsObject().Select(member => $"\"{member.Key}\": {Layout(member.Value!, inner, member.Key.Length + 4)}");
        return $"{line[0]}\n{inner}{string.Join($",\n{inner}", parts)}\n{indent}{line[^1]}";
    }
}
