using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Runtime.Enrollment;

/// <summary>The certificate of a client agent with its key. Immutable.</summary>
public sealed class AgentCertificate : IRenewable
{
    /// <summary>Reads a certificate and its key, both in PEM.</summary>
    /// <exception cref="CryptographicException">One is malformed, or they do not belong together.</exception>
    public AgentCertificate(string chain, string privateKey)
    {
        (Chain, PrivateKey) = (chain, privateKey);
        try
        {
            using var leaf = X509Certificate2.CreateFromPem(chain, privateKey);
            (ValidAfter, ValidBefore, SigningKeyId) = (leaf.NotBefore.ToUniversalTime(), leaf.NotAfter.ToUniversalTime(), CertificateForm.SigningKeyId(leaf));
        }
        catch (ArgumentException mismatch)
        {
            throw new CryptographicException(mismatch.Message, mismatch);
        }
    }

    /// <summary>The certificate, then the intermediates.</summary>
    public string Chain { get; }

    /// <summary>The key. Secret.</summary>
    public string PrivateKey { get; }

    /// <summary>Begin of its validity.</summary>
    public DateTimeOffset ValidAfter { get; }

    /// <summary>End of its validity.</summary>
    public DateTimeOffset ValidBefore { get; }

    /// <summary>Key id of the certificate that signed it.</summary>
    public string SigningKeyId { get; }
}

/// <summary>The names in the certificate of a client agent (mesh 1.1).</summary>
/// <param name="Datacenter">Its datacenter.</param>
/// <param name="Node">Its node name.</param>
/// <param name="Names">DNS names besides localhost, in ASCII.</param>
/// <param name="Addresses">Addresses besides those of the loopback interface.</param>
public sealed record AgentNames(string Datacenter, string Node, IReadOnlyList<string> Names, IReadOnlyList<IPAddress> Addresses)
{
    /// <summary>Makes a key in PEM, and its certificate signing request in DER.</summary>
    public (string PrivateKey, byte[] Csr) NewRequest(string trustDomain)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = CertificateForm.RequestFor(
            key, SpiffeId.OfAgent(trustDomain, Datacenter, Node), ["localhost", .. Names], [IPAddress.Loopback, IPAddress.IPv6Loopback, .. Addresses]);
        return (key.ExportECPrivateKeyPem(), request.CreateSigningRequest());
    }
}
