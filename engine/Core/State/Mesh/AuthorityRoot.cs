using Praetor.Core.Codec;

namespace Praetor.Core.State.Mesh;

/// <summary>A root certificate of the mesh, as clients see it (mesh 1.3). Immutable.</summary>
[Field(FieldStyle.Shown)]
public sealed partial record AuthorityRoot
{
    /// <summary>Minimum length of an encoded root.</summary>
    internal const int MinBytes = 16;

    /// <summary>SHA-1 of the certificate, as hexadecimal bytes with colons.</summary>
    [Field(1, "ID")] public string Id { get; init; } = "";

    /// <summary>Name for people.</summary>
    [Field(2)] public string Name { get; init; } = "";

    /// <summary>Serial number, as an unsigned number.</summary>
    [Field(3)] public ulong SerialNumber { get; init; }

    /// <summary>Key id of the certificate that signs leaf certificates in this datacenter, as hexadecimal bytes with colons.</summary>
    [Field(4, "SigningKeyID")] public string SigningKeyId { get; init; } = "";

    /// <summary>Cluster id of the mesh that the root belongs to.</summary>
    [Field(5)] public string ExternalTrustDomain { get; init; } = "";

    /// <summary>Begin of its validity.</summary>
    [Field(6)] public DateTimeOffset NotBefore { get; init; }

    /// <summary>End of its validity.</summary>
    [Field(7)] public DateTimeOffset NotAfter { get; init; }

    /// <summary>The certificate, in PEM.</summary>
    [Field(8, "RootCert")] public string Certificate { get; init; } = "";

    /// <summary>Certificates in PEM that follow every leaf certificate: the cross-signed root of a rotation first, the one that signs last.</summary>
    [Field(9, "IntermediateCerts", FieldStyle.ShownAsNull)] public IReadOnlyList<string> Intermediates { get; init; } = [];

    /// <summary>True if it signs new certificates.</summary>
    [Field(10, "Active")] public bool IsActive { get; init; }

    /// <summary>When clients stop to trust it, after another root has replaced it; null for the active one.</summary>
    [Field(11, "RotatedOutAt")] public DateTimeOffset? TrustedUntil { get; init; }

    /// <summary>Type of its key: <c>ec</c> or <c>rsa</c>.</summary>
    [Field(12)] public string PrivateKeyType { get; init; } = "";

    /// <summary>Length of its key in bits.</summary>
    [Field(13)] public int PrivateKeyBits { get; init; }

    /// <summary>Index of its first write.</summary>
    [Field(14, FieldStyle.Index)] public long CreateIndex { get; init; }

    /// <summary>Index of its last change.</summary>
    [Field(15, FieldStyle.Index)] public long ModifyIndex { get; init; }

    /// <summary>True if both are equal except for their indexes.</summary>
    public bool HasContentOf(AuthorityRoot other) =>
        Intermediates.SequenceEqual(other.Intermediates) && this == other with { Intermediates = Intermediates, CreateIndex = CreateIndex, ModifyIndex = ModifyIndex };

    [Mapping]
    internal partial void Write(FieldWriter writer);

    [Mapping]
    internal static partial AuthorityRoot Read(ref FieldReader reader);
}
