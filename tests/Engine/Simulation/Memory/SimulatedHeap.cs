using Praetor.Core;
using Praetor.Core.Caching;
using Praetor.Core.Memory;

namespace Praetor.Tests.Simulation.Memory;

/// <summary>
/// A server's heap with the real pressure core and ledger. Its collector is late: a collection takes long, and counts what was allocated
/// meanwhile. Its holders keep more than they report.
/// </summary>
internal sealed class SimulatedHeap
{
    private const int MiB = 1 << 20;
    private const int Percent = 75;

    /// <summary>The collector runs by itself after so many new bytes.</summary>
    private const int YoungBytes = 4 * MiB;

    private readonly Random _random;
    private readonly MemorySabotage _sabotage;
    private readonly MemoryLedger _ledger;
    private readonly MemoryAccount _cache;
    private readonly MemoryAccount _lifeline;
    private readonly Rendered[] _reads = [.. Enumerable.Range(0, 32).Select(static _ => new Rendered())];
    private readonly double _drift;
    private readonly int _mostCollectionMs;
    private long _oldRootBytes;
    private long _garbageBytes;
    private long _youngBytes;
    private long _garbageAtBegin;
    private long _collectedAtMs = long.MaxValue;
    private long _forgetsAtMs = long.MaxValue;
    private long _nowMs;

    public SimulatedHeap(long limitBytes, Random random, MemorySabotage sabotage)
    {
        _random = random;
        _sabotage = sabotage;
        _drift = 1 + (random.NextDouble() / 2);
        _mostCollectionMs = random.Next(40, 400);
        _ledger = new MemoryLedger(new HostShape(limitBytes));
        _cache = AccountOf(AccountKind.Chains, 128 * MiB);
        _lifeline = AccountOf(AccountKind.Relays, 64 * MiB);
        Marks = new MemoryMarks(limitBytes, Percent);
    }

    public MemoryMarks Marks { get; }

    public MemoryPressure Pressure { get; } = new();

    public long StateBytes { get; set; }

    public bool IsDead { get; set; }

    public long UsedBytes => LiveBytes + _garbageBytes;

    /// <summary>What is left when all has gone that can go.</summary>
    public long NeededBytes => StateBytes + RealBytesOf(new HostShape(Marks.LimitBytes).LeastAccountBytes);

    private long LiveBytes => StateBytes + _oldRootBytes + RealBytesOf(_cache.Bytes + _lifeline.Bytes) + _ledger.Reads.KeptBytes;

    /// <summary>Lets time pass, in which readers fill the holders.</summary>
    public void Advance(long nowMs, int mostKeptBytes)
    {
        _nowMs = nowMs;
        if (nowMs >= _forgetsAtMs || (Pressure.KeepsNoOldRoots && _sabotage != MemorySabotage.OldRootsStay))
        {
            _garbageBytes += _oldRootBytes;
            _oldRootBytes = 0;
            _forgetsAtMs = long.MaxValue;
        }

        if (nowMs >= _collectedAtMs)
        {
            _collectedAtMs = long.MaxValue;
            // Most of what became garbage while it ran still counts.
            _garbageBytes = Math.Min(Math.Max(_garbageBytes - _garbageAtBegin, 0), Marks.SmallBytes);
            CarryOut(Pressure.Collected(Sample(), nowMs));
        }

        MemoryAccount account = _random.Next(2) == 0 ? _cache : _lifeline;
        int bytes = _random.Next(mostKeptBytes);
        if (account.Bytes + bytes <= account.RoomBytes)
            account.Add(bytes);
        if (_random.Next(4) == 0)
            _ledger.Reads.Keep(_reads[_random.Next(_reads.Length)], _ledger.Reads.MaxBytes / _reads.Length);
        Allocate(bytes);
    }

    /// <summary>Applies an entry. Old roots keep what it replaces or deletes.</summary>
    public void Apply(long growthBytes, long workBytes)
    {
        StateBytes += growthBytes;
        _oldRootBytes = Math.Min(_oldRootBytes + Math.Max(growthBytes, 0), Marks.LimitBytes / 16) + Math.Max(-growthBytes, 0);
        IsDead |= LiveBytes + workBytes > Marks.LimitBytes;
        _garbageBytes += workBytes;
        Allocate(Math.Max(growthBytes, 0) + workBytes);
        if (growthBytes >= 0)
            return;
        if (_sabotage != MemorySabotage.DeletesUnnoticed)
            Pressure.Outdate();
        CarryOut(Pressure.Step(Sample(), _nowMs, LookCause.Deletes));
    }

    public MemoryVerdict Judge(MemoryClaim claim, ClaimArrival arrival)
    {
        MemoryVerdict verdict = Pressure.Judge(claim, arrival, Sample(), _nowMs, out MemoryEffects effects);
        CarryOut(effects);
        return verdict;
    }

    public override string ToString() =>
        $"state {StateBytes}, old roots {_oldRootBytes}, cache {_cache.Bytes}, lifeline {_lifeline.Bytes}, "
        + $"drift {_drift:F2}, measured {Pressure.LiveBytes}, full at {Marks.FullBytes}{(IsDead ? ", dead" : "")}";

    private MemoryAccount AccountOf(AccountKind kind, long ceilingBytes)
    {
        MemoryAccount? account = null;
        return account = new MemoryAccount(_ledger, kind, Trim) { CeilingBytes = ceilingBytes };

        void Trim(long roomBytes)
        {
            _garbageBytes += RealBytesOf(account!.Bytes - roomBytes);
            account.Bytes = roomBytes;
        }
    }

    private long RealBytesOf(long estimatedBytes) => (long)(estimatedBytes * _drift);

    private MemorySample Sample() =>
        new(Marks, UsedBytes, _sabotage == MemorySabotage.CachesStay ? 0 : _ledger.CacheBytes, _ledger.LifelineBytes);

    /// <summary>The collector frees old garbage by itself only at the limit.</summary>
    private void Allocate(long bytes)
    {
        _garbageBytes += bytes / 4;
        IsDead |= LiveBytes > Marks.LimitBytes;
        if (UsedBytes > Marks.LimitBytes)
            _garbageBytes = _garbageAtBegin = 0;
        if ((_youngBytes += bytes) < YoungBytes)
            return;
        _youngBytes = 0;
        if (_sabotage != MemorySabotage.OnlyWritesLook)
            CarryOut(Pressure.Step(Sample(), _nowMs));
    }

    private void CarryOut(MemoryEffects effects)
    {
        if (_sabotage != MemorySabotage.FixedBounds)
            _ledger.Limit(Pressure.CacheRoomOf(Marks), Pressure.LifelineRoomOf(Marks));
        if (effects.HasFlag(MemoryEffects.Trim))
            _ledger.Trim();
        if (effects.HasFlag(MemoryEffects.EvictCaches) && _sabotage != MemorySabotage.CachesStay)
            _ledger.EvictCaches();
        if (effects.HasFlag(MemoryEffects.ForgetOldRoots) && _sabotage != MemorySabotage.OldRootsStay)
            _forgetsAtMs = Math.Min(_forgetsAtMs, _nowMs + _random.Next(20));
        if (!effects.HasFlag(MemoryEffects.Collect))
            return;
        _garbageAtBegin = _garbageBytes;
        _collectedAtMs = _nowMs + _random.Next(_mostCollectionMs / 2, _mostCollectionMs);
    }

    private sealed class Rendered : ReadCache
    {
        protected override void Drop()
        {
        }
    }
}
