using System.Diagnostics;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Consensus;

/// <summary>Conditions for taking a snapshot.</summary>
/// <param name="MinEntries">Minimum number of entries since the last one.</param>
/// <param name="IntervalMs">Minimum time since the last one, in milliseconds.</param>
/// <param name="MinLogBytes">Log size that triggers a snapshot before the interval has passed. It limits how much a restart must replay to
/// a few times the size of the state.</param>
public sealed record SnapshotOptions(long MinEntries = 16_384, long IntervalMs = 30_000, long MinLogBytes = 16 * 1024 * 1024);

/// <summary>
/// Takes snapshots in the background, one at a time. It streams a pinned root to the store while writes continue. If a snapshot fails (full
/// disk, no file handles), the log only stays longer. The failure is reported to <c>onFailure</c>, and the snapshot is retried.
/// </summary>
internal sealed class SnapshotTaker(ISnapshotStore store, IRecordHeap heap, SnapshotOptions first, TimeProvider time,
    Func<StateRoot, IDisposable> pin, Action<long, long> onSnapshot, Action<Exception> onFailure, CancellationToken stopping)
{
    /// <summary>Pause before retrying a failed snapshot.</summary>
    internal const long RetryMs = 30_000;

    /// <summary>After a check, the next one waits this many times its duration. So no caller can keep the disk busy.</summary>
    private const int CheckPauseFactor = 20;

    private long _checkThrough;
    private long _nextCheckMs;
    private long _entries;
    private long _bytes;
    private long _lastBytes;
    private long _lastAtMs;
    private Thread? _thread;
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

    /// <summary>True from a failed snapshot until the next good one.</summary>
    public bool HasFailed => _hasFailed;

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>After the next batch, takes a snapshot unless the newest one is intact and reaches this index. Any thread.</summary>
    public void Check(long through) => Volatile.Write(ref _checkThrough, through);

    /// <summary>Called by the apply loop after each batch.</summary>
    public void OnApplied(in AppliedBatch applied, ClusterConfiguration servers)
    {
        _entries += applied.Entries;
        _bytes += applied.Bytes;
        if (_running)
            return;
        if (IsDue(_options))
        {
            (_entries, _bytes, _lastAtMs) = (0, 0, NowMs);
            Begin(applied.Root, applied.LastTerm, servers, checkThrough: 0);
        }
        else if (Volatile.Read(ref _checkThrough) > 0 && !_hasFailed && NowMs >= _nextCheckMs)
        {
            Begin(applied.Root, applied.LastTerm, servers, Interlocked.Exchange(ref _checkThrough, 0));
        }
    }

    /// <summary>Waits for a running snapshot.</summary>
    public void Finish() => _thread?.Join();

    private bool IsDue(SnapshotOptions options) => _hasFailed
        ? NowMs - _lastAtMs >= RetryMs
        : _entries >= options.MinEntries
            && (NowMs - _lastAtMs >= options.IntervalMs || _bytes >= options.MinLogBytes + (4 * Volatile.Read(ref _lastBytes)));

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
        long begun = Stopwatch.GetTimestamp();
        IDisposable pinned = pin(root);
        Meters?.PinTime.Record(ServerMeters.Since(begun));
        _thread = new Thread(() => Take(root, term, servers, pinned, checkThrough)) { Name = "praetor-snapshot", IsBackground = true };
        _thread.Start();
    }

    private void Take(StateRoot root, long term, ClusterConfiguration servers, IDisposable pinned, long checkThrough)
    {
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
                var gathered = new BufferedStream(new ThrottledStream(sink.Body, stopping), 64 * 1024);
                long written = StateMachine.WriteSnapshot(root, heap, gathered);
                gathered.Flush();
                sink.Commit();
                Meters?.Persisted(ServerMeters.Since(writing));
                Volatile.Write(ref _lastBytes, written);
            }

            Meters?.SnapshotTime.Record(ServerMeters.Since(begun));
            _hasFailed = false;
            onSnapshot(root.Index, term);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The server is stopping. The next start takes a snapshot if it is due.
        }
#pragma warning disable CA1031 // After any failure the log still contains everything.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            _hasFailed = true;
            onFailure(cause);
        }
        finally
        {
            pinned.Dispose();
            _running = false;
        }
    }
}
