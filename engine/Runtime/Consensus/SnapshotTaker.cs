using System.Diagnostics;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Takes snapshots in the background, one at a time. It streams a pinned root to the store while writes continue. If a snapshot fails (full
/// disk, no file handles), the log only stays longer. The failure is reported to <c>onFailure</c>, and the snapshot is retried.
/// </summary>
internal sealed class SnapshotTaker(ISnapshotStore store, IRecordHeap heap, SnapshotOptions first, TimeProvider time,
    Func<StateRoot, IDisposable> pin, Action<long, long, long> onSnapshot, Action<Exception> onFailure, CancellationToken stopping)
    : IDisposable
{
    /// <summary>Pause before retrying a failed snapshot.</summary>
    internal const long RetryMs = 30_000;

    /// <summary>After a check, the next one waits this many times its duration. So no caller can keep the disk busy.</summary>
    private const int CheckPauseFactor = 20;

    /// <summary>About what a row takes in a snapshot, without a value.</summary>
    private const int RowBytes = 100;

    private readonly SnapshotSchedule _schedule = new();
    private long _checkThrough;
    private long _nextCheckMs;
    private Thread? _thread;
    private CancellationTokenSource? _abandoned;

    // The restores in the root that is being written; no last one while nothing is.
    private string? _lastRestore;
    private string? _stagedRestore;
    private bool _isDueAgain;
    private volatile SnapshotSize _last = new(0, 0);
    private volatile bool _isNextWaiting;
    private volatile bool _running;
    private volatile bool _hasFailed;
    private volatile SnapshotOptions _options = first;

    /// <summary>Conditions for taking a snapshot; may change at any time.</summary>
    public SnapshotOptions Options
    {
        set => _options = value;
    }

    /// <summary>Metrics. Optional; set before the start.</summary>
    public ServerMeters? Meters { get; set; }

    /// <summary>Receives the problem of a snapshot that is about to be replaced. Optional.</summary>
    public Action<string>? Damaged { get; init; }

    /// <summary>Asks for a call of <see cref="OnApplied"/>, because no write may come to cause one. Optional.</summary>
    public Action? LookAgain { get; init; }

    /// <summary>True if a state without a move is a copy before its first import.</summary>
    public bool BeginsAsCopy { get; init; }

    /// <summary>True from a failed snapshot until the next good one.</summary>
    public bool HasFailed => _hasFailed;

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>After the next batch, takes a snapshot unless the newest one is intact and reaches this index. Any thread.</summary>
    public void Check(long through) => Volatile.Write(ref _checkThrough, through);

    /// <summary>Called by the apply loop after each batch.</summary>
    public void OnApplied(in AppliedBatch applied, ClusterConfiguration servers)
    {
        _schedule.Add(applied.Entries, applied.Bytes);
        _isNextWaiting = _isDueAgain || _schedule.LogBytes >= _options.MinLogBytes || (_running && IsDue(applied.Root));
        if (_running)
            return;
        if (_isDueAgain || (_hasFailed ? NowMs - _schedule.BegunMs >= RetryMs : IsDue(applied.Root)))
        {
            _schedule.Restart(NowMs);
            _isNextWaiting = _isDueAgain = false;
            Begin(applied.Root, applied.LastTerm, servers, checkThrough: 0);
        }
        else if (Volatile.Read(ref _checkThrough) > 0 && !_hasFailed && NowMs >= _nextCheckMs)
        {
            Begin(applied.Root, applied.LastTerm, servers, Interlocked.Exchange(ref _checkThrough, 0));
        }
    }

    /// <summary>
    /// Begins a running snapshot anew if a restore has ended, because it would keep the dropped state in memory, and writes would be
    /// refused for that. Called by the apply loop.
    /// </summary>
    public void OnPublished(StateRoot root)
    {
        if (!_running || _lastRestore is null)
            return;
        if (_lastRestore == root.LastRestore && (_stagedRestore is null || _stagedRestore == root.Staged?.Id))
            return;
        (_lastRestore, _isDueAgain) = (null, true);
        _abandoned!.Cancel();
        // It ends with its next write, unless it waits for the disk.
        _thread!.Join(TimeSpan.FromMilliseconds(100));
    }

    /// <summary>Waits for a running snapshot.</summary>
    public void Finish() => _thread?.Join();

    /// <summary>Waits for a running snapshot. Call it after the apply loop has ended.</summary>
    public void Dispose()
    {
        Finish();
        _abandoned?.Dispose();
    }

    /// <summary>Ends a running snapshot, which a leader's has made useless. Called by the apply loop.</summary>
    public void Abandon()
    {
        _abandoned?.Cancel();
        Finish();
    }

    /// <summary>Notes that the state was loaded from a snapshot of this size. Called before the next batch.</summary>
    public void OnLoaded(StateRoot root, long bytes)
    {
        _schedule.Restart(_schedule.BegunMs);
        _last = new SnapshotSize(bytes, WeightOf(root));
    }

    /// <summary>
    /// The copy of a move goes by bytes, because the operator's settings are for Consul's small entries. It waits for the end of an import,
    /// during which a snapshot would have two states.
    /// </summary>
    private bool IsDue(StateRoot root) => (root.Move?.IsCopy ?? BeginsAsCopy)
        ? root.Staged is null && _schedule.IsDue(_options with { MinEntries = null, IntervalMs = null }, _last, WeightOf(root), NowMs)
        : _schedule.IsDue(_options, _last, WeightOf(root), NowMs);

    private long WeightOf(StateRoot root) =>
        heap.LiveBytes + (RowBytes * ((long)root.Kv.Count + root.Catalog.NodeCount + root.Catalog.ServiceCount));

    private bool IsUsable(long through)
    {
        long begunMs = NowMs;
        try
        {
            using ISnapshotSource? source = store.OpenLatest();
            if (source?.Meta.Index >= through)
                return true;
            Damaged?.Invoke($"no snapshot reaches index {through}");
        }
        catch (Exception damage) when (damage is InvalidDataException or IOException)
        {
            Damaged?.Invoke(damage.Message);
        }
        finally
        {
            _nextCheckMs = NowMs + ((NowMs - begunMs) * CheckPauseFactor);
        }

        return false;
    }

    private void Begin(StateRoot root, long term, ClusterConfiguration servers, long checkThrough)
    {
        _running = true;
        (_lastRestore, _stagedRestore) = (checkThrough == 0 ? root.LastRestore : null, root.Staged?.Id);
        long begun = Stopwatch.GetTimestamp();
        IDisposable pinned = pin(root);
        Meters?.PinTime.Record(ServerMeters.Since(begun));
        long weight = WeightOf(root);
        _abandoned?.Dispose();
        CancellationToken abandoned = (_abandoned = new CancellationTokenSource()).Token;
        _thread = new Thread(() =>
        {
            using (pinned)
                Take(root, weight, term, servers, checkThrough, abandoned);
            _running = false;
            if (_isNextWaiting)
                LookAgain?.Invoke();
        })
        { Name = "praetor-snapshot", IsBackground = true };
        _thread.Start();
    }

    private void Take(StateRoot root, long weight, long term, ClusterConfiguration servers, long checkThrough, CancellationToken abandoned)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, abandoned);
        try
        {
            if (checkThrough > 0 && IsUsable(checkThrough))
                return;
            long begun = Stopwatch.GetTimestamp();
            using (ISnapshotSink sink = store.Create(new SnapshotMeta(root.Index, term, servers.Encode())))
            {
                Meters?.SnapshotCreate.Record(ServerMeters.Since(begun));
                long writing = Stopwatch.GetTimestamp();
                // Combines the many small records. Not disposed, because the sink owns the body.
                var gathered = new BufferedStream(new ThrottledStream(sink.Body, ending.Token), 64 * 1024);
                long written = StateMachine.WriteSnapshot(root, heap, gathered);
                gathered.Flush();
                sink.Commit();
                Meters?.Persisted(ServerMeters.Since(writing));
                _last = new SnapshotSize(written, weight);
            }

            Meters?.SnapshotTime.Record(ServerMeters.Since(begun));
            _hasFailed = false;
            onSnapshot(root.Index, term, _last.Bytes);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The server has a newer snapshot, or it is stopping. The next start takes one if it is due.
        }
#pragma warning disable CA1031 // After any failure the log still contains everything.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            _hasFailed = true;
            onFailure(cause);
        }
    }
}
