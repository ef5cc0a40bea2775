using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>An auth method: how clients log in with a token of another system (acl 5.5). Immutable.</summary>
[Record(Version = 2, GoType = "ACLAuthMethod"), Field(FieldStyle.OneWord)]
public sealed partial record AuthMethod : IAclRecord<AuthMethod>
{
    /// <summary>
    /// The name that clients give when they log in. It is required, must be unique, ignoring case, and has up to 128 letters, digits,
    /// <c>-</c> and <c>_</c>.
    /// </summary>
    [Field(2, FieldStyle.Shown)] public string Name { get; init; } = "";

    /// <summary>
    /// The kind of credential that clients log in with: <c>jwt</c>, <c>kubernetes</c> or <c>aws-iam</c>. It is required for a new method,
    /// and cannot be changed.
    /// </summary>
    [Field(3, FieldStyle.Shown)] public string Type { get; init; } = "";

    /// <summary>An optional name for people to read. Logins do not use it.</summary>
    [Field(4)] public string DisplayName { get; init; } = "";

    /// <summary>Free text for people, such as which clients use the method.</summary>
    [Field(5)] public string Description { get; init; } = "";

    /// <summary>How long the token of a login is valid, at least <c>1m</c>. Without it, these tokens do not expire.</summary>
    /// <remarks>In nanoseconds; 0 if they do not expire.</remarks>
    [Field(8, "MaxTokenTTL", FieldStyle.AsText)] public long MaxTokenTtlNs { get; init; }

    /// <summary>
    /// Where the token of a login is valid: <c>local</c> for this datacenter, or <c>global</c> for all. Only a method in the primary
    /// datacenter can have <c>global</c>.
    /// </summary>
    /// <value>local</value>
    [Field(6)] public string TokenLocality { get; init; } = "";

    /// <summary>
    /// A template for the <c>Name</c> of a login's token, to which <c>-</c> and a random number are appended. It may contain
    /// <c>${auth_method_type}</c>, <c>${auth_method_name}</c> and the variables of binding rules.
    /// </summary>
    /// <remarks>See <see cref="TokenNames"/>.</remarks>
    [Field(1, Since = 2)] public string TokenNameFormat { get; init; } = "";

    /// <summary>
    /// The settings with which credentials are verified; unknown keys are refused, and values may be secret. <c>jwt</c> needs exactly one
    /// of <c>JWTValidationPubKeys</c>, <c>JWKSURL</c> and <c>OIDCDiscoveryURL</c>, and <c>aws-iam</c> needs <c>BoundIAMPrincipalARNs</c>.
    /// <c>kubernetes</c> needs either <c>Host</c>, <c>CACert</c> and <c>ServiceAccountJWT</c>, or <c>InCluster</c>.
    /// </summary>
    /// <remarks>The JSON object from the client.</remarks>
    [Field(7, "Config")] public string ConfigJson { get; init; } = "null";

    /// <summary>The index of the write that created the auth method. The servers set it.</summary>
    [Field(9, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>
    /// The index of the write that last changed the auth method. The servers set it. Pass it as <c>cas</c> to write only if nothing has
    /// changed since.
    /// </summary>
    [Field(10, FieldStyle.Index | FieldStyle.Status)] public long ModifyIndex { get; init; }

    static WatchTable IAclRecord<AuthMethod>.Table => WatchTable.AuthMethods;

    byte[] IAclRecord<AuthMethod>.IdKey => CatalogKey.Of(Name);

    byte[] IAclRecord<AuthMethod>.NameKey => CatalogKey.Of(Name);

    AuthMethod IAclRecord<AuthMethod>.Stamped(long createIndex, long modifyIndex) => this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };

    /// <summary>Encodes the record for the log, snapshots and other nodes.</summary>
    [Mapping]
    public partial void Write(FieldWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    public static partial AuthMethod Read(ref FieldReader reader);
}
