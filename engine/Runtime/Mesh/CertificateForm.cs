using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Runtime.Mesh;

/// <summary>Extensions of the certificates of a cluster (cli 13, mesh 1.1). Pure.</summary>
public static class CertificateForm
{
    /// <summary>Object id of the extension with names and addresses.</summary>
    internal const string AlternativeNamesOid = "2.5.29.17";

    private const string NameConstraintsOid = "2.5.29.30";

    private static readonly Asn1Tag s_dnsName = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag s_uri = new(TagClass.ContextSpecific, 6);
    private static readonly Asn1Tag s_address = new(TagClass.ContextSpecific, 7);

    /// <summary>Identifier of a key: SHA-256 of its DER form.</summary>
    public static byte[] KeyId(PublicKey key) => SHA256.HashData(key.ExportSubjectPublicKeyInfo());

    /// <summary>Identifier of a certificate's key as the certificate states it, or else the usual one.</summary>
    public static byte[] KeyId(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifierBytes.ToArray() ?? KeyId(certificate.PublicKey);

    /// <summary>Identifier of the key that signed a certificate, as hexadecimal bytes with colons.</summary>
    public static string SigningKeyId(X509Certificate2 certificate) =>
        Hex((certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier ?? default).Span);

    /// <summary>Subject key identifier.</summary>
    public static X509Extension SubjectKey(PublicKey key) => new X509SubjectKeyIdentifierExtension(KeyId(key), critical: false);

    /// <summary>Authority key identifier.</summary>
    public static X509Extension AuthorityKey(byte[] keyId) => X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(keyId);

    /// <summary>Only names below these may be in certificates that the authority signs (RFC 5280 4.2.1.10).</summary>
    public static X509Extension OnlyBelow(IEnumerable<string> domains)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        using (writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, 0)))
        {
            foreach (string domain in domains)
            {
                using (writer.PushSequence())
                    writer.WriteCharacterString(UniversalTagNumber.IA5String, domain, s_dnsName);
            }
        }

        return new X509Extension(NameConstraintsOid, writer.Encode(), critical: true);
    }

    /// <summary>A URI exactly as it is written, then names and addresses.</summary>
    /// <param name="uri">The URI.</param>
    /// <param name="names">DNS names in ASCII. Optional.</param>
    /// <param name="addresses">IP addresses. Optional.</param>
    /// <param name="isCritical">True if the certificate has no other subject (RFC 5280 4.2.1.6).</param>
    public static X509Extension Identity(string uri, IReadOnlyList<string>? names = null, IReadOnlyList<IPAddress>? addresses = null, bool isCritical = false)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (string name in names ?? [])
                writer.WriteCharacterString(UniversalTagNumber.IA5String, name, s_dnsName);
            foreach (IPAddress address in addresses ?? [])
                writer.WriteOctetString(address.GetAddressBytes(), s_address);
            writer.WriteCharacterString(UniversalTagNumber.IA5String, uri, s_uri);
        }

        return new X509Extension(AlternativeNamesOid, writer.Encode(), isCritical);
    }

    /// <summary>A request for a leaf certificate, which has no subject.</summary>
    internal static CertificateRequest RequestFor(ECDsa key, SpiffeId identity, IReadOnlyList<string>? names = null, IReadOnlyList<IPAddress>? addresses = null) =>
        new("", key, HashAlgorithmName.SHA256) { CertificateExtensions = { Identity(identity.ToString(), names, addresses) } };

    /// <summary>Names and addresses, names first.</summary>
    public static X509Extension Names(IEnumerable<string> names, IEnumerable<IPAddress> addresses)
    {
        var builder = new SubjectAlternativeNameBuilder();
        foreach (string name in names)
            builder.AddDnsName(name);
        foreach (IPAddress address in addresses)
            builder.AddIpAddress(address);
        return builder.Build();
    }

    /// <summary>Bytes as clients of the mesh know them: <c>1f:02</c>.</summary>
    public static string Hex(ReadOnlySpan<byte> bytes) =>
        string.Join(':', Convert.ToHexStringLower(bytes).Chunk(2).Select(static pair => new string(pair)));

    /// <summary>A new common name for a certificate of the authority.</summary>
    /// <param name="provider">Name of the provider.</param>
    /// <param name="clusterId">Cluster id of the mesh.</param>
    /// <param name="isPrimary">False for the intermediate certificate of another datacenter.</param>
    public static string AuthorityName(string provider, string clusterId, bool isPrimary = true) =>
        $"{(isPrimary ? "pri" : "sec")}-{RandomNumberGenerator.GetString("0123456789abcdefghijklmnopqrstuvwxyz", 8)}.{provider}.ca.{clusterId[..Math.Min(8, clusterId.Length)]}.consul";

    /// <summary>A certificate in PEM, with a line end.</summary>
    public static string Pem(X509Certificate2 certificate) => certificate.ExportCertificatePem() + "\n";

    /// <summary>The certificates of a text in PEM, without keys or other text. Null if one is malformed, or there is none.</summary>
    internal static string? Chain(string pem)
    {
        var chain = new X509Certificate2Collection();
        try
        {
            chain.ImportFromPem(pem);
            return chain.Count > 0 ? chain.ExportCertificatePems() + "\n" : null;
        }
        catch (CryptographicException)
        {
            return null;
        }
        finally
        {
            foreach (X509Certificate2 certificate in chain)
                certificate.Dispose();
        }
    }
}
