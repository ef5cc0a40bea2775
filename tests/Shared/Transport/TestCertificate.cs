using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Runtime.Mesh;

namespace Praetor.Tests.Transport;

/// <summary>A certificate with its key, in memory. It signs whatever a test asks for, also what no CA would.</summary>
internal sealed record TestCertificate(X509Certificate2 Certificate, ECDsa Key)
{
    /// <summary>PKCS #8 with a key of zeros (RFC 8410 7).</summary>
    public static readonly string Ed25519Key =
        PemEncoding.WriteString("PRIVATE KEY", [.. Convert.FromHexString("302e020100300506032b657004220420"), .. new byte[32]]);

    public static X509Extension IsAuthority => X509BasicConstraintsExtension.CreateForCertificateAuthority();

    public string Pem => CertificateForm.Pem(Certificate);

    public string KeyPem => Key.ExportPkcs8PrivateKeyPem();

    public static TestCertificate Root(string name) => Make(name, null, [IsAuthority]);

    /// <summary>Valid from 2000, so that a virtual clock is inside, too.</summary>
    public static TestCertificate Make(
        string name, TestCertificate? issuer, X509Extension[] extensions, int fromYear = 2000, int toYear = 2200)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in extensions)
            request.CertificateExtensions.Add(extension);
        X500DistinguishedName signer = issuer?.Certificate.SubjectName ?? request.SubjectName;
        var signatures = X509SignatureGenerator.CreateForECDsa(issuer?.Key ?? key);
        return new(request.Create(signer, signatures, Year(fromYear), Year(toYear), RandomNumberGenerator.GetBytes(8)), key);
    }

    public TestCertificate Authority(string name, params X509Extension[] more) => Make(name, this, [IsAuthority, .. more]);

    public TestCertificate Leaf(string host, params X509Extension[] more) => Make(host, this, [CertificateForm.Names([host], []), .. more]);

    private static DateTimeOffset Year(int year) => new(year, 1, 1, 0, 0, 0, TimeSpan.Zero);
}
