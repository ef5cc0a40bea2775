using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;

namespace Praetor.Core.Import;

/// <summary>Lock-delays. Consul keeps them in memory only, so they come from <see cref="ImportOptions"/> (consul-snapshot 8).</summary>
public sealed class DelayImport
{
    private readonly ImportContext _context;
    private readonly StateRoot _earlier;

    /// <summary>The present entries of the keys that were held earlier.</summary>
    private readonly OrderedIndexBatch<KvEntry> _present = OrderedIndex<KvEntry>.Empty.Begin();

    internal DelayImport(ImportContext context) => (_context, _earlier) = (context, context.Options.Earlier ?? StateRoot.Empty);

    /// <summary>Returns the newest keys of an imported state that may have a delay: those ever locked, and deleted ones.</summary>
    public static List<byte[]> Candidates(StateRoot copy, int limit)
    {
        var newest = new PriorityQueue<ReadOnlyMemory<byte>, long>();
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in copy.Kv.Scan([]))
        {
            if (MayHaveDelay(copy.Kv, key.Span, entry))
                Offer(key, entry.ModifyIndex);
        }

        foreach (OrderedIndex<long> deleted in (ReadOnlySpan<OrderedIndex<long>>)[copy.Kv.Tombstones, copy.Kv.TreeTombstones])
        {
            foreach ((ReadOnlyMemory<byte> key, long index) in deleted.Scan([]))
            {
                if (!copy.Kv.TryGet(key.Span, out _))
                    Offer(key, index);
            }
        }

        var keys = new List<byte[]>(newest.Count);
        while (newest.TryDequeue(out ReadOnlyMemory<byte> key, out _))
            keys.Add(key.ToArray());
        return keys;

        void Offer(ReadOnlyMemory<byte> key, long index)
        {
            if (newest.Count < limit)
                newest.Enqueue(key, index);
            else
                newest.EnqueueDequeue(key, index);
        }
    }

    /// <summary>Returns a copy with only the keys that tell of lock-delays, and those that its sessions and leases refer to.</summary>
    public static StateRoot WithoutOtherKeys(StateRoot copy)
    {
        KvTable all = copy.Kv;
        OrderedIndexBatch<KvEntry> kept = OrderedIndex<KvEntry>.Empty.Begin();
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in all.Scan([]))
        {
            if (entry.Session is not null || entry.Lease.TtlMs > 0 || MayHaveDelay(all, key.Span, entry))
                kept.Set(key.Span, entry);
        }

        return copy with { Kv = new KvTable(kept.Commit(), all.Tombstones, all.TreeTombstones, all.Held, all.Indexes) };
    }

    /// <summary>Notes a key in the first pass.</summary>
    internal void See(ReadOnlySpan<byte> key, KvEntry entry)
    {
        if (entry.LockIndex > 0 && _earlier.Kv.TryGet(key, out KvEntry? was) && was.Session is not null)
            _present.Set(key.ToArray(), entry);
    }

    internal void Finish(SessionFates sessions)
    {
        // The rest of such a delay is unknown. It may last longer than it would have, but never shorter.
        foreach (byte[] key in _context.Options.DelayedKeys)
            Delay(key, SessionRecord.MaxLockDelayNs);
        foreach (SessionRecord session in _earlier.Sessions.All())
        {
            if (session.LockDelayNs <= 0 || sessions.Kept.Contains(session.Id))
                continue;
            foreach (byte[] key in _earlier.Kv.HeldBy(session.Id))
            {
                if (MayHaveEndedWith(session, key))
                    Delay(key, Math.Min(session.LockDelayNs, SessionRecord.MaxLockDelayNs));
            }
        }
    }

    private static bool MayHaveDelay(KvTable keys, ReadOnlySpan<byte> key, KvEntry entry) =>
        entry.LockIndex > 0 || keys.Tombstones.TryGet(key, out _);

    /// <summary>A release just before the end of a session leaves the same entry as that end, so it counts, too.</summary>
    private bool MayHaveEndedWith(SessionRecord session, byte[] key)
    {
        if (!_present.TryGet(key, out KvEntry? now))
            return session.Behavior == SessionBehavior.Delete;
        return session.Behavior == SessionBehavior.Release && now.Session is null && now.ModifyIndex <= _context.IndexOf("sessions")
            && _earlier.Kv.TryGet(key, out KvEntry? was) && now.LockIndex == was.LockIndex;
    }

    private void Delay(byte[] key, long delayNs) =>
        _context.State.Sessions.RestoreDelay(key, new LockDelay(_context.HighestIndex, delayNs));
}
