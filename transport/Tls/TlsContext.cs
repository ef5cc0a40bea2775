using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Core.State.Mesh;

namespace Praetor.Transport.Tls;

/// <summary>
/// TLS between nodes: converts <see cref="TlsSettings"/> to the options of <see cref="SslStream"/>. Certificates can be reloaded; open
/// connections keep the old ones. Thread-safe.
/// </summary>
public sealed class TlsContext
{
    private readonly Lock _gate = new();
    private readonly KnownIntermediates _ofCallers = new();
    private readonly HashSet<string> _everInFiles = [];
    private TlsMaterial _files;
    private ReceivedTls? _received;
    private TlsMaterial _material;
    private bool _ignoresDates;

    private TlsContext(TlsMaterial material) => _material = _files = material;

    /// <summary>
    /// Returns the authority of the mesh, if this server issues certificates to client agents. The server port then accepts those, and callers that ask for one.
    /// Set it before the port opens.
    /// </summary>
    public Func<CertificateAuthority>? AgentAuthority { get; set; }

    /// <summary>The current settings.</summary>
    public TlsSettings Settings => Volatile.Read(ref _material).Settings;

    /// <summary>Trusted CAs; empty if none are configured.</summary>
    public X509Certificate2Collection Authorities => Volatile.Read(ref _material).Authorities;

    /// <summary>This node's certificate with its chain. Optional.</summary>
    public SslStreamCertificateContext? Certificate => Volatile.Read(ref _material).Certificate;

    /// <summary>True if this node has a certificate.</summary>
    public bool HasCertificate => Volatile.Read(ref _material).Certificate is not null;

    /// <summary>The name of the CA at the end of the chain in <c>cert_file</c>; null without that file.</summary>
    public string? IssuerOfFile => Volatile.Read(ref _material) is { Settings.CertFile.Length: > 0, Certificate: { } own }
        ? (own.IntermediateCertificates is [.., var top] ? top : own.TargetCertificate).Issuer
        : null;

    /// <summary>Loads the files that the settings name.</summary>
    /// <exception cref="TlsSettingsException">A file is missing or invalid, or the settings contradict each other. The text is for
    /// operators.</exception>
    public static TlsContext Load(TlsSettings settings) => new(TlsMaterial.Load(settings));

    /// <summary>Reloads the files, possibly with other settings. A failure changes nothing.</summary>
    /// <exception cref="TlsSettingsException">As for <see cref="Load"/>.</exception>
    public void Reload(TlsSettings settings)
    {
        TlsMaterial files = TlsMaterial.Load(settings);
        lock (_gate)
            Combine(files, _received);
    }

    /// <summary>As <see cref="Reload"/>, but keeps a working certificate if nodes with the same CAs would refuse the new one.</summary>
    /// <exception cref="TlsSettingsException">As for <see cref="Load"/>, or they would refuse it.</exception>
    public void ReloadIfTrusted(TlsSettings settings, bool isServer)
    {
        TlsMaterial files = TlsMaterial.Load(settings);
        lock (_gate)
        {
            if (files.OwnFault(isServer) is { } fault && _files.Certificate is not null && _files.OwnFault(isServer) is null)
                throw new TlsSettingsException(
                    $"Other agents would refuse {settings.CertFile}, so the former one stays in use: {fault.Text}");
            Combine(files, _received);
        }
    }

    /// <summary>Returns why nodes with the same CAs would refuse the certificate of the files, or null.</summary>
    public CertificateFault? OwnFault(bool isServer) => Volatile.Read(ref _files).OwnFault(isServer);

    /// <summary>Uses what the servers have sent for new connections, also after a reload.</summary>
    /// <exception cref="CryptographicException">It is malformed. Nothing has changed.</exception>
    public void Use(ReceivedTls received)
    {
        lock (_gate)
            Combine(_files, received);
    }

    /// <summary>Returns a copy that verifies servers in the same way, and presents no certificate.</summary>
    public TlsContext WithoutCertificate() => new(Volatile.Read(ref _material).WithoutCertificate());

    /// <summary>The same, but it accepts any server whose certificate is out of date. Nothing secret may be sent with it.</summary>
    public TlsContext ForClockReport() => new(Volatile.Read(ref _material).WithoutCertificate()) { _ignoresDates = true };

    /// <summary>Options for one connection to a listener whose callers have no roles, such as HTTPS.</summary>
    /// <param name="judged">
    /// Receives the fault of the caller's certificate, or null, during the handshake. The handshake succeeds either way, so that the
    /// listener can send the reason: it must serve the caller only after it has received null.
    /// </param>
    public SslServerAuthenticationOptions ServerOptions(Action<CertificateFault?> judged)
    {
        TlsMaterial material = Volatile.Read(ref _material);
        return ListenerOptions(material, (certificate, sent) => judged(material.Settings.VerifyIncoming
            ? TlsMaterial.FaultOf(material.Authorities, certificate, sent, TlsMaterial.ClientPurpose, out _, _ofCallers)
            : null));
    }

    /// <summary>Options for one connection to the server port.</summary>
    /// <param name="judged">As for <see cref="ServerOptions"/>, with the highest role that the caller may claim.</param>
    internal SslServerAuthenticationOptions NodeOptions(Action<(CallerRole Role, CertificateFault? Fault)> judged)
    {
        TlsMaterial material = Volatile.Read(ref _material);
        SslServerAuthenticationOptions options =
            ListenerOptions(material, (certificate, sent) => judged(RoleOf(material, certificate, sent)));
        // A resumed session lacks the caller's intermediate certificates.
        options.AllowTlsResume = false;
        return options;
    }

    /// <summary>Options for the connecting side. The chain is always verified; the name only if the settings require it.</summary>
    /// <param name="datacenter">Datacenter of the server; empty for the local one.</param>
    public SslClientAuthenticationOptions ClientOptions(string datacenter = "")
    {
        TlsMaterial material = Volatile.Read(ref _material);
        string hostname = (datacenter.Length > 0 ? material.Settings with { Datacenter = datacenter } : material.Settings).ServerHostname;
        return new SslClientAuthenticationOptions
        {
            TargetHost = hostname,
            ClientCertificateContext = material.Certificate,
            EnabledSslProtocols = material.Protocols,
            CipherSuitesPolicy = material.CipherSuites,
            CertificateChainPolicy = OfflineTrust.Policy([]),
            AllowRenegotiation = false,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
                material.FaultAsOperators(certificate, chain, TlsMaterial.ServerPurpose) is { } fault
                    && !(_ignoresDates && fault.Alert == TlsAlert.CertificateExpired) ? throw fault.ToException()
                : material.Settings.VerifyServerHostname && !IsServer(certificate, hostname)
                    ? throw CertificateFault.OtherName(certificate, hostname).ToException()
                    : true,
        };
    }

    private static SslServerAuthenticationOptions ListenerOptions(TlsMaterial material, Action<X509Certificate?, X509Chain?> judge) => new()
    {
        ServerCertificateContext = material.Certificate,
        ClientCertificateRequired = material.Settings.VerifyIncoming,
        EnabledSslProtocols = material.Protocols,
        CipherSuitesPolicy = material.CipherSuites,
        CertificateChainPolicy = OfflineTrust.Policy([]),
        AllowRenegotiation = false,
#pragma warning disable CA5359 // The listener refuses the caller. The alert of SslStream would not name the cause.
        RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
        {
            judge(certificate, chain);
            return true;
        },
#pragma warning restore CA5359
    };

    /// <summary>Returns the highest role that a certificate allows, or why it is refused (gossip-raft 8.1, datacenters 7).</summary>
    private (CallerRole, CertificateFault?) RoleOf(TlsMaterial material, X509Certificate? certificate, X509Chain? sent)
    {
        TlsSettings settings = material.Settings;
        if (!settings.VerifyIncoming)
            return (CallerRole.Server, null);
        if (material.FaultAsOperators(certificate, sent, TlsMaterial.ClientPurpose) is not { } fault)
        {
            bool isServer = !settings.VerifyServerHostname || IsServer(certificate, settings.ServerHostname);
            return (isServer ? CallerRole.Server : CallerRole.Client, null);
        }

        if (AgentAuthority is null)
            return (CallerRole.Newcomer, fault);
        if (certificate is null)
            return (CallerRole.Newcomer, null);
        CertificateFault? outOfDate = null;
        bool isAgent = certificate is X509Certificate2 leaf
            && MeshCertificates.IsAgent(leaf, sent, AgentAuthority(), settings.Datacenter, out outOfDate);
        return isAgent ? (CallerRole.Client, null) : (CallerRole.Newcomer, outOfDate ?? fault);
    }

    private void Combine(TlsMaterial files, ReceivedTls? received)
    {
        _everInFiles.UnionWith(_files.Authorities.Select(static each => each.Thumbprint));
        Volatile.Write(ref _material, files.With(received, _everInFiles));
        (_files, _received) = (files, received);
    }

    private static bool IsServer(X509Certificate? certificate, string hostname)
    {
        if (certificate is null)
            return false;
        if (certificate is X509Certificate2 known)
            return known.MatchesHostname(hostname, allowCommonName: false);
        using var loaded = new X509Certificate2(certificate);
        return loaded.MatchesHostname(hostname, allowCommonName: false);
    }
}

/// <summary>What a client agent has instead of files (datacenters 7). Texts are PEM.</summary>
/// <param name="Chain">Its certificate, then the intermediates.</param>
/// <param name="PrivateKey">The certificate's key. Secret.</param>
/// <param name="Authorities">More CAs to trust.</param>
/// <param name="VerifyServerHostname">True to verify the name of servers, even if the settings do not require it.</param>
public sealed record ReceivedTls(string Chain, string PrivateKey, string Authorities = "", bool VerifyServerHostname = false);

/// <summary>The TLS settings are invalid.</summary>
/// <param name="message">Reason, for operators.</param>
public sealed class TlsSettingsException(string message, Exception? cause = null) : Exception(message, cause);
