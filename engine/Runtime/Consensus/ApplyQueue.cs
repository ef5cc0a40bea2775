using Praetor.Core.Ports;

namespace Praetor.Runtime.Consensus;

/// <summary>The next step of the apply loop.</summary>
internal enum ApplyStep : byte
{
    /// <summary>All committed entries are applied.</summary>
    None,

    /// <summary>Apply the entries taken from the queue.</summary>
    Apply,

    /// <summary>Read the next entries from the log and apply them. They were committed in an earlier run or term.</summary>
    Replay,

    /// <summary>Load the newest snapshot, which came from a leader and is ahead of the state.</summary>
    Restore,
}

/// <summary>
/// Entries that are in the log but not yet in the state. It only decides the next step; <see cref="ApplyLoop"/> executes it, under its
/// lock. The simulator in tests uses it, too.
/// </summary>
/// <typeparam name="TOwner">Type that waits for the result of an entry.</typeparam>
internal sealed class ApplyQueue<TOwner>(long commitIndex)
    where TOwner : class
{
    /// <summary>Memory of an entry beside its payload.</summary>
    private const int EntryBytes = 128;

    private readonly StagedEntries<TOwner> _staged = new();
    private readonly Dictionary<(long Index, long Term), TOwner> _removed = [];
    private long _commitIndex = commitIndex;
    private long _restoreThrough;
    private long _takenThrough = commitIndex;
    private long _heldAt = long.MaxValue;
    private bool _isReloadDue;

    /// <summary>Entries up to this index may be applied.</summary>
    private long Limit => Math.Min(_commitIndex, _heldAt);

    /// <summary>Receives an entry that was added to the log. Entries arrive in index order.</summary>
    public void Stage(in LogEntry entry, TOwner? owner)
    {
        if (_removed.Count > 0 && _removed.Remove((entry.Index, entry.Term), out TOwner? waiting))
            owner = waiting;
        _staged.Add(new StagedEntry<TOwner>(entry, owner));
    }

    /// <summary>The memory that the entries take.</summary>
    public long Bytes => _staged.PayloadBytes + ((long)_staged.Count * EntryBytes);

    /// <summary>
    /// Drops the oldest entries beyond a budget, as far as they can be read back from the log. A follower that loads a snapshot receives
    /// all entries since then, and applies none.
    /// </summary>
    public void Trim(long durableIndex, long budgetBytes)
    {
        while (Bytes > budgetBytes && _staged.First.Owner is null && _staged.First.Entry.Index <= durableIndex)
            _staged.TakeFirst();
    }

    /// <summary>Allows all entries up to this index to be applied.</summary>
    public void Commit(long index) => _commitIndex = Math.Max(_commitIndex, index);

    /// <summary>Replaces the state with the newest snapshot, which ends at this index.</summary>
    public void Restore(long index) => _restoreThrough = index;

    /// <summary>Replaces the state with the newest snapshot, which may end at the index of the state.</summary>
    public void Reload() => _isReloadDue = true;

    /// <summary>Applies no entry beyond an index. Returns the index at which it stops, which is higher if steps are under way.</summary>
    public long HoldAt(long index) => _heldAt = Math.Max(index, Math.Max(_takenThrough, _restoreThrough));

    /// <summary>
    /// Drops the entries from an index on, which were removed from the log. Their owners keep waiting: of five servers, one that still has
    /// such an entry can be elected and commit it (Raft figure 8).
    /// </summary>
    public void Unstage(long from) => _staged.TruncateFrom(from, _removed);

    /// <summary>Keeps the entries, and removes their owners.</summary>
    public void TakeOwners(List<TOwner> owners)
    {
        _staged.TakeOwners(owners);
        TakeRemoved(long.MaxValue, owners);
    }

    /// <summary>True if the state is behind.</summary>
    public bool IsAheadOf(long applied) => Limit > applied || IsRestoreDue(applied);

    /// <summary>True if a snapshot must replace the state, because the log may lack the next entries.</summary>
    public bool IsRestoreDue(long applied) => _restoreThrough > applied || _isReloadDue;

    /// <summary>Decides the next step.</summary>
    /// <param name="applied">Last applied index of the state.</param>
    /// <param name="entries">Receives the entries to apply.</param>
    /// <param name="owners">Receives the owners of these entries.</param>
    /// <param name="passed">Receives the owners of entries that a snapshot may have applied. Their results are unknown.</param>
    /// <param name="lost">Receives the owners of entries that will never be committed. They may write again.</param>
    /// <param name="count">Number of entries for <see cref="ApplyStep.Apply"/>; last index to read for
    /// <see cref="ApplyStep.Replay"/>.</param>
    public ApplyStep Take(long applied, Span<LogEntry> entries, Span<TOwner?> owners, List<TOwner> passed, List<TOwner> lost, out long count)
    {
        count = 0;
        if (!IsAheadOf(applied))
            return ApplyStep.None;
        while (_staged.Count > 0 && _staged.First.Entry.Index <= Math.Max(applied, _restoreThrough))
        {
            if (_staged.TakeFirst().Owner is { } owner)
                passed.Add(owner);
        }

        if (IsRestoreDue(applied))
        {
            _isReloadDue = false;
            TakeRemoved(long.MaxValue, passed);
            return ApplyStep.Restore;
        }

        if (_staged.Count == 0 || _staged.First.Entry.Index > applied + 1)
        {
            _takenThrough = _staged.Count == 0 ? Limit : Math.Min(Limit, _staged.First.Entry.Index - 1);
            count = _takenThrough - applied;
            return ApplyStep.Replay;
        }

        while (count < entries.Length && _staged.Count > 0 && _staged.First.Entry.Index <= Limit)
        {
            StagedEntry<TOwner> staged = _staged.TakeFirst();
            entries[(int)count] = staged.Entry;
            owners[(int)count++] = staged.Owner;
        }

        _takenThrough = applied + count;
        // No entry of an earlier term can follow a committed one.
        if (_removed.Count > 0)
            TakeRemoved(entries[(int)count - 1].Term, lost);
        return ApplyStep.Apply;
    }

    private void TakeRemoved(long beforeTerm, List<TOwner> owners)
    {
        foreach (((long Index, long Term) entry, TOwner owner) in _removed)
        {
            if (entry.Term < beforeTerm && _removed.Remove(entry))
                owners.Add(owner);
        }
    }
}
