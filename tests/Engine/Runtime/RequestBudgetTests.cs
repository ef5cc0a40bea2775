using Praetor.Runtime.Admission;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Who gets the memory for requests under way, who waits, and who is refused.</summary>
public sealed class RequestBudgetTests
{
    private const int Budget = 90_000;

    private readonly ManualTime _time = new();
    private readonly RequestBudget _budget;
    private long _roomBytes = 1_000_000;

    public RequestBudgetTests() => _budget = new RequestBudget(Budget, () => _roomBytes, _time);

    [Fact]
    public async Task A_lone_request_runs_although_it_exceeds_the_budget()
    {
        using RequestBudget.Claim lone = await Wait(10 * Budget);

        Assert.Equal(10 * Budget, _budget.HeldBytes);
    }

    [Fact]
    public async Task Waiters_hold_nothing_and_get_the_room_in_their_order()
    {
        RequestBudget.Claim first = await Wait(50_000);
        Task<RequestBudget.Claim> second = Wait(50_000);
        Task<RequestBudget.Claim> third = Wait(50_000);
        Assert.Equal(50_000, _budget.HeldBytes);

        first.Dispose();

        await second;
        Assert.False(third.IsCompleted);
    }

    [Fact]
    public void It_is_contended_for_a_second_after_a_refusal()
    {
        using RequestBudget.Claim all = _budget.Take(Budget);
        Assert.False(_budget.IsContended);

        Assert.Throws<RequestsFullException>(() => _budget.Take(1));
        Assert.True(_budget.IsContended);

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(_budget.IsContended);
    }

    [Fact]
    public void A_request_that_cannot_wait_is_refused_at_once()
    {
        using RequestBudget.Claim other = _budget.Take(Budget);

        Assert.Throws<RequestsFullException>(() => _budget.Take(1));
    }

    [Fact]
    public void The_update_of_a_check_needs_no_room()
    {
        using RequestBudget.Claim all = _budget.Take(Budget);

        Assert.Null(_budget.TakeFor(commandBytes: 8000, RequestBudget.CopiesOfDocument));
    }

    [Fact]
    public async Task A_claim_that_shrinks_lets_a_waiter_in()
    {
        using RequestBudget.Claim first = await Wait(50_000);
        Task<RequestBudget.Claim> second = Wait(50_000);

        first.ShrinkTo(5000);

        Assert.Equal(50_000, (await second).Bytes);
    }

    [Fact]
    public async Task Nobody_passes_an_old_waiter()
    {
        using RequestBudget.Claim first = await Wait(30_000);
        _ = Wait(50_000);
        (await Wait(1000)).Dispose();

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.False(Wait(1000).IsCompleted);
        Assert.Throws<RequestsFullException>(() => _budget.Take(1000));
    }

    [Fact]
    public async Task Waiters_are_refused_when_their_unread_bytes_exceed_the_budget()
    {
        using RequestBudget.Claim first = await Wait(Budget);
        _ = Wait(1000, unreadBytes: Budget);

        Assert.Throws<RequestsFullException>(() => { _ = Wait(1000, unreadBytes: 1); });
    }

    [Fact]
    public async Task A_waiter_gives_up_after_a_minute()
    {
        using RequestBudget.Claim first = await Wait(Budget);
        Task waiter = Wait(1000);

        await PassAsync(until: () => waiter.IsCompleted);

        await Assert.ThrowsAsync<RequestsFullException>(() => waiter);
        Assert.Equal(0, _budget.Waiting);
    }

    [Fact]
    public void Requests_grow_beyond_the_budget_until_they_hold_the_free_heap()
    {
        using RequestBudget.Claim first = _budget.Take(1000), second = _budget.Take(1000);

        first.GrowTo(_roomBytes / 2);
        second.GrowTo(_roomBytes / 2);

        Assert.Throws<RequestsFullException>(() => second.GrowTo(second.Bytes + 1));
    }

    [Fact]
    public void Garbage_makes_no_request_too_large()
    {
        var budget = new RequestBudget(Budget, () => _roomBytes, _time) { MakeRoom = bytes => _roomBytes = bytes };

        using RequestBudget.Claim lone = budget.Take(2_000_000);

        Assert.Equal(2_000_000, lone.Bytes);
    }

    [Fact]
    public void No_request_grows_beyond_the_free_heap()
    {
        using RequestBudget.Claim lone = _budget.Take(1000);

        Assert.Throws<RequestTooLargeException>(() => lone.GrowTo(_roomBytes + 1));
    }

    [Fact]
    public void A_full_heap_lowers_the_budget()
    {
        _roomBytes = Budget;
        using RequestBudget.Claim other = _budget.Take(Budget / 2);

        Assert.Throws<RequestsFullException>(() => _budget.Take(1));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(100, true)]
    [InlineData(1000, false)]
    public void A_transfer_ends_if_it_stalls_while_others_need_room(int bytesPerSecond, bool ends)
    {
        long moved = 0;
        bool hasEnded = false;
        using RequestBudget.Claim slow = _budget.Take(Budget);
        using IDisposable watch = slow.Watch(() => moved, () => hasEnded = true);

        for (int second = 1; second <= 30 && !hasEnded; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            moved += bytesPerSecond;
            Assert.Throws<RequestsFullException>(() => _budget.Take(1));
            Assert.False(hasEnded && second < 10);
        }

        Assert.Equal(ends, hasEnded);
    }

    [Fact]
    public void A_stalled_transfer_goes_on_while_nobody_needs_its_room()
    {
        bool hasEnded = false;
        using RequestBudget.Claim slow = _budget.Take(1000);
        using IDisposable watch = slow.Watch(static () => 0, () => hasEnded = true);

        _time.Advance(TimeSpan.FromHours(1));
        _budget.Take(1000).Dispose();

        Assert.False(hasEnded);
    }

    private Task<RequestBudget.Claim> Wait(long bytes, long unreadBytes = 0) => _budget.TakeAsync(bytes, () => unreadBytes).AsTask();

    private async Task PassAsync(Func<bool> until)
    {
        while (!until())
        {
            _time.Advance(TimeSpan.FromSeconds(5));
            await Task.Yield();
        }
    }
}
