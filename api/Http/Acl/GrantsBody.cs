using System.Diagnostics.CodeAnalysis;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>A link to a policy or role in a request. The id takes precedence over the name.</summary>
[Record(GoType = "ACLTokenPolicyLink")]
internal sealed record GivenLink([Field("ID")] string Id, string Name);

/// <summary>A templated policy in a request.</summary>
/// <param name="TemplateName">Name of the template.</param>
/// <param name="Name">Value of the variable; null if the request has no variables.</param>
/// <param name="Datacenters">Datacenters where it applies; empty for all.</param>
[Record(GoType = "ACLTemplatedPolicy"), Field(FieldStyle.OneWord)]
internal sealed record GivenTemplate(string TemplateName, [Field("TemplateVariables")] string? Name, IReadOnlyList<string> Datacenters);

/// <summary>The common fields of token and role bodies (acl 5.2, 5.4).</summary>
/// <param name="owner"><c>token</c> or <c>role</c>, for error texts.</param>
internal sealed partial class GrantsBody(string owner)
{
    /// <summary>The fields that it reads for both.</summary>
    public const string Fields = "Policies ServiceIdentities NodeIdentities TemplatedPolicies";

    private List<GivenLink> _policies = [];
    private List<GivenLink> _roles = [];
    private List<ServiceIdentity> _services = [];
    private List<NodeIdentity> _nodes = [];
    private List<GivenTemplate> _templates = [];

    private delegate T ReadItem<T>(ref GoJsonReader json, T given);

    private bool IsToken => owner == "token";

    /// <summary>Reads a field. Refuses one that is not common.</summary>
    public void Read(string field, ref GoJsonReader json)
    {
        switch (field)
        {
            case "policies": _policies = ReadList(ref json, ReadLink, new GivenLink("", "")); break;
            case "roles" when IsToken: _roles = ReadList(ref json, ReadLink, new GivenLink("", "")); break;
            case "serviceidentities": _services = ReadList(ref json, ReadService, new ServiceIdentity("", [])); break;
            case "nodeidentities": _nodes = ReadList(ref json, ReadNode, new NodeIdentity("", "")); break;
            case "templatedpolicies": _templates = ReadList(ref json, ReadTemplate, new GivenTemplate("", null, [])); break;
            default: json.UnknownField(); break;
        }
    }

    /// <summary>Validates links and identities and copies them to a record, without duplicates. Returns false with the refusal.</summary>
    public bool TryApply<T>(T record, AclTables tables, bool isLocal, [NotNullWhen(true)] out T? applied, [NotNullWhen(false)] out string? refusal) where T : AclGrants
    {
        applied = null;
        if (!TryLink(_policies, "policy", name => tables.FindPolicyByName(name)?.Id, out string[] policies, out refusal))
            return false;
        refusal = _services.Select(service => Refusal(service, isLocal)).Concat(_nodes.Select(Refusal)).Concat(_templates.Select(Refusal)).FirstOrDefault(static wrong => wrong is not null);
        if (refusal is not null)
            return false;
        applied = record with
        {
            PolicyIds = policies,
            ServiceIdentities = [.. _services.GroupBy(static service => service.ServiceName).Select(static same => new ServiceIdentity(same.Key, Union(same)))],
            NodeIdentities = [.. _nodes.Distinct()],
            TemplatedPolicies = [.. _templates.DistinctBy(static use => (use.TemplateName, use.Name)).Select(Use)],
        };
        return true;
    }

    /// <summary>Returns the ids of a token's roles, or false with the refusal.</summary>
    public bool TryFindRoles(AclTables tables, out string[] roles, [NotNullWhen(false)] out string? refusal) =>
        TryLink(_roles, "role", name => tables.FindRoleByName(name)?.Id, out roles, out refusal);

    /// <summary>Resolves names to ids. The state checks whether the ids exist when it applies the write.</summary>
    private static bool TryLink(List<GivenLink> links, string kind, Func<string, string?> find, out string[] ids, [NotNullWhen(false)] out string? refusal)
    {
        string?[] found = [.. links.Select(link => link.Id.Length > 0 ? link.Id : find(link.Name))];
        int missing = Array.IndexOf(found, null);
        refusal = missing < 0 ? null : $"No such ACL {kind} with name {GoQuote.Quote(links[missing].Name)}";
        ids = [.. found.OfType<string>().Distinct(StringComparer.OrdinalIgnoreCase)];
        return refusal is null;
    }

    private string? Refusal(ServiceIdentity service, bool isLocal)
    {
        if (service.ServiceName.Length == 0)
            return $"Service identity is missing the service name field on this {owner}";
        if (isLocal && service.Datacenters.Count > 0)
            return $"Service identity {GoQuote.Quote(service.ServiceName)} cannot specify a list of datacenters on a local token";
        return AclTemplate.IsIdentityName(service.ServiceName)
            ? null
            : $"Service identity {GoQuote.Quote(service.ServiceName)} has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed";
    }

    private string? Refusal(NodeIdentity node)
    {
        if (node.NodeName.Length == 0)
            return $"Node identity is missing the node name field on this {owner}";
        if (node.Datacenter.Length == 0)
            return $"Node identity is missing the datacenter field on this {owner}";
        return AclTemplate.IsIdentityName(node.NodeName) ? null : "Node identity has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed";
    }

    private string? Refusal(GivenTemplate use)
    {
        if (use.TemplateName.Length == 0)
            return $"templated policy is missing the template name field on this {owner}";
        if (AclTemplate.Find(use.TemplateName) is not { } template)
            return IsToken ? $"no such ACL templated policy with Name {GoQuote.Quote(use.TemplateName)}" : $"templated policy with an invalid templated name: {use.TemplateName} for this role";
        if (template.Refusal(use.Name) is not { } wrong)
            return null;
        return IsToken ? $"validation error for templated policy {GoQuote.Quote(use.TemplateName)}: {wrong}" : $"encountered role with invalid templated policy: {wrong}";
    }

    private static TemplatedPolicy Use(GivenTemplate use) => new(AclTemplate.Find(use.TemplateName)!.Id, use.TemplateName, use.Name ?? "", use.Datacenters);

    /// <summary>Combines identities of one service. An identity without datacenters does not extend the others (acl 5.2).</summary>
    private static string[] Union(IEnumerable<ServiceIdentity> same) =>
        [.. same.SelectMany(static service => service.Datacenters).Distinct().Order(StringComparer.Ordinal)];

    private static List<T> ReadList<T>(ref GoJsonReader json, ReadItem<T> read, T empty)
    {
        var items = new List<T>();
        if (json.BeginArray("[]structs.ACL"))
        {
            while (json.NextElement())
                items.Add(read(ref json, empty));
        }

        return items;
    }

    [Mapping]
    private static partial GivenLink ReadLink(ref GoJsonReader json, GivenLink given);

    [Mapping]
    private static partial ServiceIdentity ReadService(ref GoJsonReader json, ServiceIdentity given);

    [Mapping]
    private static partial NodeIdentity ReadNode(ref GoJsonReader json, NodeIdentity given);

    [Mapping]
    private static partial GivenTemplate ReadTemplate(ref GoJsonReader json, GivenTemplate given);

    private static string? NameOfTemplate(ref GoJsonReader json) => ReadVariables(ref json);

    private static void OtherOfTemplate(ref GoJsonReader json, string name)
    {
        // Answers have it, and clients send them back.
        if (name != "templateid")
            json.UnknownField();
        json.ReadString();
    }

    /// <summary>Reads the variables of a template and returns the only one, <c>name</c>. Returns null for null.</summary>
    public static string? ReadVariables(ref GoJsonReader json) =>
        JsonBody.ReadSoleField(ref json, "name", "structs.ACLTemplatedPolicyVariables");
}
