using Praetor.Api.Hosting;
using Praetor.Core.Background;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

public sealed class IdleCompactionTests
{
    private readonly ManualTime _time = new();
    private int _collections;
    private int _compactions;
    private int _sweeps;
    private int _releases;
    private TimeSpan _worked;
    private TimeSpan _workPerLook;
    private long _heapBytes = 1 << 20;
    private long _liveBytes = 1 << 20;
    private long _gapBytes;

    [Fact]
    public void After_a_burst_the_heap_is_compacted_once()
    {
        using ITimer timer = Start();
        Burst();
        LookAgain(1);
        Assert.Equal(0, _compactions);
        LookAgain(1);
        Assert.Equal(1, _compactions);
        LookAgain(100);
        Assert.Equal(1, _compactions);
    }

    [Fact]
    public void Each_burst_is_followed_by_one_compaction()
    {
        using ITimer timer = Start();
        for (int burst = 1; burst <= 3; burst++)
        {
            Burst();
            LookAgain(5);
            Assert.Equal(burst, _compactions);
        }
    }

    [Fact]
    public void A_busy_process_is_not_compacted()
    {
        using ITimer timer = Start();
        for (int i = 0; i < 100; i++)
            Burst();
        Assert.Equal(0, _compactions);
    }

    [Fact]
    public void A_large_heap_is_not_compacted()
    {
        using ITimer timer = Start();
        _heapBytes = _liveBytes = IdleCompaction.MaxHeapBytes + 1;
        Burst();
        LookAgain(100);
        Assert.Equal((0, 1), (_compactions, _sweeps));
    }

    [Fact]
    public void A_heap_full_of_garbage_is_collected_and_then_compacted()
    {
        using ITimer timer = Start();
        _heapBytes = _liveBytes = IdleCompaction.MaxHeapBytes + 1;
        Burst();
        _liveBytes = 1 << 20;
        LookAgain(100);
        Assert.Equal((1, 1), (_compactions, _sweeps));
    }

    [Fact]
    public void The_first_check_after_the_start_compacts_and_releases_pages_once()
    {
        _collections = 3;
        using ITimer timer = Start();
        LookAgain(1);
        Assert.Equal((1, 1), (_compactions, _releases));
        LookAgain(100);
        Assert.Equal((1, 1), (_compactions, _releases));
    }

    [Theory]
    [InlineData(100_000, IdleCompaction.MinGrowthBytes)]
    [InlineData(10_000_000, 5_000_000)]
    public void At_rest_a_heap_is_compacted_when_garbage_has_added_half_of_it(long live, long allowed)
    {
        _heapBytes = _liveBytes = live;
        using ITimer timer = Start();
        LookAgain(1);
        _heapBytes += allowed;
        LookAgain(10);
        Assert.Equal(1, _compactions);
        _heapBytes++;
        LookAgain(10);
        Assert.Equal((2, 2), (_compactions, _releases));
    }

    [Fact]
    public void A_process_that_works_without_collections_keeps_its_pages_and_its_garbage_until_it_rests()
    {
        using ITimer timer = Start();
        _workPerLook = IdleCompaction.MaxRestingTime;
        LookAgain(1);
        _heapBytes *= 10;
        LookAgain(100);
        Assert.Equal((1, 0), (_compactions, _releases));
        _workPerLook = TimeSpan.Zero;
        LookAgain(1);
        Assert.Equal((2, 1), (_compactions, _releases));
    }

    [Theory]
    [InlineData(IdleCompaction.MinGrowthBytes, 1)]
    [InlineData(IdleCompaction.MinGrowthBytes + 1, 2)]
    public void A_compaction_that_leaves_a_large_gap_is_repeated_once(long gapBytes, int compactions)
    {
        _gapBytes = gapBytes;
        using ITimer timer = Start();
        LookAgain(100);
        Assert.Equal(compactions, _compactions);
    }

    private ITimer Start() =>
        new IdleCompaction(() => _collections, () => _heapBytes, () => _gapBytes, Sweep, Compact, () => _worked, Release)
            .Start(new Duties(_time));

    private void Release() => _releases++;

    private void Sweep()
    {
        _collections++;
        _sweeps++;
        _heapBytes = _liveBytes;
    }

    private void Compact()
    {
        _collections++;
        _compactions++;
        _heapBytes = _liveBytes;
    }

    /// <summary>Collections between two looks.</summary>
    private void Burst()
    {
        _collections += 10;
        LookAgain(1);
    }

    private void LookAgain(int times)
    {
        for (int i = 0; i < times; i++)
        {
            _worked += _workPerLook;
            _time.Advance(IdleCompaction.LookEvery);
        }
    }
}
