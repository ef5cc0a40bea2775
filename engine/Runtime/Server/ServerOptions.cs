using Praetor.Core.Consensus;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;

namespace Praetor.Runtime.Server;

/// <summary>Settings of a server.</summary>
public sealed record ServerOptions
{
    /// <summary>Name of the datacenter.</summary>
    public string Datacenter { get; init; } = "dc1";

    /// <summary>Node id, which identifies the server in Raft.</summary>
    public required string ServerId { get; init; }

    /// <summary>host:port of the RPC listener, as in the status endpoints; may change between restarts.</summary>
    public required string RpcAddress { get; init; }

    /// <summary>Form a cluster of one server if the log is empty.</summary>
    public bool Bootstrap { get; init; }

    /// <summary>True if a state without a move is a copy, too: this server was started for a move from Consul.</summary>
    public bool BeginsAsCopy { get; init; }

    /// <summary>A new unique cluster id. The server uses it for a cluster that it forms, or that it leads and finds without one.</summary>
    public string NewClusterId { get; init; } = Guid.NewGuid().ToString();

    /// <summary>
    /// The surviving servers after a majority was lost permanently; null keeps the stored configuration. Set it for one start only, because
    /// it replaces the configuration on disk.
    /// </summary>
    public ClusterConfiguration? RecoveredServers { get; init; }

    /// <summary>Called before the start if the stored configuration has other voters. It prevents the start by throwing.</summary>
    public Action? BeforeRejoin { get; init; }

    /// <summary>Gets the cause of the server's death before anything is allocated, because that may be a full heap. Optional.</summary>
    public Action<Exception>? Dying { get; init; }

    /// <summary>Learns how far the start has come. Optional.</summary>
    public StartProgress? Progress { get; init; }

    /// <summary>Returns the feature level that a command needs.</summary>
    public Func<CommandKind, int> LevelOf { get; init; } = CommandTable.LevelOf;

    /// <summary>
    /// Returns the current address of a server, by id, or null. The address in the configuration is used then. Called on any thread; must
    /// not block.
    /// </summary>
    public Func<string, string?> AddressOf { get; init; } = static _ => null;

    /// <summary>Time for which requests wait for a leader (performance.rpc_hold_timeout).</summary>
    public TimeSpan RpcHoldTime { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>
    /// Maximum time to wait for another server's answer (limits.rpc_client_timeout). Called for each call, on any thread.
    /// </summary>
    public Func<TimeSpan> CallTimeout { get; init; } = static () => TimeSpan.FromSeconds(60);

    /// <summary>Refuses writes beyond the limits of the state. Optional.</summary>
    public WriteAdmission? Admission { get; init; }

    /// <summary>Settings of Raft.</summary>
    public RaftOptions Raft { get; init; } = new();

    /// <summary>Conditions for taking snapshots.</summary>
    public SnapshotOptions Snapshots { get; init; } = new();

    /// <summary>How long old versions are kept.</summary>
    public HistoryOptions History { get; init; } = new();

    /// <summary>Measures the syncs of the log. Null for a log in memory.</summary>
    public SyncTimes? Syncs { get; init; }

    /// <summary>Measures the commits that this server leads. Optional.</summary>
    public SyncTimes? Commits { get; init; }

    /// <summary>Traces requests. Null while traces are off.</summary>
    public Tracer? Tracer { get; init; }

    /// <summary>Seed of the server's random numbers.</summary>
    public int Seed { get; init; }
}

/// <summary>The durable stores of a server. The caller owns them and disposes them after the runtime.</summary>
/// <param name="Log">Write-ahead log and vote.</param>
/// <param name="Heap">Record heap.</param>
/// <param name="Snapshots">Snapshot store.</param>
public sealed record ServerStores(IRaftLog Log, IRecordHeap Heap, ISnapshotStore Snapshots)
{
    /// <summary>How the catalog is stored; null keeps its rows as objects.</summary>
    public RowSettings? Rows { get; init; }

    /// <summary>Keeps that the server is set aside, and its state from before a healing. Null without a disk.</summary>
    public IAsideStore? Aside { get; init; }

    /// <summary>Stops the server. The owner of <see cref="Heap"/> passes its failures here.</summary>
    public StateAlarm Alarm { get; init; } = new();
}

/// <summary>Required freshness of a read (http-core 3).</summary>
public enum ReadConsistency : byte
{
    /// <summary>Confirmed by the leader's lease or a read index.</summary>
    Default,

    /// <summary>Confirmed by a quorum.</summary>
    Consistent,

    /// <summary>The current state of any server.</summary>
    Stale,
}

/// <summary>State of consensus for operators and the status endpoints.</summary>
/// <param name="ServerId">Node id of this server.</param>
/// <param name="State">Leader, Follower or Candidate.</param>
/// <param name="LeaderAddress">host:port of the leader's RPC listener; empty without a leader.</param>
/// <param name="Servers">All servers in configuration order, with their current addresses.</param>
/// <param name="Term">Current term.</param>
/// <param name="CommitIndex">Highest committed index this server has applied.</param>
/// <param name="AppliedIndex">Highest applied index.</param>
/// <param name="LastLogIndex">Last index in the log.</param>
/// <param name="LastLogTerm">Term of the last entry in the log.</param>
/// <param name="LastSnapshotIndex">Index of the newest snapshot.</param>
/// <param name="LastSnapshotTerm">Term of the newest snapshot.</param>
public sealed record ConsensusStatus(string ServerId, string State, string LeaderAddress, IReadOnlyList<ServerMember> Servers, long Term,
    long CommitIndex, long AppliedIndex, long LastLogIndex, long LastLogTerm, long LastSnapshotIndex, long LastSnapshotTerm);
