using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Proxy;
using Praetor.Runtime.Mesh;

namespace Praetor.Tests.Proxy;

/// <summary>A root and an intermediate that sign whatever a test asks for.</summary>
internal sealed class TestRoot
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UtcNow;

    public static readonly TestRoot Local = new("local");
    public static readonly TestRoot Company = new("company");

    /// <summary>These two are not self-signed: the company has signed them.</summary>
    public static readonly TestRoot Other = new("other", Company), Sibling = new("sibling", Company);

    private readonly ConcurrentDictionary<string, ProxyCertificate> _leaves = new();
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2 _signer;

    private TestRoot(string name, TestRoot? parent = null)
    {
        _root = Make($"{name} root", parent?._root, X509BasicConstraintsExtension.CreateForCertificateAuthority());
        _signer = Make($"{name} signer", _root, X509BasicConstraintsExtension.CreateForCertificateAuthority());
        Pem = CertificateForm.Pem(_root);
    }

    public string Pem { get; }

    public static string IdOf(string service, string domain = "td.consul") => $"spiffe://{domain}/ns/default/dc/dc1/svc/{service}";

    public ProxyCertificate LeafOf(string service) => _leaves.GetOrAdd(service, _ => Issue(IdOf(service)));

    public ProxyCertificate Issue(string uri, string[]? hosts = null, int hours = 24)
    {
        X509Certificate2 leaf = Make("leaf", _signer, CertificateForm.Identity(uri, hosts), hours);
        return new(CertificateForm.Pem(leaf) + CertificateForm.Pem(_signer), leaf.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
    }

    private X509Certificate2 Make(string name, X509Certificate2? signer, X509Extension extension, int hours = 24)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256) { CertificateExtensions = { extension } };
        (DateTimeOffset from, DateTimeOffset to) = (s_now.AddDays(-1), s_now.AddHours(hours));
        return signer is null ? request.CreateSelfSigned(from, to) : request.Create(signer, from, to, RandomNumberGenerator.GetBytes(8)).CopyWithPrivateKey(key);
    }
}
