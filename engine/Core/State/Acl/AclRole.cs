using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>A role: rights that several tokens share (acl 5.4). Immutable.</summary>
[Record(Version = 1, GoType = "ACLRole"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial record AclRole : AclGrants, IAclRecord<AclRole>
{
    /// <summary>The UUID of the role. The servers choose it when the role is created.</summary>
    [Field(1, "ID")] public string Id { get; init; } = "";

    /// <summary>
    /// The name of the role, which is required and must be unique, ignoring case. It has up to 256 letters, digits, <c>-</c> and <c>_</c>.
    /// </summary>
    [Field(2)] public string Name { get; init; } = "";

    static WatchTable IAclRecord<AclRole>.Table => WatchTable.AclRoles;

    byte[] IAclRecord<AclRole>.IdKey => CatalogKey.Of(Id);

    byte[] IAclRecord<AclRole>.NameKey => CatalogKey.Of(Name);

    AclRole IAclRecord<AclRole>.Stamped(long createIndex, long modifyIndex) => this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };

    AclRole IAclRecord<AclRole>.Hashed() => this with { Hash = AclHash.Of([Name, Description, .. PolicyIds, .. IdentityTexts()]) };

    /// <summary>Encodes the record for the log, snapshots and other nodes.</summary>
    [Mapping]
    public partial void Write(FieldWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    public static partial AclRole Read(ref FieldReader reader);
}
