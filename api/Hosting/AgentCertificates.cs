using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Hosting.GrpcPorts;
using Praetor.Core;
using Praetor.Transport.Tls;
using TlsSettings = Praetor.Transport.Tls.TlsSettings;

namespace Praetor.Api.Hosting;

/// <summary>The agent's certificates, for calls between nodes, for HTTPS and for gRPC.</summary>
internal sealed class AgentCertificates
{
    private readonly bool _enrolls;

    private AgentCertificates(AgentConfig config)
    {
        _enrolls = config.Enrollment.Enrolls;
        Rpc = TlsContext.Load(RpcSettings(config, _enrolls));
        Https = TlsContext.Load(Settings(config, config.Tls.Https, _enrolls));
        Grpc = new GrpcCertificate(config, Settings(config, config.Tls.Grpc, _enrolls));
    }

    /// <summary>TLS between nodes. Checks may use its certificate, too.</summary>
    public TlsContext Rpc { get; }

    /// <summary>TLS of the HTTP API, for its listeners.</summary>
    public TlsContext Https { get; }

    /// <summary>TLS of the gRPC port.</summary>
    public GrpcCertificate Grpc { get; }

    /// <summary>True if the last reload has refused the files.</summary>
    public bool AreRefused { get; private set; }

    /// <summary>TLS of all interfaces, as it is now.</summary>
    public TlsContext[] All() => [Rpc, Https, Grpc.Tls ?? Rpc];

    /// <summary>Loads the configured files.</summary>
    /// <exception cref="AgentStartException">A file is missing or invalid.</exception>
    public static AgentCertificates Load(AgentConfig config) => Loaded(() => new AgentCertificates(config));

    /// <summary>Loads only the files of HTTPS.</summary>
    /// <exception cref="AgentStartException">A file is missing or invalid.</exception>
    public static TlsContext LoadHttps(AgentConfig config) => Loaded(() => TlsContext.Load(HttpsSettings(config)));

    /// <summary>Returns the settings of HTTPS with a certificate from files.</summary>
    public static TlsSettings HttpsSettings(AgentConfig config) => Settings(config, config.Tls.Https, enrolls: false);

    /// <summary>Returns why <see cref="Load"/> would fail whatever the files hold, or null.</summary>
    public static string? Refusal(AgentConfig config)
    {
        static string? LackOf(TlsSettings tls) => tls.Lack(hasAuthorities: tls.CaFile.Length + tls.CaPath.Length > 0);
        bool enrolls = config.Enrollment.Enrolls;
        return (LackOf(RpcSettings(config, enrolls)) ?? LackOf(Settings(config, config.Tls.Https, enrolls))) is { } lack
            ? $"Failed to load TLS material: {lack}"
            : null;
    }

    /// <summary>Loads the files again. Returns an error if one is invalid.</summary>
    public string? Reload(AgentConfig config)
    {
        try
        {
            // The name that servers must prove changes only with a restart.
            TlsSettings rpc = RpcSettings(config, _enrolls) with { Datacenter = Rpc.Settings.Datacenter, Domain = Rpc.Settings.Domain };
            Rpc.ReloadIfTrusted(rpc, config.Server);
            Https.Reload(Settings(config, config.Tls.Https, _enrolls));
            Grpc.Reload(config, Settings(config, config.Tls.Grpc, _enrolls));
            AreRefused = false;
            return null;
        }
        catch (TlsSettingsException refused)
        {
            AreRefused = true;
            return refused.Message;
        }
    }

    /// <summary>Logs the loaded keys that are too short. They do not stop the agent, because it may never use them.</summary>
    public void WarnOfShortKeys(ILogger log)
    {
        foreach (TlsContext tls in All().DistinctBy(static each => each.Settings.KeyFile))
        {
            if (tls.Certificate is { } own && KeyPair.WarningOf(own.TargetCertificate) is { } warning)
                HostLog.ConfigWarning(log, $"key_file {tls.Settings.KeyFile}: {warning}");
        }
    }

    /// <summary>
    /// Returns a warning if callers can act as servers without proof (gossip-raft 8.1), otherwise null. Only a server's certificate is
    /// proof, and both settings are needed to verify it.
    /// </summary>
    public static string? UnprovenServers(AgentConfig config) =>
        !config.Tls.InternalRpc.VerifyIncoming
            ? "tls.internal_rpc.verify_incoming is not set: every program that reaches the server port can act as a server of this datacenter, and read and change all its data"
            : !config.Tls.VerifyServerHostname
                ? "tls.internal_rpc.verify_server_hostname is not set: every holder of a certificate of the CA can act as a server of this datacenter, and read and change all its data"
                : null;

    private static T Loaded<T>(Func<T> load)
    {
        try
        {
            return load();
        }
        catch (TlsSettingsException cause)
        {
            throw new AgentStartException($"Failed to load TLS material: {cause.Message}", cause);
        }
    }

    private static TlsSettings RpcSettings(AgentConfig config, bool enrolls) => Settings(config, config.Tls.InternalRpc, enrolls) with
    {
        // The certificate from the servers replaces that of the files. The token for it only goes to a verified server.
        CertFile = enrolls ? "" : config.Tls.InternalRpc.CertFile,
        KeyFile = enrolls ? "" : config.Tls.InternalRpc.KeyFile,
        VerifyOutgoing = config.Tls.InternalRpc.VerifyOutgoing || enrolls,
        VerifyServerHostname = config.Tls.VerifyServerHostname,
    };

    private static TlsSettings Settings(AgentConfig config, TlsInterfaceSettings given, bool enrolls) => new()
    {
        CaFile = given.CaFile,
        CaPath = given.CaPath,
        CertFile = given.CertFile,
        KeyFile = given.KeyFile,
        ExpectsCertificate = enrolls,
        VerifyIncoming = given.VerifyIncoming,
        MinVersion = given.MinVersion,
        CipherSuites = given.CipherSuites,
        Datacenter = config.Datacenter,
        Domain = config.Dns.Domain.Trim('.'),
    };
}
