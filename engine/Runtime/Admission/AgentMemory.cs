using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Admission;

/// <summary>
/// The owner of an agent's memory: it runs <see cref="MemoryPressure"/>, and carries out its effects. It has no timer. Writes and the
/// runs of the collector make it look. Thread-safe.
/// </summary>
/// <param name="heap">The memory.</param>
/// <param name="ledger">What is kept beside the state.</param>
/// <param name="percent">Returns limits.state.memory_percent, or 0 on a client agent.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Takes a line when readers are cut off.</param>
public sealed class AgentMemory(IManagedHeap heap, MemoryLedger ledger, Func<int> percent, TimeProvider time, ILogger log) : IProcessMemory
{
    /// <summary>Less work makes no array above 2 MiB, which is the smallest large object in the executable.</summary>
    private const int LargeWorkBytes = 4 << 20;

    /// <summary>What some hundred connections with small requests take. They need no claim.</summary>
    private const int SmallRequestsBytes = 10 << 20;

    private readonly Lock _releasing = new();
    private readonly Lock _gate = new();
    private readonly MemoryPressure _pressure = new();
    private volatile Task _collection = Task.CompletedTask;

    /// <summary>Since the last release at the limit.</summary>
    private long _leastCommittedBytes;

    private long _nextRoomMs;

    /// <summary>What is kept beside the state.</summary>
    public MemoryLedger Ledger => ledger;

    /// <summary>The reads that wait for their clients.</summary>
    public StalledReaders Readers { get; } = new(time, log);

    /// <summary>The budget of requests with a body.</summary>
    public RequestBudget Bodies =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Host.RequestBytes, FreeBytes, time) { MakeRoom = MakeRoom });

    /// <summary>The budget of requests with a long head. Their claims only grow, up to half of the free heap.</summary>
    public RequestBudget Heads => field ?? LazyInitializer.EnsureInitialized(
        ref field, () => new(Host.LongHeadBytes, () => FreeBytes() / 2, time) { MakeRoom = bytes => MakeRoom(2 * bytes) });

    /// <summary>The state at the last look.</summary>
    public MemoryState State => _pressure.State;

    /// <summary>The present marks.</summary>
    public MemoryMarks Marks => new(heap.LimitBytes, percent(), LockBytes);

    /// <inheritdoc cref="IManagedHeap.UsedBytes"/>
    public long UsedBytes => heap.UsedBytes;

    /// <summary>What the last collection has left.</summary>
    public long LiveBytes => _pressure.LiveBytes;

    /// <inheritdoc cref="MemoryPressure.KeepsNoOldRoots"/>
    internal bool KeepsNoOldRoots => _pressure.KeepsNoOldRoots;

    /// <summary>The running or last collection.</summary>
    internal Task Collection => _collection;

    /// <summary>See <see cref="MemoryMarks.LockBytes"/>.</summary>
    internal long LockBytes { get; set; }

    /// <summary>Carries out <see cref="MemoryEffects.ForgetOldRoots"/>. It must not wait for that. Null on a client agent.</summary>
    internal Action? ForgetOldRoots { get; set; }

    private HostShape Host => new(heap.LimitBytes);

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>
    /// True from the mark of shedding on, garbage included. A holder that cannot wait for a collection then stops growing.
    /// </summary>
    public bool IsShort() => heap.UsedBytes >= Marks.SheddingBytes;

    /// <summary>True while the heap, garbage included, leaves the collector and other requests their share.</summary>
    public bool IsBelowLimit() => heap.UsedBytes < Marks.Before(workBytes: 0);

    /// <inheritdoc/>
    public void ReleaseFreed() => heap.Tend(Upkeep.Compaction);

    /// <summary>
    /// Lets work that has room also get its large arrays. The collector keeps freed memory for small objects, and refuses a large one if
    /// that memory has taken it to the limit.
    /// </summary>
    public void PrepareFor(long workBytes)
    {
        if (workBytes < LargeWorkBytes)
            return;
        lock (_releasing)
        {
            if (heap.CommittedBytes + workBytes > heap.LimitBytes)
                ReleaseFreed();
        }
    }

    /// <summary>
    /// Follows a collection. If that has left the heap at its limit with much freed memory, this releases it: any pinned buffer would fail.
    /// </summary>
    internal void LeaveLimit()
    {
        lock (_releasing)
        {
            long committedBytes = heap.CommittedBytes;
            _leastCommittedBytes = Math.Min(_leastCommittedBytes, committedBytes);
            // A release is a collection, too. One that has freed nothing must not cause the next.
            bool hasGrown = committedBytes > _leastCommittedBytes + LargeWorkBytes;
            if (!hasGrown || committedBytes + LargeWorkBytes < heap.LimitBytes || committedBytes - heap.UsedBytes < heap.LimitBytes / 8)
                return;
            ReleaseFreed();
            _leastCommittedBytes = heap.CommittedBytes;
        }
    }

    /// <summary>True if the agent may keep a further local service or check. It may wait for a collection.</summary>
    public ValueTask<bool> HasRoomAsync() => FitsAsync(MemoryClaim.Ordinary);

    /// <summary>The heap that work may take. Above the mark of shedding, collections tell how much of it is garbage.</summary>
    private long FreeBytes()
    {
        MemoryMarks marks = Marks;
        return marks.Before(SmallRequestsBytes) - Math.Min(heap.UsedBytes, Math.Max(LiveBytes, marks.SheddingBytes));
    }

    /// <summary>Stops all threads, so it pauses after an attempt that has not helped.</summary>
    private void MakeRoom(long bytes)
    {
        const int PauseFactor = 20, LeastPauseMs = 1000;
        lock (_releasing)
        {
            long begunMs = NowMs;
            if (begunMs < _nextRoomMs || bytes <= FreeBytes() || bytes > Marks.Before(SmallRequestsBytes) - LiveBytes)
                return;
            ReleaseFreed();
            if (bytes > FreeBytes())
                _nextRoomMs = NowMs + Math.Max(PauseFactor * (NowMs - begunMs), LeastPauseMs);
        }
    }

    /// <summary>Adds the gauges.</summary>
    public void Measure(Meter meter)
    {
        // Gauge: How full the heap is without its garbage: 0 is ample, 1 shedding, 2 full and 3 exhausted.
        meter.CreateObservableGauge("memory.state", () => (long)State);
        // Gauge [account]: An estimate of the bytes that an account keeps beside the state.
        meter.CreateObservableGauge("memory.account_bytes", () => ledger.Balances().Select(static account =>
            new Measurement<long>(account.Bytes, KeyValuePair.Create<string, object?>("account", AccountKinds.NameOf(account.Kind)))));
        // Gauge: Bytes that requests with a body have claimed.
        meter.CreateObservableGauge("requests.held_bytes", () => Bodies.HeldBytes);
        // Gauge: Requests that wait for memory before their body is read.
        meter.CreateObservableGauge("requests.waiting", () => (long)Bodies.Waiting);
        // Gauge: Bytes of the caches for reads.
        meter.CreateObservableGauge("reads.cached_bytes", () => ledger.Reads.KeptBytes);
        // Gauge: Bytes of reads under way, and of answers that clients have not read yet.
        meter.CreateObservableGauge("reads.held_bytes", () => ledger.Reads.HeldBytes);
        // Gauge: The budget that cached and held bytes share.
        meter.CreateObservableGauge("reads.budget_bytes", () => ledger.Reads.MaxBytes);
    }

    /// <summary>Looks at the heap, and returns what it holds with its garbage. It never waits.</summary>
    public long Look(LookCause cause = LookCause.Routine)
    {
        long usedBytes = heap.UsedBytes;
        Step(usedBytes, cause);
        return usedBytes;
    }

    /// <summary>Runs a collection that shortens pauses or releases pages, if the core has no objection.</summary>
    public void Offer(Upkeep upkeep)
    {
        if (_pressure.Allows(upkeep))
            heap.Tend(upkeep);
    }

    /// <inheritdoc cref="MemoryPressure.NoteGarbage"/>
    internal void NoteGarbage(bool isNew)
    {
        MemoryEffects effects;
        lock (_gate)
            effects = Begin(_pressure.NoteGarbage(isNew, NowMs));
        CarryOut(effects);
    }

    /// <inheritdoc cref="MemoryPressure.Outdate"/>
    internal void Outdate()
    {
        lock (_gate)
            _pressure.Outdate();
    }

    /// <summary>Looks at the heap. Returns the collection that the caller must wait for, or null.</summary>
    internal Task? PauseFor(LookCause cause) => Step(heap.UsedBytes, cause).HasFlag(MemoryEffects.Pause) ? Collection : null;

    /// <summary>True if a claim fits. One that would fit after a collection waits for it.</summary>
    internal async ValueTask<bool> FitsAsync(MemoryClaim claim)
    {
        ClaimArrival? arrival = null;
        while (true)
        {
            MemorySample sample = SampleOf(heap.UsedBytes);
            MemoryVerdict verdict;
            MemoryEffects effects;
            Task collection;
            lock (_gate)
            {
                verdict = _pressure.Judge(claim, arrival ??= _pressure.Arrival, sample, NowMs, out effects);
                Begin(effects);
                collection = Collection;
            }

            CarryOut(effects);
            if (verdict != MemoryVerdict.Waits)
                return verdict == MemoryVerdict.Fits || GivesWay(claim);
            await collection.ConfigureAwait(false);
        }
    }

    /// <summary>Cuts off readers for a claim that lacks room. True if growth may use the reserve until their memory is back.</summary>
    private bool GivesWay(MemoryClaim claim)
    {
        if (!claim.IsExact)
        {
            bool hasReserve = LiveBytes < Marks.ExhaustedBytes;
            return Readers.CutOff(all: !hasReserve) && hasReserve;
        }

        // The next attempt may fit, unless even an empty heap is too small.
        if (claim.WorkBytes > 0 && Marks.Of(claim) > 0)
            Readers.CutOff(all: false);
        return false;
    }

    private MemorySample SampleOf(long usedBytes) => new(Marks, usedBytes, ledger.CacheBytes, ledger.LifelineBytes);

    private MemoryEffects Step(long usedBytes, LookCause cause)
    {
        MemorySample sample = SampleOf(usedBytes);
        MemoryEffects effects;
        lock (_gate)
            effects = Begin(_pressure.Step(sample, NowMs, cause));
        LimitLedger(sample.Marks);
        CarryOut(effects);
        return effects;
    }

    /// <summary>Begins the collection of some effects. Requires the lock: whoever finds one running must find its task, too.</summary>
    private MemoryEffects Begin(MemoryEffects effects)
    {
        if (!effects.HasFlag(MemoryEffects.Collect))
            return effects;
        try
        {
            _collection = StartCollection(evicts: effects.HasFlag(MemoryEffects.EvictCaches));
        }
        catch (OutOfMemoryException)
        {
            _pressure.Abandon();
            throw;
        }

        return effects;
    }

    /// <summary>It runs on the pool, where no lock of a holder is held. A failure is reported, and reaches none who wait.</summary>
    private Task StartCollection(bool evicts) => Task.Run(async () =>
    {
        Task collecting = CollectAsync(evicts);
        Duties.OfProcess.Track("collection", collecting);
        await collecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    });

    private async Task CollectAsync(bool evicts)
    {
        long? liveBytes = null;
        try
        {
            if (evicts)
                ledger.EvictCaches();
            liveBytes = await heap.CollectAsync().ConfigureAwait(false);
        }
        finally
        {
            MemorySample sample = SampleOf(liveBytes ?? heap.UsedBytes);
            MemoryEffects effects;
            lock (_gate)
                effects = _pressure.Collected(sample, NowMs);
            LimitLedger(sample.Marks);
            CarryOut(effects);
        }
    }

    private void LimitLedger(MemoryMarks marks) => ledger.Limit(_pressure.CacheRoomOf(marks), _pressure.LifelineRoomOf(marks));

    private void CarryOut(MemoryEffects effects)
    {
        if (effects.HasFlag(MemoryEffects.Trim))
            ledger.Trim();
        if (effects.HasFlag(MemoryEffects.ForgetOldRoots))
            ForgetOldRoots?.Invoke();
        if (effects.HasFlag(MemoryEffects.CutOffReaders))
            Readers.GiveWay(all: State == MemoryState.Exhausted);
    }
}
