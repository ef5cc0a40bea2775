using System.Text.Json.Nodes;
using Praetor.Api.Config.Schema;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Api.Manual.Generator;

/// <summary>Makes the pages with the fields of a service, a check, each kind of config entry and the HTTP API, and their index.</summary>
internal static class FieldPages
{
    public const string Folder = "api/Manual/fields";

    /// <summary>The folder with an example for each page. A test sends each of them to an agent.</summary>
    public const string Examples = $"{Checkout.OwnFolder}/Examples";

    private const string Registering = """
        Put it into a file of the agent's configuration directory. There it may also have a `token`: the secret of the ACL token that the
        agent uses for this definition. `praetor services register` takes only the services of such a file, with the checks inside them,
        and uses its own token. The column "field" has the names for the HTTP API, and "in a file" those for HCL and JSON files.
        """;

    private static readonly Dictionary<string, string> s_ownPages = new(
        EntryKinds.All.Select(static kind => KeyValuePair.Create(RecordSchemas.TypeOf(kind).Name, $"{kind.Name}.md")))
    {
        ["ConfigEntry"] = "README.md#config-entries",
        ["ServiceDefinition"] = "service.md",
        ["SidecarDefinition"] = "service.md",
        ["CheckDefinition"] = "check.md",
        ["ServiceCheckDefinition"] = "check.md",
    };

    /// <summary>Returns a link to the fields of a schema, for a page from which this path leads to their folder.</summary>
    public static string LinkTo(string schema, string folder = "") =>
        $"[{schema}]({folder}{s_ownPages.GetValueOrDefault(schema) ?? $"api.md#{FieldTables.AnchorOf(schema)}"})";

    /// <summary>Returns the text of each page, by the name of its file.</summary>
    /// <param name="schemas">All schemas.</param>
    /// <param name="published">The names of those that the OpenAPI document has.</param>
    public static Dictionary<string, string> Of(JsonObject schemas, IEnumerable<string> published)
    {
        var summaries = new Summaries();
        Dictionary<string, string> purposes = EntryKinds.All.ToDictionary(
            static kind => kind.Name,
            kind => summaries.Of(RecordSchemas.TypeOf(kind)) ?? throw new FormatException($"The class of {kind.Name} needs a summary."));
        Dictionary<string, string> pages = new()
        {
            ["README.md"] = Index(purposes),
            ["api.md"] = Api(schemas, published.Except(s_ownPages.Keys)),
            ["service.md"] = Service(schemas["ServiceDefinition"]!.AsObject()),
            ["check.md"] = Check(schemas["CheckDefinition"]!.AsObject()),
        };
        foreach (EntryKind kind in EntryKinds.All)
            pages[$"{kind.Name}.md"] = Entry(kind.Name, purposes[kind.Name], schemas[RecordSchemas.TypeOf(kind).Name]!.AsObject());
        return pages;
    }

    private static string Index(Dictionary<string, string> purposes)
    {
        var page = new Markdown();
        page.Block("# Fields");
        page.Paragraph("These pages list every field with its type, its default and its meaning.");
        page.List(
        [
            "[A service](service.md), with its sidecar and upstreams",
            "[A health check](check.md)",
            "[All other bodies and answers of the HTTP API](api.md), such as keys, sessions, tokens and prepared queries",
        ]);
        page.Block("## Config entries");
        page.Paragraph("""
            Config entries are the settings of the service mesh. The servers store them, and every proxy follows them. Write one with
            `praetor config write FILE`, in HCL or JSON, or with `PUT /v1/config`. In a file, a name may also be spelled in lower case
            with underscores: `ConnectTimeout` or `connect_timeout`.
            """);
        page.Table("kind | purpose", purposes.OrderBy(static each => each.Key, StringComparer.Ordinal)
            .Select(static each => $"[{each.Key}]({each.Key}.md) | {each.Value.Split(". ")[0].TrimEnd('.')}."));
        page.Block("## Types");
        page.Table("type | how to write it",
        [
            "duration | a text such as `\"500ms\"`, `\"10s\"` or `\"1h30m\"`. Some answers show a number of nanoseconds instead",
            "time | a text such as `\"2030-01-31T12:00:00Z\"`",
            "block | in HCL `Name { ... }`, and in JSON an object",
            "list | in HCL `Name = [...]`, and in JSON an array",
            "map | a block whose keys you choose",
        ]);
        page.Paragraph("A field without a default is empty, zero or false unless you set it.");
        return page.ToString();
    }

    private static string Api(JsonObject schemas, IEnumerable<string> names)
    {
        var page = new Markdown();
        page.Block("# Bodies and answers of the HTTP API");
        page.Paragraph("""
            [The routes](../routes.md) link to the type of each body and answer on this page. [The index](README.md#types) explains the
            column "type", and has the pages for services, checks and config entries.
            """);
        var tables = new FieldTables(page);
        foreach (string name in names)
        {
            JsonObject schema = schemas[name]!.AsObject();
            page.Block($"## {name}");
            if (schema["enum"] is { } values)
                page.Paragraph($"One of {string.Join(", ", SchemaText.Texts(values).Select(static each => $"`{each}`"))}.");
            else
                tables.Add(schema, inFiles: null, $"{name}.");
        }

        return page.ToString();
    }

    private static string Service(JsonObject schema)
    {
        Markdown page = Begin("Fields of a service", """
            A service definition tells the agent on a host about one instance of a service there. `PUT /v1/agent/service/register` takes
            these fields, and [the guide](../../Guides/services.md) shows how to use them.
            """, "service", Registering);
        new FieldTables(page).Add(schema, AgentSchema.Root.Find("service")!.Block);
        return page.ToString();
    }

    private static string Check(JsonObject schema)
    {
        Markdown page = Begin("Fields of a health check", """
            A check tells the agent how to find out whether a service or its node works. It stands inside a [service](service.md), or by
            itself. `PUT /v1/agent/check/register` takes these fields, and [the guide](../../Guides/checks.md) shows each kind of check.
            Inside a service that is registered by HTTP, `ID` is called `CheckID`, and neither it nor `Name` is required.
            """, "check", Registering);
        new FieldTables(page).Add(schema, AgentSchema.Root.Find("check")!.Block);
        return page.ToString();
    }

    private static string Entry(string kind, string purpose, JsonObject schema)
    {
        Markdown page = Begin(kind, purpose, kind, "Write it with `praetor config write FILE`.");
        new FieldTables(page).Add(schema, inFiles: null);
        return page.ToString();
    }

    /// <summary>Begins a page with its example. A kind that only the servers write has none.</summary>
    private static Markdown Begin(string title, string purpose, string example, string use)
    {
        var page = new Markdown();
        page.Block($"# {title}");
        page.Paragraph(purpose);
        string file = Checkout.PathOf($"{Examples}/{example}.hcl");
        if (File.Exists(file))
        {
            page.Block("## Example");
            page.Block($"```hcl\n{File.ReadAllText(file).TrimEnd()}\n```");
            page.Paragraph(use);
        }

        page.Block("## Fields");
        page.Paragraph("[The index](README.md#types) explains the types.");
        return page;
    }
}
