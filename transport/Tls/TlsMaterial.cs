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

    private static readonly CertificateFault s_ofMesh =
        new(TlsAlert.BadCertificate, "x509: the service mesh has issued the certificate, and it does not identify an agent here");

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
        SslStreamCertificateContext? certificate = LoadCertificate(settings, authorities);
        if (settings.Lack(hasAuthorities: authorities.Count > 0) is { } lack)
            throw new TlsSettingsException(lack);
        return new TlsMaterial(settings, authorities, certificate);
    }

    /// <summary>Adds what the servers have sent. A certificate from a file stays in use, and files decide about their CAs.</summary>
    public TlsMaterial With(ReceivedTls? received, HashSet<string> everInFiles)
    {
        if (received is null)
            return this;
        X509Certificate2Collection sent = [];
        sent.ImportFromPem(received.Authorities);
        X509Certificate2Collection authorities = [.. _authorities, .. sent.Where(each => !everInFiles.Contains(each.Thumbprint))];
        TlsSettings settings = Settings with { VerifyServerHostname = Settings.VerifyServerHostname || received.VerifyServerHostname };
        // The servers send the whole chain below the root of the mesh.
        return new TlsMaterial(settings, authorities, Certificate ?? KeyPair.Read(received.Chain, received.PrivateKey, static _ => true));
    }

    public TlsMaterial WithoutCertificate() => new(Settings, _authorities, null);

    /// <summary>
    /// Returns null if the operator has issued the certificate. Those of the mesh never count, even if its root is among the CAs: their
    /// holders choose the names.
    /// </summary>
    public CertificateFault? FaultAsOperators(X509Certificate? certificate, X509Chain? sent, Oid purpose) =>
        FaultOf(_authorities, certificate, sent, purpose, out bool isOfMesh) ?? (isOfMesh ? s_ofMesh : null);

    /// <summary>Returns why a node with the same CAs and settings would refuse this certificate, or null.</summary>
    public CertificateFault? OwnFault(bool isServer)
    {
        if (Certificate is not { TargetCertificate: { } own } || _authorities.Count == 0 || !Settings.IsOutgoing)
            return null;
        using var sent = new X509Chain { ChainPolicy = OfflineTrust.Policy([]) };
        foreach (X509Certificate2 intermediate in Certificate.IntermediateCertificates)
            sent.ChainPolicy.ExtraStore.Add(intermediate);
        bool isMisnamed = isServer && Settings.VerifyServerHostname
            && !own.MatchesHostname(Settings.ServerHostname, allowCommonName: false);
        return (isServer ? FaultAsOperators(own, sent, ServerPurpose) : null)
            ?? (Settings.VerifyIncoming || !isServer ? FaultAsOperators(own, sent, ClientPurpose) : null)
            ?? (isMisnamed ? CertificateFault.OtherName(own, Settings.ServerHostname) : null);
    }

    /// <summary>Returns null if a CA has issued the certificate for this purpose. Those sent with it may be intermediates.</summary>
    public static CertificateFault? FaultOf(X509Certificate2Collection authorities, X509Certificate? certificate, X509Chain? sent,
        Oid purpose, out bool isOfMesh, KnownIntermediates? known = null)
    {
        isOfMesh = false;
        if (certificate is null)
            return CertificateFault.Missing;
        X509ChainPolicy policy = OfflineTrust.Policy(authorities);
        policy.ApplicationPolicy.Add(purpose);
        if (sent is not null)
            policy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
        known?.AddTo(policy);
        bool hasUri = false;
        CertificateFault? fault = OfflineTrust.Judge(certificate as X509Certificate2 ?? new X509Certificate2(certificate), policy, chain =>
        {
            CertificateFault? found = OfflineTrust.FaultOf(chain, out int length);
            known?.Remember(chain, length);
            // The listed CA does not count: an operator may use one for both purposes.
            for (int i = 0; i < length - 1; i++)
                hasUri |= MeshCertificates.UriOf(chain.ChainElements[i].Certificate) is not null;
            return found;
        });
        isOfMesh = hasUri;
        return fault;
    }

    private static X509Certificate2Collection LoadAuthorities(TlsSettings settings)
    {
        X509Certificate2Collection authorities = Read(AuthorityFiles.ReadFile, settings.CaFile, "Error loading CA File");
        authorities.AddRange(Read(static path => AuthorityFiles.ReadPath(path), settings.CaPath, "Error loading from CAPath"));
        return authorities.Count > 0 || settings.CaPath.Length == 0
            ? authorities
            : throw new TlsSettingsException("Error loading from CAPath: no CAs found");
    }

    private static X509Certificate2Collection Read(Func<string, X509Certificate2Collection> read, string path, string failure)
    {
        try
        {
            return path.Length > 0 ? read(path) : [];
        }
        catch (IOException cause)
        {
            throw new TlsSettingsException($"{failure}: {cause.Message}", cause);
        }
    }

    private static SslStreamCertificateContext? LoadCertificate(TlsSettings settings, X509Certificate2Collection authorities)
    {
        if (settings.CertFile.Length == 0 && settings.KeyFile.Length == 0)
            return null;
        try
        {
            return KeyPair.Read(File.ReadAllText(settings.CertFile), File.ReadAllText(settings.KeyFile), KeyPair.RootsIn(authorities));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new TlsSettingsException($"Failed to load cert/key pair: {cause.Message}", cause);
        }
    }
}
