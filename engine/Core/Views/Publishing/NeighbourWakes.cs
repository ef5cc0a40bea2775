using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>
/// Wakes the views of prefixes without keys after a change of their <see cref="KvNeighbours"/>. The delivery has no rows, only the new
/// index of the table. A busy neighbour would cause one for each write, so they are a second apart. Not thread-safe.
/// </summary>
internal sealed class NeighbourWakes
{
    private const int PeriodMs = 1000;

    private KvTable _seen = StateRoot.Empty.Kv;
    private long _nextMs;

    /// <summary>Forgets the changes before the first feed, which may be all keys of a server that has just started.</summary>
    public void BeginAt(KvTable now) => _seen = now;

    /// <summary>Makes a delivery due for the feeds whose neighbours have changed since the last time.</summary>
    /// <param name="now">The present keys.</param>
    /// <param name="nowMs">A monotonic clock.</param>
    /// <param name="prefixes">The feeds of prefixes; null if there never were any.</param>
    /// <param name="subscriptions">Their views.</param>
    public void Tick(KvTable now, long nowMs, KindFeeds? prefixes, Subscriptions subscriptions)
    {
        if (nowMs < _nextMs)
            return;
        // Also without a change: a restore may have replaced the table, which must not stay in memory.
        KvTable before = _seen;
        _seen = now;
        if (now.TableIndex == before.TableIndex)
            return;
        string[]? changed = null;
        foreach (StateFeed feed in prefixes?.All ?? [])
        {
            if (!KvTopic.IsUnused(feed.Head))
                continue;
            _nextMs = nowMs + PeriodMs;
            changed ??= [.. ChangedKeys(before, now)];
            string neighbours = Encoding.Latin1.GetString(KvNeighbours.PrefixOf(before, Encoding.Latin1.GetBytes(feed.Topic.Name)));
            int first = Array.BinarySearch(changed, neighbours, StringComparer.Ordinal);
            if (first >= 0 || (~first < changed.Length && changed[~first].StartsWith(neighbours, StringComparison.Ordinal)))
                subscriptions.Announce(feed, ViewEnd.None);
        }
    }

    private static List<string> ChangedKeys(KvTable before, KvTable now)
    {
        List<string> keys = [];
        foreach (IndexDifference<KvEntry> entry in OrderedIndexDifference.Between(before.Entries, now.Entries))
            keys.Add(Encoding.Latin1.GetString(entry.Key.Span));
        keys.Sort(StringComparer.Ordinal);
        return keys;
    }
}
