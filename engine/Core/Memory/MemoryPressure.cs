namespace Praetor.Core.Memory;

/// <summary>
/// Decides what an agent does about its memory: what gives way, when garbage is collected, and whether a claim fits. The ledger only
/// estimates, so what survives a collection is the judge. Pure, and not thread-safe.
/// </summary>
public sealed class MemoryPressure
{
    /// <summary>A collection's result holds this many times as long as it took, and at least <see cref="LeastValidMs"/>.</summary>
    private const int ValidFactor = 5;

    private const int LeastValidMs = 1000;

    /// <summary>A result that has expired this long ago is stale. A heap that is not ample is then measured again.</summary>
    private const int RecheckMs = 10_000;

    /// <summary>No claim waits for more collections.</summary>
    private const int MostCollections = 8;

    private const int FirstPatienceMs = 2000;
    private const int MostPatienceMs = 600_000;

    private Measure _last;
    private long _previousLiveBytes;
    private long _validUntilMs;
    private long _firstCurrent;

    // The live bytes that the ledger does not count. Between collections they can only be seen to fall.
    private long _otherBytes;

    // What lifelines may keep although the last collection has found no room for it.
    private long _sparedBytes;

    // The running or last collection.
    private long _begunAtMs;
    private bool _evicts;

    // The pause between collections for garbage that a reader may still hold.
    private long _patienceMs = FirstPatienceMs;

    /// <summary>The state at the last step.</summary>
    public MemoryState State { get; private set; }

    /// <summary>True from an effect <see cref="MemoryEffects.Collect"/> until its result.</summary>
    public bool IsCollecting { get; private set; }

    /// <summary>True while a collection runs that may refuse a claim. It must not count the old roots of writes beside it.</summary>
    public bool KeepsNoOldRoots { get; private set; }

    /// <summary>What the last collection has left.</summary>
    public long LiveBytes => _last.LiveBytes;

    /// <summary>What a claim that arrives now must pass to <see cref="Judge"/>.</summary>
    public ClaimArrival Arrival => new(_last.Number, _firstCurrent, NextNumber);

    /// <summary>The number of the next collection to begin.</summary>
    private long NextNumber => _last.Number + (IsCollecting ? 2 : 1);

    /// <summary>The room that caches and lifelines share. Caches get what lifelines leave of it.</summary>
    public long CacheRoomOf(MemoryMarks marks) => marks.SheddingBytes - _otherBytes;

    /// <summary>The room of lifelines.</summary>
    public long LifelineRoomOf(MemoryMarks marks) => Math.Max(RoomBelowFull(marks), _sparedBytes);

    /// <summary>Takes a look at the heap. Writes cause such steps, and so does each run of the collector.</summary>
    /// <param name="sample">The heap.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="cause">Why it looks.</param>
    public MemoryEffects Step(in MemorySample sample, long nowMs, LookCause cause = LookCause.Routine)
    {
        (MemoryMarks marks, long usedBytes, _, _) = sample;
        _last = _last with { LiveBytes = Math.Min(LiveBytes, usedBytes) };
        _otherBytes = Math.Min(_otherBytes, OtherBytesOf(sample));
        State = StateOf(sample);
        if (usedBytes < marks.SheddingBytes)
            return MemoryEffects.None;
        bool hasGrown = usedBytes > LiveBytes && marks.IsFarAbove(usedBytes, LiveBytes);
        if (cause == LookCause.Replay)
            return hasGrown ? Forget(sample) | Collect(sample, nowMs) | MemoryEffects.Pause : MemoryEffects.None;

        bool isStale = State > MemoryState.Ample && nowMs >= _validUntilMs + RecheckMs;
        bool isUrgent = LiveBytes < marks.FullBytes && marks.IsFarAbove(usedBytes, marks.FullBytes);
        MemoryEffects effects = MemoryEffects.None;
        // An agent that refuses no write has no new objects to keep room for.
        if (!isStale && State >= (marks.Percent > 0 ? MemoryState.Shedding : MemoryState.Full))
            effects |= MemoryEffects.CutOffReaders;
        if (cause == LookCause.Deletes && (State > MemoryState.Ample || usedBytes >= marks.FullBytes))
            effects |= Forget(sample);
        if (cause == LookCause.Output && (isStale || (State == MemoryState.Ample && marks.IsFarAbove(usedBytes, marks.SheddingBytes))))
            effects |= MemoryEffects.Pause | Collect(sample, nowMs);
        if (isStale || isUrgent || (nowMs >= _validUntilMs && (hasGrown || cause == LookCause.Output)))
            effects |= Collect(sample, nowMs);
        return effects;
    }

    /// <summary>Takes the result of a collection.</summary>
    /// <param name="sample">The heap, with the bytes that were left.</param>
    /// <param name="nowMs">The time.</param>
    public MemoryEffects Collected(in MemorySample sample, long nowMs)
    {
        _previousLiveBytes = LiveBytes;
        // Caches that were emptied before it have filled again while it ran. They do not count, because they can go again.
        long liveBytes = _evicts ? Math.Max(sample.UsedBytes - sample.CacheBytes, 0) : sample.UsedBytes;
        _last = new Measure(_last.Number + 1, liveBytes, sample.CacheBytes, sample.LifelineBytes, _evicts, KeepsNoOldRoots);
        _validUntilMs = nowMs + Math.Max(LeastValidMs, ValidFactor * (nowMs - _begunAtMs));
        _otherBytes = OtherBytesOf(sample);
        State = StateOf(sample);
        // Lifelines go last: the first result that leaves them no room only stops their growth, and cuts off readers.
        bool spares = sample.LifelineBytes > Math.Max(RoomBelowFull(sample.Marks), sample.Marks.SmallBytes)
            && _sparedBytes == 0 && !KeepsNoOldRoots && State < MemoryState.Exhausted;
        _sparedBytes = spares ? sample.LifelineBytes : 0;
        Abandon();
        return MemoryEffects.Trim
            | (State > MemoryState.Ample ? Forget(sample) : MemoryEffects.None)
            | (spares ? MemoryEffects.CutOffReaders : MemoryEffects.None);
    }

    /// <summary>Ends a collection without a result, such as one that could not begin.</summary>
    public void Abandon()
    {
        IsCollecting = false;
        KeepsNoOldRoots = false;
    }

    /// <summary>Notes that a part of the state has become garbage, so that no earlier collection refuses a later claim.</summary>
    public void Outdate() => _firstCurrent = NextNumber;

    /// <summary>Notes garbage that the collector may not look for in a long time, and that only a collection frees.</summary>
    /// <param name="isNew">False if it has survived a collection, because a reader held it. It is then tried ever more seldom.</param>
    /// <param name="nowMs">The time.</param>
    public MemoryEffects NoteGarbage(bool isNew, long nowMs)
    {
        if (IsCollecting || (!isNew && nowMs - _begunAtMs < _patienceMs))
            return MemoryEffects.None;
        _patienceMs = isNew ? FirstPatienceMs : Math.Min(2 * _patienceMs, MostPatienceMs);
        return Begin(nowMs, evicts: false, keepsNoOldRoots: false);
    }

    /// <summary>True if an upkeep may run now. A compaction would stop all threads until the running collection ends.</summary>
    public bool Allows(Upkeep upkeep) => upkeep == Upkeep.Young || !IsCollecting;

    /// <summary>Decides a claim. After <see cref="MemoryVerdict.Waits"/> a collection runs, or the effects begin one.</summary>
    public MemoryVerdict Judge(MemoryClaim claim, ClaimArrival arrival, in MemorySample sample, long nowMs, out MemoryEffects effects)
    {
        effects = MemoryEffects.None;
        long markBytes = sample.Marks.Of(claim);
        long awaited = _last.Number - arrival.Ended;
        // A collection that was running when the claim arrived may have missed the latest growth.
        bool isMeasured = claim.IsExact ? _last.Number >= arrival.FirstLater : awaited > 0;
        if (sample.UsedBytes < markBytes || (LiveBytes < markBytes && isMeasured))
            return MemoryVerdict.Fits;
        if (LiveBytes < markBytes)
        {
            bool isUrgent = claim.IsExact || sample.Marks.IsFarAbove(sample.UsedBytes, markBytes);
            if (isUrgent || nowMs >= _validUntilMs)
                effects = Collect(sample, nowMs);
            return isUrgent ? MemoryVerdict.Waits : MemoryVerdict.Fits;
        }

        // Estimates may be too low, so caches go whenever a lack is new.
        bool cachesMayHelp = !_last.HasEvicted && (_previousLiveBytes < markBytes || LiveBytes - _last.CacheBytes < markBytes);
        bool isCurrent = _last.Number > arrival.FirstCurrent && (awaited > 0 || nowMs < _validUntilMs);
        if (markBytes <= 0 || awaited >= MostCollections || (isCurrent && !cachesMayHelp && HasSettledAbove(markBytes, sample)))
            return MemoryVerdict.Lacks;
        effects = Begin(nowMs, evicts: cachesMayHelp || (_last.HasEvicted && awaited > 0), keepsNoOldRoots: true);
        return MemoryVerdict.Waits;
    }

    private static long OtherBytesOf(in MemorySample sample) => Math.Max(sample.UsedBytes - sample.CacheBytes - sample.LifelineBytes, 0);

    /// <summary>Clients can read old roots, so they stay where the operator has switched the limit off.</summary>
    private static MemoryEffects Forget(in MemorySample sample) =>
        sample.Marks.Percent > 0 ? MemoryEffects.ForgetOldRoots : MemoryEffects.None;

    /// <summary>Caches give way by themselves, so only about their least room counts.</summary>
    private MemoryState StateOf(in MemorySample sample)
    {
        long neededBytes = _otherBytes + sample.LifelineBytes + Math.Min(sample.CacheBytes, sample.Marks.LimitBytes / 16);
        return sample.Marks.StateOf(Math.Min(neededBytes, sample.UsedBytes));
    }

    /// <summary>
    /// True if the last two collections agree, and no lifeline has gone since. One alone also counts the rows that it has only just
    /// found unreachable, and all that was allocated while it ran.
    /// </summary>
    private bool HasSettledAbove(long markBytes, in MemorySample sample) =>
        _last.HadNoOldRoots
        && _previousLiveBytes >= markBytes
        && _previousLiveBytes - LiveBytes <= sample.Marks.SmallBytes
        && _last.LifelineBytes - sample.LifelineBytes <= sample.Marks.SmallBytes;

    /// <summary>Lifelines leave a margin, so that no write is refused for them. It is wide while the heap is full nevertheless.</summary>
    private long RoomBelowFull(MemoryMarks marks) =>
        marks.FullBytes - _otherBytes - ((LiveBytes < marks.FullBytes ? 2 : 8) * marks.SmallBytes);

    /// <summary>On a full server each result must be fit to refuse a claim, or each would cause another collection.</summary>
    private MemoryEffects Collect(in MemorySample sample, long nowMs)
    {
        bool isFull = sample.Marks.Percent > 0 && State >= MemoryState.Full;
        return Begin(nowMs, evicts: false, keepsNoOldRoots: isFull);
    }

    private MemoryEffects Begin(long nowMs, bool evicts, bool keepsNoOldRoots)
    {
        if (IsCollecting)
            return MemoryEffects.None;
        IsCollecting = true;
        _begunAtMs = nowMs;
        _evicts = evicts;
        KeepsNoOldRoots = keepsNoOldRoots;
        return MemoryEffects.Collect
            | (evicts ? MemoryEffects.EvictCaches : MemoryEffects.None)
            | (keepsNoOldRoots ? MemoryEffects.ForgetOldRoots : MemoryEffects.None);
    }

    /// <summary>The result of a collection.</summary>
    private readonly record struct Measure(
        long Number, long LiveBytes, long CacheBytes, long LifelineBytes, bool HasEvicted, bool HadNoOldRoots);
}
