using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Shapes;

/// <summary>Writes the objects of access control as JSON (acl 5).</summary>
internal static partial class AclJson
{
    private const string Hidden = "<hidden>";

    /// <summary>Writes a token. Links have the current names; links to deleted objects are omitted.</summary>
    /// <remarks><paramref name="more"/> adds members at the end.</remarks>
    [Mapping(Order = "Id AccessorID SecretID Name Description Policies Roles ServiceIdentities NodeIdentities TemplatedPolicies * More")]
    public static partial void Token(GoJsonWriter json, AclToken token, AclTables tables, bool hasSecret,
        bool repeatsSecretAsId = false, Action<GoJsonWriter, AclToken, AclTables>? more = null);

    /// <summary>Writes the additional fields of an expanded token: all its policies and roles.</summary>
    public static void Expansion(GoJsonWriter json, AclToken token, AclTables tables)
    {
        json.Name("ExpandedPolicies"u8);
        json.List(tables.PoliciesOf(token), Policy);
        json.Name("ExpandedRoles"u8);
        AclRole[] roles = [.. tables.RolesOf(token)];
        json.List(roles.Length == 0 ? null : roles, (json, role) => Role(json, role, tables));
        json.Name("NamespaceDefaultPolicyIDs"u8);
        json.Null();
        json.Name("NamespaceDefaultRoleIDs"u8);
        json.Null();
    }

    /// <summary>Writes a policy.</summary>
    [Mapping]
    public static partial void Policy(GoJsonWriter json, AclPolicyRecord policy);

    /// <summary>Writes a policy without its rules, for lists.</summary>
    [Mapping(Except = "Rules", Shown = "ID Name Description Datacenters Hash CreateIndex ModifyIndex")]
    public static partial void ListedPolicy(GoJsonWriter json, AclPolicyRecord policy);

    /// <summary>Writes a role.</summary>
    [Mapping]
    public static partial void Role(GoJsonWriter json, AclRole role, AclTables tables);

    /// <summary>Writes an auth method. Lists omit its Config.</summary>
    [Mapping(Order = "MaxTokenTTL")]
    public static partial void Method(GoJsonWriter json, AuthMethod method, bool isListed);

    /// <summary>Writes a binding rule.</summary>
    [Mapping]
    public static partial void Rule(GoJsonWriter json, BindingRule rule);

    /// <summary>Writes the variables of a template.</summary>
    public static void Variables(GoJsonWriter json, ReadOnlySpan<byte> member, string name)
    {
        json.Name(member);
        json.BeginObject();
        json.MemberIfNotEmpty("name"u8, name);
        json.EndObject();
    }

    [Mapping]
    private static partial void Template(GoJsonWriter json, TemplatedPolicy policy);

    private static void NameOfTemplate(GoJsonWriter json, TemplatedPolicy policy)
    {
        if (policy.Name.Length > 0)
            Variables(json, "TemplateVariables"u8, policy.Name);
    }

    private static void BindVariableOfRule(GoJsonWriter json, BindingRule rule)
    {
        if (rule.BindVariable is { } variable)
            Variables(json, "BindVars"u8, variable);
    }

    private static void ConfigJsonOfMethod(GoJsonWriter json, AuthMethod method, bool isListed)
    {
        if (isListed)
            return;
        json.Name("Config"u8);
        json.Raw(Encoding.UTF8.GetBytes(method.ConfigJson));
    }

    private static void IdOfToken(GoJsonWriter json, AclToken token, bool hasSecret, bool repeatsSecretAsId)
    {
        if (hasSecret && repeatsSecretAsId)
            json.Member("ID"u8, token.SecretId);
    }

    private static void SecretIdOfToken(GoJsonWriter json, AclToken token, bool hasSecret) =>
        json.Member("SecretID"u8, hasSecret ? token.SecretId : Hidden);

    private static void MoreOfToken(GoJsonWriter json, AclToken token, AclTables tables, Action<GoJsonWriter, AclToken, AclTables>? more) =>
        more?.Invoke(json, token, tables);

    private static void RoleIdsOfToken(GoJsonWriter json, AclToken token, AclTables tables) =>
        Links(json, "Roles"u8, [.. tables.RolesOf(token).Select(static role => (role.Id, role.Name))]);

    private static void PolicyIdsOfToken(GoJsonWriter json, AclToken token, AclTables tables) => PolicyIdsOfRole(json, token, tables);

    private static void PolicyIdsOfRole(GoJsonWriter json, AclGrants role, AclTables tables) => Links(json, "Policies"u8,
        [.. role.PolicyIds.Select(tables.FindPolicy).OfType<AclPolicyRecord>().Select(static policy => (policy.Id, policy.Name))]);

    private static void Links(GoJsonWriter json, ReadOnlySpan<byte> member, List<(string Id, string Name)> links)
    {
        if (links.Count == 0)
            return;
        json.Name(member);
        json.BeginArray();
        foreach ((string id, string name) in links)
        {
            json.BeginObject();
            json.Member("ID"u8, id);
            json.Member("Name"u8, name);
            json.EndObject();
        }

        json.EndArray();
    }
}
