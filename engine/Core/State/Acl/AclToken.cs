using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>A token (acl 5.2). Immutable.</summary>
[Record(Version = 2, GoType = "ACLToken"), Field(FieldStyle.OneWord)]
public sealed partial record AclToken : AclGrants, IAclRecord<AclToken>
{
    /// <summary>
    /// The public ID of the token, by which it is read, updated and deleted; it grants no rights. When you create a token, you may choose
    /// an unused UUID, or leave that to the servers.
    /// </summary>
    [Field(2, "AccessorID", FieldStyle.Shown)] public string AccessorId { get; init; } = "";

    /// <summary>
    /// The secret that a client sends with its requests, for example in the header <c>X-Consul-Token</c>. When you create a token, you may
    /// choose an unused UUID, or leave that to the servers; it cannot be changed later. Callers without <c>acl:write</c> see only the
    /// secret of their own token, at <c>/v1/acl/token/self</c>.
    /// </summary>
    [Field(3, "SecretID", FieldStyle.Shown)] public string SecretId { get; init; } = "";

    /// <summary>
    /// An optional name for people to read. An update without it keeps the current name. The token of a login gets it from the
    /// <c>TokenNameFormat</c> of its auth method.
    /// </summary>
    [Field(1, Since = 2)] public string Name { get; init; } = "";

    /// <summary>
    /// The roles whose rights the token has. A request names each by its <c>ID</c> or its <c>Name</c>. The link to a role disappears when
    /// the role is deleted.
    /// </summary>
    /// <remarks>The ids of deleted roles stay in this list, and have no effect.</remarks>
    [Field(4, "Roles")] public IReadOnlyList<string> RoleIds { get; init; } = [];

    /// <summary>
    /// Makes the token valid only in the datacenter that created it, and not in all. It cannot be changed, so an update of a local token
    /// must repeat it.
    /// </summary>
    [Field(5, "Local", FieldStyle.Shown)] public bool IsLocal { get; init; }

    /// <summary>The auth method of the login that created the token. Only a login sets it, and it cannot be changed.</summary>
    [Field(6)] public string AuthMethod { get; init; } = "";

    /// <summary>
    /// The time from which the token is refused; without it, the token does not expire. It can be set only when the token is created, must
    /// be at least a minute ahead, and cannot be combined with <c>ExpirationTTL</c>.
    /// </summary>
    /// <remarks>Null if the token does not expire.</remarks>
    [Field(7)] public DateTimeOffset? ExpirationTime { get; init; }

    /// <summary>When the token was created. The servers set it.</summary>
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
