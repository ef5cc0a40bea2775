using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;

namespace Praetor.Transport.Tls;

/// <summary>Recognises the certificates that the mesh has issued. Their holders chose the DNS names, so only the URI proves anything (mesh 1.1).</summary>
internal static class MeshCertificates
{
    private static readonly Asn1Tag s_uri = new(TagClass.ContextSpecific, 6);

    /// <summary>Returns the URI in a trust domain of any mesh; null for other certificates. Empty if the names are unreadable, which proves nothing.</summary>
    public static string? UriOf(X509Certificate2 certificate)
    {
        if (certificate.Extensions["2.5.29.17"] is not { } extension)
            return null;
        try
        {
            AsnReader names = new AsnReader(extension.RawData, AsnEncodingRules.BER).ReadSequence();
            while (names.HasData)
            {
                if (!names.PeekTag().HasSameClassAndValue(s_uri))
                    names.ReadEncodedValue();
                else if (names.ReadCharacterString(UniversalTagNumber.IA5String, s_uri) is var uri && IsOfMesh(uri))
                    return uri;
            }

            return null;
        }
        catch (AsnContentException)
        {
            return "";
        }
    }

    /// <summary>True if this authority has issued the certificate to an agent of the datacenter.</summary>
    public static bool IsAgent(X509Certificate2 certificate, X509Chain? sent, CertificateAuthority authority, string datacenter)
    {
        if (UriOf(certificate) is not { } uri || !SpiffeId.TryParse(uri, out SpiffeId? id, out _)
            || id.Kind != IdentityKind.Agent || !id.Datacenter.Equals(datacenter, StringComparison.OrdinalIgnoreCase))
            return false;
        var roots = new X509Certificate2Collection();
        try
        {
            // Several meshes can share a root. A datacenter that has moved to another mesh still has roots of its former trust domain.
            foreach (AuthorityRoot root in authority.Roots.Where(root => id.TrustDomain == authority.TrustDomain || id.TrustDomain == $"{root.ExternalTrustDomain}.consul"))
                roots.Add(X509Certificate2.CreateFromPem(root.Certificate));
            return TlsMaterial.FaultOf(roots, certificate, sent, TlsMaterial.ClientPurpose, out _) is null;
        }
        finally
        {
            foreach (X509Certificate2 root in roots)
                root.Dispose();
        }
    }

    /// <summary>Ignores the path: an odd service name must not hide the origin of its certificate.</summary>
    private static bool IsOfMesh(string uri) => uri.ToLowerInvariant().Split('/', 4) is ["spiffe:", "", string domain, ..] && domain.EndsWith(".consul", StringComparison.Ordinal);
}
