using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>An auth method: how clients log in with a token of another system (acl 5.5). Immutable.</summary>
[Record(Version = 2, GoType = "ACLAuthMethod"), Field(FieldStyle.OneWord)]
public sealed partial record AuthMethod : IAclRecord<AuthMethod>
{
    /// <summary>Unique name; case is ignored.</summary>
    [Field(2, FieldStyle.Shown)] public string Name { get; init; } = "";

    /// <summary><c>jwt</c>, <c>kubernetes</c> or <c>aws-iam</c>.</summary>
    [Field(3, FieldStyle.Shown)] public string Type { get; init; } = "";

    /// <summary>Name for display.</summary>
    [Field(4)] public string DisplayName { get; init; } = "";

    /// <summary>Free text.</summary>
    [Field(5)] public string Description { get; init; } = "";

    /// <summary>Lifetime of its tokens; 0 if they do not expire.</summary>
    [Field(8, "MaxTokenTTL", FieldStyle.AsText)] public long MaxTokenTtlNs { get; init; }

    /// <summary><c>local</c>, <c>global</c>, or empty for local.</summary>
    [Field(6)] public string TokenLocality { get; init; } = "";

    /// <summary>See <see cref="TokenNames"/>; usually empty. It needs <see cref="FeatureLevel.Consul2"/>.</summary>
    [Field(1, Since = 2)] public string TokenNameFormat { get; init; } = "";

    /// <summary>Settings of the type: the JSON object from the client. It may contain secrets.</summary>
    [Field(7, "Config")] public string ConfigJson { get; init; } = "null";

    /// <summary>Log index of creation.</summary>
    [Field(9, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>Log index of the last change.</summary>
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
