namespace Praetor.Core.Consensus;

/// <summary>
/// The age of a server's state: the time since the last heartbeat whose commit index it has applied. A heartbeat alone proves only that
/// there is a leader. Pure. One thread calls <see cref="Note"/>, and any thread reads.
/// </summary>
/// <param name="startMs">The start of the server, which counts as a contact.</param>
public sealed class CopyAge(long startMs)
{
    /// <summary>The distance between two marks, by which an age may be too high.</summary>
    private const int MarkMs = 50;

    /// <summary>They cover 50 s of lag. Beyond that, an age may be too high by more.</summary>
    private const int MaxMarks = 1024;

    /// <summary>Commit indexes that the state has not reached yet, each with the last time at which it was the newest.</summary>
    private readonly Queue<(long Index, long NewestUntilMs)> _marks = new();
    private long _markedMs = startMs;
    private long _currentAtMs = startMs;
    private long _contactMs = startMs;
    private long _committed;

    /// <summary>Takes what Raft knows after a turn.</summary>
    /// <param name="raft">The core.</param>
    /// <param name="applied">The last index that the state has applied.</param>
    public void Note(Raft raft, long applied)
    {
        // After it has stepped down, Raft reports the last contact before this server led. Its state is as new as its last turn as leader.
        long contactMs = Math.Max(_contactMs, raft.LeaderContactMs);
        long committed = raft.HeardCommitIndex;
        while (_marks.TryPeek(out (long Index, long NewestUntilMs) mark) && mark.Index <= applied)
            Volatile.Write(ref _currentAtMs, _marks.Dequeue().NewestUntilMs);
        if (committed > _committed)
        {
            Outdate(applied, newestUntilMs: raft.Role == RaftRole.Leader ? contactMs : _contactMs);
            Volatile.Write(ref _committed, committed);
        }

        // Last, so that no reader takes this contact for one with the older commit index.
        Volatile.Write(ref _contactMs, contactMs);
    }

    /// <summary>Returns the time since the last contact with a leader.</summary>
    public long SilenceMs(bool leads, long nowMs) => leads ? 0 : Math.Max(0, nowMs - Volatile.Read(ref _contactMs));

    /// <summary>Returns the age of a state that has applied an index.</summary>
    public long AgeMs(long applied, bool leads, long nowMs)
    {
        long silenceMs = SilenceMs(leads, nowMs);
        if (applied >= Volatile.Read(ref _committed))
            return silenceMs;
        long ageMs = Math.Max(silenceMs, nowMs - Volatile.Read(ref _currentAtMs));
        // Clients know a leader by its age of 0, and a busy one is always a few entries behind its commit index.
        return leads && ageMs < 2 * MarkMs ? 0 : ageMs;
    }

    private void Outdate(long applied, long newestUntilMs)
    {
        if (applied >= _committed)
        {
            Volatile.Write(ref _currentAtMs, newestUntilMs);
        }
        else if (newestUntilMs - _markedMs >= MarkMs && _marks.Count < MaxMarks)
        {
            _marks.Enqueue((_committed, newestUntilMs));
            _markedMs = newestUntilMs;
        }
    }
}
