using System.Buffers;
using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Praetor.Runtime.Mesh;

/// <summary>A certificate signing request from a client, with what it asks for. It has a valid signature of its own key. Immutable.</summary>
/// <param name="Key">The public key.</param>
/// <param name="Uri">The identity that it asks for.</param>
/// <param name="Names">DNS names.</param>
/// <param name="Addresses">IP addresses.</param>
public sealed record SigningRequest(PublicKey Key, string Uri, IReadOnlyList<string> Names, IReadOnlyList<IPAddress> Addresses)
{
    /// <summary>Maximum length. Ordinary requests have less than 2 KiB.</summary>
    public const int MaxBytes = 16 * 1024;

    /// <summary>A key of 8,192 bits. Longer ones take much time to verify.</summary>
    private const int MaxRsaKeyBytes = 1100;

    private const string RsaOid = "1.2.840.113549.1.1.1";
    private const string EcOid = "1.2.840.10045.2.1";

    /// <summary>Ordinary exponents have three bytes. A long one makes a verification a hundred times slower.</summary>
    private const int MaxExponentBytes = 8;

    /// <summary>The curves P-224, P-256, P-384 and P-521.</summary>
    private static readonly string[] s_curves = ["1.3.132.0.33", "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"];

    private static readonly SearchValues<char> s_ofNames = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.*");

    /// <summary>Reads and verifies a request.</summary>
    /// <exception cref="SigningRefusedException">It is malformed, or asks for something that no certificate of the mesh has (mesh 1.5).</exception>
    public static SigningRequest Parse(byte[] der)
    {
        if (der.Length > MaxBytes)
            throw new SigningRefusedException("CSR is too long") { IsMalformed = true };
        try
        {
            if (!HasUsualKey(der))
                throw new SigningRefusedException("CSR has an unsupported key: it must be EC with a curve of NIST, or RSA with up to 8192 bits") { IsMalformed = true };
            CertificateRequest request = CertificateRequest.LoadSigningRequest(der, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions);
            return Read(request);
        }
        catch (Exception malformed) when (malformed is CryptographicException or AsnContentException or ArgumentException or NotSupportedException or InvalidOperationException)
        {
            throw new SigningRefusedException("CSR is malformed or has a wrong signature") { IsMalformed = true };
        }
    }

    /// <summary>Checks the type of the key before anything is computed with it.</summary>
    private static bool HasUsualKey(byte[] der)
    {
        AsnReader info = new AsnReader(der, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        info.ReadInteger();
        info.ReadSequence();
        AsnReader key = info.ReadSequence();
        AsnReader algorithm = key.ReadSequence();
        string type = algorithm.ReadObjectIdentifier();
        if (type == EcOid)
            return algorithm.PeekTag() == Asn1Tag.ObjectIdentifier && s_curves.Contains(algorithm.ReadObjectIdentifier());
        byte[] numbers = type == RsaOid ? key.ReadBitString(out _) : [];
        if (numbers.Length is 0 or > MaxRsaKeyBytes)
            return false;
        AsnReader rsa = new AsnReader(numbers, AsnEncodingRules.DER).ReadSequence();
        rsa.ReadIntegerBytes();
        return rsa.ReadIntegerBytes().Length <= MaxExponentBytes;
    }

    private static SigningRequest Read(CertificateRequest request)
    {
        var uris = new List<string>();
        var names = new List<string>();
        var addresses = new List<IPAddress>();
        bool hasEmail = false;
        foreach (X509Extension extension in request.CertificateExtensions.Where(static each => each.Oid?.Value == CertificateForm.AlternativeNamesOid))
        {
            AsnReader all = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
            while (all.HasData)
            {
                Asn1Tag tag = all.PeekTag();
                switch (tag.TagClass == TagClass.ContextSpecific ? tag.TagValue : -1)
                {
                    case 1:
                        hasEmail = true;
                        all.ReadEncodedValue();
                        break;
                    case 2:
                        names.Add(all.ReadCharacterString(UniversalTagNumber.IA5String, tag));
                        break;
                    case 6:
                        uris.Add(all.ReadCharacterString(UniversalTagNumber.IA5String, tag));
                        break;
                    case 7:
                        addresses.Add(new IPAddress(all.ReadOctetString(tag)));
                        break;
                    default:
                        all.ReadEncodedValue();
                        break;
                }
            }
        }

        if (uris.Count != 1)
            throw SigningRefusedException.OfNames($"CSR SAN contains an invalid number of URIs: {uris.Count}");
        if (hasEmail)
            throw SigningRefusedException.OfNames("CSR SAN does not allow specifying email addresses");
        // Some programs end a name at a zero byte, and so take it for another one.
        if (names.Any(static name => name.AsSpan().ContainsAnyExcept(s_ofNames)))
            throw new SigningRefusedException("CSR SAN contains a DNS name with other characters than letters, digits, and -_.*") { IsMalformed = true };
        return new SigningRequest(request.PublicKey, uris[0], names, addresses);
    }
}
