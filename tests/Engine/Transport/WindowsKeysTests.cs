using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;

namespace Praetor.Tests.Transport;

public sealed class WindowsKeysTests
{
    [Fact]
    public void The_stored_key_signs_for_the_same_certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2 made = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        byte[] bytes = made.RawData;

        using X509Certificate2 stored = WindowsKeys.Store(made);
        using ECDsa signer = stored.GetECDsaPrivateKey()!;

        Assert.Equal(bytes, stored.RawData);
        Assert.True(key.VerifyData(bytes, signer.SignData(bytes, HashAlgorithmName.SHA256), HashAlgorithmName.SHA256));
    }
}
