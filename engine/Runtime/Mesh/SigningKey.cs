using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;

namespace Praetor.Runtime.Mesh;

/// <summary>A private key of the certificate authority: EC or RSA. Not thread-safe.</summary>
internal sealed class SigningKey : IDisposable
{
    private const string RsaOid = "1.2.840.113549.1.1.1";

    private readonly AsymmetricAlgorithm _key;

    private SigningKey(ECDsa key)
    {
        _key = key;
        Signatures = X509SignatureGenerator.CreateForECDsa(key);
    }

    private SigningKey(RSA key)
    {
        _key = key;
        Signatures = X509SignatureGenerator.CreateForRSA(key, RSASignaturePadding.Pkcs1);
    }

    /// <summary>Makes the signatures.</summary>
    public X509SignatureGenerator Signatures { get; }

    /// <summary>The public key.</summary>
    public PublicKey PublicKey => Signatures.PublicKey;

    /// <summary>Makes a new key.</summary>
    /// <param name="type"><c>ec</c> or <c>rsa</c>.</param>
    /// <param name="bits">Length.</param>
    /// <exception cref="AuthorityRefusedException">There is no such key.</exception>
    public static SigningKey Create(string type, long bits) => (type, bits) switch
    {
        ("ec", 224) => new SigningKey(ECDsa.Create(ECCurve.CreateFromValue("1.3.132.0.33"))),
        ("ec", 256) => new SigningKey(ECDsa.Create(ECCurve.NamedCurves.nistP256)),
        ("ec", 384) => new SigningKey(ECDsa.Create(ECCurve.NamedCurves.nistP384)),
        ("ec", 521) => new SigningKey(ECDsa.Create(ECCurve.NamedCurves.nistP521)),
        ("rsa", >= 2048 and <= 8192) => new SigningKey(RSA.Create((int)bits)),
        _ => throw new AuthorityRefusedException($"there is no private key of type {type} with {bits} bits"),
    };

    /// <summary>Reads a key that an operator gives, in any PEM form without a password.</summary>
    /// <exception cref="AuthorityRefusedException">It is no such key. The message contains nothing of it.</exception>
    public static SigningKey FromPem(string pem) => TryRead(ECDsa.Create, pem, static key => new SigningKey(key)) ?? TryRead(RSA.Create, pem, static key => new SigningKey(key))
        ?? throw new AuthorityRefusedException(KeyPair.RefusalOf(pem) ?? "PrivateKey is not an EC or RSA key in PEM form");

    /// <summary>Reads what <see cref="Export"/> wrote.</summary>
    /// <exception cref="CryptographicException">The key is damaged.</exception>
    public static SigningKey Import(ReadOnlyMemory<byte> pkcs8)
    {
        AsnReader info = new AsnReader(pkcs8, AsnEncodingRules.BER).ReadSequence();
        info.ReadInteger();
        if (info.ReadSequence().ReadObjectIdentifier() == RsaOid)
        {
            var rsa = RSA.Create();
            rsa.ImportPkcs8PrivateKey(pkcs8.Span, out _);
            return new SigningKey(rsa);
        }

        var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(pkcs8.Span, out _);
        return new SigningKey(key);
    }

    /// <summary>The private key as PKCS #8. Secret.</summary>
    public byte[] Export() => _key.ExportPkcs8PrivateKey();

    /// <inheritdoc/>
    public void Dispose() => _key.Dispose();

    private static SigningKey? TryRead<T>(Func<T> create, string pem, Func<T, SigningKey> keyOf) where T : AsymmetricAlgorithm
    {
        T key = create();
        try
        {
            key.ImportFromPem(pem);
            return keyOf(key);
        }
        catch (Exception wrong) when (wrong is ArgumentException or CryptographicException)
        {
            key.Dispose();
            return null;
        }
    }
}
