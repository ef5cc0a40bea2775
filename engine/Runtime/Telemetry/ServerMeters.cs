using System.Diagnostics;
using System.Diagnostics.Metrics;
using Praetor.Core.State;

namespace Praetor.Runtime.Telemetry;

/// <summary>What a server measures of its consensus and state (config 8). Instruments that nobody listens to cost next to nothing. Thread-safe.</summary>
internal sealed class ServerMeters
{
    private readonly Histogram<double>?[] _writes = new Histogram<double>?[256];
    private readonly (Histogram<double> Timer, string? Op)?[] _applied = new (Histogram<double>, string?)?[256];
    private readonly Histogram<double> _applyBatch;
    private readonly Histogram<double> _restore;
    private readonly Counter<long> _restores;
    private readonly Histogram<double> _snapshotPersist;
    private readonly Histogram<double> _statePersist;
    private double _lastRestoreMs;
    private long _lastBatch;

    public ServerMeters(Meter meter)
    {
        Proposals = meter.CreateCounter<long>("raft.apply"); // Counter: Entries proposed to this leader.
        CommitTime = Timer(meter, "raft.commitTime"); // Timer: From the proposal of an entry until it is applied.
        DispatchLog = Timer(meter, "raft.leader.dispatchLog"); // Timer: One append to the log, with its fsync.
        Raft = new RaftMeters(meter);
        _applyBatch = Timer(meter, "raft.fsm.apply"); // Timer: Applying one batch of entries.
        _restore = Timer(meter, "raft.fsm.restore"); // Timer: Replacing the state by a snapshot.
        _restores = meter.CreateCounter<long>("raft.restore"); // Counter: Times that a snapshot replaced the state.
        _snapshotPersist = Timer(meter, "raft.snapshot.persist"); // Timer: Writing a snapshot to disk.
        _statePersist = Timer(meter, "fsm.persist"); // Timer: The same as `raft.snapshot.persist`.
        PinTime = Timer(meter, "raft.fsm.snapshot"); // Timer: Pinning the state for a snapshot.
        SnapshotTime = Timer(meter, "raft.snapshot.takeSnapshot"); // Timer: Taking a snapshot, from start to end.
        SnapshotCreate = Timer(meter, "raft.snapshot.create"); // Timer: Creating the file of a snapshot.
        ConsistentRead = Timer(meter, "rpc.consistentRead"); // Timer: Confirming a consistent read with other servers.
        SessionRenew = Timer(meter, "session.renew"); // Timer: Renewing a session.
        SessionInvalidate = Timer(meter, "session_ttl.invalidate"); // Timer: Ending a session whose TTL is over.
        LeasesExpired = meter.CreateCounter<long>("leases.expired"); // Counter: Leases that this leader ended.
        ReapTombstones = Timer(meter, "leader.reapTombstones"); // Timer: Removing the tombstones of deleted keys.
        BecameLeader = meter.CreateCounter<long>("raft.state.leader"); // Counter: Times that this server became leader.
        BecameCandidate = meter.CreateCounter<long>("raft.state.candidate"); // Counter: Times that this server stood for election.
        BecameFollower = meter.CreateCounter<long>("raft.state.follower"); // Counter: Times that this server became a follower.
        CreateCommandTimers(meter);
        // Gauge: Entries in the last batch that was applied.
        meter.CreateObservableGauge("raft.commitNumLogs", () => Volatile.Read(ref _lastBatch));
        // Gauge: Milliseconds that the last restore of a snapshot took.
        meter.CreateObservableGauge("raft.fsm.lastRestoreDuration", () => Volatile.Read(ref _lastRestoreMs));
    }

    /// <summary>Entries proposed to this leader.</summary>
    public Counter<long> Proposals { get; }

    /// <summary>From proposal to applied, milliseconds.</summary>
    public Histogram<double> CommitTime { get; }

    /// <summary>One append to the log with its sync, milliseconds.</summary>
    public Histogram<double> DispatchLog { get; }

    /// <summary>Messages, rounds and threads of consensus.</summary>
    public RaftMeters Raft { get; }

    /// <summary>Keeping a state for a snapshot, milliseconds.</summary>
    public Histogram<double> PinTime { get; }

    /// <summary>Taking one snapshot, milliseconds.</summary>
    public Histogram<double> SnapshotTime { get; }

    /// <summary>Until there is a file for it, milliseconds.</summary>
    public Histogram<double> SnapshotCreate { get; }

    /// <summary>Confirming a read with other servers, milliseconds.</summary>
    public Histogram<double> ConsistentRead { get; }

    /// <summary>Renewing a session, milliseconds.</summary>
    public Histogram<double> SessionRenew { get; }

    /// <summary>Ending a session whose time is over, milliseconds.</summary>
    public Histogram<double> SessionInvalidate { get; }

    /// <summary>Leases that this leader has ended.</summary>
    public Counter<long> LeasesExpired { get; }

    /// <summary>Letting tombstones go, milliseconds.</summary>
    public Histogram<double> ReapTombstones { get; }

    /// <summary>Times that this server became leader.</summary>
    public Counter<long> BecameLeader { get; }

    /// <summary>Times that it stood for election.</summary>
    public Counter<long> BecameCandidate { get; }

    /// <summary>Times that it became a follower.</summary>
    public Counter<long> BecameFollower { get; }

    /// <summary>Milliseconds since a timestamp of <see cref="Stopwatch"/>.</summary>
    public static double Since(long timestamp) => Stopwatch.GetElapsedTime(timestamp).TotalMilliseconds;

    /// <summary>So many entries were applied together.</summary>
    public void AppliedTogether(int entries, double milliseconds)
    {
        Volatile.Write(ref _lastBatch, entries);
        _applyBatch.Record(milliseconds);
    }

    /// <summary>The state was replaced by a snapshot.</summary>
    public void Restored(double milliseconds)
    {
        Volatile.Write(ref _lastRestoreMs, milliseconds);
        _restore.Record(milliseconds);
        _restores.Add(1);
    }

    /// <summary>A snapshot was written to disk.</summary>
    public void Persisted(double milliseconds)
    {
        _snapshotPersist.Record(milliseconds);
        _statePersist.Record(milliseconds);
    }

    /// <summary>A write of a client was answered.</summary>
    public void Written(CommandKind kind, double milliseconds) => _writes[(byte)kind]?.Record(milliseconds);

    /// <summary>A command was applied.</summary>
    public void Applied(CommandKind kind, double milliseconds)
    {
        if (_applied[(byte)kind] is not { } timer)
            return;
        if (timer.Op is null)
            timer.Timer.Record(milliseconds);
        else
            timer.Timer.Record(milliseconds, KeyValuePair.Create<string, object?>("op", timer.Op));
    }

    /// <summary>Whether anybody wants to know about single commands.</summary>
    public bool WantsApplied => _applied[(byte)CommandKind.KvSet]!.Value.Timer.Enabled;

    private static Histogram<double> Timer(Meter meter, string name) => meter.CreateHistogram<double>(name, "ms");

    private void CreateCommandTimers(Meter meter)
    {
        var timers = new Dictionary<string, Histogram<double>>();
        Histogram<double>? Shared(string? name) => name is null ? null : timers.TryGetValue(name, out Histogram<double>? known) ? known : timers[name] = Timer(meter, name);
        foreach ((CommandKind kind, CommandTimers names) in CommandTable.Timers)
        {
            // Timer {kvs,session,txn,prepared-query,config_entry}.apply: A write of that sort, until it is answered.
            // Timer catalog.{register,deregister}: A write to the catalog, until it is answered.
            // Timer acl.{token,policy,role}.{upsert,delete}: A write of an ACL record, until it is answered.
            // Timer peering.write: A write of a peering, until it is answered.
            _writes[(byte)kind] = Shared(names.Written);
            // Timer fsm.{register,deregister,txn,autopilot,ca,coordinate.batch-update}: Applying a write of that sort to the state.
            // Timer fsm.{kvs,session,tombstone,prepared-query,config_entry,peering} [op]: Applying a write of that sort to the state.
            // Timer fsm.acl.{token,policy,role,bindingrule,authmethod} [op]: Applying a write of an ACL record to the state.
            _applied[(byte)kind] = Shared(names.Applied) is { } timer ? (timer, names.Operation) : null;
        }
    }
}
