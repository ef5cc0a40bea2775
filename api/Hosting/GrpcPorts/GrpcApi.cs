using System.Net;
using System.Net.Security;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Serving;
using Praetor.Api.Http.Agent;
using Praetor.Core.Background;
using Praetor.Transport.Peering;

namespace Praetor.Api.Hosting.GrpcPorts;

/// <summary>
/// The gRPC ports with their listeners. A port that cannot serve is only a warning, because the rest of the agent works
/// without it. Call its methods only during the start.
/// </summary>
internal sealed class GrpcApi
{
    private const string Duty = "gRPC port";

    private readonly AgentContext _context;
    private readonly GrpcCertificate _certificate;
    private readonly GrpcTls _tls = new();
    private readonly ILogger _log;
    private Func<Task<SslStreamCertificateContext>>? _meshCertificate;
    private GrpcServer? _server;
    private DutyState? _certified;
    private bool _hasPlainListener;
    private bool _hasTlsListener;

    /// <summary>Creates the part. It does not listen yet.</summary>
    public GrpcApi(AgentContext context, GrpcCertificate certificate) =>
        (_context, _certificate, _log) = (context, certificate, context.LogOf("agent.grpc"));

    private AgentConfig Config => _context.Config;

    private GrpcServer Server => _server ??= _context.Keep(new GrpcServer(new GrpcOptions(Config), _context.Time, _log));

    /// <summary>Sets the certificate that a server shows if <c>tls.grpc</c> names none.</summary>
    public void UseMeshCertificate(Func<Task<SslStreamCertificateContext>> get) => _meshCertificate = get;

    /// <summary>Binds the TLS port for peers, too. Returns why they cannot use the default port, or null.</summary>
    /// <exception cref="AgentStartException">The port is configured, and in use.</exception>
    public string? ListenForPeers(PeeringListener peers, Func<bool> isBehindGateways)
    {
        (_tls.Peers, _tls.IsBehindGateways) = (peers, isBehindGateways);
        string? reason = null;
        foreach (ListenAddress address in Config.Addresses.GrpcTls)
        {
            if (address.EndPoint is null)
                ListenOrWarn(address, _tls);
            else if (TryListen(address, _tls) is { } error)
                reason ??= $"this server cannot accept peers at ports.grpc_tls: {error}";
        }

        if (reason is null)
            return null;
        if (Config.Keys.IsSet("ports.grpc_tls"))
            throw new AgentStartException(reason);
        HostLog.ConfigWarning(_context.Log, reason);
        return reason;
    }

    /// <summary>Binds the other addresses and starts to answer. Call it when all other ports are bound, because they come first.</summary>
    public void Start(GrpcParts parts)
    {
        ChooseCertificate();
        // Unusable files can be mended by a reload.
        bool isTlsWanted = _tls.Listener is not null || _certificate.Tls is null || Config.Keys.IsSet("ports.grpc_tls");
        foreach (ListenAddress address in _tls.Peers is null && isTlsWanted ? Config.Addresses.GrpcTls : [])
            ListenOrWarn(address, _tls);
        foreach (ListenAddress address in Config.Addresses.Grpc)
            ListenOrWarn(address, tls: null);
        if (!_hasPlainListener && !_hasTlsListener)
            return;
        GrpcServiceList.Add(Server, parts);
        var needs = new RecentNeeds(parts.Datacenter.Subscriptions, Config.Dns.Domains);
        if (Config.Mesh.ConnectEnabled)
            Server.ProxyRoutes = new ProxyRoutes(parts.Http, parts.Routes, needs, Config.Server);
        // Kept a second time, to stop before the parts that the services use.
        _context.Keep(Server);
        Apply(Config, parts.Agent);
        _context.OnReload(changed => Apply(changed, parts.Agent));
        Server.Start();
    }

    /// <summary>agent/self lists only ports that serve. Otherwise an Envoy might send its token to another program.</summary>
    private void Apply(AgentConfig config, AgentDependencies agent)
    {
        Server.MaxConnectionsPerAddress = config.Limits.GrpcMaxConnsPerClient;
        agent.GrpcPort = _hasPlainListener ? Config.Ports.Grpc : -1;
        if (!_hasTlsListener)
            return;
        ChooseCertificate();
        agent.GrpcTlsPort = _tls.Listener is null ? -1 : Config.Ports.GrpcTls;
        _certified ??= _context.Duties.State(Duty);
        _certified.Set(_tls.Listener is null && Config.Keys.IsSet("ports.grpc_tls") ? $"ports.grpc_tls: {_tls.Refusal}" : null);
        if (_tls.Listener is null)
            HostLog.ConfigWarning(_context.Log, $"this agent serves no gRPC at ports.grpc_tls: {_tls.Refusal}");
        else if (config is { Server: true, Mesh.ConnectEnabled: true, Acl.Enabled: false, Tls.Grpc.VerifyIncoming: false }
            && Config.Addresses.GrpcTls.Any(static address => address.EndPoint is { } at && !IPAddress.IsLoopback(at.Address)))
            HostLog.ConfigWarning(_context.Log, "neither acl.enabled nor tls.grpc.verify_incoming is set: "
                + "every program that reaches ports.grpc_tls can get certificates for all services of the mesh");
    }

    private void ChooseCertificate()
    {
        _tls.Refusal = _certificate.Tls is null ? $"tls.grpc is unusable: {_certificate.Fault}"
            : "it has no certificate: set tls.grpc.cert_file, or tls.grpc.use_auto_cert with auto_encrypt or auto_config";
        _tls.ShowsMeshCertificate = _certificate.Tls is { Settings.CertFile.Length: 0 };
        _tls.Listener = _certificate.Tls is { } tls && (tls.HasCertificate || _meshCertificate is not null)
            ? new(tls, Config.Limits.HttpsHandshakeTimeout.OrLongest(), _context.Time, _log) { OtherCertificate = MeshCertificateAsync }
            : null;
    }

    private async Task<SslStreamCertificateContext> MeshCertificateAsync()
    {
        try
        {
            return await _meshCertificate!().WithinAsync(Config.Limits.HttpsHandshakeTimeout.OrLongest(), _context.Time)
                .ConfigureAwait(false);
        }
        catch (Exception cause)
        {
            throw new IOException($"this server has no certificate of the mesh: {cause.Message}", cause);
        }
    }

    private void ListenOrWarn(ListenAddress address, GrpcTls? tls)
    {
        if (TryListen(address, tls) is not { } error)
            return;
        HostLog.ConfigWarning(_context.Log, $"this agent serves no gRPC at ports.{NameOf(tls)}: {error}");
        // Only the next start tries again. Several agents on one host may well share a default port.
        if (Config.Keys.IsSet($"ports.{NameOf(tls)}"))
            _context.Duties.State(Duty).Set($"ports.{NameOf(tls)}: {error}");
    }

    /// <summary>Returns why an address cannot be bound, or null.</summary>
    private string? TryListen(ListenAddress address, GrpcTls? tls)
    {
        try
        {
            Server.Listen(address.ToEndPoint(), tls);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return BindErrors.Explain(cause, [address]);
        }

        _hasPlainListener |= tls is null;
        _hasTlsListener |= tls is not null;
        HostLog.StartingServer(_context.Log, address.ToString(), address.Network, NameOf(tls));
        return null;
    }

    private static string NameOf(GrpcTls? tls) => tls is null ? "grpc" : "grpc_tls";
}
