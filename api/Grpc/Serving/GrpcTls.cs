using Praetor.Api.Http.Connections;
using Praetor.Api.Proxy.Links;
using Praetor.Runtime.Mesh;
using Praetor.Transport.Peering;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Divides the TLS port between peers and gRPC. Set the members for peers before the start; otherwise thread-safe.</summary>
internal sealed class GrpcTls
{
    private volatile TlsListener? _listener;
    private volatile string _refusal = "";
    private volatile bool _showsMeshCertificate;

    /// <summary>The current TLS for clients of gRPC; null without a certificate.</summary>
    public TlsListener? Listener { get => _listener; set => _listener = value; }

    /// <summary>The reason that is logged while there is no <see cref="Listener"/>.</summary>
    public string Refusal { get => _refusal; set => _refusal = value; }

    /// <summary>True if the certificate of the <see cref="Listener"/> is one of the mesh, and no file.</summary>
    public bool ShowsMeshCertificate { get => _showsMeshCertificate; set => _showsMeshCertificate = value; }

    /// <summary>Takes the connections of peered clusters. Optional.</summary>
    public PeeringListener? Peers { get; set; }

    /// <summary>True while mesh gateways pass on every connection that asks for the servers by their name for peers.</summary>
    public Func<bool> IsBehindGateways { get; set; } = static () => false;

    /// <summary>True if a whole first message of TLS is for <see cref="Peers"/>. No gRPC is served through a mesh gateway.</summary>
    public bool IsForPeers(ReadOnlySpan<byte> hello) => Peers is not null && (ClientHello.Offers(hello, PeeringListener.Protocol)
        || (ClientHello.ServerName(hello)!.Contains(".peering.", StringComparison.Ordinal) && IsBehindGateways()));

    /// <summary>Does the handshake with a client of gRPC whose first message has been seen. Null if it is refused.</summary>
    public async Task<TlsSocket?> SecureAsync(PeekedSocket hello, GrpcLog log)
    {
        (TlsListener? tls, string refusal) = (Listener, Refusal);
        if (hello.Seen.Span.StartsWith("PRI "u8))
            (tls, refusal) = (null, "it speaks no TLS, which needs ports.grpc");
        if (tls is null)
        {
            log.Refused(hello.Client, refusal);
            return null;
        }

        string hint = ShowsMeshCertificate ? ". An Envoy with a former root of the mesh needs a new bootstrap" : "";
        void Report(string reason) => log.Refused(hello.Client, $"the TLS handshake has failed: {reason.TrimEnd('.')}{hint}");
        return await tls.SecureAsync(hello, Report).ConfigureAwait(false);
    }

    /// <summary>Null if a connection was shown a certificate from a file.</summary>
    public MeshSigners? SignersOf(TlsSocket secured) => ShowsMeshCertificate && secured.Shown is { } shown
        ? new(string.Join(' ', shown.IntermediateCertificates.Prepend(shown.TargetCertificate).Select(CertificateForm.SigningKeyId)))
        : null;
}

/// <summary>A feature of the calls on a connection whose client has trusted a certificate of the mesh.</summary>
/// <param name="KeyIds">The ids of the keys that have signed it and its intermediates, with spaces between them.</param>
internal sealed record MeshSigners(string KeyIds);
