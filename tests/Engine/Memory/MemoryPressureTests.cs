using Praetor.Core.Memory;

namespace Praetor.Tests.Memory;

/// <summary>A heap of 1,000 MiB, which is full at 750.</summary>
public sealed class MemoryPressureTests
{
    private const long MiB = 1 << 20;

    private readonly MemoryPressure _pressure = new();
    private MemoryMarks _marks = new(1000 * MiB, Percent: 75);
    private long _nowMs;

    [Theory]
    [InlineData(650, MemoryState.Ample)]
    [InlineData(660, MemoryState.Shedding)]
    [InlineData(760, MemoryState.Full)]
    [InlineData(840, MemoryState.Exhausted)]
    public void The_state_follows_what_a_collection_leaves(long liveMiB, MemoryState state)
    {
        Assert.True(_pressure.Step(Sample(900), _nowMs).HasFlag(MemoryEffects.Collect));

        _pressure.Collected(Sample(liveMiB), _nowMs);

        Assert.Equal(state, _pressure.State);
    }

    [Fact]
    public void A_heap_that_stays_nearly_full_is_seldom_collected()
    {
        int collections = 0;
        for (; _nowMs < 60_000; _nowMs += 100)
        {
            if (!_pressure.Step(Sample(700), _nowMs).HasFlag(MemoryEffects.Collect))
                continue;
            collections++;
            _pressure.Collected(Sample(690), _nowMs);
        }

        Assert.Equal(6, collections);
    }

    [Theory]
    [InlineData(MemoryVerdict.Fits, 800, 700)]
    [InlineData(MemoryVerdict.Fits, 800, 780, 760, 740)]
    [InlineData(MemoryVerdict.Lacks, 800, 780, 779)]
    public void A_write_waits_while_collections_free_memory(MemoryVerdict expected, params int[] liveMiB) =>
        Assert.Equal(expected, VerdictAfter(liveMiB));

    [Fact]
    public void A_full_heap_refuses_further_writes_without_a_collection()
    {
        VerdictAfter(800, 800);

        Assert.Equal(MemoryVerdict.Lacks, VerdictAfter());
    }

    [Fact]
    public void The_write_after_a_delete_waits_for_new_collections()
    {
        VerdictAfter(800, 800);

        _pressure.Outdate();

        Assert.Equal(MemoryVerdict.Fits, VerdictAfter(800, 700));
    }

    [Fact]
    public void Lifelines_go_only_after_readers_and_a_second_collection()
    {
        _marks = _marks with { Percent = 0 };
        MemorySample crowded = Sample(810) with { LifelineBytes = 500 * MiB };

        Assert.True(_pressure.Collected(crowded, _nowMs).HasFlag(MemoryEffects.CutOffReaders));
        Assert.Equal(500 * MiB, _pressure.LifelineRoomOf(_marks));

        _pressure.Collected(crowded, _nowMs);
        Assert.InRange(_pressure.LifelineRoomOf(_marks), 400 * MiB, 490 * MiB);
    }

    [Theory]
    [InlineData(75, 0, true)]
    [InlineData(75, 11_000, false)]
    [InlineData(0, 0, false)]
    public void Readers_are_cut_off_early_only_for_writes_and_by_a_recent_result(int percent, int ageMs, bool isCut)
    {
        _marks = _marks with { Percent = percent };
        _pressure.Collected(Sample(720), _nowMs);

        Assert.Equal(isCut, _pressure.Step(Sample(720), ageMs).HasFlag(MemoryEffects.CutOffReaders));
    }

    [Theory]
    [InlineData(LookCause.Routine, false)]
    [InlineData(LookCause.Replay, true)]
    public void Only_a_replay_collects_for_growth_without_a_pause(LookCause cause, bool collects)
    {
        _pressure.Collected(Sample(700), _nowMs);

        Assert.Equal(collects, _pressure.Step(Sample(790), nowMs: 1, cause).HasFlag(MemoryEffects.Collect));
    }

    [Fact]
    public void Without_a_limit_old_roots_stay()
    {
        _marks = _marks with { Percent = 0 };

        Assert.False(_pressure.Step(Sample(950), _nowMs, LookCause.Deletes).HasFlag(MemoryEffects.ForgetOldRoots));
    }

    [Fact]
    public void An_exact_claim_does_not_fit_by_a_collection_that_began_before_it()
    {
        MemoryClaim claim = MemoryClaim.Ordinary with { IsExact = true };
        Assert.True(_pressure.Step(Sample(700), _nowMs).HasFlag(MemoryEffects.Collect));
        ClaimArrival arrival = _pressure.Arrival;

        _pressure.Collected(Sample(700), _nowMs);

        Assert.Equal(MemoryVerdict.Waits, _pressure.Judge(claim, arrival, Sample(800), _nowMs, out _));
        _pressure.Collected(Sample(700), _nowMs);
        Assert.Equal(MemoryVerdict.Fits, _pressure.Judge(claim, arrival, Sample(800), _nowMs, out _));
    }

    private MemorySample Sample(long usedMiB) => new(_marks, usedMiB * MiB, CacheBytes: 0, LifelineBytes: 0);

    /// <summary>The write must wait for exactly these collections.</summary>
    private MemoryVerdict VerdictAfter(params int[] liveMiB)
    {
        ClaimArrival arrival = _pressure.Arrival;
        foreach (int live in liveMiB)
        {
            Assert.Equal(MemoryVerdict.Waits, _pressure.Judge(MemoryClaim.Ordinary, arrival, Sample(900), _nowMs, out _));
            _pressure.Collected(Sample(live), _nowMs);
        }

        return _pressure.Judge(MemoryClaim.Ordinary, arrival, Sample(900), _nowMs, out _);
    }
}
