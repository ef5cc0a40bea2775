using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Leases;

/// <summary>The changes of one apply batch to leases. The KV store and the catalog report each lease that begins, is renewed or ends.</summary>
internal sealed class LeaseBatch(StateBatch state)
{
    private readonly OrderedIndexBatch<byte> _queues = state.Root.Leases.Queues.Begin();
    private readonly OrderedIndexBatch<long> _renewals = state.Root.Leases.Renewals.Begin();

    public LeaseTable Commit() => new() { Queues = _queues.Commit(), Renewals = _renewals.Commit() };

    /// <summary>Replaces a lease in the queues. Either may be none.</summary>
    public void Replace(LeaseKind kind, ReadOnlySpan<byte> name, Lease before, Lease after)
    {
        if (before.TtlMs > 0)
            _queues.Remove(QueueKey.Of(before, name));
        if (after.TtlMs > 0)
            _queues.Set(QueueKey.Of(after, name), (byte)kind);
    }

    /// <summary>As above for a node or service, whose record has only the time to live.</summary>
    public void ReplaceInCatalog(LeaseKind kind, ReadOnlySpan<byte> name, int beforeMs, Lease after)
    {
        _renewals.TryGet(name, out long renewed);
        Replace(kind, name, new Lease(beforeMs, renewed), after);
        if (after.TtlMs > 0)
            _renewals.Set(name, after.Renewed);
        else
            _renewals.Remove(name);
    }

    /// <summary>Removes the oldest object of a queue. False if there is none that was last renewed up to the index of <paramref name="due"/>.</summary>
    public bool ExpireOldest(long index, Lease due)
    {
        using OrderedIndexScan<byte>.Enumerator queue = _queues.Scan(QueueKey.Prefix(due.TtlMs)).GetEnumerator();
        if (!queue.MoveNext() || QueueKey.LeaseOf(queue.Current.Key.Span).Renewed > due.Renewed)
            return false;
        (ReadOnlyMemory<byte> key, byte kind) = queue.Current;
        // A forged archive can leave a lease without its object, which must not block the queue.
        _queues.Remove(key.Span);
        if (kind == (byte)LeaseKind.Key)
        {
            state.Kv.Expire(index, key.Span[QueueKey.NameOffset..]);
        }
        else
        {
            state.Catalog.RemovalOf((LeaseKind)kind, key.Span[QueueKey.NameOffset..])?.Apply(index, state);
        }

        return true;
    }
}
