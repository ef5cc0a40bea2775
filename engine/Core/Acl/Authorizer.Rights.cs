using System.Text;

namespace Praetor.Core.Acl;

/// <summary>Short forms of <see cref="Allows(AclRight)"/> for rights that are asked for each row of a list, or for keys, which are bytes.</summary>
public sealed partial class Authorizer
{
    /// <summary>Getting a key.</summary>
    public bool KeyRead(ReadOnlySpan<byte> key) => Of(AclResource.Key).Allows(AclLevel.Read, key);

    /// <summary>Getting all keys with a prefix.</summary>
    public bool KeyReadTree(ReadOnlySpan<byte> prefix) => Of(AclResource.Key).AllowsTree(AclLevel.Read, prefix);

    /// <summary>The first key behind this one to which the rights may differ; null if there is none. Do not change it.</summary>
    public byte[]? EndOfKeyRule(ReadOnlySpan<byte> key) => Of(AclResource.Key).EndOfRule(key);

    /// <summary>The same as <see cref="Missing"/> for a key, or for all keys with a prefix. Allocates only if the right is missing.</summary>
    public AclRight? MissingKey(AclLevel access, ReadOnlySpan<byte> key, bool isPrefix = false)
    {
        RuleTable keys = Of(AclResource.Key);
        return (isPrefix ? keys.AllowsTree(access, key) : keys.Allows(access, key))
            ? null
            : new AclRight(AclResource.Key, access, Encoding.UTF8.GetString(key), isPrefix ? AclScope.Tree : AclScope.One);
    }

    /// <summary>Seeing user events.</summary>
    public bool EventRead(string name) => Of(AclResource.Event).Allows(AclLevel.Read, name);

    /// <summary>Seeing a node, its checks and coordinates.</summary>
    public bool NodeRead(string node) => Of(AclResource.Node).Allows(AclLevel.Read, node);

    /// <summary>Seeing a prepared query.</summary>
    public bool QueryRead(string name) => Of(AclResource.Query).Allows(AclLevel.Read, name);

    /// <summary>Seeing a service, its instances and checks.</summary>
    public bool ServiceRead(string service) => Of(AclResource.Service).Allows(AclLevel.Read, service);

    /// <summary>Seeing sessions of a node.</summary>
    public bool SessionRead(string node) => Of(AclResource.Session).Allows(AclLevel.Read, node);

    /// <summary>Seeing all nodes, so that no filtering is necessary.</summary>
    public bool NodeReadAll => Of(AclResource.Node).AllowsAll(AclLevel.Read);

    /// <summary>True if no node or service is hidden.</summary>
    public bool CatalogReadAll => NodeReadAll && ServiceReadAll;

    /// <summary>Seeing all services, so that no filtering is necessary.</summary>
    public bool ServiceReadAll => Of(AclResource.Service).AllowsAll(AclLevel.Read);

    /// <summary>Seeing policies, roles, auth methods, and tokens without their secrets.</summary>
    public bool AclRead => Of(AclResource.Acl).AllowsAll(AclLevel.Read);

    /// <summary>Changing access control, seeing secrets, and snapshots.</summary>
    public bool AclWrite => Of(AclResource.Acl).AllowsAll(AclLevel.Write);
}
