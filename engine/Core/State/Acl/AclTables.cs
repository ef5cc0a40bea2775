using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>Access control in one root (acl 5). Immutable. Lookups by id or name ignore case; secrets must match exactly.</summary>
public sealed class AclTables
{
    /// <summary>The initial state.</summary>
    public static readonly AclTables Empty = new();

    /// <summary>Tokens, by secret.</summary>
    public AclTable<AclToken> Tokens { get; init; } = AclTable<AclToken>.Empty;

    /// <summary>Policies, by name.</summary>
    public AclTable<AclPolicyRecord> Policies { get; init; } = AclTable<AclPolicyRecord>.Empty;

    /// <summary>Roles, by name.</summary>
    public AclTable<AclRole> Roles { get; init; } = AclTable<AclRole>.Empty;

    /// <summary>Auth methods, by name.</summary>
    public AclTable<AuthMethod> AuthMethods { get; init; } = AclTable<AuthMethod>.Empty;

    /// <summary>Binding rules, by id.</summary>
    public AclTable<BindingRule> BindingRules { get; init; } = AclTable<BindingRule>.Empty;

    /// <summary>Log index of the last bootstrap, which permits another one (acl 5.1); 0 before the first.</summary>
    public long BootstrapIndex { get; init; }

    /// <summary>True until the first write.</summary>
    internal bool IsUntouched => (Tokens.Index | Policies.Index | Roles.Index | AuthMethods.Index | BindingRules.Index | BootstrapIndex) == 0;

    /// <summary>Tokens with an expiration time, by (time, accessor).</summary>
    internal OrderedIndex<AclToken> ByExpiry { get; init; } = OrderedIndex<AclToken>.Empty;

    /// <summary>Tokens by <see cref="SecretKey"/>.</summary>
    internal OrderedIndex<AclToken> BySecret { get; init; } = OrderedIndex<AclToken>.Empty;

    /// <summary>Tokens from logins, by (auth method, accessor).</summary>
    internal OrderedIndex<AclToken> ByMethod { get; init; } = OrderedIndex<AclToken>.Empty;

    /// <summary>Finds a token by its accessor. It may have expired.</summary>
    public AclToken? FindToken(string accessorId) => Tokens.ById.TryGet(CatalogKey.Of(accessorId), out AclToken? found) ? found : null;

    /// <summary>Finds a token by its secret. It may have expired.</summary>
    public AclToken? FindSecret(string secretId) => BySecret.TryGet(SecretKey(secretId), out AclToken? found) ? found : null;

    /// <summary>Finds a policy.</summary>
    public AclPolicyRecord? FindPolicy(string id) => Policies.ById.TryGet(CatalogKey.Of(id), out AclPolicyRecord? found) ? found : null;

    /// <inheritdoc cref="FindPolicy"/>
    public AclPolicyRecord? FindPolicyByName(string name) => Policies.ByName.TryGet(CatalogKey.Of(name), out AclPolicyRecord? found) ? found : null;

    /// <summary>Finds a role.</summary>
    public AclRole? FindRole(string id) => Roles.ById.TryGet(CatalogKey.Of(id), out AclRole? found) ? found : null;

    /// <inheritdoc cref="FindRole"/>
    public AclRole? FindRoleByName(string name) => Roles.ByName.TryGet(CatalogKey.Of(name), out AclRole? found) ? found : null;

    /// <summary>Finds an auth method.</summary>
    public AuthMethod? FindAuthMethod(string name) => AuthMethods.ById.TryGet(CatalogKey.Of(name), out AuthMethod? found) ? found : null;

    /// <summary>Finds a binding rule.</summary>
    public BindingRule? FindBindingRule(string id) => BindingRules.ById.TryGet(CatalogKey.Of(id), out BindingRule? found) ? found : null;

    /// <summary>Returns all tokens with an expiration time, earliest first.</summary>
    public IEnumerable<AclToken> Expiring() => ByExpiry.Scan([]).Values();

    /// <summary>Returns the existing roles of a token.</summary>
    public IEnumerable<AclRole> RolesOf(AclToken token) => token.RoleIds.Select(FindRole).OfType<AclRole>();

    /// <summary>
    /// Returns all policies of a token without duplicates: linked ones, those of its roles, and those from identities and templates (acl 6). Their
    /// datacenters are not checked.
    /// </summary>
    public IEnumerable<AclPolicyRecord> PoliciesOf(AclToken token) =>
        RolesOf(token).Prepend<AclGrants>(token).SelectMany(OwnPoliciesOf).DistinctBy(static policy => (policy.Id, string.Join('\n', policy.Datacenters)));

    /// <summary>Returns the policies of a role, or those of a token without its roles.</summary>
    public IEnumerable<AclPolicyRecord> OwnPoliciesOf(AclGrants grants) =>
    [
        .. grants.PolicyIds.Select(FindPolicy).OfType<AclPolicyRecord>(),
        .. grants.ServiceIdentities.SelectMany(static service => Made(AclTemplate.Service, service.ServiceName, service.Datacenters)),
        .. grants.NodeIdentities.SelectMany(static node => Made(AclTemplate.Node, node.NodeName, [node.Datacenter])),
        .. grants.TemplatedPolicies.SelectMany(static use => Made(AclTemplate.Find(use.TemplateName), use.Name, use.Datacenters)),
    ];

    /// <summary>Expands a template. Returns nothing for invalid values, which only a restored archive can contain.</summary>
    private static IEnumerable<AclPolicyRecord> Made(AclTemplate? template, string name, IReadOnlyList<string> datacenters) =>
        template is null || template.ExpansionRefusal(name) is not null ? [] : [AclPolicyRecord.Of(template.Expand(name, datacenters))];

    /// <summary>True once a leader has written the built-in and configured objects. The read-only policy is the last of them.</summary>
    public bool IsSetUp => FindPolicy(AclBuiltIn.GlobalReadOnly.Id) is not null;

    /// <summary>Returns why a bootstrap is refused (acl 5.1), or null.</summary>
    /// <param name="resetIndex">The index from the reset file; 0 without one.</param>
    public string? BootstrapRefusal(long resetIndex) => BootstrapRefusal(BootstrapIndex, resetIndex);

    internal static string? BootstrapRefusal(long lastIndex, long resetIndex) =>
        lastIndex == 0 || lastIndex == resetIndex ? null
        : resetIndex == 0 ? $"ACL bootstrap no longer allowed (reset index: {lastIndex})"
        : $"Invalid bootstrap reset index (specified {resetIndex}, reset index: {lastIndex})";

    /// <summary>The hash of a secret. The time to find it tells nothing about how many characters of a guess are right.</summary>
    internal static byte[] SecretKey(string secretId) => SHA256.HashData(Encoding.UTF8.GetBytes(secretId));

    internal static byte[] ExpiryKey(DateTimeOffset time, string accessorId)
    {
        byte[] key = [.. new byte[sizeof(long)], .. CatalogKey.Of(accessorId)];
        BinaryPrimitives.WriteInt64BigEndian(key, time.UtcTicks);
        return key;
    }
}
