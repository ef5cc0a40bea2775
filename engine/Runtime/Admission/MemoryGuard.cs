using System.Diagnostics.CodeAnalysis;
using Praetor.Core.Caching;
using Praetor.Core.State;
using Praetor.Core.State.Limits;

namespace Praetor.Runtime.Admission;

/// <summary>
/// Tells whether the heap has room for more state (config 5.13). Only what survives a collection counts. It has no timer: writes make
/// it look. Thread-safe.
/// </summary>
internal sealed class MemoryGuard(IManagedHeap heap, TimeProvider time, StalledReaders readers, ReadBudget reads)
{
    /// <summary>Bytes of commands between two looks at the heap.</summary>
    private const int LookBytes = 64 * 1024;

    /// <summary>What a write counts beside its command.</summary>
    private const int WriteBytes = 256;

    /// <summary>A result holds this many times as long as its collection took, and at least a second.</summary>
    private const int PauseFactor = 5;

    /// <summary>A delete that is not applied within this time is taken to have failed.</summary>
    private const int DeleteSeconds = 10;

    /// <summary>An outdated result serves this much longer for decisions that should not wait.</summary>
    private const int RecentSeconds = 10;

    /// <summary>The collector needs this much, however small the heap is.</summary>
    private const int LeastFreeBytes = 16 << 20;

    /// <summary>What a replay of the log may take beyond the state that it builds.</summary>
    private const int ReplayBytes = 4 << 20;

    /// <summary>No state takes more memory for a byte of its snapshot.</summary>
    private const int MostBytesPerStoredByte = 24;

    private readonly Lock _gate = new();
    private Task<long>? _collection;
    private long _liveBytes;
    private long _validUntil;

    // Whether the next collection is to begin by evicting all caches, and whether the last one did.
    private bool _mustEvict;
    private bool _hasEvicted;
    private long _cacheMark = long.MaxValue;

    // The restores of the state that was last asked about. When one ends, a whole state becomes garbage.
    private string? _staged;
    private string _restored = "";
    private bool _isOutdated;

    // The number of keys that is left when all announced deletes are applied, and until when that is believed.
    private long _keysLeft;
    private long _keysLeftUntil;
    private long _keysSeen;

    // Not atomic: a lost update delays a look by one write.
    private int _bytesUntilLook;
    private long _seenBytes;

    // What the end of all sessions and the loss of all peers would take, at the last look.
    private long _lockBytes;

    /// <summary>They are cut off before a write is refused.</summary>
    public StalledReaders Readers => readers;

    /// <summary>True if the state of a snapshot certainly fits beside all that the heap holds. A quarter stays free.</summary>
    /// <remarks>The record heap keeps the values of keys in at most a quarter of the memory. The load buffers one record.</remarks>
    public static bool FitsSecondState(long snapshotBytes, long usedBytes, long limitBytes, long valueBytes = 0, int longestRecord = 0) =>
        usedBytes + ((snapshotBytes - valueBytes) * MostBytesPerStoredByte) + Math.Min(2 * valueBytes, limitBytes / 4)
            + (4L * longestRecord) < limitBytes / 4 * 3;

    /// <summary>False if no write can lack memory. Called for every write.</summary>
    public bool MayBeShort(int commandBytes, int percent, StateRoot root)
    {
        if (percent == 0 || (_bytesUntilLook -= commandBytes + WriteBytes) > 0)
            return false;
        _lockBytes = ApplyCost.OfLosingLocks(root.Kv) + ApplyCost.OfLosingPeers(root.Peerings);
        bool isHigh = (_seenBytes = heap.UsedBytes) >= (_cacheMark = EarlyMark(percent));
        if (!isHigh && SpareFor(_seenBytes) > reads.SpareBytes)
            reads.LimitCaches(SpareFor(_seenBytes));
        _bytesUntilLook = isHigh ? 0 : LookBytes;
        return isHigh;
    }

    /// <summary>Forgets what the last collection has found, if a restore has begun or ended since.</summary>
    public void Notice(StateRoot root)
    {
        lock (_gate)
        {
            if (_staged != root.Staged?.Id || _restored != root.LastRestore)
                (_staged, _restored, _isOutdated, _validUntil) = (root.Staged?.Id, root.LastRestore, true, 0);
        }
    }

    /// <summary>Returns why a write is refused, or null. A heap with room left gets the doubt.</summary>
    public async ValueTask<string?> RefusalAsync(MemoryNeed need, int percent)
    {
        if (need == MemoryNeed.None
            || await RefusalAboveAsync(MarkOf(need, percent), waits: false).ConfigureAwait(false) is not { } refusal)
            return null;
        // Writes use the reserve until the memory of the readers is back.
        bool hasReserve = !LacksReserve(percent);
        return readers.CutOff(all: !hasReserve) && hasReserve ? null : refusal;
    }

    /// <summary>True if the last collection has found the reserve used up. A small heap has none that it could spare.</summary>
    public bool LacksReserve(int percent) => _liveBytes >= Math.Min(MarkOf(MemoryNeed.Reserve, percent), MarkBefore(ReplayBytes));

    /// <summary>True if the end of all sessions would take more than the setting leaves free.</summary>
    public bool HasManyLocks(int percent) => MarkOf(MemoryNeed.Ordinary, percent) < heap.LimitBytes / 100 * percent;

    /// <summary>True if the heap is nearly full. While it stays so, the caller waits for no collection.</summary>
    public async ValueTask<bool> IsNearlyFullAsync(int percent)
    {
        long mark = EarlyMark(percent);
        return WasLatelyAbove(mark) || await LiveBytesAsync(mark, IsFarAbove(_seenBytes, mark)).ConfigureAwait(false) >= mark;
    }

    /// <summary>Cuts off stalled readers if the heap is nearly full. It never waits.</summary>
    public void CutOffReadersIfShort(int percent)
    {
        if (percent > 0 && readers.Exist && heap.UsedBytes >= EarlyMark(percent) && WasLatelyAbove(EarlyMark(percent)))
            readers.CutOff(all: LacksReserve(percent));
    }

    /// <summary>Returns why the heap has no room for a new key, or null. Unlike a write, it cuts off no reader.</summary>
    public ValueTask<string?> ShortageAsync(int percent) => RefusalAboveAsync(MarkOf(MemoryNeed.Ordinary, percent), waits: true);

    /// <summary>A restore grows faster than a collection runs, and a share of a small heap leaves the collector too little.</summary>
    public ValueTask<string?> RestoreRefusalAsync() => RefusalAboveAsync(MarkBefore(0), waits: true);

    private async ValueTask<string?> RefusalAboveAsync(long mark, bool waits)
    {
        long used = heap.UsedBytes;
        if (used < mark)
            return null;
        long live = await NeededBytesAsync(mark, isUrgent: waits || IsFarAbove(used, mark)).ConfigureAwait(false);
        return live < mark ? null : $"the server is low on memory ({live >> 20} of {heap.LimitBytes >> 20} MiB in use); "
            + "delete data or give the servers more memory (limits.state.memory_percent)";
    }

    /// <summary>True if the heap is above the setting with its garbage, or nearly full without. Old roots then give way first.</summary>
    public bool IsHigh(int percent) => percent > 0 && heap.UsedBytes is var used
        && (used >= MarkOf(MemoryNeed.Ordinary, percent) || Math.Min(used, _liveBytes) >= EarlyMark(percent));

    /// <summary>True if the heap is nearly full, and has used a quarter of the room that a collection has left.</summary>
    public bool HasGrownFrom(long liveBytes, int percent) =>
        heap.UsedBytes is var used && used >= EarlyMark(percent) && used > liveBytes && IsFarAbove(used, liveBytes);

    /// <summary>True if twice the heap, with its garbage, stays below the setting.</summary>
    public bool FitsTwice(int percent) => 2 * heap.UsedBytes < MarkOf(MemoryNeed.Ordinary, percent > 0 ? percent : 100);

    /// <summary>False if applying a command of a frequent kind certainly fits. Judges by the last look at the heap.</summary>
    public bool MayBeLarge(CommandKind kind, StateRoot root)
    {
        long mostBytes = ApplyCost.Most(kind, root.Catalog);
        if (mostBytes == 0 || _seenBytes == 0)
            return false;
        return _seenBytes >= MarkBefore(mostBytes)
            || (kind is CommandKind.Txn or CommandKind.Fenced && !FitsAnyDelete(root, _seenBytes));
    }

    /// <summary>False for a command whose work is small, or fits beside all garbage.</summary>
    public bool MayLackRoomForWork(Growth growth) =>
        growth.WorkingBytes > heap.LimitBytes / 100 && heap.UsedBytes >= MarkBefore(growth.WorkingBytes + growth.DeletingBytes);

    /// <summary>Returns why a command that would end every server that applies it is refused, or null.</summary>
    public async ValueTask<string?> WorkRefusalAsync(Growth growth) =>
        await FitsBelowAsync(MarkBefore(growth.WorkingBytes + growth.DeletingBytes)).ConfigureAwait(false)
            ? null
            : $"the server is low on memory for {growth.Work} (limits.state.memory_percent)";

    /// <summary>True if all keys can be deleted at once.</summary>
    public bool FitsAnyDelete(StateRoot root) => FitsAnyDelete(root, heap.UsedBytes);

    /// <summary>Notes a delete. Returns what it takes together with earlier ones that are not applied yet.</summary>
    public long Announce(Growth growth, StateRoot root)
    {
        if (growth.DeletedKeys == 0)
            return growth.DeletingBytes;
        lock (_gate)
        {
            long now = time.GetTimestamp(), pending = now < _keysLeftUntil ? Math.Max(0, root.Kv.Count - _keysLeft) : 0;
            // Only progress prolongs the belief, so that retries cannot keep a failed delete pending.
            if (pending == 0 || root.Kv.Count < _keysSeen)
                _keysLeftUntil = now + (DeleteSeconds * time.TimestampFrequency);
            (_keysSeen, _keysLeft) = (root.Kv.Count, root.Kv.Count - pending - growth.DeletedKeys);
            return growth.DeletingBytes + (pending * (growth.DeletingBytes / growth.DeletedKeys));
        }
    }

    /// <summary>False for a delete that is small and frees what it takes, or that fits beside all garbage.</summary>
    public bool MayLackRoom(Growth growth, long deletingBytes) =>
        (growth.FillsHistory || deletingBytes > heap.LimitBytes / 100) && heap.UsedBytes >= MarkBefore(deletingBytes);

    /// <summary>Returns why a delete is refused, or null. One that does not fit would end every server that applies it.</summary>
    public async ValueTask<string?> DeleteRefusalAsync(Growth growth, long deletingBytes)
    {
        if (await FitsBelowAsync(MarkBefore(deletingBytes)).ConfigureAwait(false))
            return null;
        lock (_gate)
            _keysLeft += growth.DeletedKeys;
        return "the server is low on memory for " + (growth.FillsHistory
            ? "the history of these keys; delete fewer at once, or with ?purge, which keeps none (limits.state.memory_percent)"
            : "so many deletes at once; delete longer prefixes first (limits.state.memory_percent)");
    }

    private async ValueTask<bool> FitsBelowAsync(long mark)
    {
        if (await NeededBytesAsync(mark, isUrgent: true).ConfigureAwait(false) < mark)
            return true;
        // The next attempt may fit, unless even an empty heap is too small.
        if (mark > 0)
            readers.CutOff(all: false);
        return false;
    }

    private bool IsFarAbove(long usedBytes, long mark) => usedBytes >= mark + ((heap.LimitBytes - mark) / 4);

    private bool FitsAnyDelete(StateRoot root, long usedBytes) => usedBytes < MarkBefore(Growth.MostDeletingBytes(root, usedBytes));

    /// <summary>A tenth stays free for the collector and for other requests.</summary>
    private long MarkBefore(long deletingBytes) => heap.LimitBytes - Math.Max(heap.LimitBytes / 10, LeastFreeBytes) - deletingBytes;

    /// <summary>Long outputs and stalled readers give way here, so that they do not take the room of new objects.</summary>
    private long EarlyMark(int percent) => MarkOf(MemoryNeed.Ordinary, percent) / 8 * 7;

    /// <summary>The reserve is a third of what lies above the setting. Locks may claim another third; more lowers both marks.</summary>
    private long MarkOf(MemoryNeed need, int percent)
    {
        long mark = heap.LimitBytes / 100 * percent;
        long third = (heap.LimitBytes - mark) / 3;
        mark -= Math.Max(0, _lockBytes - third);
        return need == MemoryNeed.Reserve ? mark + third : mark;
    }

    /// <summary>What a heap with these bytes leaves for caches below the early mark.</summary>
    private long SpareFor(long usedBytes) => _cacheMark - Math.Max(usedBytes - reads.KeptBytes, 0);

    /// <summary>The live bytes. If only caches lift them above the mark, it evicts all and measures again.</summary>
    private async ValueTask<long> NeededBytesAsync(long mark, bool isUrgent)
    {
        long live = await LiveBytesAsync(mark, isUrgent).ConfigureAwait(false);
        Task<long> again;
        lock (_gate)
        {
            if (live < mark || (!_mustEvict && (_hasEvicted || live - reads.KeptBytes >= mark)))
                return live;
            _mustEvict = true;
            BeginCollection();
            again = _collection;
        }

        return await again.ConfigureAwait(false);
    }

    /// <summary>A write waits for a collection only if the last one found the heap full, or if little room is left.</summary>
    private Task<long> LiveBytesAsync(long mark, bool isUrgent)
    {
        lock (_gate)
        {
            bool wasFull = _liveBytes >= mark;
            if (time.GetTimestamp() < _validUntil && (wasFull || !isUrgent))
                return Task.FromResult(_liveBytes);
            BeginCollection();
            return isUrgent || wasFull ? _collection : Task.FromResult(_liveBytes);
        }
    }

    /// <summary>Judges by a recent collection, and begins the next one if it is due.</summary>
    private bool WasLatelyAbove(long mark)
    {
        lock (_gate)
        {
            long overdue = time.GetTimestamp() - _validUntil;
            if (overdue >= 0)
                BeginCollection();
            return _liveBytes >= mark && overdue < RecentSeconds * time.TimestampFrequency;
        }
    }

    /// <summary>Requires the lock.</summary>
    [MemberNotNull(nameof(_collection))]
    private void BeginCollection()
    {
        if (_collection is not { IsCompleted: false })
            _collection = Task.Run(CollectAsync);
    }

    private async Task<long> CollectAsync()
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            bool evicts;
            lock (_gate)
                (_isOutdated, evicts) = (false, _mustEvict);
            if (evicts)
                reads.EvictAll();
            long begun = time.GetTimestamp();
            long live = await heap.CollectAsync().ConfigureAwait(false);
            long now = time.GetTimestamp();
            long kept = reads.KeptBytes;
            reads.LimitCaches(SpareFor(live));
            // Neither outputs nor readers are cut for caches that have just gone.
            bool hasFreed = isFirst && kept - reads.KeptBytes > heap.LimitBytes / 100;
            lock (_gate)
            {
                if (_isOutdated || hasFreed || evicts != _mustEvict)
                    continue;
                (_hasEvicted, _mustEvict) = (evicts, false);
                (_liveBytes, _validUntil) = (live, now + Math.Max(time.TimestampFrequency, PauseFactor * (now - begun)));
                return live;
            }
        }
    }
}
