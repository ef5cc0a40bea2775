using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;

namespace Praetor.Transport.Tls;

/// <summary>Recognises the certificates that the mesh has issued. Their holders chose the DNS names, so only the URI proves anything (mesh 1.1).</summary>
public static class MeshCertificates
{
    /// <summary>Kinds of alternative names (RFC 5280 4.2.1.6).</summary>
    public const int DnsTag = 2, UriTag = 6;

    /// <summary>Returns the URI in a trust domain of any mesh; null for other certificates. Empty if the names are unreadable, which proves nothing.</summary>
    public static string? UriOf(X509Certificate2 certificate) => NamesOf(certificate, UriTag) is { } uris ? uris.Find(IsOfMesh) : "";

    /// <summary>Returns the alternative names of one kind; null if they are unreadable.</summary>
    public static List<string>? NamesOf(X509Certificate2 certificate, int kind)
    {
        var names = new List<string>();
        if (certificate.Extensions["2.5.29.17"] is not { } alternatives)
            return names;
        var wanted = new Asn1Tag(TagClass.ContextSpecific, kind);
        try
        {
            for (AsnReader all = new AsnReader(alternatives.RawData, AsnEncodingRules.BER).ReadSequence(); all.HasData;)
            {
                if (all.PeekTag().HasSameClassAndValue(wanted))
                    names.Add(all.ReadCharacterString(UniversalTagNumber.IA5String, wanted));
                else
                    all.ReadEncodedValue();
            }

            return names;
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    /// <summary>True if this authority has issued the certificate to an agent of the datacenter.</summary>
    /// <remarks>If it has, but the dates of the chain are wrong, <paramref name="outOfDate"/> says so.</remarks>
    public static bool IsAgent(
        X509Certificate2 certificate, X509Chain? sent, CertificateAuthority authority, string datacenter, out CertificateFault? outOfDate)
    {
        outOfDate = null;
        if (UriOf(certificate) is not { } uri || !SpiffeId.TryParse(uri, out SpiffeId? id, out _)
            || id.Kind != IdentityKind.Agent || !id.Datacenter.Equals(datacenter, StringComparison.OrdinalIgnoreCase))
            return false;
        var roots = new X509Certificate2Collection();
        try
        {
            // Several meshes can share a root. A datacenter that has moved to another mesh still has roots of its former trust domain.
            foreach (AuthorityRoot root in authority.Roots.Where(root => id.TrustDomain == authority.TrustDomain || id.TrustDomain == $"{root.ExternalTrustDomain}.consul"))
                roots.Add(X509Certificate2.CreateFromPem(root.Certificate));
            CertificateFault? fault = TlsMaterial.FaultOf(roots, certificate, sent, TlsMaterial.ClientPurpose, out _);
            outOfDate = fault?.Alert == TlsAlert.CertificateExpired ? fault : null;
            return fault is null;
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
