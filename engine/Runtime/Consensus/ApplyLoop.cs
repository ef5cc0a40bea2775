using System.Diagnostics;
using System.Runtime.CompilerServices;
using Praetor.Core.Chunks;
using Praetor.Core.Consensus;
using Praetor.Core.Memory;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Limits;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;
using Praetor.Runtime.Uploads;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Owns the state machine. Applies committed entries in batches, publishes one new root per batch, wakes watchers and answers the
/// proposers. Releases old versions when the history window has passed.
/// </summary>
internal sealed class ApplyLoop : LoopThread
{
    /// <summary>Maximum number of entries per root. It limits how long a batch delays its first answer.</summary>
    private const int MaxBatch = 1024;

    /// <summary>Longest wait for the readers of a released state. A stalled client must not keep the server behind.</summary>
    private static readonly TimeSpan s_readersPatience = TimeSpan.FromSeconds(20);

    private readonly IRaftLog _log;
    private readonly IRecordHeap _heap;
    private readonly StateMachine _state;
    private readonly WatchHub _watches;
    private readonly TimeProvider _time;
    private readonly HistoryWindow<KvEpoch> _history;
    private readonly Action<AppliedBatch> _onApplied;
    private readonly Action<ChangeSet> _onChanged;
    private readonly ApplyQueue<Proposal> _queue;
    private readonly List<Proposal> _passed = [];
    private readonly List<Proposal> _lost = [];
    private readonly ISnapshotStore _snapshots;
    private readonly AgentMemory? _owner;
    private readonly RowUpkeep _rows;
    private readonly ApplyMemory _memory;
    private readonly ChangeSet _changes = new();
    private readonly LogEntry[] _batch = new LogEntry[MaxBatch];
    private readonly Proposal?[] _owners = new Proposal?[MaxBatch];
    private readonly CommandResult[] _results = new CommandResult[MaxBatch];
    private readonly ChunkedList<long> _freed = [];
    private readonly Action<CommandKind> _onCommand;
    private long _appliedAt;
    private bool _isReportDue;

    public ApplyLoop(IRaftLog log, IRecordHeap heap, ISnapshotStore snapshots, StateMachine state, WatchHub watches, TimeProvider time,
        HistoryOptions history, AgentMemory? owner, Action<AppliedBatch> onApplied, Action<ChangeSet> onChanged, Action<Exception> onDeath)
        : base("praetor-apply", onDeath)
    {
        _log = log;
        _heap = heap;
        _snapshots = snapshots;
        _state = state;
        _watches = watches;
        _time = time;
        _history = new HistoryWindow<KvEpoch>(history);
        _onApplied = onApplied;
        _onChanged = onChanged;
        _onCommand = OnCommand;
        _owner = owner;
        _rows = new RowUpkeep(state, owner, time);
        _memory = new ApplyMemory(state, owner, _rows, _history.ForgetOldRoots);
        owner?.ForgetOldRoots = () =>
        {
            _memory.Demand();
            Wake();
        };
        Published = new PublishedState(state.Root.ForReaders());
        States = new HeldStates(heap, () => Published.RootAtOnce, () => state.LastVersion);
        _queue = new ApplyQueue<Proposal>(AppliedIndex);
        _history.Add(new KvEpoch(state.Root, null), AppliedIndex, [], NowMs);
    }

    /// <summary>Wakes the duties.</summary>
    public StateSignals Signals { get; } = new();

    /// <summary>Metrics. Optional; set before the start.</summary>
    public ServerMeters? Meters { get; set; }

    /// <summary>Measures the commits that this server leads. Optional.</summary>
    public SyncTimes? Commits { get; init; }

    /// <summary>Entries of traced writes. Optional; set before the start.</summary>
    public TracedEntries? Traces { get; set; }

    /// <summary>Called before a leader's snapshot is loaded.</summary>
    public required Action Restoring { get; init; }

    /// <summary>Called after the state was released, with the size of the snapshot. Must not block.</summary>
    public required Action<long> Released { get; init; }

    /// <summary>Called when the load begins although a reader still holds the released state.</summary>
    public required Action StillRead { get; init; }

    /// <summary>Called with the state of a leader's snapshot and its size, before the next batch.</summary>
    public required Action<StateRoot, long> Restored { get; init; }

    /// <summary>The newest root.</summary>
    public PublishedState Published { get; }

    private long AppliedIndex => Published.Index;

    /// <summary>Large values that are being read.</summary>
    public HeldValues Held { get; } = new();

    /// <summary>Roots that are being read.</summary>
    public HeldStates States { get; }

    private long NowMs => (long)_time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Old versions of keys, as far back as they are kept. Any thread.</summary>
    public KvHistory History => new(_history.Roots is { Count: > 0 } roots ? roots : [new KvEpoch(Published.RootAtOnce, null)]);

    /// <summary>Receives an entry that was added to the log, with its proposer. Entries arrive in index order.</summary>
    public void Stage(in LogEntry entry, Proposal? owner)
    {
        if (owner?.Trace is { } write)
            Traces?.Add(entry.Index, write);
        lock (Gate)
            _queue.Stage(entry, owner);
    }

    /// <summary>Allows all entries up to this index to be applied.</summary>
    public void Commit(long index)
    {
        Traces?.Committed(index);
        lock (Gate)
            _queue.Commit(index);
        Wake();
    }

    /// <inheritdoc cref="ApplyQueue{TOwner}.Trim"/>
    public void Trim(long durableIndex, long budgetBytes)
    {
        lock (Gate)
            _queue.Trim(durableIndex, budgetBytes);
    }

    /// <inheritdoc cref="ApplyQueue{TOwner}.Unstage"/>
    public void Unstage(long from)
    {
        Traces?.Clear();
        lock (Gate)
            _queue.Unstage(from);
    }

    /// <summary>Removes the proposers of all staged entries, because another leader decides whether these are committed.</summary>
    public void Abandon()
    {
        foreach (Proposal proposal in TakeOwners())
            proposal.Fail(new LeadershipLostException());
    }

    /// <summary>Replaces the state with the newest snapshot, which ends at this index.</summary>
    public void Restore(long index)
    {
        lock (Gate)
            _queue.Restore(index);
        Wake();
    }

    /// <inheritdoc cref="ApplyQueue{TOwner}.Reload"/>
    public void Reload()
    {
        lock (Gate)
            _queue.Reload();
        Wake();
    }

    /// <inheritdoc cref="ApplyQueue{TOwner}.HoldAt"/>
    public long HoldAt(long index)
    {
        lock (Gate)
            index = _queue.HoldAt(index);
        Wake();
        return index;
    }

    /// <summary>Reports the current root as an empty batch, so that a snapshot can begin without a write.</summary>
    public void Report()
    {
        lock (Gate)
            _isReportDue = true;
        Wake();
    }

    /// <summary>Keeps a root's records until disposed. The apply thread can always pin the newest root.</summary>
    public IDisposable Pin(StateRoot root) => _history.Pin(root.Index);

    /// <summary>Removes and returns the proposers of all entries that are not applied.</summary>
    public List<Proposal> TakeOwners()
    {
        var owners = new List<Proposal>();
        lock (Gate)
            _queue.TakeOwners(owners);
        return owners;
    }

    /// <inheritdoc/>
    protected override void Loop()
    {
        while (true)
        {
            ApplyStep step = WaitForStep(out long count);
            foreach (Proposal passed in _passed)
                passed.Fail(new LeadershipLostException());
            _passed.Clear();
            foreach (Proposal lost in _lost)
                lost.Fail(new NotLeaderException());
            _lost.Clear();
            switch (step)
            {
                case ApplyStep.Apply:
                    Apply((int)count);
                    break;
                case ApplyStep.Replay:
                    Replay(AppliedIndex + count);
                    break;
                case ApplyStep.Restore:
                    RestoreSnapshot();
                    break;
                case ApplyStep.None when !Stopping:
                    ReportBatch(entries: 0, bytes: 0);
                    break;
                default:
                    return;
            }
        }
    }

    /// <summary>Waits for the next step; <see cref="ApplyStep.None"/> stands for a report or the stop.</summary>
    private ApplyStep WaitForStep(out long count)
    {
        lock (Gate)
        {
            Meters?.Raft.ApplyThread.Waits();
            while (!_queue.IsAheadOf(AppliedIndex) && !Stopping && !_isReportDue)
            {
                _memory.GiveWay();
                if (_history.Count <= 1 && !_rows.IsDue && !States.KeepsValues)
                {
                    Sleep();
                }
                else if (!Sleep(_rows.IsCompacting ? 20 : 1000))
                {
                    _rows.Step();
                    TrimHistory();
                    _memory.Look();
                    // Deleted values may have made a snapshot due.
                    _isReportDue |= _freed.Count > 0;
                }
            }

            Meters?.Raft.ApplyThread.Works();
            (count, _isReportDue) = (0, false);
            if (Stopping || !_queue.IsAheadOf(AppliedIndex))
                return ApplyStep.None;
            return _queue.Take(AppliedIndex, _batch, _owners, _passed, _lost, out count);
        }
    }

    /// <summary>
    /// Loads a leader's snapshot. If both states fit, old roots keep their records for the history window, as after any batch.
    /// </summary>
    private void RestoreSnapshot()
    {
        long begun = Stopwatch.GetTimestamp();
        Restoring();
        using (ISnapshotSource source = _snapshots.OpenLatest() ?? throw new InvalidDataException("the snapshot that was just stored is gone"))
        {
            if (_owner is { } owner && !FitsBeside(source, owner.Marks, owner.UsedBytes))
            {
                List<WeakReference> old = Release(source.Meta.Index);
                Released(source.Bytes);
                WaitForReaders(old, owner);
            }

            _state.Restore(source.Body, _changes);
            Servers = ClusterConfiguration.Decode(source.Meta.Configuration).After(Servers);
            LastTerm = source.Meta.Term;
            if (_state.Root.Index != source.Meta.Index)
                throw new InvalidDataException($"snapshot {source.Meta.Index} holds the state of index {_state.Root.Index}");
            Restored(_state.Root, source.Bytes);
        }

        Meters?.Restored(ServerMeters.Since(begun));
        Publish(logBytes: 0);
        ReportBatch(entries: 0, bytes: 0);
    }

    /// <summary>In doubt it reads the snapshot once more, to count its values. An empty state is not worth that.</summary>
    private bool FitsBeside(ISnapshotSource source, MemoryMarks marks, long usedBytes)
    {
        if (marks.FitsSecondState(source.Bytes, usedBytes))
            return true;
        if (AppliedIndex == 0 || !marks.FitsSecondState(source.Bytes, usedBytes, valueBytes: source.Bytes))
            return false;
        using ISnapshotSource? again = _snapshots.OpenForLoading(static (_, _) => { });
        return again?.Meta.Index == source.Meta.Index
            && marks.FitsSecondState(source.Bytes, usedBytes, StateMachine.MeasureValues(again.Body, out int longest), longest);
    }

    /// <summary>Lets go of all roots and values, and returns what readers may hold. Not inlined, so that no frame keeps it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private List<WeakReference> Release(long nextIndex)
    {
        StateRoot old = _state.Root;
        // Older roots share a table with this one, unless it has changed since.
        object?[] parts =
            [old.Index > 0 ? old : null, old.Kv.Count > 0 ? old.Kv : null, old.Catalog.NodeCount > 0 ? old.Catalog : null];
        Published.Release();
        _state.Release(_changes);
        _freed.Clear();
        _history.Release(nextIndex, _changes.Superseded, NowMs, _freed);
        States.Clear(_freed, nextIndex);
        FreeVersions();
        return [.. parts.Select(static part => new WeakReference(part))];
    }

    /// <summary>Requests that have begun still read the old state. It runs in real time, as the collector does.</summary>
    private void WaitForReaders(List<WeakReference> old, AgentMemory owner)
    {
        long begun = Stopwatch.GetTimestamp();
        for (int pauseMs = 20; old.Exists(static part => part.IsAlive); pauseMs = Math.Min(2 * pauseMs, 2000))
        {
            if (Stopwatch.GetElapsedTime(begun) > s_readersPatience)
            {
                StillRead();
                return;
            }

            long paused = Stopwatch.GetTimestamp();
            lock (Gate)
            {
                // Each commit wakes this thread.
                while (!Stopping && Stopwatch.GetElapsedTime(paused).TotalMilliseconds < pauseMs)
                    Sleep(20);
                if (Stopping)
                    return;
            }

            // This thread has nothing else to do until the old state is gone.
            owner.NoteGarbage(isNew: true);
            _memory.AwaitCollection();
        }
    }

    /// <summary>Not inlined, so that the frame of the loop keeps no root.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void ReportBatch(int entries, long bytes) =>
        _onApplied(new AppliedBatch(_state.Root, LastTerm, entries, bytes, EndsWithMarker: entries > 0 && _changes.HasMarker));

    private void Publish(long logBytes)
    {
        StateRoot root = _state.Root.ForReaders();
        IReadOnlyList<KvChange>? writes = _changes.Everything ? null : _changes.KvChanges?.Copy();
        var epoch = new KvEpoch(root, writes) { Purges = _changes.KvPurges.Count == 0 ? [] : [.. _changes.KvPurges] };
        _history.Add(epoch, root.Index, _changes.Superseded, NowMs, logBytes);
        // The history ends at a restore, and older roots would keep a whole state in memory.
        if (_changes.Everything)
            _history.ForgetOldRoots();
        _memory.AfterChanges(Math.Max(0, (Published.Loaded ?? root).Kv.Count - root.Kv.Count) + _changes.NameCount);
        Published.Publish(root);
        _watches.Publish(_changes);
        Signals.Raise(root.FeatureLevel, Servers, _changes);
        _onChanged(_changes);
    }

    /// <summary>
    /// Applies a part of the log. The next step is chosen after each part, because a snapshot may replace the log in the meantime.
    /// </summary>
    private void Replay(long through)
    {
        IReadOnlyList<LogEntry> entries = _log.Read(AppliedIndex + 1, _memory.ReadBytes);
        if (entries.Count == 0 || entries[0].Index != AppliedIndex + 1)
        {
            if (!IsRestoreDue())
                throw new InvalidDataException($"log entry {AppliedIndex + 1} is missing");
            return;
        }

        for (int from = 0; from < entries.Count && entries[from].Index <= through;)
        {
            int most = _memory.IsTight ? 1 : MaxBatch;
            int count = 0;
            while (count < most && from < entries.Count && entries[from].Index <= through)
                _batch[count++] = entries[from++];
            Apply(count);
            if (most == 1)
                _memory.MakeRoom();
        }
    }

    private bool IsRestoreDue()
    {
        lock (Gate)
            return _queue.IsRestoreDue(AppliedIndex);
    }

    private void Apply(int count)
    {
        while (ApplyBatch(count) is var applied && applied < count)
        {
            count -= applied;
            Array.Copy(_batch, applied, _batch, 0, count);
            Array.Copy(_owners, applied, _owners, 0, count);
            Array.Clear(_batch, count, applied);
            Array.Clear(_owners, count, applied);
        }
    }

    /// <summary>Applies entries until the batch is large, and returns their number.</summary>
    private int ApplyBatch(int most)
    {
        long begun = Stopwatch.GetTimestamp();
        _appliedAt = begun;
        Action<CommandKind>? onCommand = Meters is { WantsApplied: true } ? _onCommand : null;
        foreach (LogEntry entry in _batch.AsSpan(0, most))
            _owner?.PrepareFor(ApplyCost.OfLargeArrays(entry.Payload.Length));
        int count = _state.Apply(_batch.AsSpan(0, most), _results, _changes, onCommand, mayEndEarly: true);
        Meters?.AppliedTogether(count, ServerMeters.Since(begun));
        long bytes = 0;
        for (int i = 0; i < count; i++)
            bytes += _batch[i].Payload.Length;
        using EventLoop.Batch wakes = EventLoop.BeginBatch();
        Publish(bytes);
        Traces?.Applied(AppliedIndex, count, begun);
        for (int i = 0; i < count; i++)
        {
            if (_owners[i] is { } owner)
                Meters?.CommitTime.Record(ServerMeters.Since(owner.RentedAt));
            if (_batch[i].Kind == LogEntryKind.Configuration)
                Servers = ClusterConfiguration.Decode(_batch[i].Payload.Span).After(Servers);
        }

        // One write stands for its batch, so the cost does not grow with the load.
        if (_owners[count / 2] is { } sample)
            Commits?.Add(ServerMeters.Since(sample.RentedAt));

        // The proposers own their proposals again from here on.
        ResultDispatcher.Queue(_owners.AsSpan(0, count), _results.AsSpan(0, count));
        // Clients need not wait for what follows.
        wakes.Dispose();
        LastTerm = _batch[count - 1].Term;
        Array.Clear(_batch, 0, count);
        Array.Clear(_owners, 0, count);
        _results.AsSpan(0, count).Clear();
        TrimHistory();
        _rows.AfterBatch();
        ReportBatch(count, bytes);
        return count;
    }

    private void OnCommand(CommandKind kind)
    {
        long now = Stopwatch.GetTimestamp();
        Meters!.Applied(kind, Stopwatch.GetElapsedTime(_appliedAt, now).TotalMilliseconds);
        _appliedAt = now;
    }

    /// <summary>
    /// The newest applied configuration, for the next snapshot. Set before the start; afterwards read on the apply thread.
    /// </summary>
    public required ClusterConfiguration Servers { get; set; }

    /// <summary>Term of the last applied entry. Set before the start; afterwards used on the apply thread.</summary>
    public required long LastTerm { get; set; }

    private void TrimHistory()
    {
        _freed.Clear();
        // No client reads the past of a move's copy, whose replaced values would stay on disk until the next import.
        _history.Trim(_state.Root.Move is { IsCopy: true } ? long.MaxValue : AppliedIndex, NowMs, _freed);
        States.Filter(_freed, _history.OldestIndex);
        FreeVersions();
    }

    private void FreeVersions()
    {
        Held.Filter(_freed);
        foreach (long version in _freed)
            _heap.Free(version);
    }
}
