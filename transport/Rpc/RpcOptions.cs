using System.Net;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>Identity of this node towards others.</summary>
/// <param name="NodeId">Node id.</param>
/// <param name="NodeName">Node name.</param>
/// <param name="Datacenter">Datacenter; empty for a <see cref="CallerRole.Newcomer"/>.</param>
/// <param name="IsServer">True for servers.</param>
public sealed record NodeIdentity(string NodeId, string NodeName, string Datacenter, bool IsServer)
{
    /// <summary>
    /// Id of this server's cluster; empty before it belongs to one. It changes at most a few times in a server's life. Called on any
    /// thread.
    /// </summary>
    public Func<string> ClusterId { get; init; } = static () => "";

    /// <summary>Returns null if both servers may belong to the same cluster, otherwise the reason why they must not communicate.</summary>
    internal string? OtherCluster(string server, string theirs)
    {
        string own = ClusterId();
        return own.Length == 0 || theirs.Length == 0 || own == theirs ? null
            : $"{NodeName} and {server} belong to different clusters ({own} and {theirs}), which are never merged";
    }
}

/// <summary>
/// Limits and timeouts of server connections (gossip-raft 8). Each one limits the memory or the time that another node can take from this
/// one.
/// </summary>
public sealed record RpcOptions
{
    /// <summary>
    /// Largest body of a frame, compressed or not, in bytes. A Raft message holds up to 512 KiB of entries, or one larger entry.
    /// </summary>
    public int MaxFrameBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>limits.rpc_max_conns_per_client: maximum connections of one source address; 0 means no limit.</summary>
    public int MaxConnectionsPerClient { get; init; } = 100;

    /// <summary>Finds the servers that are known by a name. Null: only addresses can be dialed.</summary>
    public NameLookup? LookUp { get; init; }

    /// <summary>limits.rpc_handshake_timeout: close a connection whose handshake takes longer.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Maximum number of running calls of one connection; more are rejected.</summary>
    public int MaxCallsPerConnection { get; init; } = 16 * 1024;

    /// <summary>
    /// Maximum bytes of running requests of one source address; more are rejected. The longest request fits. Arriving frames have a
    /// separate budget of the same size.
    /// </summary>
    public long MaxHeldBytesPerAddress { get; init; } = 32 * 1024 * 1024;

    /// <summary>The same limit for all client agents together, and for all servers together.</summary>
    public long MaxHeldBytes { get; init; } = HostShape.Current.CallBytes;

    /// <summary>
    /// Maximum bytes of long answers that one source address has not read; more become errors. Enough for many blocking queries of one
    /// agent that are answered at the same time.
    /// </summary>
    public long MaxUnsentBytesPerAddress { get; init; } = Math.Min(HostShape.Current.UnsentBytes / 2, 128 * 1024 * 1024);

    /// <summary>The same limit for all client agents together, and for all servers together.</summary>
    public long MaxUnsentBytes { get; init; } = HostShape.Current.UnsentBytes;

    /// <summary>
    /// A server closes an idle connection without running calls after this time. The caller's limit is shorter, so that it never calls into
    /// a closing connection.
    /// </summary>
    public TimeSpan ServerIdleTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>A caller closes an idle connection without running calls after this time.</summary>
    public TimeSpan ClientIdleTimeout { get; init; } = TimeSpan.FromSeconds(110);

    /// <summary>
    /// Maximum time to connect for a call or a stream. Shorter than the hold time of requests (7 s), so that the caller can try another
    /// server.
    /// </summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Maximum time to connect for messages. Short, so that after a partition the next attempt does not wait for a lost packet of this one.
    /// </summary>
    public TimeSpan MessageDialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Pause after the first failed attempt to connect for messages. It doubles up to <see cref="MaxDialPause"/>.</summary>
    public TimeSpan FirstDialPause { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>Maximum of this pause. Short, because a restarted server must receive a heartbeat before it starts an election.</summary>
    public TimeSpan MaxDialPause { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>Maximum bytes of messages, or of parts of calls, that queue for one connection; more are dropped.</summary>
    public int MaxQueuedMessageBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Maximum bytes of messages that queue while the connection is being established; more are dropped.</summary>
    public int MaxQueuedWhileConnectingBytes { get; init; } = 256 * 1024;

    /// <summary>
    /// Maximum bytes of calls or answers that queue for the network. Beyond it callers wait, and a server stops reading calls from that
    /// connection.
    /// </summary>
    public int MaxQueuedCallBytes { get; init; } = 1024 * 1024;

    /// <summary>Size of one data frame of a stream, in bytes.</summary>
    public int StreamPieceBytes { get; init; } = 64 * 1024;

    /// <summary>A stream without progress fails after this time.</summary>
    public TimeSpan StreamStallTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Maximum time from the end of a stream to its answer. The receiver syncs the data to disk in between.</summary>
    public TimeSpan StreamAnswerTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// A connection for messages or calls ends if the other side acknowledges no bytes for this long. After a partition TCP resends ever
    /// more rarely, so a new connection is faster.
    /// </summary>
    public TimeSpan UnacknowledgedTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The same limit for streams, whose receiver may be slow.</summary>
    public TimeSpan StreamUnacknowledgedTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The same limit for a long answer that an agent passes on to a client, which may pause.</summary>
    public TimeSpan ReaderPauseTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The unit in which a connection for calls counts the silence of its server: a ping after 4, and a verdict after 8.</summary>
    public TimeSpan SilenceTick { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>True to compress large bodies if the other side supports it.</summary>
    public bool Compress { get; init; } = true;

    /// <summary>False for the sockets of the runtime also where there are event loops.</summary>
    public bool UseEventLoops { get; init; } = true;

    /// <summary>Source address of outgoing connections; null lets the system choose.</summary>
    public IPAddress? SourceAddress { get; init; }

    /// <summary>Largest body that this frame may have, compressed or not.</summary>
    internal int MaxBodyBytes(in FrameHeader header) =>
        header.Type == FrameType.Call && CallerRights.MaxRequestBytes((ServerMethod)header.Method) is { } bound && bound < MaxFrameBytes ? bound : MaxFrameBytes;

    internal TimeSpan UnacknowledgedTimeoutOf(Lane lane) => lane is Lane.Messages or Lane.Calls ? UnacknowledgedTimeout : StreamUnacknowledgedTimeout;

    /// <summary>Interval of the empty frames that a server sends while it answers a stream.</summary>
    internal TimeSpan PulseInterval => UnacknowledgedTimeout / 3;

    internal Features Features => Features.Required | (Compress ? Features.Compression : Features.None);
}
