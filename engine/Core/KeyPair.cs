using System.Buffers.Text;
using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Praetor.Core;

/// <summary>Reads the certificates that this process presents, with their private keys.</summary>
public static class KeyPair
{
    /// <summary>The TLS libraries of current systems refuse shorter keys, unless their security level is lowered.</summary>
    public const int MinRsaBits = 2048;

    /// <summary>Object id of Ed25519 keys.</summary>
    public const string Ed25519Oid = "1.3.101.112";

    private const string WayOut = "use an ECDSA key or an RSA key of at least 2048 bits, with a new certificate";

    /// <summary>Reads a certificate, the intermediates after it, and its key. Both texts are PEM.</summary>
    /// <param name="chain">The certificates.</param>
    /// <param name="key">The key.</param>
    /// <param name="isRoot">
    /// Knows the names of roots; null if none is known. Unless the chain leads to one, all CAs of the system are read to complete it.
    /// </param>
    /// <exception cref="CryptographicException">They are malformed, do not belong together, or the key cannot be used.</exception>
    public static SslStreamCertificateContext Read(string chain, string key, Predicate<string>? isRoot)
    {
        if (RefusalOf(key) is { } refusal)
            throw new CryptographicException(refusal);
        X509Certificate2 leaf;
        try
        {
            leaf = X509Certificate2.CreateFromPem(chain, key);
        }
        catch (ArgumentException mismatch)
        {
            throw new CryptographicException("tls: private key does not match public key", mismatch);
        }

        var intermediates = new X509Certificate2Collection();
        intermediates.ImportFromPem(chain);
        intermediates.RemoveAt(0);
        return ContextOf(leaf, intermediates, isRoot);
    }

    /// <summary>Makes a certificate with its key usable for TLS on this system, and takes it over. Nothing else makes a context.</summary>
    public static SslStreamCertificateContext ContextOf(
        X509Certificate2 leaf, X509Certificate2Collection intermediates, Predicate<string>? isRoot)
    {
        X509Certificate2[] all = [leaf, .. intermediates];
        if (isRoot is not null && Array.TrueForAll(all, one => isRoot(one.Issuer) || all.Any(other => other.Subject == one.Issuer)))
            SystemAuthorities.Defer();
        else
            SystemAuthorities.Allow();
        X509Certificate2 usable = OperatingSystem.IsWindows() ? WindowsKeys.Store(leaf) : leaf;
        return SslStreamCertificateContext.Create(usable, intermediates, offline: true);
    }

    /// <summary>Knows the names of the self-signed ones among these CAs.</summary>
    public static Predicate<string> RootsIn(X509Certificate2Collection authorities) =>
        name => authorities.Any(each => each.Subject == name && each.Issuer == name);

    /// <summary>Returns a warning if the key of a certificate is too short; otherwise null.</summary>
    public static string? WarningOf(X509Certificate2 certificate)
    {
        using RSA? rsa = certificate.GetRSAPublicKey();
        return rsa is { KeySize: < MinRsaBits }
            ? FormattableString.Invariant($"the RSA key has only {rsa.KeySize} bits, so TLS handshakes fail on most systems: {WayOut}")
            : null;
    }

    /// <summary>Returns the refusal of a private key in PEM that the runtime cannot sign with; null for other keys and texts.</summary>
    public static string? RefusalOf(string key)
    {
        for (ReadOnlySpan<char> rest = key; PemEncoding.TryFind(rest, out PemFields fields); rest = rest[fields.Location.End..])
        {
            if (rest[fields.Label] is "PRIVATE KEY"
                && EdwardsCurveOf(Base64.DecodeFromChars(rest[fields.Base64Data])) is { } name)
                return $"{name} private keys are not supported: {WayOut}";
        }

        return null;
    }

    private static string? EdwardsCurveOf(byte[] pkcs8)
    {
        try
        {
            AsnReader info = new AsnReader(pkcs8, AsnEncodingRules.BER).ReadSequence();
            info.ReadInteger();
            return info.ReadSequence().ReadObjectIdentifier() switch { Ed25519Oid => "Ed25519", "1.3.101.113" => "Ed448", _ => null };
        }
        catch (AsnContentException)
        {
            return null;
        }
    }
}
