using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;

namespace Praetor.Transport.Tls;

/// <summary>Settings with the content of their files. Immutable.</summary>
internal sealed class TlsMaterial
{
    public static readonly Oid ServerPurpose = new("1.3.6.1.5.5.7.3.1");
    public static readonly Oid ClientPurpose = new("1.3.6.1.5.5.7.3.2");

    private readonly X509Certificate2Collection _authorities;

    private TlsMaterial(TlsSettings settings, X509Certificate2Collection authorities, SslStreamCertificateContext? certificate)
    {
        Settings = settings;
        _authorities = authorities;
        Certificate = certificate;
        Protocols = TlsNames.Protocols(settings.MinVersion);
        CipherSuites = TlsNames.CipherSuites(settings.CipherSuites);
    }

    public TlsSettings Settings { get; }

    public X509Certificate2Collection Authorities => _authorities;

    public SslStreamCertificateContext? Certificate { get; }

    public System.Security.Authentication.SslProtocols Protocols { get; }

    public CipherSuitesPolicy? CipherSuites { get; }

    public static TlsMaterial Load(TlsSettings settings)
    {
        X509Certificate2Collection authorities = LoadAuthorities(settings);
        SslStreamCertificateContext? certificate = LoadCertificate(settings);
        if (settings.VerifyIncoming && authorities.Count == 0)
            throw new TlsSettingsException("VerifyIncoming set but no CA certificates were provided");
        if (settings.VerifyIncoming && certificate is null && !settings.ExpectsCertificate)
            throw new TlsSettingsException("VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled");
        if (settings.IsOutgoing && authorities.Count == 0)
            throw new TlsSettingsException("VerifyOutgoing set but no CA certificates were provided");
        return new TlsMaterial(settings, authorities, certificate);
    }

    /// <summary>Adds what the servers have sent. A certificate from a file stays in use.</summary>
    public TlsMaterial With(ReceivedTls? received)
    {
        if (received is null)
            return this;
        var authorities = new X509Certificate2Collection(_authorities);
        authorities.ImportFromPem(received.Authorities);
        TlsSettings settings = Settings with { VerifyServerHostname = Settings.VerifyServerHostname || received.VerifyServerHostname };
        return new TlsMaterial(settings, authorities, Certificate ?? CertificateOf(X509Certificate2.CreateFromPem(received.Chain, received.PrivateKey), received.Chain));
    }

    public TlsMaterial WithoutCertificate() => new(Settings, _authorities, null);

    /// <summary>
    /// True if the operator has issued the certificate. Those of the mesh never count, even if its root is among the CAs: their holders choose the names.
    /// </summary>
    public bool IsOfOperator(X509Certificate? certificate, X509Chain? sent, Oid purpose) => Verify(_authorities, certificate, sent, purpose, out bool isOfMesh) && !isOfMesh;

    /// <summary>
    /// True if the certificate was issued by one of the CAs for this purpose. Certificates sent by the peer may serve as intermediates.
    /// </summary>
    public static bool Verify(X509Certificate2Collection authorities, X509Certificate? certificate, X509Chain? sent, Oid purpose, out bool isOfMesh)
    {
        isOfMesh = false;
        if (certificate is null)
            return false;
        using var chain = new X509Chain();
        X509ChainPolicy policy = chain.ChainPolicy = OfflineTrust.Policy(authorities);
        policy.ApplicationPolicy.Add(purpose);
        if (sent is not null)
            policy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
        X509Certificate2 leaf = certificate as X509Certificate2 ?? new X509Certificate2(certificate);
        bool isTrusted = chain.Build(leaf);
        // The root does not count: an operator may use one for both purposes.
        for (int i = 0; i < chain.ChainElements.Count - 1; i++)
            isOfMesh |= MeshCertificates.UriOf(chain.ChainElements[i].Certificate) is not null;
        foreach (X509ChainElement element in chain.ChainElements)
            element.Certificate.Dispose();
        return isTrusted;
    }

    private static X509Certificate2Collection LoadAuthorities(TlsSettings settings)
    {
        var authorities = new X509Certificate2Collection();
        if (settings.CaFile.Length > 0)
            AddAuthorities(authorities, settings.CaFile, "Error loading CA File");
        if (settings.CaPath.Length == 0)
            return authorities;
        if (!Directory.Exists(settings.CaPath))
            throw new TlsSettingsException($"Error loading from CAPath: {settings.CaPath}: no such directory");
        foreach (string file in Directory.EnumerateFiles(settings.CaPath).Order(StringComparer.Ordinal))
            AddAuthorities(authorities, file, "Error loading from CAPath");
        return authorities.Count > 0 ? authorities : throw new TlsSettingsException("Error loading from CAPath: no CAs found");
    }

    private static void AddAuthorities(X509Certificate2Collection authorities, string file, string failure)
    {
        int before = authorities.Count;
        try
        {
            authorities.ImportFromPemFile(file);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new TlsSettingsException($"{failure}: {file}: {cause.Message}", cause);
        }

        if (authorities.Count == before)
            throw new TlsSettingsException($"{failure}: {file}: no certificates in it");
    }

    private static SslStreamCertificateContext CertificateOf(X509Certificate2 leaf, string chain)
    {
        var intermediates = new X509Certificate2Collection();
        intermediates.ImportFromPem(chain);
        intermediates.RemoveAt(0);
        return SslStreamCertificateContext.Create(leaf, intermediates, offline: true);
    }

    private static SslStreamCertificateContext? LoadCertificate(TlsSettings settings)
    {
        if (settings.CertFile.Length == 0 && settings.KeyFile.Length == 0)
            return null;
        try
        {
            return CertificateOf(X509Certificate2.CreateFromPemFile(settings.CertFile, settings.KeyFile), File.ReadAllText(settings.CertFile));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new TlsSettingsException($"Failed to load cert/key pair: {cause.Message}", cause);
        }
    }
}
