using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>A token (acl 5.2). Immutable.</summary>
[Record(Version = 2, GoType = "ACLToken"), Field(FieldStyle.OneWord)]
public sealed partial record AclToken : AclGrants, IAclRecord<AclToken>
{
    /// <summary>Public id, a UUID.</summary>
    [Field(2, "AccessorID", FieldStyle.Shown)] public string AccessorId { get; init; } = "";

    /// <summary>The secret that requests contain.</summary>
    [Field(3, "SecretID", FieldStyle.Shown)] public string SecretId { get; init; } = "";

    /// <summary>A display name; usually empty. It needs <see cref="FeatureLevel.Consul2"/>.</summary>
    [Field(1, Since = 2)] public string Name { get; init; } = "";

    /// <summary>Linked roles. Links to deleted roles have no effect.</summary>
    [Field(4, "Roles")] public IReadOnlyList<string> RoleIds { get; init; } = [];

    /// <summary>True if the token is valid in this datacenter only.</summary>
    [Field(5, "Local", FieldStyle.Shown)] public bool IsLocal { get; init; }

    /// <summary>Auth method of the login that created the token; empty for other tokens.</summary>
    [Field(6)] public string AuthMethod { get; init; } = "";

    /// <summary>Time from which the token is refused; null if it does not expire.</summary>
    [Field(7)] public DateTimeOffset? ExpirationTime { get; init; }

    /// <summary>Time of creation.</summary>
    [Field(8, FieldStyle.Shown | FieldStyle.Status)] public DateTimeOffset CreateTime { get; init; }

    /// <summary>True if the token has expired.</summary>
    public bool IsExpired(DateTimeOffset now) => ExpirationTime <= now;

    static WatchTable IAclRecord<AclToken>.Table => WatchTable.AclTokens;

    byte[] IAclRecord<AclToken>.IdKey => CatalogKey.Of(AccessorId);

    byte[] IAclRecord<AclToken>.NameKey => Encoding.UTF8.GetBytes(SecretId);

    AclToken IAclRecord<AclToken>.Stamped(long createIndex, long modifyIndex) => this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };

    AclToken IAclRecord<AclToken>.Hashed() =>
        this with { Hash = AclHash.Of([Description, IsLocal ? "local" : "global", .. PolicyIds, .. RoleIds, .. IdentityTexts()]) };

    /// <summary>Encodes the record for the log, snapshots and other nodes.</summary>
    [Mapping]
    public partial void Write(FieldWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    public static partial AclToken Read(ref FieldReader reader);
}
