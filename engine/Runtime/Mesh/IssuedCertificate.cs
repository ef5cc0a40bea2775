using Praetor.Core.Mesh.Identities;

namespace Praetor.Runtime.Mesh;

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
