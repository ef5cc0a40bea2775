namespace Praetor.Runtime.Mesh.Local;

/// <summary>The certificate of a service with its private key. Only this agent has the key. Immutable.</summary>
public sealed class LeafCertificate : IRenewable
{
    /// <summary>Name of the service.</summary>
    public required string Service { get; init; }

    /// <summary>Identity of the service, as in the certificate.</summary>
    public required string Uri { get; init; }

    /// <summary>Serial number, as hexadecimal bytes with colons.</summary>
    public required string SerialNumber { get; init; }

    /// <summary>The certificate, then the intermediates, in PEM.</summary>
    public required string Chain { get; init; }

    /// <summary>The private key in PEM. Secret.</summary>
    public required string PrivateKey { get; init; }

    /// <summary>Begin of its validity.</summary>
    public required DateTimeOffset ValidAfter { get; init; }

    /// <summary>End of its validity.</summary>
    public required DateTimeOffset ValidBefore { get; init; }

    /// <summary>Key id of the certificate that signed it, as hexadecimal bytes with colons.</summary>
    public required string SigningKeyId { get; init; }

    /// <summary>Higher than that of its predecessor.</summary>
    public required long Index { get; init; }
}
