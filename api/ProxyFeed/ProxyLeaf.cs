using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;
using Praetor.Transport.Tls;

namespace Praetor.Api.ProxyFeed;

/// <summary>The leaf of a proxy, with what its renewal needs to know.</summary>
internal sealed record ProxyLeaf(ProxyCertificate Pair, DateTimeOffset ValidAfter, DateTimeOffset ValidBefore, string SigningKeyId)
    : IRenewable
{
    public string Chain => Pair.ChainPem;

    /// <summary>Converts the answer to a request.</summary>
    public static DatacenterAnswer<ProxyLeaf> In(DatacenterAnswer<LeafCertificate> answer) => answer.Value is { } leaf
        ? new(new ProxyLeaf(new ProxyCertificate(leaf.Chain, leaf.PrivateKey), leaf.ValidAfter, leaf.ValidBefore, leaf.SigningKeyId))
        : new(answer.Failure!);

    /// <summary>Reads a certificate in use. Null without one, and for one of another identity.</summary>
    public static ProxyLeaf? Of(ProxyCertificate? pair, SpiffeId identity)
    {
        var chain = new X509Certificate2Collection();
        try
        {
            chain.ImportFromPem(pair?.ChainPem);
            return chain is [var leaf, ..] && MeshCertificates.UriOf(leaf) == identity.ToString()
                ? new(pair!, leaf.NotBefore.ToUniversalTime(), leaf.NotAfter.ToUniversalTime(), CertificateForm.SigningKeyId(leaf))
                : null;
        }
        catch (CryptographicException)
        {
            // It comes from a damaged file, and the proxy reports that.
            return null;
        }
        finally
        {
            foreach (X509Certificate2 certificate in chain)
                certificate.Dispose();
        }
    }
}
