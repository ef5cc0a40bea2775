namespace Praetor.Core.State.Limits;

/// <summary>Deletes of prefixes that are admitted but not applied. They count against the next. Pure, and not thread-safe.</summary>
public sealed class PendingDeletes
{
    /// <summary>A delete that is not applied within this time is taken to have failed.</summary>
    private const int PatienceMs = 10_000;

    // The number of keys that is left when all announced deletes are applied, and until when that is believed.
    private long _keysLeft;
    private long _believedUntilMs;
    private long _keysSeen;

    /// <summary>Notes a delete. Returns the bytes that it takes together with the earlier ones.</summary>
    public long Announce(Growth growth, StateRoot root, long nowMs)
    {
        if (growth.DeletedKeys == 0)
            return growth.DeletingBytes;
        // Keys that were written since are no deletes.
        long pending = nowMs < _believedUntilMs ? Math.Max(0, Math.Min(root.Kv.Count, _keysSeen) - _keysLeft) : 0;
        // Only progress prolongs the belief, so that retries cannot keep a failed delete pending.
        if (pending == 0 || root.Kv.Count < _keysSeen)
            _believedUntilMs = nowMs + PatienceMs;
        _keysSeen = root.Kv.Count;
        _keysLeft = root.Kv.Count - pending - growth.DeletedKeys;
        return growth.DeletingBytes + (pending * (growth.DeletingBytes / growth.DeletedKeys));
    }

    /// <summary>Forgets a delete that was refused.</summary>
    public void Withdraw(Growth growth) => _keysLeft += growth.DeletedKeys;
}
