using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Doctor;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Server;

/// <summary>Keeps the newest snapshot usable, tells when a leader's is loaded, and reports what keeps this server from working.</summary>
public sealed partial class ServerRuntime
{
    /// <summary>Damage should be found while the state is in memory, not at the next start.</summary>
    private static readonly TimeSpan s_snapshotCheckPeriod = TimeSpan.FromHours(1);

    private readonly ITimer _snapshotCheck;
    private readonly RecentDamage _damage;
    private long _lastSnapshotIndex;
    private long _lastSnapshotTerm;
    private long _behindAtIndex = -1;
    private long _behindSinceMs;

    /// <summary>Raised on the thread pool when <see cref="IsLoading"/> begins, and after a healing. Listeners forget old roots.</summary>
    public event Action? StateReleased;

    /// <summary>The newest published state. Blocks while <see cref="IsLoading"/>, but throws on an event loop.</summary>
    public StateRoot Root => _apply.Published.Root;

    /// <inheritdoc cref="PublishedState.RootAtOnce"/>
    public StateRoot RootAtOnce => _apply.Published.RootAtOnce;

    /// <summary>The same without blocking; null while <see cref="IsLoading"/>.</summary>
    public StateRoot? LoadedRoot => _apply.Published.Loaded;

    /// <summary>True while this server has no state: it loads a leader's snapshot, and may lack the memory for two.</summary>
    public bool IsLoading => LoadedRoot is null;

    /// <inheritdoc cref="PublishedState.Index"/>
    public long AppliedIndex => _apply.Published.Index;

    /// <inheritdoc cref="PublishedState.Authority"/>
    public CertificateAuthority Authority => _apply.Published.Authority;

    /// <summary>True while this server counts for no majority, because its disk is new or has lost data.</summary>
    public bool IsRecovering => _consensus.Now.IsRecovering;

    /// <summary>What this server has lately found on its disk, even if it has healed since.</summary>
    public DiskDamage Damage => _damage.All;

    /// <inheritdoc cref="ServerStores.Alarm"/>
    internal StateAlarm Alarm => _stores.Alarm;

    /// <summary>For comparing and healing.</summary>
    internal StateCustody Custody { get; }

    /// <summary>The stores, for healing.</summary>
    internal ServerStores Stores => _stores;

    /// <summary>Sets this server aside, or ends that. Its waiting reads go to another server.</summary>
    internal async Task SetAsideAsync(bool isSetAside)
    {
        _consensus.IsSetAside = isSetAside;
        _consensus.LeadershipChanged.Raise();
        if (isSetAside)
        {
            Watches.ReleaseAll();
            _consensus.InterruptWaits();
        }

        await _raftLoop.InspectAsync(raft => raft.IsSetAside = isSetAside).ConfigureAwait(false);
    }

    /// <summary>Replaces the state by the snapshot that was just stored. Entries must be held back at its index.</summary>
    internal async Task ReloadAsync(SnapshotMeta meta, long bytes, CancellationToken cancellation)
    {
        Task loaded = Custody.Loaded.Next;
        Custody.Reload();
        await loaded.WaitAsync(cancellation).ConfigureAwait(false);
        (await Custody.PinAsync(meta.Index, cancellation).ConfigureAwait(false)).Dispose();
        OnSnapshot(meta.Index, meta.Term, bytes);
        // What was derived from the old state has the same indexes.
        StateReleased?.Invoke();
    }

    /// <summary>Returns the newest root to a reader that has found an entry's value freed.</summary>
    /// <exception cref="UnreadableStateException">The key still has that value. The server stops.</exception>
    public StateRoot RootAfterMiss(ReadOnlySpan<byte> key, KvEntry missed)
    {
        StateRoot root = RootAtOnce;
        if (!root.Kv.TryGet(key, out KvEntry? newest) || newest.Version != missed.Version)
            return root;
        var failure = new UnreadableStateException($"record {missed.Version} of a live key was freed");
        Alarm.Raise(failure);
        throw failure;
    }

    /// <summary>Verifies the newest snapshot in the background, and replaces it from memory if it is damaged or missing.</summary>
    public void CheckSnapshot()
    {
        _snapshots.Check(Math.Max(Volatile.Read(ref _lastSnapshotIndex), _stores.Log.FirstIndex - 1));
        _apply.Report();
    }

    /// <summary>Waits until <see cref="IsLoading"/> has ended.</summary>
    /// <exception cref="NoLeaderException">The hold time has passed.</exception>
    public async Task WaitUntilLoadedAsync(CancellationToken cancellation)
    {
        if (!await _consensus.WaitUntilAppliedAsync(0, _consensus.Hold(), cancellation).ConfigureAwait(false))
            throw new NoLeaderException();
    }

    /// <summary>For a reader that has missed a value: it was not replaced if the whole state is released.</summary>
    /// <exception cref="NoLeaderException"><see cref="IsLoading"/>.</exception>
    public void ThrowIfLoading() => _ = RootAtOnce;

    /// <summary>The faults of this server, and on a leader those of its followers.</summary>
    public Task<List<FaultReport>> FaultsAsync() => _raftLoop.InspectAsync(static raft =>
    {
        List<FaultReport> faults = [new(raft.Id, raft.Faults)];
        foreach (PeerView peer in raft.Peers)
            faults.Add(new FaultReport(peer.Id, peer.Faults));
        return faults;
    });

    /// <summary>Returns the followers that have recently answered this server; none unless it leads.</summary>
    public Task<List<string>> AnsweringAsync(TimeSpan within) => _raftLoop.InspectAsync(raft =>
    {
        List<string> answering = [];
        foreach (PeerView peer in raft.Peers)
        {
            // The time of contact begins with the election, also for a follower that is dead.
            if (peer.Match > 0 && _raftLoop.NowMs - peer.LastContactMs <= within.TotalMilliseconds)
                answering.Add(peer.Id);
        }

        return answering;
    });

    /// <summary>Called by the apply loop before the writers of a batch get their results.</summary>
    private void OnPublished(StateRoot root)
    {
        _snapshots.OnPublished(root);
        _abandonedRestores.OnApplied(root);
        _leaseTimer.OnApplied(root);
        _options.Progress?.OnApplied(root.Index);
    }

    /// <summary>Called by the Raft loop after each turn.</summary>
    private ServerFaults ShellFaultsAt(long commitIndex)
    {
        ServerFaults faults = _snapshots.HasFailed ? ServerFaults.SnapshotsFail : ServerFaults.None;
        long applied = AppliedIndex;
        if (applied >= commitIndex)
            return faults;
        if (applied != _behindAtIndex)
            (_behindAtIndex, _behindSinceMs) = (applied, _raftLoop.NowMs);
        else if (_raftLoop.NowMs - _behindSinceMs >= Raft.NoProgressMs)
            faults |= ServerFaults.NotAdvancing;
        return faults;
    }

    /// <summary>A new server is caught up before it may vote. So a voter has lost data, unless it has just formed the cluster.</summary>
    private void OnCaughtUp(Raft raft)
    {
        RuntimeLog.CaughtUp(_logger, raft.LastIndex);
        if (raft.Servers.IsVoter(raft.Id) && !_promises.IsFounderOf(raft.Servers.ClusterId))
            _damage.Add(DiskDamage.LostData);
    }

    private RaftLinks NewLinks(IRpcClient calls) => new(calls, _stores.Snapshots, _consensus.ServerAddressOf, OnSnapshotSent,
        (server, cause) => RuntimeLog.SnapshotNotSent(_logger, server, cause.Message), _stopping.Token)
    { OnSent = (server, milliseconds) => _meters?.Raft.SendSnapshot.Record(milliseconds, RaftMeters.Peer(server)) };

    private void OnSnapshotSent(string server, long index, bool isOk)
    {
        // Index 0: no snapshot could be opened.
        if (index == 0 || index < Volatile.Read(ref _lastSnapshotIndex))
            CheckSnapshot();
        _raftLoop.Post(RaftEvent.SnapshotSent(_raftLoop.NowMs, server, index, isOk));
    }

    /// <summary>Not on the apply loop: a listener may need a lock whose holder waits for the new state.</summary>
    private void OnReleased(long snapshotBytes)
    {
        RuntimeLog.StateReleased(_logger, snapshotBytes);
        foreach (Action listener in Delegate.EnumerateInvocationList(StateReleased))
            Duties.Track("release of the state", Task.Run(listener));
    }

    private void OnSnapshot(long index, long term, long bytes)
    {
        Volatile.Write(ref _lastSnapshotTerm, term);
        Volatile.Write(ref _lastSnapshotIndex, index);
        // The trailing entries of a move's copy would be whole imports.
        bool isCopy = LoadedRoot?.Move is { IsCopy: true };
        _raftLoop.Post(RaftEvent.SnapshotPersisted(_raftLoop.NowMs, index, bytes) with { KeepsNoTrail = isCopy });
        RuntimeLog.SnapshotTaken(_logger, index);
    }

    private void OnSnapshotDamaged(string problem)
    {
        _damage.Add(DiskDamage.Snapshot);
        RuntimeLog.SnapshotReplaced(_logger, problem);
    }

    private void OnSnapshotFailed(Exception cause)
    {
        // The apply loop has pinned the snapshot's root, so none of its values may be missing.
        if (cause is InvalidDataException or UnreadableStateException)
            Alarm.Raise(cause as UnreadableStateException ?? new UnreadableStateException(cause.Message, cause));
        RuntimeLog.SnapshotFailed(_logger, cause.Message);
        Duties.Report("snapshot", cause, DutyOutcome.Handled);
        // A cluster without writes must try again, too.
        _snapshotCheck.Change(TimeSpan.FromMilliseconds(SnapshotTaker.RetryMs), s_snapshotCheckPeriod);
    }

    /// <summary>Not on the thread of the log, because deleting a large file takes long.</summary>
    private void OnCompacted(long firstIndex) =>
        Duties.Track("old snapshot", Task.Run(() => _stores.Snapshots.RemoveUnreached(firstIndex)));

    private void OnCompactionFailed(IOException cause)
    {
        RuntimeLog.CompactionFailed(_logger, cause.Message);
        Duties.Report("log compaction", cause, DutyOutcome.Handled);
    }
}
