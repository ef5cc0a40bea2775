using System.Net;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;

namespace Praetor.Runtime.Mesh;

/// <summary>Holds the keys of the certificate authority: in the state, or in another system. Thread-safe.</summary>
public interface IAuthorityProvider
{
    /// <summary>Its name in the names of roots.</summary>
    string Title { get; }

    /// <summary>
    /// Returns the certificates that the settings ask for, and makes those that are missing or have passed half of their life. With the settings in force it returns the current ones.
    /// </summary>
    /// <param name="settings">The settings, which keep the common rules.</param>
    /// <param name="current">The authority in force. Its cluster id is set.</param>
    /// <param name="cancellation">Cancelled when the server stops.</param>
    /// <exception cref="AuthorityRefusedException">The settings do not work.</exception>
    Task<AuthorityKeys> SetUpAsync(AuthoritySettings settings, CertificateAuthority current, CancellationToken cancellation);

    /// <summary>
    /// Signs the root of the next provider with the root in force, so that clients that only know the latter trust the former (mesh 1.4). Returns PEM, or null if clients may lose
    /// trust for a moment.
    /// </summary>
    /// <exception cref="AuthorityRefusedException">The root in force cannot sign.</exception>
    Task<string?> CrossSignAsync(X509Certificate2 next, CertificateAuthority current, CancellationToken cancellation);

    /// <summary>Removes what only the previous settings of this provider needed, once the current ones are stored. Never fails.</summary>
    Task CleanUpAsync(CertificateAuthority previous, CertificateAuthority current, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Signs a leaf certificate.</summary>
    /// <exception cref="SigningRefusedException">The authority cannot sign now.</exception>
    Task<X509Certificate2> SignAsync(LeafRequest request, CertificateAuthority current, CancellationToken cancellation);

    /// <summary>Signs the certificate that signs leaf certificates in another datacenter (mesh 1.6). Returns PEM.</summary>
    /// <param name="csr">The request in DER, which has been checked.</param>
    /// <param name="key">Its public key.</param>
    /// <param name="current">The authority in force.</param>
    /// <param name="cancellation">Cancelled when the server stops.</param>
    /// <exception cref="AuthorityRefusedException">The authority cannot sign.</exception>
    Task<string> SignAuthorityAsync(byte[] csr, PublicKey key, CertificateAuthority current, CancellationToken cancellation);
}

/// <summary>The certificates of a provider.</summary>
/// <param name="Root">The root in PEM. If another CA has signed it, its chain may follow, which is published with it.</param>
/// <param name="Intermediates">The certificates between the root and leaf certificates, in PEM; the one that signs is the last.</param>
/// <param name="SigningKey">The key that signs, as PKCS #8; empty if another system keeps it. Secret.</param>
public sealed record AuthorityKeys(string Root, IReadOnlyList<string> Intermediates, ReadOnlyMemory<byte> SigningKey)
{
    /// <summary>Cluster id of the mesh, if it is that of another datacenter.</summary>
    public string ClusterId { get; init; } = "";
}

/// <summary>A checked request for a leaf certificate.</summary>
/// <param name="Identity">What the certificate identifies.</param>
/// <param name="Key">The public key.</param>
/// <param name="Names">DNS names.</param>
/// <param name="Addresses">IP addresses.</param>
/// <param name="Csr">The request as the client sent it, in DER.</param>
/// <param name="Lifetime">Lifetime of the certificate.</param>
public sealed record LeafRequest(SpiffeId Identity, PublicKey Key, IReadOnlyList<string> Names, IReadOnlyList<IPAddress> Addresses, byte[] Csr, TimeSpan Lifetime)
{
    /// <summary>False if the request asks for another identity, whose trust domain was replaced.</summary>
    public bool IsUnchanged { get; init; } = true;
}

/// <summary>Settings of the certificate authority are refused. Clients see the message, which contains no secret.</summary>
public sealed class AuthorityRefusedException(string message, Exception? cause = null) : Exception(message, cause);
