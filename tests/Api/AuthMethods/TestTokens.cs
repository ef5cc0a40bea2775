using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Praetor.Tests.AuthMethods;

/// <summary>Makes tokens without the library that reads them, and the public keys to verify them.</summary>
internal static class TestTokens
{
    /// <summary>The day of <see cref="Support.ManualTime"/>.</summary>
    public static readonly long Now = new DateTimeOffset(2026, 1, 2, 0, 0, 0, TimeSpan.Zero).ToUnixTimeSeconds();

    public static readonly RSA Rsa = RSA.Create(2048);

    private static readonly byte[] s_edwardsSecret = [.. Enumerable.Range(0, Ed25519.SecretKeySize).Select(static number => (byte)number)];

    public static string PublicPem => Rsa.ExportSubjectPublicKeyInfoPem();

    /// <summary>A token of the RSA key, or one with a signature that a test makes.</summary>
    public static string Sign(string claims, string header = """{"alg":"RS256"}""", Func<byte[], byte[]>? sign = null)
    {
        string signed = $"{Encode(header)}.{Encode(claims)}";
        sign ??= static bytes => Rsa.SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{signed}.{Base64Url.EncodeToString(sign(Encoding.ASCII.GetBytes(signed)))}";
    }

    /// <summary>Claims that count now, and more.</summary>
    public static string Claims(string more = "") => $$"""{"iat":{{Now}},"exp":{{Now + 600}}{{(more.Length > 0 ? "," : "")}}{{more}}}""";

    /// <summary>A key for an algorithm: its public half as PEM, and its signatures.</summary>
    public static (string Pem, Func<byte[], byte[]> Sign) Key(string algorithm)
    {
        if (algorithm == "EdDSA")
        {
            byte[] point = new byte[Ed25519.PublicKeySize];
            Ed25519.GeneratePublicKey(s_edwardsSecret, 0, point, 0);
            byte[] info = [.. Convert.FromHexString("302a300506032b6570032100"), .. point];
            return (PemEncoding.WriteString("PUBLIC KEY", info), SignWithEdwardsCurve);
        }

        var hash = new HashAlgorithmName($"SHA{algorithm[2..]}");
        if (algorithm[0] != 'E')
            return (PublicPem, bytes => Rsa.SignData(bytes, hash, algorithm[0] == 'P' ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1));
        var curve = ECDsa.Create(algorithm switch { "ES256" => ECCurve.NamedCurves.nistP256, "ES384" => ECCurve.NamedCurves.nistP384, _ => ECCurve.NamedCurves.nistP521 });
        return (curve.ExportSubjectPublicKeyInfoPem(), bytes => curve.SignData(bytes, hash));
    }

    private static byte[] SignWithEdwardsCurve(byte[] bytes)
    {
        byte[] signature = new byte[Ed25519.SignatureSize];
        Ed25519.Sign(s_edwardsSecret, 0, bytes, 0, bytes.Length, signature, 0);
        return signature;
    }

    /// <summary>A key set with the RSA key.</summary>
    public static string KeySet(string id, RSA? key = null)
    {
        RSAParameters numbers = (key ?? Rsa).ExportParameters(false);
        return $$"""{"keys":[{"kty":"RSA","use":"sig","kid":"{{id}}","n":"{{Base64Url.EncodeToString(numbers.Modulus)}}","e":"{{Base64Url.EncodeToString(numbers.Exponent)}}"}]}""";
    }

    public static string Encode(string text) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text));
}
