using System.Buffers.Text;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Proxy;
using Praetor.Core;

namespace Praetor.Api.Grpc.Xds.Accepted;

/// <summary>Finds the certificates that Envoy's TLS refuses to present, and with them their listener (dataplane 5.1).</summary>
internal static class ServedCertificates
{
    private const string RsaOid = "1.2.840.113549.1.1.1";
    private const string EcOid = "1.2.840.10045.2.1";
    private const string CommonNameOid = "2.5.4.3";
    private const string OtherNamesOid = "2.5.29.17";
    private const string TlsFeatureOid = "1.3.6.1.5.5.7.1.24";

    /// <summary>P-256, P-384 and P-521.</summary>
    private static readonly string[] s_curves = ["1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"];

    /// <summary>A list with just status_request.</summary>
    private static ReadOnlySpan<byte> MustStaple => [0x30, 0x03, 0x02, 0x01, 0x05];

    /// <summary>Returns why Envoy refuses a certificate, or null. Whether it is PEM at all, and fits its key, is not asked here.</summary>
    public static string? FaultOf(ProxyCertificate given)
    {
        if (!PemEncoding.TryFind(given.ChainPem, out _))
            return null;
        try
        {
            using X509Certificate2 leaf = X509Certificate2.CreateFromPem(given.ChainPem);
            return FaultOfKey(leaf, given.KeyPem) ?? (!HasName(leaf) ? "it has neither a common name nor an alternative name"
                : leaf.Extensions[TlsFeatureOid] is { } feature && MustStaple.SequenceEqual(feature.RawData) ? "it demands OCSP stapling"
                : null);
        }
        catch (Exception error) when (error is CryptographicException or AsnContentException)
        {
            return "it cannot be read";
        }
    }

    private static string? FaultOfKey(X509Certificate2 leaf, string keyPem) => leaf.PublicKey.Oid.Value switch
    {
        KeyPair.Ed25519Oid => null,
        RsaOid when KeyPair.WarningOf(leaf) is not null => $"its RSA key has fewer than {KeyPair.MinRsaBits} bits",
        RsaOid => HasMorePrimes(keyPem) ? "its RSA key has more than two primes" : null,
        EcOid when !s_curves.Contains(CurveOf(leaf)) => "its key does not name the curve P-256, P-384 or P-521",
        EcOid => leaf.Extensions.OfType<X509KeyUsageExtension>()
            .All(static use => use.KeyUsages.HasFlag(X509KeyUsageFlags.DigitalSignature)) ? null : "its key usage lacks digitalSignature",
        _ => "its key is none of RSA, ECDSA and Ed25519",
    };

    private static string CurveOf(X509Certificate2 leaf)
    {
        var parameters = new AsnReader(leaf.GetKeyAlgorithmParameters(), AsnEncodingRules.BER);
        return parameters.PeekTag() == Asn1Tag.ObjectIdentifier ? parameters.ReadObjectIdentifier() : "";
    }

    /// <summary>Such a key has the version 1 in PKCS #1.</summary>
    private static bool HasMorePrimes(string keyPem)
    {
        for (ReadOnlySpan<char> rest = keyPem; PemEncoding.TryFind(rest, out PemFields fields); rest = rest[fields.Location.End..])
        {
            if (rest[fields.Label] is not ("PRIVATE KEY" or "RSA PRIVATE KEY"))
                continue;
            byte[] bytes = Base64.DecodeFromChars(rest[fields.Base64Data]);
            AsnReader key = new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence();
            if (rest[fields.Label] is "PRIVATE KEY")
            {
                key.ReadInteger();
                key.ReadSequence();
                key = new AsnReader(key.ReadOctetString(), AsnEncodingRules.BER).ReadSequence();
            }

            return !key.ReadInteger().IsZero;
        }

        return false;
    }

    private static bool HasName(X509Certificate2 leaf) => leaf.Extensions[OtherNamesOid] is not null
        || leaf.SubjectName.EnumerateRelativeDistinguishedNames()
            .Any(static part => part.HasMultipleElements || part.GetSingleElementType().Value == CommonNameOid);
}
