using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Support;
using Praetor.Transport.Tls;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>What the certificates of the mesh contain (mesh 1.1, 1.3).</summary>
public sealed class CertificateTests
{
    [Theory]
    [InlineData("ec", 224)]
    [InlineData("ec", 256)]
    [InlineData("ec", 384)]
    [InlineData("ec", 521)]
    [InlineData("rsa", 2048)]
    public async Task A_root_of_each_key_signs_certificates(string type, int bits)
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        await mesh.Authority.ConfigureAsync($$"""{"PrivateKeyBits":{{bits}},"PrivateKeyType":"{{type}}"}""");

        AuthorityRoot root = mesh.Authority.Now.ActiveRoot!;
        Assert.Equal((type, bits), (root.PrivateKeyType, root.PrivateKeyBits));
        X509Certificate2Collection leaf = await mesh.LeafAsync();
        Assert.True(Trust.Verifies(leaf, mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()));
        Assert.Equal(type == "ec" ? "1.2.840.10045.4.3.2" : "1.2.840.113549.1.1.11", leaf[0].SignatureAlgorithm.Value);
    }

    [Fact]
    public async Task A_root_has_the_fields_of_the_reference()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        CertificateAuthority authority = mesh.Authority.Now;
        AuthorityRoot root = authority.ActiveRoot!;
        using var certificate = X509Certificate2.CreateFromPem(root.Certificate);

        Assert.Matches($@"^CN=pri-[0-9a-z]{{1,8}}\.consul\.ca\.{authority.ClusterId[..8]}\.consul$", certificate.Subject);
        Assert.Equal(certificate.Subject, certificate.Issuer);
        Assert.Equal(mesh.Time.GetUtcNow(), certificate.NotBefore.ToUniversalTime());
        Assert.Equal(mesh.Time.GetUtcNow().AddHours(87600), certificate.NotAfter.ToUniversalTime());
        Assert.Equal([
            "2.5.29.14 Key", "2.5.29.15! DigitalSignature KeyCertSign CrlSign", "2.5.29.17 URI:spiffe://" + authority.TrustDomain, "2.5.29.19! CA", "2.5.29.35 Key"], Fields(certificate, certificate));
        Assert.Equal(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo()), certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Single().SubjectKeyIdentifierBytes.ToArray());

        Assert.Equal(Convert.ToHexStringLower(certificate.GetCertHash()), root.Id.Replace(":", "", StringComparison.Ordinal));
        Assert.Equal(Convert.ToHexStringLower(CertificateForm.KeyId(certificate)), root.SigningKeyId.Replace(":", "", StringComparison.Ordinal));
        Assert.Equal(("Consul CA Primary Cert", 1UL, authority.ClusterId, "ec", 256), (root.Name, root.SerialNumber, root.ExternalTrustDomain, root.PrivateKeyType, root.PrivateKeyBits));
    }

    [Fact]
    public async Task A_leaf_has_the_fields_of_the_reference()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        IssuedCertificate issued = await mesh.SignAsync(TestAuthority.Csr(mesh.Authority.UriOf("web"), "web.example", "10.0.0.1"));
        using var leaf = X509Certificate2.CreateFromPem(issued.Chain);
        using var root = X509Certificate2.CreateFromPem(mesh.Authority.Now.ActiveRoot!.Certificate);

        Assert.Equal("", leaf.Subject);
        Assert.Equal(root.Subject, leaf.Issuer);
        Assert.Equal(mesh.Time.GetUtcNow().AddMinutes(-1), leaf.NotBefore.ToUniversalTime());
        Assert.Equal(mesh.Time.GetUtcNow().AddHours(72), leaf.NotAfter.ToUniversalTime());
        Assert.Equal([
            "2.5.29.14 Key", "2.5.29.15! DigitalSignature KeyEncipherment DataEncipherment KeyAgreement", $"2.5.29.17! DNS:web.example IP:10.0.0.1 URI:{mesh.Authority.UriOf("web")}",
            "2.5.29.19! leaf", "2.5.29.35 Key", "2.5.29.37 clientAuth serverAuth"], Fields(leaf, root));
        Assert.Equal((leaf.NotBefore.ToUniversalTime(), leaf.NotAfter.ToUniversalTime(), "02"), (issued.ValidAfter, issued.ValidBefore, issued.SerialNumber));
    }

    [Fact]
    public async Task A_given_key_and_root_are_used_and_cross_signed_as_a_part_of_the_mesh()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        using RSA key = RSA.Create(2048);
        var request = new CertificateRequest("CN=Own root", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 root = request.CreateSelfSigned(mesh.Time.GetUtcNow(), mesh.Time.GetUtcNow().AddYears(1));

        await mesh.Authority.ConfigureAsync(Json(("PrivateKey", key.ExportRSAPrivateKeyPem()), ("RootCert", root.ExportCertificatePem())));

        Assert.Equal(root.ExportCertificatePem() + "\n", mesh.Authority.Now.ActiveRoot!.Certificate);
        Assert.True(Trust.Verifies(await mesh.LeafAsync(), [mesh.Authority.Now.ActiveRoot], mesh.Time.GetUtcNow()));
        using var crossSigned = X509Certificate2.CreateFromPem(Assert.Single(mesh.Authority.Now.ActiveRoot.Intermediates));
        Assert.Equal($"spiffe://{mesh.Authority.Now.TrustDomain}", MeshCertificates.UriOf(crossSigned));
    }

    [Fact]
    public async Task A_given_key_alone_gets_a_new_root()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP384);

        await mesh.Authority.ConfigureAsync(Json(("PrivateKey", key.ExportECPrivateKeyPem())));

        using var root = X509Certificate2.CreateFromPem(mesh.Authority.Now.ActiveRoot!.Certificate);
        Assert.Equal(key.ExportSubjectPublicKeyInfo(), root.PublicKey.ExportSubjectPublicKeyInfo());
    }

    [Fact]
    public async Task A_wrong_key_or_root_is_refused_without_showing_it()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string root = mesh.Authority.Now.ActiveRoot!.Certificate;

        Assert.Equal("error configuring provider: must provide a private key when providing a root cert", await RefusalAsync(mesh, ("RootCert", root)));
        Assert.Equal("error configuring provider: PrivateKey is not an EC or RSA key in PEM form", await RefusalAsync(mesh, ("PrivateKey", "top-secret")));
        Assert.Equal("error configuring provider: PrivateKey does not belong to RootCert", await RefusalAsync(mesh, ("PrivateKey", key.ExportECPrivateKeyPem()), ("RootCert", root)));
        Assert.Equal("error configuring provider: RootCert is not a certificate in PEM form", await RefusalAsync(mesh, ("PrivateKey", key.ExportECPrivateKeyPem()), ("RootCert", "x")));
        Assert.Equal(root, mesh.Authority.Now.ActiveRoot.Certificate);
    }

    private static string Json(params (string Name, string Value)[] members) => System.Text.Json.JsonSerializer.Serialize(members.ToDictionary(static each => each.Name, static each => each.Value));

    private static async Task<string> RefusalAsync(MeshServer mesh, params (string Name, string Value)[] members) =>
        (await Assert.ThrowsAsync<AuthorityRefusedException>(() => mesh.Authority.ConfigureAsync(Json(members)))).Message;

    /// <summary>All extensions by object id, critical ones with an exclamation mark.</summary>
    private static string[] Fields(X509Certificate2 certificate, X509Certificate2 issuer) => [.. certificate.Extensions.OrderBy(static each => each.Oid!.Value, StringComparer.Ordinal).Select(each =>
        $"{each.Oid!.Value}{(each.Critical ? "!" : "")} {each switch
        {
            X509BasicConstraintsExtension basic => basic.CertificateAuthority ? "CA" : "leaf",
            X509KeyUsageExtension usage => string.Join(' ', Enum.GetValues<X509KeyUsageFlags>().Where(flag => flag != 0 && usage.KeyUsages.HasFlag(flag)).OrderByDescending(static flag => (int)flag & 0xff)),
            X509EnhancedKeyUsageExtension usage => string.Join(' ', usage.EnhancedKeyUsages.Cast<Oid>().Select(static oid => oid.Value == "1.3.6.1.5.5.7.3.2" ? "clientAuth" : oid.Value == "1.3.6.1.5.5.7.3.1" ? "serverAuth" : oid.Value)),
            X509SubjectKeyIdentifierExtension key => key.SubjectKeyIdentifierBytes.Span.SequenceEqual(CertificateForm.KeyId(certificate.PublicKey)) ? "Key" : "wrong",
            X509AuthorityKeyIdentifierExtension key => key.KeyIdentifier!.Value.Span.SequenceEqual(CertificateForm.KeyId(issuer.PublicKey)) ? "Key" : "wrong",
            X509SubjectAlternativeNameExtension names => Names(names),
            _ => "?",
        }}")];

    private static string Names(X509SubjectAlternativeNameExtension names)
    {
        int at = names.RawData.AsSpan().IndexOf("spiffe://"u8);
        return string.Join(' ', names.EnumerateDnsNames().Select(static name => $"DNS:{name}").Concat(names.EnumerateIPAddresses().Select(static address => $"IP:{address}"))
            .Append($"URI:{System.Text.Encoding.ASCII.GetString(names.RawData.AsSpan(at))}"));
    }
}
