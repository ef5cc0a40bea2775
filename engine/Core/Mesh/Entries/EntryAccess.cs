using Praetor.Core.Acl;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Decides who may read and write config entries (mesh 3.2).</summary>
public static class EntryAccess
{
    private static readonly AclRight s_meshRead = new(AclResource.Mesh, AclLevel.Read);
    private static readonly AclRight s_meshWrite = new(AclResource.Mesh, AclLevel.Write);

    /// <summary>Returns the right that the caller lacks to read an entry, or null.</summary>
    public static AclRight? MissingRead(Authorizer rights, string kind, string name) => EntryKinds.Find(kind)?.Rights switch
    {
        EntryRights.Service or EntryRights.Gateway or EntryRights.ServersOnly => rights.Missing(new AclRight(AclResource.Service, AclLevel.Read, name)),
        EntryRights.Intentions => rights.Missing(new AclRight(AclResource.Intention, AclLevel.Read, name)),
        EntryRights.PublicMesh => null,
        EntryRights.AnyService when rights.Allows(new AclRight(AclResource.Service, AclLevel.Write, Scope: AclScope.Any)) => null,
        // This includes kinds of newer releases.
        _ => rights.Missing(s_meshRead),
    };

    /// <summary>True if no entry can be hidden from a caller, whatever entries there are.</summary>
    public static bool ReadsAll(Authorizer rights) => rights.ServiceReadAll && rights.Allows(s_meshRead)
        && rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, Scope: AclScope.All));

    /// <summary>Returns the first right that the caller lacks to write or delete an entry, or null.</summary>
    /// <param name="rights">The caller's rights.</param>
    /// <param name="kind">Name of the kind.</param>
    /// <param name="name">Name of the entry.</param>
    /// <param name="written">The new entry; null when one is deleted.</param>
    public static AclRight? MissingWrite(Authorizer rights, string kind, string name, ConfigEntry? written) => EntryKinds.Find(kind)?.Rights switch
    {
        EntryRights.Service => rights.Missing(new AclRight(AclResource.Service, AclLevel.Write, name)) ?? MissingReference(rights, written),
        EntryRights.Intentions => rights.Missing(new AclRight(AclResource.Intention, AclLevel.Write, name)),
        _ => rights.Missing(s_meshWrite),
    };

    private static AclRight? MissingReference(Authorizer rights, ConfigEntry? written)
    {
        foreach (string service in written?.ReferencedServices ?? [])
        {
            if (rights.Missing(new AclRight(AclResource.Service, AclLevel.Read, service)) is { } missing)
                return missing;
        }

        return null;
    }
}
