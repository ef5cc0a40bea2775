using Praetor.Core.Mvcc;

namespace Praetor.Core.State.ConfigEntries;

/// <summary>Tells which config entries differ from those that it saw last. Costs only the changes. Not thread-safe.</summary>
public sealed class EntryFollower
{
    private OrderedIndex<EntryRecord> _seen = OrderedIndex<EntryRecord>.Empty;

    /// <summary>Moves to other entries, which may also be older, and returns the differences.</summary>
    public IEnumerable<IndexDifference<EntryRecord>> MoveTo(EntryTable entries)
    {
        OrderedIndex<EntryRecord> before = _seen;
        _seen = entries.ByKey;
        return OrderedIndexDifference.Between(before, _seen);
    }
}
