using System.Diagnostics;
using System.Runtime.InteropServices;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Writes the log on its own thread, with one sync for all waiting entries. Entries that arrive during a sync form the next batch. An I/O
/// error ends the loop and the server, because after a failed sync the content of the disk is unknown.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="syncs">Takes the time of each sync. Optional.</param>
/// <param name="onPersisted">Receives the number of the last durable write.</param>
/// <param name="onDeath">Receives the error that ended the loop.</param>
internal sealed class LogWriter(IRaftLog log, SyncTimes? syncs, Action<long> onPersisted, Action<Exception> onDeath) : LoopThread("praetor-log", onDeath)
{
    private readonly List<LogEntry> _batch = [];
    private List<LogWrite> _incomingWrites = [];
    private List<LogEntry> _incomingEntries = [];
    private List<LogWrite> _writes = [];
    private List<LogEntry> _entries = [];
    private long _compactThrough;

    /// <summary>
    /// Queues writes with their entries. <c>onPersisted(number)</c> reports the last durable write. Payloads must stay unchanged until
    /// then.
    /// </summary>
    public void Write(List<LogWrite> writes, List<LogEntry> entries)
    {
        lock (Gate)
        {
            _incomingWrites.AddRange(writes);
            _incomingEntries.AddRange(entries);
        }

        Wake();
    }

    /// <summary>Metrics. Optional; set before the start.</summary>
    public ServerMeters? Meters { get; set; }

    /// <summary>Entries of traced writes. Optional; set before the start.</summary>
    public TracedEntries? Traces { get; set; }

    /// <summary>Called with the first index of the log, after old entries were deleted. Set before the start.</summary>
    public Action<long>? Compacted { get; set; }

    /// <summary>Called when old entries could not be deleted. Set before the start.</summary>
    public Action<IOException>? CompactionFailed { get; set; }

    /// <summary>Queues the deletion of old entries.</summary>
    public void CompactPrefix(long throughIndex)
    {
        lock (Gate)
            _compactThrough = throughIndex;
        Wake();
    }

    /// <inheritdoc/>
    protected override void Loop()
    {
        while (Take(out long compactThrough))
        {
            if (_writes.Count > 0)
                WriteAll();
            if (compactThrough > 0)
                Compact(compactThrough);
        }
    }

    private void Compact(long throughIndex)
    {
        try
        {
            log.CompactPrefix(throughIndex);
            Compacted?.Invoke(log.FirstIndex);
        }
        catch (IOException cause)
        {
            // The log is only longer than necessary. The next snapshot tries again.
            CompactionFailed?.Invoke(cause);
        }
    }

    private void WriteAll()
    {
        int entry = 0;
        foreach (LogWrite write in _writes)
        {
            if (write.ResetTo is not null || write.HardState is not null || write.TruncateFrom is not null)
                AppendBatch();
            if (write.ResetTo is { } index)
            {
                log.Reset(index);
                Compacted?.Invoke(log.FirstIndex);
            }

            if (write.HardState is { } state)
                log.SaveHardState(state);
            if (write.TruncateFrom is { } from)
                log.TruncateSuffix(from);
            for (int end = entry + write.EntryCount; entry < end; entry++)
                _batch.Add(_entries[entry]);
        }

        AppendBatch();
        long last = _writes[^1].Number;
        _writes.Clear();
        _entries.Clear();
        onPersisted(last);
    }

    private void AppendBatch()
    {
        if (_batch.Count == 0)
            return;
        long begun = Stopwatch.GetTimestamp();
        log.Append(CollectionsMarshal.AsSpan(_batch));
        double took = ServerMeters.Since(begun);
        Meters?.DispatchLog.Record(took);
        syncs?.Add(took);
        Traces?.Synced(_batch[^1].Index, _batch.Count, begun);
        _batch.Clear();
    }

    private bool Take(out long compactThrough)
    {
        lock (Gate)
        {
            while (_incomingWrites.Count == 0 && _compactThrough == 0 && !Stopping)
                Sleep();
            (_incomingWrites, _writes) = (_writes, _incomingWrites);
            (_incomingEntries, _entries) = (_entries, _incomingEntries);
            compactThrough = _compactThrough;
            _compactThrough = 0;
            // Finish the writes that were queued before the stop, so that their proposers get answers.
            return !Stopping || _writes.Count > 0;
        }
    }
}
