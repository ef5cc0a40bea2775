using Praetor.Runtime.Outbound;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Outbound;

public sealed class TargetWaitsTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly TargetWaits _waits;

    public TargetWaitsTests() => _waits = new TargetWaits(_time);

    [Theory]
    [InlineData(1023, 500, false)]
    [InlineData(1024, 499, false)]
    [InlineData(1024, 500, true)]
    public void A_target_is_clogged_when_it_is_both_full_and_silent(int calls, int silentMs, bool isClogged)
    {
        Begin(calls);
        _time.Advance(TimeSpan.FromMilliseconds(silentMs));

        Assert.Equal(isClogged, _waits.IsClogged);
    }

    [Fact]
    public void A_full_target_that_still_answers_is_not_clogged()
    {
        long mark = Begin(1025);
        _time.Advance(s_second);

        _waits.End(mark, WaitEnd.Answered);

        Assert.False(_waits.IsClogged);
    }

    [Fact]
    public void Few_calls_clog_a_dead_target()
    {
        Fail(3);
        Begin(64);
        _time.Advance(s_second);

        Assert.True(_waits.IsClogged);
    }

    [Fact]
    public void After_a_pause_a_burst_reaches_a_target_that_was_dead()
    {
        Fail(3);
        _time.Advance(s_second);

        Begin(64);

        Assert.False(_waits.IsClogged);
    }

    [Fact]
    public void A_target_that_answers_some_calls_and_drops_others_is_not_dead()
    {
        long mark = Begin(4);
        _waits.End(mark, WaitEnd.Answered);

        for (int i = 0; i < 3; i++)
            _waits.End(mark, WaitEnd.Failed);

        Assert.False(_waits.IsDead);
    }

    [Fact]
    public void A_target_is_dead_from_the_third_failure_to_the_next_answer()
    {
        Fail(2);
        Assert.False(_waits.IsDead);
        Fail(1);
        Assert.True(_waits.IsDead);

        _waits.End(Begin(1), WaitEnd.Answered);

        Assert.False(_waits.IsDead);
    }

    [Fact]
    public void A_target_that_nobody_calls_is_dead_for_a_minute()
    {
        Fail(3);

        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.False(_waits.IsDead);
    }

    private long Begin(int calls) => Enumerable.Range(0, calls).Select(_ => _waits.Begin()).Max();

    private void Fail(int calls)
    {
        for (int i = 0; i < calls; i++)
            _waits.End(_waits.Begin(), WaitEnd.Failed);
    }
}
