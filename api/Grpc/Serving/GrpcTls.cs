using Praetor.Api.Http.Connections;
using Praetor.Api.Proxy.Links;
using Praetor.Transport.Peering;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Divides the TLS port between peers and gRPC. Set the members for peers before the start; otherwise thread-safe.</summary>
internal sealed class GrpcTls
{
    private volatile TlsListener? _listener;
    private volatile string _refusal = "";

    /// <summary>The current TLS for clients of gRPC; null without a certificate.</summary>
    public TlsListener? Listener { get => _listener; set => _listener = value; }

    /// <summary>The reason that is logged while there is no <see cref="Listener"/>.</summary>
    public string Refusal { get => _refusal; set => _refusal = value; }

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
        if (tls is not null)
            return await tls.SecureAsync(hello).ConfigureAwait(false);
        log.Refused(hello.Client, refusal);
        return null;
    }
}
