using Praetor.Core;
using Praetor.Core.Caching;
using Praetor.Core.Memory;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Admission;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Caches give way first, then stalled readers, then writes (config 5.13). The heap has 100 MiB, and 12 are caches.</summary>
public sealed class CachePressureTests : IManagedHeap
{
    private const int MiB = 1 << 20;

    private readonly ReadBudget _budget = new(12 * MiB);
    private readonly List<Cache> _caches = [.. Enumerable.Range(0, 12).Select(static _ => new Cache())];
    private readonly ManualTime _time = new();
    private readonly WriteAdmission _admission;
    private long _stateBytes;

    public CachePressureTests()
    {
        _admission = TestMemory.AdmissionOf(this, _time, new MemoryLedger(new HostShape(100 * MiB)) { Reads = _budget });
        KeepAll();
    }

    long IManagedHeap.LimitBytes => 100 * MiB;

    long IManagedHeap.UsedBytes => _stateBytes + _budget.KeptBytes;

    private int KeptMiB => _caches.Count(static cache => cache.KeptBytes > 0);

    Task<long> IManagedHeap.CollectAsync() => Task.FromResult(_stateBytes + _budget.KeptBytes);

    [Theory]
    [InlineData(2, 10)]
    [InlineData(20, 6)]
    public void Reads_under_way_displace_at_most_half_of_the_caches(int heldMiB, int keptMiB)
    {
        _budget.Hold(heldMiB * MiB);

        Assert.Equal(keptMiB, KeptMiB);
    }

    [Fact]
    public async Task Caches_go_before_a_reader_is_cut_off_or_a_write_refused()
    {
        bool isCut = false;
        using IDisposable stalled = _admission.Memory.Readers.Add(0, TimeSpan.FromMinutes(1), () => isCut = true);

        Assert.Null(await WriteAsync(stateMiB: 74));
        Assert.Equal((0, false), (KeptMiB, isCut));
    }

    [Fact]
    public async Task A_heap_that_its_state_fills_keeps_half_of_the_caches()
    {
        Assert.NotNull(await WriteAsync(stateMiB: 76));
        KeepAll();

        Assert.Equal(6, KeptMiB);
    }

    [Fact]
    public async Task Caches_grow_again_when_the_state_has_shrunk()
    {
        await WriteAsync(stateMiB: 76);
        await WriteAsync(stateMiB: 20);
        KeepAll();

        Assert.Equal(12, KeptMiB);
    }

    private void KeepAll() => _caches.ForEach(cache => _budget.Keep(cache, MiB - 100));

    private async Task<string?> WriteAsync(int stateMiB)
    {
        _stateBytes = stateMiB * MiB;
        using CommandBuffer command = new SetKey("new"u8, 0, null, "1"u8).Encode();
        return await _admission.RefusalAsync(command, StateRoot.Empty);
    }

    private sealed class Cache : ReadCache
    {
        protected override void Drop()
        {
        }
    }
}
