using Praetor.Core.Acl;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Runtime.Mesh;

/// <summary>Signs leaf certificates of the mesh. Any server can (mesh 1.5). Thread-safe.</summary>
public interface ICertificateIssuer
{
    /// <summary>Checks a request and the rights of the caller, and signs the certificate.</summary>
    /// <param name="csr">The certificate signing request, in DER (PKCS #10).</param>
    /// <param name="caller">The client that asks.</param>
    /// <param name="cancellation">Ends the wait for a turn.</param>
    /// <exception cref="PermissionDeniedException">The caller lacks the right to the identity.</exception>
    /// <exception cref="SigningRefusedException">The request is not acceptable, or the authority cannot sign now.</exception>
    Task<IssuedCertificate> SignAsync(byte[] csr, Caller caller, CancellationToken cancellation);

    /// <summary>Signs a certificate for this server itself, which may also identify the servers of the datacenter.</summary>
    /// <param name="csr">The certificate signing request, in DER (PKCS #10).</param>
    /// <param name="cancellation">Ends the wait for a turn.</param>
    /// <exception cref="SigningRefusedException">The request is not acceptable, or the authority cannot sign now.</exception>
    Task<IssuedCertificate> SignOwnAsync(byte[] csr, CancellationToken cancellation);
}

/// <summary>A signed leaf certificate. Immutable.</summary>
/// <param name="Identity">What it identifies.</param>
/// <param name="SerialNumber">Serial number, as hexadecimal bytes with colons.</param>
/// <param name="Chain">The certificate, then all intermediates of the active root, in PEM.</param>
/// <param name="ValidAfter">Begin of its validity.</param>
/// <param name="ValidBefore">End of its validity.</param>
/// <param name="Index">Index of the state that it was signed with. Two certificates can have the same.</param>
public sealed record IssuedCertificate(SpiffeId Identity, string SerialNumber, string Chain, DateTimeOffset ValidAfter, DateTimeOffset ValidBefore, long Index);

/// <summary>A certificate was not signed. Clients see the message.</summary>
public sealed class SigningRefusedException(string message) : Exception(message)
{
    /// <summary>True if the same request may succeed later; clients get status 429.</summary>
    public bool IsRateLimit { get; init; }

    /// <summary>True if the request is not a certificate signing request that can be read; clients get status 400.</summary>
    public bool IsMalformed { get; init; }

    /// <summary>True if the request asks for names that this authority never signs.</summary>
    public bool HasWrongNames { get; private init; }

    /// <summary>A refusal with <see cref="HasWrongNames"/>.</summary>
    public static SigningRefusedException OfNames(string message) => new(message) { HasWrongNames = true };
}
