using Microsoft.Extensions.Logging;
using Praetor.Core.Ports;

namespace Praetor.Storage.Log;

/// <summary>Opening the log, and removing entries at either end.</summary>
public sealed partial class WriteAheadLog
{
    /// <summary>Opens or creates the log in a directory. After each segment, <paramref name="verified"/> learns how many of all.</summary>
    /// <exception cref="InvalidDataException">A file has damage that no crash explains; the message names it.</exception>
    public static WriteAheadLog Open(string directory, WriteAheadLogOptions options, ILogger logger, Action<long, long>? verified = null)
    {
        DurableFile.RecoverDirectory(directory);
        VoteFile vote = VoteFile.Open(Path.Combine(directory, VoteFile.Name));
        var segments = new List<Segment>();
        try
        {
            foreach (string path in Directory.EnumerateFiles(directory, "*.log").Order(StringComparer.Ordinal))
                segments.Add(Segment.Open(path));
            CheckNewest(directory, segments, vote);
            Recover(segments, vote, logger, verified);
            if (segments.Count == 0)
                segments.Add(Segment.Create(directory, 1, options.SegmentBytes, [], 0));
            segments[^1].RewriteLastBatch();
            vote.Save(SegmentRecord.Of(segments[^1]));
            return new WriteAheadLog(directory, options, vote, segments);
        }
        catch
        {
            foreach (Segment segment in segments)
                segment.Dispose();
            vote.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void TruncateSuffix(long fromIndex)
    {
        if (fromIndex <= LastIndex)
            ChangeNewest(() => CutTail(fromIndex));
    }

    /// <inheritdoc/>
    public void CompactPrefix(long throughIndex)
    {
        ThrowIfFailed();
        lock (_files)
        {
            // Delete the oldest first. If a crash or an error interrupts this, the remaining log has no gap. The last sync may have failed.
            _options.SyncDeletions(_directory);
            while (_segments.Count > 1 && _segments[0].LastIndex <= throughIndex)
                Drop(0);
        }
    }

    /// <inheritdoc/>
    public void Reset(long index) => ChangeNewest(() =>
    {
        // Delete the newest first. If a crash interrupts this, the log ends before the snapshot, and Reset runs again.
        while (_segments.Count > 1)
            Drop(_segments.Count - 1);
        // The last one stays in the list until it is replaced, because other threads ask for the first and the last index.
        Active.Delete();
        _options.SyncDeletions(_directory);
        Segment empty = Segment.Create(_directory, index + 1, _options.SegmentBytes, [], index);
        lock (_gate)
            _segments[0] = empty;
    });

    private void ChangeNewest(Action change) => Guarded(() =>
    {
        _vote.Save(SegmentRecord.Changing);
        lock (_files)
            change();
        _vote.Save(SegmentRecord.Of(Active));
    });

    /// <summary>
    /// Truncates within a batch. The remaining entries of that batch first go into a new segment. For equal indexes, a later segment
    /// overrides earlier ones. After a crash the log is either truncated or not, but never has a gap.
    /// </summary>
    private void CutTail(long fromIndex)
    {
        while (_segments.Count > 1 && Active.FirstIndex >= fromIndex)
            Drop(_segments.Count - 1);
        Segment active = Active;
        if (fromIndex > active.LastIndex)
            return;

        (long offset, BatchFrame.Header batch, List<LogEntry> kept) = FindCut(active, fromIndex);
        byte[] frame = [];
        if (kept.Count > 0)
        {
            frame = new byte[BatchFrame.Measure(kept.ToArray())];
            BatchFrame.Write(kept.ToArray(), frame);
        }

        if (batch.FirstIndex == active.FirstIndex)
        {
            // A rename replaces the whole segment atomically under the same name.
            Segment replaced = Segment.Create(_directory, batch.FirstIndex, _options.SegmentBytes, frame, fromIndex - 1);
            active.Dispose();
            lock (_gate)
                _segments[^1] = replaced;
            return;
        }

        Segment next = Segment.Create(_directory, batch.FirstIndex, _options.SegmentBytes, frame, fromIndex - 1);
        active.CutAt(offset, batch.FirstIndex);
        lock (_gate)
            _segments.Add(next);
    }

    /// <summary>Finds the batch with <paramref name="fromIndex"/>, its offset, and its entries before that index.</summary>
    private static (long Offset, BatchFrame.Header Batch, List<LogEntry> Kept) FindCut(Segment segment, long fromIndex)
    {
        byte[] bytes = new byte[BatchFrame.HeaderBytes];
        long offset = segment.OffsetBefore(fromIndex);
        while (true)
        {
            if (RandomAccess.Read(segment.File, bytes, offset) != bytes.Length || !BatchFrame.TryReadHeader(bytes, out BatchFrame.Header batch))
                throw Unreadable(segment, offset);
            if (batch.LastIndex >= fromIndex)
            {
                byte[] frame = new byte[batch.FrameBytes];
                if (RandomAccess.Read(segment.File, frame, offset) != frame.Length || !BatchFrame.IsIntact(frame))
                    throw Unreadable(segment, offset);
                var entries = new List<LogEntry>();
                BatchFrame.ReadEntries(frame, batch, 0, entries);
                return (offset, batch, entries.FindAll(entry => entry.Index < fromIndex));
            }

            offset += batch.FrameBytes;
        }
    }

    /// <summary>
    /// Deletes a segment durably, before anything else changes. One that a power loss brings back would override newer entries, or stand
    /// behind a gap.
    /// </summary>
    private void Drop(int at)
    {
        _segments[at].Delete();
        lock (_gate)
            _segments.RemoveAt(at);
        _options.SyncDeletions(_directory);
    }

    /// <summary>No crash removes or shortens the newest segment: it has its full size before it gets its name.</summary>
    private static void CheckNewest(string directory, List<Segment> segments, VoteFile vote)
    {
        SegmentRecord expected = vote.Newest;
        if (expected == SegmentRecord.Changing)
            return;
        // Until the first vote, a log holds no entries.
        if (segments.Count == 0 ? vote.State.Term > 0 : segments[^1].FirstIndex < expected.FirstIndex)
        {
            string name = expected.FirstIndex > 0 ? Segment.NameOf(expected.FirstIndex) : "*.log";
            throw new InvalidDataException($"log segment {Path.Combine(directory, name)} is missing");
        }

        if (segments is [.., Segment last] && last.FirstIndex == expected.FirstIndex && last.SizeBytes < expected.SizeBytes)
            throw new InvalidDataException($"log segment {last.Path} is damaged: it has {last.SizeBytes} of {expected.SizeBytes} bytes");
    }

    private static void Recover(List<Segment> segments, VoteFile vote, ILogger logger, Action<long, long>? verified)
    {
        for (int i = 0; i < segments.Count; i++)
        {
            Segment segment = segments[i];
            bool isLast = i == segments.Count - 1;
            long nextFirst = isLast ? long.MaxValue : segments[i + 1].FirstIndex;
            SegmentScan.Result found = SegmentScan.Run(segment, isLast, nextFirst);
            if (found.TornAt >= 0)
            {
                if (found.IsDamage)
                    vote.SaveLostWrites();
                StorageLog.TailCut(logger, segment.Path, found.TornAt, segment.LastIndex);
                segment.CutAt(found.TornAt, segment.LastIndex + 1);
            }

            if (!isLast && segment.LastIndex + 1 != nextFirst)
                throw new InvalidDataException(
                    $"log segment {segments[i + 1].Path} begins at {nextFirst}, but {segment.Path} ends at {segment.LastIndex}: entries between them are missing");
            verified?.Invoke(i + 1, segments.Count);
        }
    }
}
