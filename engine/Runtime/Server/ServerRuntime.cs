using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Leases;
using Praetor.Runtime.Sessions;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Server;

/// <summary>
/// A server: the single entry to consensus, state and watches. If a background loop dies (disk error), every later call throws
/// <see cref="ServerStoppedException"/>, and <see cref="Stopped"/> completes with the cause. Thread-safe.
/// </summary>
public sealed partial class ServerRuntime : IRpcHandler, ILeadership, IAsyncDisposable
{
    private const long DroppedMessageLogPeriodMs = 10_000;

    private readonly ServerOptions _options;
    private readonly ILogger _logger;
    private readonly SnapshotTaker _snapshots;
    private readonly TombstoneReaper _reaper;
    private readonly SessionTimers _sessionTimers;
    private readonly LeaseTimer _leaseTimer;
    private readonly AbandonedRestores _abandonedRestores;
    private readonly ServerMeters? _meters;
    private readonly ServerGauges? _gauges;
    private readonly LogWriter _logWriter;
    private readonly ApplyLoop _apply;
    private readonly RaftLoop _raftLoop;
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly ServerStores _stores;
    private readonly ConsensusView _consensus;
    private readonly LeaderClient _leader;
    private readonly ServerWrites _writes;
    private readonly WriteRouter _router;
    private readonly TimeProvider _time;
    private readonly ServerReads _reads;
    private readonly SessionRenewals _renewals;
    private readonly ServerMembership _membership;
    private readonly ConsensusRpcHandler _rpc;
    private readonly BootstrapPromises _promises;
    private readonly ITimer _abandon;
    private long _quietUntilMs;
    private long _announcedTerm;
    private int _disposed;

    /// <summary>Owns the work beside the loops. It is awaited after they have stopped, when no write waits for them.</summary>
    internal Duties Duties { get; }

    private ServerRuntime(ServerOptions options, ServerStores stores, ServerRecovery recovered, RecentDamage damage, IRpcClient? calls,
        TimeProvider time, ILogger logger, Meter? meter)
    {
        _damage = damage;
        _options = options;
        _logger = logger;
        _stores = stores;
        Duties = new Duties(time);
        Heap = stores.Heap;
        (_lastSnapshotIndex, _lastSnapshotTerm) = (recovered.Start.SnapshotIndex, recovered.SnapshotTerm);
        Watches = new WatchHub(time);
        _apply = new ApplyLoop(stores.Log, stores.Heap, stores.Snapshots, recovered.State, Watches, time, options.History,
            options.Admission?.Memory, OnApplied, OnChanged, Fail)
        {
            Servers = recovered.Start.SnapshotServers,
            LastTerm = recovered.SnapshotTerm,
            Commits = options.Commits,
            Restoring = () => Custody!.OnLoading(),
            Released = OnReleased,
            StillRead = () => RuntimeLog.StateStillRead(logger),
            Restored = (root, bytes) => Custody!.OnLoaded(root, bytes),
        };
        _snapshots = new SnapshotTaker(stores.Snapshots, stores.Heap, options.Snapshots, time,
            _apply.Pin, OnSnapshot, OnSnapshotFailed, _stopping.Token)
        { Damaged = OnSnapshotDamaged, LookAgain = _apply.Report, BeginsAsCopy = options.BeginsAsCopy };
        _snapshots.OnLoaded(Root, recovered.SnapshotBytes);
        Custody = new StateCustody(_apply, _snapshots, recovered.Start.Log.LastIndex);
        _snapshotCheck = Duties.Timer("snapshot", CheckSnapshot).Every(s_snapshotCheckPeriod);
        RaftLoop? raftLoop = null;
        _logWriter = new LogWriter(stores.Log, options.Syncs, write => raftLoop!.Post(RaftEvent.Persisted(raftLoop.NowMs, write)), Fail)
        { Compacted = OnCompacted, CompactionFailed = OnCompactionFailed };
        long nowMs = (long)time.GetElapsedTime(0).TotalMilliseconds;
        var raft = new Raft(recovered.Start, options.Raft, new Random(options.Seed), nowMs);
        _consensus = new ConsensusView(options, time, _apply, ConsensusPosition.Of(raft), () => _stopped.Task.Exception?.InnerException, _stopping.Token);
        _consensus.IsSetAside = raft.IsSetAside;
        var sinks = new RaftEffectHandlers
        {
            Log = _logWriter,
            Apply = _apply,
            Links = calls is null ? null : NewLinks(calls),
            RoleChanged = OnRoleChanged,
            Turned = OnTurn,
            SteppedDown = reason => RuntimeLog.SteppedDown(_logger, reason),
            Violated = violation => LogThrottled(() => RuntimeLog.Violated(_logger, violation)),
            Lost = loss => RuntimeLog.FollowerLostEntries(_logger, loss.ServerId, _consensus.AddressOf(loss.ServerId), loss.Acknowledged),
            SentInVain = server => RuntimeLog.SnapshotInVain(_logger, server, _consensus.AddressOf(server)),
            ForeignServer = server => LogThrottled(() => RuntimeLog.ForeignServer(_logger, server)),
        };
        _raftLoop = raftLoop = new RaftLoop(raft, stores.Log, time, sinks, Fail);
        Freshness = new Freshness(_consensus, _raftLoop);
        _leader = new LeaderClient(_consensus, calls, options, time) { HoldsEnded = AbandonUnlessLeader };
        _writes = new ServerWrites(_consensus, _raftLoop, options, time);
        _time = time;
        _router = new WriteRouter(_consensus, _leader, _writes, options);
        _reads = new ServerReads(_consensus, _leader, _raftLoop, recovered.Start.Log.LastIndex);
        _membership = new ServerMembership(_consensus, _leader, _raftLoop);
        _ = _stopping.Token.UnsafeRegister(static signal => ((ChangeSignal)signal!).Raise(), _consensus.Applied);
        _abandon = Duties.Timer("abandoned writes", AbandonUnlessLeader, isVital: true);
        _reaper = new TombstoneReaper(this, time);
        _sessionTimers = new SessionTimers(this, time);
        _leaseTimer = new LeaseTimer(this, options.Admission, time);
        _abandonedRestores = new AbandonedRestores(this, time);
        _renewals = new SessionRenewals(_consensus, _leader, _reads, _sessionTimers);
        _promises = new BootstrapPromises(_consensus, options.ServerId, BootstrapAsync, time);
        var rooms = new RoomCalls(_consensus, options.Admission, stores.Log, time);
        if (calls is not null)
            rooms.Connect(options.ServerId, calls);
        _rpc = new ConsensusRpcHandler(options.ServerId, _consensus, _raftLoop, stores.Snapshots, logger)
        {
            Writes = _writes,
            Reads = _reads,
            Membership = _membership,
            Sessions = _renewals,
            Tracer = options.Tracer,
            Bootstrap = _promises,
            Rooms = rooms,
            Bodies = options.Admission?.Memory.Bodies,
        };
        _meters = meter is null ? null : new ServerMeters(meter);
        _gauges = meter is null ? null : new ServerGauges(meter, this, time);
        _apply.Meters = _logWriter.Meters = _snapshots.Meters = _consensus.Meters = _meters;
        _raftLoop.Meters = _meters?.Raft;
        _apply.Traces = _logWriter.Traces = options.Tracer is null ? null : new TracedEntries();
    }

    /// <summary>Old versions of keys, as far back as this server keeps them.</summary>
    public KvHistory History => _apply.History;

    /// <summary>The datacenter of this server.</summary>
    public string Datacenter => _options.Datacenter;

    /// <summary>Values of KV entries.</summary>
    public IRecordHeap Heap { get; }

    /// <summary>Watches of blocking queries.</summary>
    public WatchHub Watches { get; }

    /// <summary>Metrics. Optional.</summary>
    internal ServerMeters? Meters => _meters;

    ServerMeters? ILeadership.Meters => _meters;

    /// <summary>Completes when the next batch has been applied.</summary>
    public Task NextApplied => _consensus.Applied.Next;

    /// <summary>Completes when the server has stopped; faults if a loop died or the state cannot be read.</summary>
    public Task Stopped => _stopped.Task;

    /// <summary>True if this server leads and has applied an entry of its own term, so that its state is current.</summary>
    public bool IsReadyLeader => _consensus.IsReadyLeader;

    /// <summary>The current term if <see cref="IsReadyLeader"/> holds; otherwise null.</summary>
    public long? ReadyTerm => _consensus.ReadyTerm;

    /// <summary>How current the state is.</summary>
    public Freshness Freshness { get; }

    /// <summary>True while this server asks for votes or pre-votes.</summary>
    public bool IsCandidate => _consensus.Now.Role is RaftRole.PreCandidate or RaftRole.Candidate;

    /// <summary>The current state of consensus.</summary>
    public ConsensusStatus Status
    {
        get
        {
            ConsensusPosition view = _consensus.Now;
            long applied = AppliedIndex;
            string leader = view.LeaderId is null ? "" : _consensus.AddressOf(view.LeaderId);
            return new ConsensusStatus(_options.ServerId, view.Role.ToString(), leader, [.. view.Servers.Servers.Select(server => server with { Address = _consensus.AddressOf(server.Id) })],
                view.Term, applied, applied, _stores.Log.LastIndex, view.Term, Volatile.Read(ref _lastSnapshotIndex), Volatile.Read(ref _lastSnapshotTerm));
        }
    }

    /// <summary>Changes the timing of Raft and the conditions for snapshots while the server runs.</summary>
    /// <exception cref="ServerStoppedException">The server has stopped.</exception>
    public async Task TuneAsync(RaftOptions raft, SnapshotOptions snapshots)
    {
        _snapshots.Options = snapshots;
        await _raftLoop.InspectAsync(core =>
        {
            core.Tune(raft);
            return true;
        }).ConfigureAwait(false);
    }

    /// <summary>
    /// Completes when the role, term or leader has changed, or this server has become a ready leader. Get this task before you check the
    /// current state.
    /// </summary>
    public Task NextLeadershipChange => _consensus.LeadershipChanged.Next;

    /// <summary>Id of this server's cluster. Empty if the server belongs to none.</summary>
    public string ClusterId => _consensus.Now.Servers.ClusterId;

    /// <summary>Id for a cluster that this server forms.</summary>
    internal string NewClusterId => _options.NewClusterId;

    /// <summary>Id of the leader, or null if unknown.</summary>
    public string? LeaderId => _consensus.Now.LeaderId;

    /// <summary>
    /// Recovers the state from snapshot and log and starts the loops. On a first start with <see cref="ServerOptions.Bootstrap"/>, forms a
    /// cluster of one server.
    /// </summary>
    /// <exception cref="InvalidDataException">The snapshot or the log is damaged; the message names the file.</exception>
    public static ServerRuntime Start(ServerOptions options, ServerStores stores, TimeProvider time, ILogger logger, IRpcClient? calls = null, Meter? meter = null)
    {
        var damage = new RecentDamage(time);
        ServerRecovery recovered = ServerRecovery.Run(options, stores, damage, logger);
        recovered = recovered with { Start = recovered.Start with { IsSetAside = stores.Aside?.IsSetAside == true } };
        RuntimeLog.Recovered(logger, recovered.Start.SnapshotIndex, recovered.Start.Log.LastIndex, recovered.Start.HardState.Term);
        var server = new ServerRuntime(options, stores, recovered, damage, calls, time, logger, meter);
        server._apply.Start();
        server._logWriter.Start();
        server._raftLoop.Start();
        stores.Alarm.OnRaised(server.Fail);
        return server;
    }

    /// <summary>
    /// Returns a root that satisfies the consistency. Completes synchronously on a leader with a lease that has applied all committed
    /// entries.
    /// </summary>
    /// <exception cref="NoLeaderException">No leader was found within the hold time.</exception>
    public ValueTask<StateRoot> ReadAsync(ReadConsistency consistency, CancellationToken cancellation) => _reads.ReadAsync(consistency, cancellation);

    /// <summary>
    /// Lets a follower apply all acknowledged writes. Call it before a token is refused as unknown, because it may be new. It waits for
    /// at most a second, and not at all without a leader, so that a wrong token gets its answer in an outage, too.
    /// </summary>
    public Task CatchUpAsync() => IsFollowing ? _reads.CatchUpAsync(_time) : Task.CompletedTask;

    /// <summary>True on a follower that knows a leader, and answers from its own state.</summary>
    public bool IsFollowing => !IsReadyLeader && Freshness is { IsAside: false, Contact.IsKnown: true };

    /// <summary>
    /// True if <see cref="Root"/> currently satisfies <see cref="ReadConsistency.Default"/>. This holds on a leader with a lease that has
    /// applied all committed entries.
    /// </summary>
    public bool IsFresh => _reads.IsFresh;

    /// <summary>True if this server has known a leader since its start, and has applied the log that it started with.</summary>
    public bool HasHadLeader => _reads.HasHadLeader;

    /// <summary>Keeps the values of a root that was just read in the heap, until disposed.</summary>
    public IDisposable Pin(StateRoot root) => _apply.Pin(root);

    /// <summary>Renews a session and returns it; null if it does not exist.</summary>
    /// <exception cref="NoLeaderException">No leader was found within the hold time.</exception>
    public Task<SessionRecord?> RenewSessionAsync(string id, CancellationToken cancellation) => _renewals.RenewAsync(id, cancellation);

    /// <summary>
    /// Set when this server begins to leave the cluster: <see cref="Raft.IsLeaving"/>. The leader removes it without notice, so the
    /// leader's silence is no reason for a warning.
    /// </summary>
    public bool IsLeaving { get; set; }

    /// <summary>True if this server votes beside others. The loss of its vote counts once it is committed.</summary>
    public bool IsOneOfSeveralVoters => _consensus.Now.Servers.IsVoter(_options.ServerId)
        ? _consensus.Now.Servers.VoterCount > 1
        : _apply.Servers.IsVoter(_options.ServerId);

    /// <summary>True if this server has a configuration, and thus belongs to a cluster.</summary>
    public bool HasPeers => _consensus.Now.Servers.Servers.Count > 0;

    /// <summary>The configuration as the leader sees it, or with <paramref name="isStale"/> as this server does.</summary>
    /// <exception cref="NoLeaderException">No leader was found within the hold time.</exception>
    public Task<RaftConfiguration> ConfigurationAsync(bool isStale, CancellationToken cancellation) => _membership.ConfigurationAsync(isStale, cancellation);

    /// <summary>Adds, promotes or demotes one server; only on the leader. Returns null if the change has begun, otherwise the reason.</summary>
    public Task<string?> ChangeServersAsync(ClusterConfiguration servers) => _membership.ChangeAsync(servers);

    /// <summary>Removes a server. Returns null if the change has begun, otherwise the reason.</summary>
    /// <exception cref="NoLeaderException">No leader was found within the hold time.</exception>
    public Task<string?> RemoveServerAsync(string id, CancellationToken cancellation) => _membership.RemoveAsync(id, cancellation);

    /// <summary>
    /// Transfers leadership to the given server, or to the one with the longest log. Returns null if the transfer has begun, otherwise the
    /// reason.
    /// </summary>
    /// <exception cref="NoLeaderException">No leader was found within the hold time.</exception>
    public Task<string?> TransferLeadershipAsync(string? toServerId, CancellationToken cancellation) => _membership.TransferLeadershipAsync(toServerId, cancellation);

    /// <summary>Like <see cref="TransferLeadershipAsync"/>, but never forwarded: a server that does not lead refuses.</summary>
    internal Task<string?> TransferLeadershipHereAsync(string toServerId) => _membership.BeginTransferAsync(toServerId);

    /// <summary>Steps down and campaigns last, if this server leads. The reason goes to the log.</summary>
    public void GiveWay(string reason) => _raftLoop.Post(RaftEvent.GiveWay(_raftLoop.NowMs, reason));

    /// <inheritdoc cref="RaftEvent.BlameLeader"/>
    internal void BlameLeader(long term) => _raftLoop.Post(RaftEvent.BlameLeader(_raftLoop.NowMs, term));

    /// <summary>Gives an empty server its first configuration; all its servers must get the same one. Returns null on success, otherwise the reason.</summary>
    public Task<string?> BootstrapAsync(ClusterConfiguration servers) => _raftLoop.RequestAsync(RaftEvent.Bootstrap(_raftLoop.NowMs, servers));

    /// <summary>Calls the leader until it answers or the hold time has passed; <paramref name="here"/> answers as soon as this server leads. Use it only for requests that are safe to repeat.</summary>
    /// <exception cref="NoLeaderException">No leader was found within the hold time.</exception>
    public Task<ReadOnlyMemory<byte>> AskLeaderAsync(ServerMethod method, ReadOnlyMemory<byte> request, Func<ReadOnlyMemory<byte>> here, CancellationToken cancellation) =>
        AwaitLeaderAsync(method, request, () => Task.FromResult(here()), cancellation);

    /// <summary>The same for an answer that takes time.</summary>
    internal Task<ReadOnlyMemory<byte>> AwaitLeaderAsync(
        ServerMethod method, ReadOnlyMemory<byte> request, Func<Task<ReadOnlyMemory<byte>>> here, CancellationToken cancellation) =>
        _leader.AskAsync(here, static answer => answer, method, request, cancellation);

    /// <summary>Reports a broken connection to a server.</summary>
    public void OnPeerUnreachable(string serverId) => _raftLoop.Post(RaftEvent.PeerUnreachable(_raftLoop.NowMs, serverId));

    /// <summary>
    /// True if another server has recently sent a Raft message. Only meaningful without a leader: voters then call each other repeatedly,
    /// and all that are alive answer.
    /// </summary>
    public bool HasHeardFrom(string serverId, TimeSpan within) => _rpc.HasHeardFrom(serverId, within);

    /// <summary>Called when a restore or a leader's snapshot has replaced the whole state. Runs on the apply loop; must not block.</summary>
    public event Action? StateReplaced;

    /// <summary>The way into this server's log.</summary>
    internal ServerWrites Writes => _writes;

    /// <summary>The way of clients' writes to the leader.</summary>
    internal WriteRouter Router => _router;

    /// <summary>For jobs that wait for the state, and end with the server.</summary>
    internal ConsensusView Consensus => _consensus;

    /// <summary>The timers leave a copy alone, and so begin with their full times at the switch.</summary>
    long? ILeadership.ReadyTerm => ReadyTerm is { } term && !_consensus.IsCopy ? term : null;

    /// <summary>The leader's session timers, for tests.</summary>
    internal SessionTimers Timers => _sessionTimers;

    /// <inheritdoc/>
    public void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message) => _rpc.Receive(from, method, message);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        _rpc.AnswerAsync(from, method, request, cancellation);

    /// <inheritdoc/>
    public Task TakeStreamAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation) =>
        _rpc.TakeStreamAsync(from, method, header, body, reply, cancellation);

    /// <summary>Stops the loops in the order of the data flow and releases all waiting calls. The caller owns the stores and closes them.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        await _stopping.CancelAsync().ConfigureAwait(false);
        _reaper.Dispose();
        _sessionTimers.Dispose();
        _leaseTimer.Dispose();
        _abandonedRestores.Dispose();
        _gauges?.Dispose();
        await _abandon.DisposeAsync().ConfigureAwait(false);
        await Task.Run(StopLoops).ConfigureAwait(false);
        FailLeftOver(null);
        await Task.WhenAll(Duties.StopAsync(), _sessionTimers.StopAsync(), _leaseTimer.StopAsync()).ConfigureAwait(false);
        Watches.Dispose();
        _stopped.TrySetResult();
    }

    private void StopLoops()
    {
        _raftLoop.Dispose();
        _logWriter.Dispose();
        _apply.Dispose();
        _snapshots.Dispose();
    }

    private void OnApplied(AppliedBatch applied)
    {
        Custody.OnApplied(applied);
        _consensus.Applied.Raise();
        if (_meters is not null && IsReadyLeader)
            _meters.Raft.IsReady();
        // Signal this once per term. Otherwise every batch would wake all requests that wait for a leader.
        if (ReadyTerm is { } term && term != _announcedTerm)
        {
            _announcedTerm = term;
            _consensus.LeadershipChanged.Raise();
        }
    }

    private void OnChanged(ChangeSet changes)
    {
        OnPublished(Root);
        _sessionTimers.OnApplied(changes);
        if (changes.Everything)
            StateReplaced?.Invoke();
    }

    private void OnTurn(Raft raft)
    {
        Freshness.OnTurn(raft);
        _reads.Publish(ReadFacts.Of(raft));
        raft.ShellFaults = ShellFaultsAt(raft.CommitIndex);
        raft.IsLeaving = IsLeaving;
        raft.IsSetAside = _consensus.IsSetAside;
    }

    /// <summary>After a loss of leadership, pending writes are answered when their result is known, but at the latest after the hold time.</summary>
    private void AbandonUnlessLeader()
    {
        if (_consensus.Now.Role != RaftRole.Leader)
            _apply.Abandon();
    }

    private void OnRoleChanged(Raft raft)
    {
        ConsensusPosition before = _consensus.Publish(ConsensusPosition.Of(raft));
        bool wasLeader = before.Role == RaftRole.Leader;
        if (before.LeaderId != raft.LeaderId)
            _leader.AbandonCalls();
        if (wasLeader && raft.Role != RaftRole.Leader)
            _abandon.Change(_options.RpcHoldTime, Timeout.InfiniteTimeSpan);
        _consensus.LeadershipChanged.Raise();
        if (before.Role != raft.Role)
            CountRole(raft.Role, before.Role);
        if (before is { Role: RaftRole.Follower, LeaderId: { } silent } && raft is { Role: RaftRole.PreCandidate or RaftRole.Candidate, IsTakingOver: false } && !IsLeaving)
            RuntimeLog.LeaderSilent(_logger, _consensus.AddressOf(silent), silent);
        if (before.Role != raft.Role || before.Term != raft.Term)
            RuntimeLog.RoleChanged(_logger, raft.Role, raft.Term);
        if (!before.IsRecovering && raft.IsRecovering)
            RuntimeLog.Recovering(_logger, "the leader reports that acknowledged entries are missing");
        else if (before.IsRecovering && raft is { IsRecovering: false, LeaderId: not null })
            OnCaughtUp(raft);
    }

    /// <summary>
    /// Logs a dropped message, at most once in ten seconds, because a foreign server sends one with each heartbeat. Called by the Raft
    /// loop.
    /// </summary>
    private void LogThrottled(Action write)
    {
        long nowMs = _raftLoop.NowMs;
        if (nowMs < _quietUntilMs)
            return;
        _quietUntilMs = nowMs + DroppedMessageLogPeriodMs;
        write();
    }

    private void CountRole(RaftRole role, RaftRole before)
    {
        if (_meters is not { } meters)
            return;
        meters.Raft.Became(role, before);
        Counter<long> became = role switch { RaftRole.Leader => meters.BecameLeader, RaftRole.Follower => meters.BecameFollower, _ => meters.BecameCandidate };
        became.Add(1);
    }

    private void Fail(Exception cause)
    {
        _options.Dying?.Invoke(cause);
        if (!_stopped.TrySetException(cause))
            return;
        _ = _stopped.Task.Exception;
        _apply.Published.Fail(cause);
        RuntimeLog.LoopDied(_logger, cause);
        _stopping.Cancel();
        StopLoopsAfterDeath(cause);
    }

    /// <summary>Stops the other loops. Runs on the thread of the loop that died, which therefore cannot be joined.</summary>
    private void StopLoopsAfterDeath(Exception cause) =>
        new Thread(() =>
        {
            StopLoops();
            FailLeftOver(cause);
            Watches.ReleaseAll();
        })
        { Name = "praetor-stop", IsBackground = true }.Start();

    private void FailLeftOver(Exception? cause)
    {
        foreach (Proposal proposal in _raftLoop.TakeLeftOver())
            proposal.Fail(new ServerStoppedException(cause));
        foreach (Proposal proposal in _apply.TakeOwners())
            proposal.Fail(new ServerStoppedException(cause));
    }
}
