using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>
/// Holds a TLS certificate and its private key, for the listeners of API gateways to refer to. The key is stored on the servers, where
/// every token with <c>mesh:read</c> can read it. A <c>file-system-certificate</c> keeps the key on the gateway's machine instead
/// (mesh 4.11).
/// </summary>
public sealed partial class InlineCertificate() : ConfigEntry(Description), IDocument
{
    private const string SubjectAlternativeNames = "2.5.29.17";

    /// <summary>The kind.</summary>
    public static readonly EntryKind<InlineCertificate> Description = new("inline-certificate", EntryRights.Mesh, Fields);

    /// <summary>
    /// The certificate as PEM, followed by its intermediates. It is required, and the DNS names in it must be valid host names.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Certificate { get; internal set; } = "";

    /// <summary>
    /// The private key as PEM, which is required and must belong to the certificate. It is an ECDSA key, or an RSA key of at least 2048
    /// bits.
    /// </summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public string PrivateKey { get; internal set; } = "";

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        if (PublicKeyOf(PrivateKey, out int rsaBits) is not { } publicKey)
        {
            problems.Add(KeyPair.RefusalOf(PrivateKey) ?? "failed to parse private key PEM");
            return;
        }

        problems.AddIf(rsaBits is > 0 and < KeyPair.MinRsaBits, $"key length must be at least {KeyPair.MinRsaBits} bits");
        if (!PemEncoding.TryFind(Certificate, out _))
        {
            problems.Add("failed to parse certificate PEM");
            return;
        }

        try
        {
            using X509Certificate2 certificate = X509Certificate2.CreateFromPem(Certificate);
            problems.AddIf(!certificate.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(publicKey), "tls: private key does not match public key");
            foreach (string host in HostsOf(certificate))
                problems.AddIf(!HostNames.IsDomain(host), $"host {GoQuote.Quote(host)} must be a valid DNS hostname");
        }
        catch (CryptographicException wrong)
        {
            problems.Add($"failed to parse certificate: {wrong.Message}");
        }
    }

    private static IEnumerable<string> HostsOf(X509Certificate2 certificate) =>
        certificate.Extensions[SubjectAlternativeNames] is { } names ? new X509SubjectAlternativeNameExtension(names.RawData).EnumerateDnsNames() : [];

    /// <summary>The public key of a private one, or null if that cannot be read.</summary>
    private static byte[]? PublicKeyOf(string pem, out int rsaBits)
    {
        rsaBits = 0;
        using var rsa = RSA.Create();
        if (TryImport(rsa, pem))
        {
            rsaBits = rsa.KeySize;
            return rsa.ExportSubjectPublicKeyInfo();
        }

        using var ecdsa = ECDsa.Create();
        return TryImport(ecdsa, pem) ? ecdsa.ExportSubjectPublicKeyInfo() : null;
    }

    private static bool TryImport(AsymmetricAlgorithm key, string pem)
    {
        try
        {
            key.ImportFromPem(pem);
            return true;
        }
        catch (Exception refusal) when (refusal is ArgumentException or CryptographicException)
        {
            return false;
        }
    }
}
