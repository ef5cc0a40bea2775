namespace Praetor.Transport.Rpc;

/// <summary>Reason why a server refused or closed a connection, or dropped data.</summary>
public enum RpcDrop
{
    /// <summary>The source address has too many connections.</summary>
    TooManyConnections,

    /// <summary>The handshake took too long.</summary>
    HandshakeTimeout,

    /// <summary>The first bytes belong to another protocol.</summary>
    NotThisProtocol,

    /// <summary>The hello is malformed.</summary>
    MalformedHello,

    /// <summary>The caller uses another version of the protocol, or its release is too old.</summary>
    WrongVersion,

    /// <summary>The caller wants another datacenter, or sends Raft messages from one.</summary>
    WrongDatacenter,

    /// <summary>The caller wants another server.</summary>
    WrongServer,

    /// <summary>The caller has the same node id as this server.</summary>
    SameId,

    /// <summary>The lane is reserved for servers, and the caller is not one or cannot prove it.</summary>
    NotAServer,

    /// <summary>TLS is required, and the connection is plain.</summary>
    Plaintext,

    /// <summary>The TLS handshake failed: no certificate, an untrusted one, or TLS is not configured here.</summary>
    TlsFailed,

    /// <summary>A frame header is malformed.</summary>
    MalformedFrame,

    /// <summary>A frame is longer than allowed.</summary>
    FrameTooLong,

    /// <summary>A frame has an unexpected type, stream id or flag.</summary>
    UnexpectedFrame,

    /// <summary>A compressed body cannot be decompressed.</summary>
    MalformedBody,

    /// <summary>The receiver could not decode a message or a request.</summary>
    MalformedMessage,

    /// <summary>The connection has too many running calls.</summary>
    TooManyCalls,

    /// <summary>The connection was idle for too long.</summary>
    Idle,

    /// <summary>The caller's role may not use the method.</summary>
    NotAllowed,

    /// <summary>The caller's requests, frames or answers occupy too many bytes.</summary>
    TooManyBytes,

    /// <summary>The caller is a server of another cluster.</summary>
    WrongCluster,

    /// <summary>A long frame arrives too slowly.</summary>
    FrameTooSlow,

    /// <summary>The connection has ended within a frame.</summary>
    FrameCut,

    /// <summary>The caller does not read what is sent to it.</summary>
    NotRead,

    /// <summary>The process cannot start an event loop, for lack of threads or file handles.</summary>
    NoEventLoop,
}

/// <summary>The other side has broken the protocol or a limit, which ends its connection.</summary>
internal sealed class RpcDropException(RpcDrop drop, string? reason = null) : IOException(reason ?? drop.ToString())
{
    public RpcDrop Drop => drop;

    /// <summary>The text of a refusal, if it differs from that for the log.</summary>
    public string? ForCaller { get; init; }
}
