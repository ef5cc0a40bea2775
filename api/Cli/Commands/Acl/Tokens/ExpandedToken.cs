using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Client;
using Praetor.Core.Acl;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Tokens;

/// <summary>A token with the rules of all that it is linked to (acl 5.2, 11).</summary>
internal sealed class ExpandedToken(JsonElement token)
{
    private const string Step = "\t";

    private readonly Dictionary<string, JsonElement> _policies = ById(token, "ExpandedPolicies");
    private readonly Dictionary<string, JsonElement> _roles = ById(token, "ExpandedRoles");

    /// <summary>Writes it as JSON: what is expanded, then the fields of the token.</summary>
    public static void Write(GoJsonWriter json, JsonElement token)
    {
        json.BeginObject();
        WriteList(json, token, "ExpandedPolicies", AclKind.Policy);
        WriteList(json, token, "ExpandedRoles", AclKind.Role);
        foreach (string name in new[] { "NamespaceDefaultPolicyIDs", "NamespaceDefaultRoleIDs" })
        {
            json.Name(name);
            json.Copy(token.Field(name));
        }

        json.Texts(token, "AgentACLDefaultPolicy", "AgentACLDownPolicy", "ResolvedByAgent");
        AclKind.Token.Write(json, token, isEntry: false);
        json.EndObject();
    }

    /// <summary>Prints it for people.</summary>
    public void Print(AclPage page)
    {
        TokenKind.PrintFields(page, token);
        AclGrants grants = AclGrants.Read(token);
        PrintGrants(page, grants);
        page.Section("Roles:", grants.Roles, role => page.Section($"Role Name: {role.Name}", () =>
        {
            JsonElement expanded = _roles.GetValueOrDefault(role.Id);
            page.Line($"ID: {role.Id}");
            page.Line($"Description: {expanded.Text("Description")}");
            PrintGrants(page, AclGrants.Read(expanded));
        }, Step), Step);
        page.Raw($"""
            === End of Authorizer Layer 0: Token ===
            === Start of Authorizer Layer 2: Agent Configuration Defaults (Inherited) ===
            Description: These are settings of the agent named below. Another agent may have other values
            Resolved By Agent: "{token.Text("ResolvedByAgent")}"

            Default Policy: {token.Text("AgentACLDefaultPolicy")}
            {Step}Description: Decides when no rule above matches (acl.default_policy)

            Down Policy: {token.Text("AgentACLDownPolicy")}
            {Step}Description: Decides while the servers that hold the token cannot be reached (acl.down_policy)

            """);
    }

    private void PrintGrants(AclPage page, AclGrants grants)
    {
        page.Section("Policies:", grants.Policies, link => page.Section($"Policy Name: {link.Name}", () =>
        {
            JsonElement policy = _policies.GetValueOrDefault(link.Id);
            page.Line($"ID: {link.Id}");
            PrintRules(page, policy.Text("Description"), policy.Text("Rules"));
        }, Step), Step);
        page.Section("Service Identities:", grants.Services, service => page.Section($"Name: {service.Name} (Datacenters: {AclGrants.Places(service.Datacenters)})",
            () => PrintRules(page, AclTemplate.Service, service.Name), Step), Step);
        page.Section("Node Identities:", grants.Nodes, node => page.Section($"Name: {node.Name} (Datacenter: {node.Datacenter})",
            () => PrintRules(page, AclTemplate.Node, node.Name), Step), Step);
        page.Section("Templated Policies:", grants.Templates, use => page.Section(use.Template, () =>
        {
            if (use.Variable.Length > 0)
                page.Line($"Name: {use.Variable}");
            page.Line($"Datacenters: {AclGrants.Places(use.Datacenters)}");
            PrintRules(page, AclTemplate.All.FirstOrDefault(template => template.Name == use.Template), use.Variable);
        }, Step), Step);
    }

    private static void PrintRules(AclPage page, AclTemplate? template, string variable)
    {
        // The agent can be newer and know templates, or names, that this program does not.
        if (template?.Refusal(variable) is null && template?.Expand(variable, []) is { } policy)
            PrintRules(page, policy.Description, policy.Rules.Text);
    }

    private static void PrintRules(AclPage page, string description, string rules)
    {
        page.Line($"Description: {description}");
        page.Section("Rules:", () => page.Lines(rules), Step);
        page.Line();
    }

    private static void WriteList(GoJsonWriter json, JsonElement token, string name, AclKind kind)
    {
        json.Name(name);
        if (token.Field(name).ValueKind == JsonValueKind.Array)
            json.ObjectList(token.Field(name).Elements(), item => kind.Write(json, item, isEntry: false));
        else
            json.Null();
    }

    private static Dictionary<string, JsonElement> ById(JsonElement token, string name)
    {
        var byId = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (JsonElement item in token.Field(name).Elements())
            byId[item.Text("ID")] = item;
        return byId;
    }
}
