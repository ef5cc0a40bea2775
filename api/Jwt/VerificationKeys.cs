using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Praetor.Api.Jwt;

/// <summary>
/// Public keys for the signatures of tokens. Only asymmetric algorithms are allowed. Otherwise, a client could use a public key as a shared secret. Thread-safe.
/// </summary>
internal sealed class VerificationKeys
{
    /// <summary>Maximum number of keys, because each may be tried for every token.</summary>
    private const int MaxKeys = 100;

    private const string EdwardsCurve = "Ed25519";
    private const string EdwardsOid = "1.3.101.112";

    /// <summary>The name of Ed25519 signatures in tokens (RFC 8037).</summary>
    private const string EdwardsAlgorithm = "EdDSA";

    private readonly JsonWebTokenHandler _handler = new() { MaximumTokenSizeInBytes = SignedToken.MaxChars };
    private readonly TokenValidationParameters _parameters;
    private readonly byte[][] _edwardsKeys;

    private VerificationKeys(IEnumerable<JsonWebKey> keys)
    {
        JsonWebKey[] usable = [.. keys.Where(static key => key.Use != "enc").Take(MaxKeys)];
        _edwardsKeys = [.. usable.Where(static key => key is { Kty: "OKP", Crv: EdwardsCurve }).Select(static key => Base64UrlEncoder.DecodeBytes(key.X)).Where(static key => key.Length == Ed25519.PublicKeySize)];
        _parameters = new TokenValidationParameters
        {
            IssuerSigningKeys = (SecurityKey[])[.. usable.Where(static key => key.Kty is "RSA" or "EC")],
            ValidAlgorithms = Algorithms,
            // JwtMethod checks the claims with the error texts of the reference.
            ValidateIssuer = false,
            ValidateAudience = false,
            ValidateLifetime = false,
            CryptoProviderFactory = new CryptoProviderFactory { CacheSignatureProviders = false },
        };
    }

    /// <summary>Algorithms that can be set in an auth method (acl 5.5).</summary>
    public static IReadOnlyList<string> Algorithms { get; } = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];

    /// <summary>Reads public keys or certificates in PEM form.</summary>
    /// <exception cref="AuthRefusedException">A text contains no key.</exception>
    public static VerificationKeys FromPem(string[] texts) => new([.. texts.Select(static (text, at) =>
        FromPem(text) ?? throw new AuthRefusedException(
            $"error parsing public key JWTValidationPubKeys[{at}]: no RSA, ECDSA or Ed25519 key in PEM form"))]);

    /// <summary>Reads a JSON Web Key Set.</summary>
    /// <exception cref="AuthRefusedException">Not a key set.</exception>
    public static VerificationKeys FromKeySet(JsonElement json)
    {
        try
        {
            return new VerificationKeys(new JsonWebKeySet(json.GetRawText()).Keys);
        }
        catch (Exception malformed) when (malformed is ArgumentException or FormatException or JsonException or InvalidOperationException)
        {
            throw new AuthRefusedException("the answer is not a JSON Web Key Set");
        }
    }

    /// <summary>True if one of the keys has signed the token.</summary>
    public async Task<bool> HaveSignedAsync(JsonWebToken token) => token.Alg == EdwardsAlgorithm
        ? HaveSignedWithEdwardsCurve(token)
        : (await _handler.ValidateTokenAsync(token, _parameters).ConfigureAwait(false)).IsValid;

    private bool HaveSignedWithEdwardsCurve(JsonWebToken token)
    {
        byte[] signed = Encoding.ASCII.GetBytes($"{token.EncodedHeader}.{token.EncodedPayload}");
        byte[] signature = Base64UrlEncoder.DecodeBytes(token.EncodedSignature);
        return signature.Length == Ed25519.SignatureSize && _edwardsKeys.Any(key => Ed25519.Verify(signature, 0, key, 0, signed, 0, signed.Length));
    }

    private static JsonWebKey? FromPem(string text)
    {
        try
        {
            if (!PemEncoding.TryFind(text, out PemFields pem))
                return null;
            byte[] der = Base64.DecodeFromChars(text.AsSpan(pem.Base64Data));
            if (text[pem.Label] != "CERTIFICATE")
                return FromKey(PublicKey.CreateFromSubjectPublicKeyInfo(der, out _));
            using X509Certificate2 certificate = X509CertificateLoader.LoadCertificate(der);
            return FromKey(certificate.PublicKey);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private static JsonWebKey? FromKey(PublicKey key)
    {
        if (key.Oid.Value == EdwardsOid)
            return new JsonWebKey { Kty = "OKP", Crv = EdwardsCurve, X = Base64UrlEncoder.Encode(key.EncodedKeyValue.RawData) };
        using (RSA? rsa = key.GetRSAPublicKey())
        {
            if (rsa?.ExportParameters(false) is { } numbers)
                return new JsonWebKey { Kty = "RSA", N = Base64UrlEncoder.Encode(numbers.Modulus), E = Base64UrlEncoder.Encode(numbers.Exponent) };
        }

        using ECDsa? curve = key.GetECDsaPublicKey();
        return curve?.ExportParameters(false) is { } point && $"P-{curve.KeySize}" is "P-256" or "P-384" or "P-521"
            ? new JsonWebKey { Kty = "EC", Crv = $"P-{curve.KeySize}", X = Base64UrlEncoder.Encode(point.Q.X), Y = Base64UrlEncoder.Encode(point.Q.Y) }
            : null;
    }
}
