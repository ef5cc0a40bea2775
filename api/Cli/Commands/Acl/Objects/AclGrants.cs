using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Objects;

/// <summary>A policy or role that a token or role is linked to, by id or by name.</summary>
internal sealed record AclLink(string Id, string Name);

/// <summary>A service whose instances may use the token; valid in all datacenters if none is named.</summary>
internal sealed record AclServiceUse(string Name, IReadOnlyList<string> Datacenters);

/// <summary>A node whose agent may use the token.</summary>
internal sealed record AclNodeUse(string Name, string Datacenter);

/// <summary>A templated policy with the value of its variable; empty if it has none.</summary>
internal sealed record AclTemplateUse(string Template, string Variable, IReadOnlyList<string> Datacenters)
{
    /// <summary>The variable in an answer or a file, which spell its name either way.</summary>
    public static string VariableOf(JsonElement variables) => variables.Text("Name") is { Length: > 0 } name ? name : variables.Text("name");
}

/// <summary>What a token or a role may do (acl 5.2, 5.4). Immutable.</summary>
internal sealed record AclGrants
{
    private const string EveryDatacenter = "all";

    /// <summary>Linked policies.</summary>
    public IReadOnlyList<AclLink> Policies { get; init; } = [];

    /// <summary>Linked roles; tokens only.</summary>
    public IReadOnlyList<AclLink> Roles { get; init; } = [];

    /// <summary>Service identities.</summary>
    public IReadOnlyList<AclServiceUse> Services { get; init; } = [];

    /// <summary>Node identities.</summary>
    public IReadOnlyList<AclNodeUse> Nodes { get; init; } = [];

    /// <summary>Templated policies.</summary>
    public IReadOnlyList<AclTemplateUse> Templates { get; init; } = [];

    /// <summary>Whether there is nothing at all.</summary>
    public bool IsEmpty => Policies.Count + Roles.Count + Services.Count + Nodes.Count + Templates.Count == 0;

    /// <summary>Reads those of a token or role.</summary>
    public static AclGrants Read(JsonElement owner) => new()
    {
        Policies = ReadLinks(owner, "Policies"),
        Roles = ReadLinks(owner, "Roles"),
        Services = [.. owner.Field("ServiceIdentities").Elements().Select(static item => new AclServiceUse(item.Text("ServiceName"), item.Strings("Datacenters")))],
        Nodes = [.. owner.Field("NodeIdentities").Elements().Select(static item => new AclNodeUse(item.Text("NodeName"), item.Text("Datacenter")))],
        Templates = [.. owner.Field("TemplatedPolicies").Elements().Select(static item =>
            new AclTemplateUse(item.Text("TemplateName"), AclTemplateUse.VariableOf(item.Field("TemplateVariables")), item.Strings("Datacenters")))],
    };

    /// <summary>Where something is valid.</summary>
    public static string Places(IReadOnlyList<string> datacenters) => datacenters.Count == 0 ? EveryDatacenter : string.Join(", ", datacenters);

    /// <summary>Writes them as members of the token or role; empty lists are left out.</summary>
    public void Write(GoJsonWriter json)
    {
        WriteLinks(json, "Policies", Policies);
        WriteLinks(json, "Roles", Roles);
        WriteList(json, "ServiceIdentities", Services, service =>
        {
            json.Member("ServiceName"u8, service.Name);
            json.ListIfSet("Datacenters", service.Datacenters);
        });
        WriteList(json, "NodeIdentities", Nodes, node =>
        {
            json.Member("NodeName"u8, node.Name);
            json.Member("Datacenter"u8, node.Datacenter);
        });
        WriteList(json, "TemplatedPolicies", Templates, template =>
        {
            json.Member("TemplateName"u8, template.Template);
            if (template.Variable.Length > 0)
            {
                json.Name("TemplateVariables"u8);
                WriteVariable(json, template.Variable);
            }

            json.ListIfSet("Datacenters", template.Datacenters);
        });
    }

    /// <summary>The variable of a templated policy as an object; null if there is none.</summary>
    public static void WriteVariable(GoJsonWriter json, string variable)
    {
        if (variable.Length == 0)
        {
            json.Null();
            return;
        }

        json.BeginObject();
        json.Member("Name"u8, variable);
        json.EndObject();
    }

    /// <summary>Prints them, a section for each list that is not empty.</summary>
    public void Print(AclPage page)
    {
        page.Section("Policies:", Policies, link => page.Line($"{link.Id} - {link.Name}"));
        page.Section("Roles:", Roles, link => page.Line($"{link.Id} - {link.Name}"));
        page.Section("Service Identities:", Services, service => page.Line($"{service.Name} (Datacenters: {Places(service.Datacenters)})"));
        page.Section("Node Identities:", Nodes, node => page.Line($"{node.Name} (Datacenter: {node.Datacenter})"));
        page.Section("Templated Policies:", Templates, template => page.Section(template.Template, () =>
        {
            if (template.Variable.Length > 0)
                page.Line($"Name: {template.Variable}");
            page.Line($"Datacenters: {Places(template.Datacenters)}");
        }));
    }

    private static AclLink[] ReadLinks(JsonElement owner, string name) => [.. owner.Field(name).Elements().Select(static link => new AclLink(link.Text("ID"), link.Text("Name")))];

    private static void WriteLinks(GoJsonWriter json, string name, IReadOnlyList<AclLink> links) => WriteList(json, name, links, link =>
    {
        json.Member("ID"u8, link.Id);
        json.Member("Name"u8, link.Name);
    });

    private static void WriteList<T>(GoJsonWriter json, string name, IReadOnlyList<T> items, Action<T> writeMembers)
    {
        if (items.Count == 0)
            return;
        json.Name(name);
        json.ObjectList(items, writeMembers);
    }
}
