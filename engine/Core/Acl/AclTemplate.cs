using System.Text;
using System.Text.RegularExpressions;
using Praetor.Core.Codec;

namespace Praetor.Core.Acl;

/// <summary>
/// A templated policy (acl 6). Service identities use <c>builtin/service</c>, and node identities use <c>builtin/node</c>.
/// </summary>
public sealed partial class AclTemplate
{
    /// <summary>Prefix of the names of generated policies.</summary>
    internal const string PolicyPrefix = "synthetic-policy-";

    /// <summary>Begins their descriptions. The name of the template follows.</summary>
    internal const string DescriptionPrefix = "synthetic policy generated from templated policy: ";

    private const string Variable = "{{.Name}}";

    /// <summary>Suffix of the ids of generated policies.</summary>
    private const string IdEnd = "6c62272e07bb014262b821756295c58d";

    private const string NameSchema =
        "{\n\t\"type\": \"object\",\n\t\"properties\": {\n\t\t\"name\": { \"type\": \"string\", \"$ref\": \"#/definitions/min-length-one\" }\n\t},\n\t\"required\": [\"name\"],\n"
        + "\t\"definitions\": {\n\t\t\"min-length-one\": {\n\t\t\t\t\"type\": \"string\",\n\t\t\t\t\"minLength\": 1\n\t\t}\n\t}\n}";

    private AclTemplate(string name, int id, string description, string rules) =>
        (Name, Id, Description, Rules) = (name, $"00000000-0000-0000-0000-{id:D12}", description, rules);

    /// <summary>For an instance of a service and its sidecar.</summary>
    public static AclTemplate Service { get; } = new("builtin/service", 3,
        "For a service: write access to it and to its sidecar proxy, and read access to all services and nodes.",
        "\n" + Blocks("\t", $"service \"{Variable}\" write", $"service \"{Variable}-sidecar-proxy\" write", "service_prefix \"\" read", "node_prefix \"\" read"));

    /// <summary>For an agent.</summary>
    public static AclTemplate Node { get; } = new("builtin/node", 4,
        "For an agent: write access to its node, and read access to all services.",
        "\n" + Blocks("\t", $"node \"{Variable}\" write", "service_prefix \"\" read"));

    /// <summary>All templates, by name.</summary>
    public static IReadOnlyList<AclTemplate> All { get; } =
    [
        new("builtin/api-gateway", 8, "For an API gateway: write access to its service, and read access to the mesh and the catalog.",
            "mesh = \"read\"\n" + Blocks("\t", "node_prefix \"\" read", "service_prefix \"\" read", $"service \"{Variable}\" write")),
        new("builtin/dns", 5, "For DNS: read access to all nodes, services and prepared queries.",
            "\n" + Blocks("\t", "node_prefix \"\" read", "service_prefix \"\" read", "query_prefix \"\" read")),
        Node,
        new("builtin/nomad-client", 9, "For a Nomad client: write access to all services, and read access to agents, nodes and keys.",
            Blocks("  ", "agent_prefix \"\" read", "node_prefix \"\" read", "service_prefix \"\" write", "key_prefix \"\" read")),
        new("builtin/nomad-server", 6, "For a Nomad server: write access to ACLs and all services, and read access to agents and nodes.",
            "\nacl = \"write\"\n" + Blocks("  ", "agent_prefix \"\" read", "node_prefix \"\" read", "service_prefix \"\" write")),
        Service,
    ];

    /// <summary>Name, for example <c>builtin/service</c>.</summary>
    public string Name { get; }

    /// <summary>Id.</summary>
    public string Id { get; }

    /// <summary>Description for operators.</summary>
    public string Description { get; }

    /// <summary>The rules, with the placeholder <c>{{.Name}}</c>.</summary>
    public string Rules { get; }

    /// <summary>True if it has the variable <c>name</c>.</summary>
    public bool HasVariable => Rules.Contains(Variable, StringComparison.Ordinal);

    /// <summary>JSON schema of the variables; empty if there are none.</summary>
    public string Schema => HasVariable ? NameSchema : "";

    /// <summary>Returns the template with a name, or null.</summary>
    public static AclTemplate? Find(string name) => All.FirstOrDefault(template => template.Name == name);

    /// <summary>True if the name is valid for a service identity or node identity.</summary>
    public static bool IsIdentityName(string name) => name.Length <= 256 && IdentityName().IsMatch(name);

    /// <summary>Returns why the value of the variable is refused, or null.</summary>
    /// <param name="name">The value; null if the request has no variables.</param>
    public string? Refusal(string? name)
    {
        if (!HasVariable)
            return null;
        if (name is null)
            return Errors("Invalid type. Expected: object, given: null");
        // Consul's texts have one space here and two below.
        if (this == Service && !IsIdentityName(name))
            return $"service identity {GoQuote.Quote(name)} has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed";
        if (this == Node && !IsIdentityName(name))
            return $"node identity {GoQuote.Quote(name)}  has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed";
        return ExpansionRefusal(name);
    }

    /// <summary>Returns why the value cannot stand in the rules, or null. Allows more than clients may write: tokens of auto_config name hosts (datacenters 7).</summary>
    internal string? ExpansionRefusal(string name)
    {
        if (!HasVariable)
            return null;
        if (name.Length == 0)
            return Errors("name is required");
        // Names may come from a login. A character that ends the label could inject rules.
        return name.AsSpan().ContainsAny("\"\\$") || name.Any(char.IsControl)
            ? $"name {GoQuote.Quote(name)} is invalid. Quotes, backslashes, '$' and control characters are not allowed"
            : null;
    }

    /// <summary>Returns the policy for a value that <see cref="ExpansionRefusal"/> accepts.</summary>
    public AclPolicy Expand(string name, IReadOnlyList<string> datacenters)
    {
        if (ExpansionRefusal(name) is { } refusal)
            throw new ArgumentException(refusal, nameof(name));
        var rules = AclRules.Known(Rules.Replace(Variable, name, StringComparison.Ordinal));
        string id = Convert.ToHexStringLower(Encoding.UTF8.GetBytes(rules.Text)) + IdEnd;
        return new AclPolicy(id, PolicyPrefix + id, DescriptionPrefix + Name, rules, datacenters);
    }

    private static string Errors(string problem) => $"1 error occurred:\n\t* {problem}\n\n";

    /// <summary>Formats rules of the form <c>kind "label" level</c>, three lines each.</summary>
    private static string Blocks(string indent, params string[] rules) => string.Join('\n', rules.Select(rule =>
    {
        int level = rule.LastIndexOf(' ');
        return $"{rule[..level]} {{\n{indent}policy = \"{rule[(level + 1)..]}\"\n}}";
    }));

    [GeneratedRegex(@"^[a-z0-9]([a-z0-9\-_]*[a-z0-9])?\z")]
    private static partial Regex IdentityName();
}
