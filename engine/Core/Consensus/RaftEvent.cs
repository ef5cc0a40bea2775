using System.Diagnostics.CodeAnalysis;

namespace Praetor.Core.Consensus;

/// <summary>Events of a Raft server. The end of a disk write is an event like any other.</summary>
public enum RaftEventKind : byte
{
    /// <summary>Time has passed.</summary>
    Tick,

    /// <summary>Clients propose entries.</summary>
    Propose,

    /// <summary>A message from another server has arrived.</summary>
    Message,

    /// <summary>A log write and all previous ones are durable.</summary>
    Persisted,

    /// <summary>A snapshot of this server's state is durable.</summary>
    SnapshotPersisted,

    /// <summary>A snapshot received from the leader is durable.</summary>
    SnapshotReceived,

    /// <summary>Sending a snapshot has ended.</summary>
    SnapshotSent,

    /// <summary>The connection to a server broke.</summary>
    PeerUnreachable,

    /// <summary>A reader needs a confirmation that this server still leads.</summary>
    ConfirmRead,

    /// <summary>An operator or autopilot changes the configuration.</summary>
    ChangeServers,

    /// <summary>This leader must transfer its leadership.</summary>
    Transfer,

    /// <summary>An empty server receives the first configuration.</summary>
    Bootstrap,

    /// <summary>This leader cannot do its work, for a reason that only the shell sees.</summary>
    GiveWay,

    /// <summary>This follower has found out whether a majority cannot call its leader.</summary>
    BlameLeader,
}

/// <summary>One event. Times are milliseconds of a monotonic clock that the shell owns.</summary>
/// <param name="Kind">Type of the event.</param>
/// <param name="NowMs">Time of the event.</param>
public readonly record struct RaftEvent(RaftEventKind Kind, long NowMs)
{
    private readonly RaftMessage _message;

    private RaftEvent(long nowMs, in RaftMessage message) : this(RaftEventKind.Message, nowMs) => _message = message;

    /// <summary>Snapshots: last index. Writes: number of the write. ConfirmRead: token of the read.</summary>
    public long Number { get; init; }

    /// <summary>SnapshotReceived: term of the last index. BlameLeader: term of that leader.</summary>
    public long Term { get; init; }

    /// <summary>SnapshotPersisted: true to keep older entries only for followers that are there and need them.</summary>
    public bool KeepsNoTrail { get; init; }

    /// <summary>SnapshotPersisted: size of the snapshot.</summary>
    public long Bytes { get; init; }

    /// <summary>Propose: payload sizes in bytes, valid only during the step.</summary>
    public ReadOnlyMemory<int> Sizes { get; init; }

    /// <summary>The message.</summary>
    [UnscopedRef]
    public ref readonly RaftMessage Message => ref _message;

    /// <summary>The other server. Optional for a transfer.</summary>
    public string? Peer { get; init; }

    /// <summary>GiveWay: why, for the log. It shares its field, because events are copied often.</summary>
    public string? Reason { get => Peer; init => Peer = value; }

    /// <summary>ChangeServers, Bootstrap: the wanted configuration. SnapshotReceived: the configuration in the snapshot.</summary>
    public ClusterConfiguration? Servers { get; init; }

    /// <summary>SnapshotSent: true if it arrived.</summary>
    public bool IsOk { get; init; }

    /// <summary>Time has passed.</summary>
    public static RaftEvent Tick(long nowMs) => new(RaftEventKind.Tick, nowMs);

    /// <summary>Clients propose entries of these sizes.</summary>
    public static RaftEvent Propose(long nowMs, ReadOnlyMemory<int> sizes) => new(RaftEventKind.Propose, nowMs) { Sizes = sizes };

    /// <summary>A message has arrived.</summary>
    public static RaftEvent Received(long nowMs, in RaftMessage message) => new(nowMs, message);

    /// <summary>All writes up to <see cref="LogWrite.Number"/> are durable.</summary>
    public static RaftEvent Persisted(long nowMs, long write) => new(RaftEventKind.Persisted, nowMs) { Number = write };

    /// <summary>A snapshot of this server's state is durable.</summary>
    public static RaftEvent SnapshotPersisted(long nowMs, long index, long bytes = 0) =>
        new(RaftEventKind.SnapshotPersisted, nowMs) { Number = index, Bytes = bytes };

    /// <summary>A snapshot received from the leader is durable.</summary>
    public static RaftEvent SnapshotReceived(long nowMs, long index, long term, ClusterConfiguration servers) =>
        new(RaftEventKind.SnapshotReceived, nowMs) { Number = index, Term = term, Servers = servers };

    /// <summary>Sending the snapshot that ends at this index has ended.</summary>
    public static RaftEvent SnapshotSent(long nowMs, string peer, long index, bool isOk) => new(RaftEventKind.SnapshotSent, nowMs) { Peer = peer, Number = index, IsOk = isOk };

    /// <summary>The connection to a server broke.</summary>
    public static RaftEvent PeerUnreachable(long nowMs, string peer) => new(RaftEventKind.PeerUnreachable, nowMs) { Peer = peer };

    /// <summary>A reader waits for a confirmation. Tokens must ascend.</summary>
    public static RaftEvent ConfirmRead(long nowMs, long token) => new(RaftEventKind.ConfirmRead, nowMs) { Number = token };

    /// <summary>Requests a configuration that differs by one server.</summary>
    public static RaftEvent ChangeServers(long nowMs, ClusterConfiguration servers) => new(RaftEventKind.ChangeServers, nowMs) { Servers = servers };

    /// <summary>Requests a leadership transfer to a server, or to the one with the longest log.</summary>
    public static RaftEvent Transfer(long nowMs, string? peer) => new(RaftEventKind.Transfer, nowMs) { Peer = peer };

    /// <summary>Makes a leader step down and campaign last.</summary>
    public static RaftEvent GiveWay(long nowMs, string reason) => new(RaftEventKind.GiveWay, nowMs) { Reason = reason };

    /// <summary>Asks the leader of a term to give way, with each answer from now on. Term 0 ends that.</summary>
    public static RaftEvent BlameLeader(long nowMs, long term) => new(RaftEventKind.BlameLeader, nowMs) { Term = term };

    /// <summary>Provides the first configuration, the same on all its servers.</summary>
    public static RaftEvent Bootstrap(long nowMs, ClusterConfiguration servers) => new(RaftEventKind.Bootstrap, nowMs) { Servers = servers };
}
