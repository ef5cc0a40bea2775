namespace Praetor.Core.Ports;

/// <summary>Messages between peered clusters, in the order of their use. Wire format: existing values never change.</summary>
public enum PeeringMessage : byte
{
    /// <summary>The dialer trades the secret of a token for that of streams.</summary>
    Exchange = 1,

    /// <summary>The dialer opens the stream with its secret.</summary>
    Open = 2,

    /// <summary>The acceptor agrees. After <see cref="Exchange"/>, the body is the new secret.</summary>
    Accepted = 3,

    /// <summary>The acceptor refuses; the body is the reason.</summary>
    Refused = 4,

    /// <summary>This server does not lead; the body is the address of the leader, if that is known.</summary>
    NotLeader = 5,

    /// <summary>The first message of each side in a stream: a digest of each service that it has imported before.</summary>
    Digests = 6,

    /// <summary>Changes of exported services.</summary>
    Services = 7,

    /// <summary>Roots, addresses and exported names. The first one also says that all services are sent.</summary>
    Facts = 8,

    /// <summary>The sender is alive. The body says what it could not import, if anything.</summary>
    Heartbeat = 9,

    /// <summary>The sender has deleted the peering.</summary>
    Terminated = 10,
}

/// <summary>An encrypted connection to a server of another cluster. Sending is thread-safe; there is one receiver.</summary>
public interface IPeeringConnection : IAsyncDisposable
{
    /// <summary>Names the protocol in the TLS handshake (ALPN) and in tokens.</summary>
    const string Protocol = "praetor-peering/1";

    /// <summary>Sends one message, at the receiver's pace.</summary>
    /// <exception cref="IOException">The connection is lost, or makes no progress.</exception>
    Task SendAsync(PeeringMessage kind, ReadOnlyMemory<byte> body, CancellationToken cancellation);

    /// <summary>Waits for the next message.</summary>
    /// <exception cref="IOException">The connection is lost or silent, or the message is malformed or longer than <paramref name="maxBytes"/>.</exception>
    Task<ReceivedMessage> ReceiveAsync(int maxBytes, CancellationToken cancellation);
}

/// <summary>A message from a peer. Its kind may be unknown.</summary>
public sealed record ReceivedMessage(PeeringMessage Kind, byte[] Body);

/// <summary>Connects to host:port, where a server must show a certificate for the name that leads to one of the roots (PEM).</summary>
/// <exception cref="IOException">It cannot be reached, or is not trusted.</exception>
public delegate Task<IPeeringConnection> DialPeer(string address, string serverName, IReadOnlyList<string> roots, CancellationToken cancellation);
