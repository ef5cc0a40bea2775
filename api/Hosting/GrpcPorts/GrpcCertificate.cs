using Praetor.Api.Config;
using Praetor.Transport.Tls;
using TlsSettings = Praetor.Transport.Tls.TlsSettings;

namespace Praetor.Api.Hosting.GrpcPorts;

/// <summary>
/// The files of <c>tls.grpc</c>, and the certificate that a client agent gets from the servers. Only gRPC needs these files, so
/// unusable ones do not stop the start. Thread-safe.
/// </summary>
internal sealed class GrpcCertificate
{
    private readonly Lock _gate = new();
    private readonly bool _hasPort;
    private volatile TlsContext? _tls;
    private volatile string _fault = "";
    private ReceivedTls? _received;
    private bool _usesReceived;

    /// <summary>Loads the files, if the agent has a TLS port.</summary>
    public GrpcCertificate(AgentConfig config, TlsSettings settings)
    {
        _hasPort = config.Addresses.GrpcTls.Count > 0;
        Reload(config, settings);
    }

    /// <summary>Null as long as the files were never usable.</summary>
    public TlsContext? Tls => _tls;

    /// <summary>Why the files are unusable.</summary>
    public string Fault => _fault;

    /// <summary>Loads the files again.</summary>
    /// <exception cref="TlsSettingsException">They are unusable, and were usable before. Nothing has changed.</exception>
    public void Reload(AgentConfig config, TlsSettings settings)
    {
        if (!_hasPort)
            return;
        bool usesReceived = config.Tls.Grpc.UseAutoCert && config.Enrollment.Enrolls;
        settings = settings with { ExpectsCertificate = usesReceived || config is { Server: true, Mesh.ConnectEnabled: true } };
        lock (_gate)
        {
            try
            {
                TlsContext loaded = TlsContext.Load(settings);
                if (usesReceived && _received is not null)
                    loaded.Use(_received);
                (_tls, _usesReceived) = (loaded, usesReceived);
            }
            catch (TlsSettingsException unusable) when (_tls is null)
            {
                _fault = unusable.Message;
            }
        }
    }

    /// <summary>Takes the certificate from the servers. It is shown with <c>use_auto_cert</c>, unless there is a file.</summary>
    public void Use(ReceivedTls received)
    {
        lock (_gate)
        {
            _received = received;
            if (_usesReceived)
                _tls!.Use(received);
        }
    }
}
