using Praetor.Core.Mvcc;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Replication;

/// <summary>A <see cref="KeyRange"/> whose value is still in the record heap.</summary>
public sealed record ChangedRange(byte[] From, byte[] Until, KvEntry? Entry);

/// <summary>
/// What a copy of a prefix lacks, found from indexes and tombstones alone: the source keeps nothing about its copies. If the tombstones are gone, all gaps between
/// keys are sent, but still no value that the copy has. Pure.
/// </summary>
/// <param name="Ranges">The next ranges, in the order of their keys.</param>
/// <param name="Position">The position behind them.</param>
public sealed record KeyChanges(IReadOnlyList<ChangedRange> Ranges, KeyPosition Position)
{
    /// <summary>Counted for each range besides its keys and value. It limits the number of short keys in one log entry.</summary>
    private const int RangeBytes = 128;

    /// <summary>Finds the next piece. It is only longer than <paramref name="maxBytes"/> if it has a single range.</summary>
    public static KeyChanges After(KeyPosition at, StateRoot root, string clusterId, byte[] prefix, int maxBytes)
    {
        long now = root.Kv.TableIndex;
        if (at.ClusterId != clusterId || at.Restore != root.LastRestore || at.PassIndex > now)
            at = KeyPosition.Start with { ClusterId = clusterId, Restore = root.LastRestore };
        if (!at.IsInPass)
            at = at with { PassIndex = now };
        List<ChangedRange> ranges = [];
        long bytes = 0;
        foreach (ChangedRange range in at.Index == now ? [] : Since(at.Index ?? -1, root.Kv, prefix, [.. prefix, .. at.Next]))
        {
            bytes += RangeBytes + range.From.Length + range.Until.Length + (range.Entry?.ValueLength ?? 0);
            if (bytes > maxBytes && ranges.Count > 0)
                return new KeyChanges(ranges, at with { Next = range.From });
            ranges.Add(range);
        }

        // Keys of earlier pieces may have changed during the pass, so the next one starts from the index at which this one began.
        return new KeyChanges(ranges, at with { Index = at.PassIndex, Next = [] });
    }

    /// <summary>The range of a changed key includes the gap behind it. That covers recursive deletes, after which all keys below are new.</summary>
    private static IEnumerable<ChangedRange> Since(long index, KvTable table, byte[] prefix, byte[] from)
    {
        var deleted = new Deletions(table.Tombstones.ScanFrom(prefix, from), index);
        var trees = new Deletions(table.TreeTombstones.ScanFrom(prefix, from), index);
        OrderedIndexScan<KvEntry>.Enumerator entries = table.ScanFrom(prefix, from).GetEnumerator();
        ReadOnlyMemory<byte> key = from;
        KvEntry? entry = null;
        while (true)
        {
            bool hasNext = entries.MoveNext();
            ReadOnlyMemory<byte> next = hasNext ? entries.Current.Key : default;
            bool hasLoss = deleted.AnyBefore(next.Span) | trees.AnyBefore(next.Span) | table.Indexes.Reaped > index;
            if (entry?.ModifyIndex > index)
                yield return new ChangedRange(Tail(key), Tail(next), entry);
            else if (entry is not null && hasLoss)
                yield return new ChangedRange([.. Tail(key), 0], Tail(next), null);
            else if (entry is null && KeyRange.IsBefore(from, next.Span) && (hasLoss || table.DeletedAbove(from) > index))
                yield return new ChangedRange(Tail(from), Tail(next), null);
            if (!hasNext)
                yield break;
            (key, entry) = entries.Current;
        }

        byte[] Tail(ReadOnlyMemory<byte> whole) => whole.IsEmpty ? [] : whole[prefix.Length..].ToArray();
    }

    /// <summary>Walks over tombstones in step with the keys.</summary>
    private sealed class Deletions(OrderedIndexScan<long> tombstones, long index)
    {
        private OrderedIndexScan<long>.Enumerator _at = tombstones.GetEnumerator();
        private bool? _hasMore;

        /// <summary>Passes all tombstones before a key. True if one of them is newer than the index.</summary>
        public bool AnyBefore(ReadOnlySpan<byte> until)
        {
            bool isFound = false;
            for (_hasMore ??= _at.MoveNext(); _hasMore == true && KeyRange.IsBefore(_at.Current.Key.Span, until); _hasMore = _at.MoveNext())
                isFound |= _at.Current.Value > index;
            return isFound;
        }
    }
}
