using Praetor.Core.Fairness;

namespace Praetor.Tests.Fairness;

/// <summary>The pace of a slowed client, in virtual time (http-core 1.8).</summary>
public sealed class PacedQueueTests
{
    [Theory]
    [InlineData(Lane.Ordinary, 15, 15)]
    [InlineData(Lane.Ordinary, 15, 20_000)]
    [InlineData(Lane.Blocking, 500, 500)]
    [InlineData(Lane.Urgent, 30, 30)]
    [InlineData(Lane.Lease, 70, 30)]
    public void A_flood_gets_its_share_in_every_lane_whatever_its_requests_cost(Lane lane, long usualUs, long tenthUs)
    {
        var queue = new PacedQueue<string>(lane) { Share = 0.05 };
        long spentUs = 0, count = 0;
        for (long nowUs = 0; nowUs < 60_000_000; nowUs += 4000)
        {
            while (queue.Count < 128)
                queue.TryEnqueue("request", 0);
            while (queue.TryDequeue(nowUs, out _, out long paidUs))
            {
                long costUs = ++count % 10 == 0 ? tenthUs : usualUs;
                queue.Settle(nowUs, paidUs, costUs);
                spentUs += costUs;
            }
        }

        Assert.InRange(spentUs, 2_900_000, 3_100_000);
    }

    [Fact]
    public void A_pause_saves_no_burst()
    {
        var queue = new PacedQueue<string>(Lane.Ordinary) { Share = 0.05 };
        Fill(queue);
        Assert.True(queue.TryDequeue(0, out _, out _));
        Assert.Equal(17, Enumerable.Range(0, 1000).Count(attempt => queue.TryDequeue(3_600_000_000, out _, out _)));
    }

    [Theory]
    [InlineData(Lane.Ordinary, 4096)]
    [InlineData(Lane.Blocking, 65_536)]
    public void After_a_very_expensive_request_the_next_waits_five_seconds_and_is_not_refused(Lane lane, int room)
    {
        var queue = new PacedQueue<string>(lane) { Share = 0.05 };
        queue.Settle(0, 15, 60_000_000);
        Assert.Equal(room, Fill(queue));
        Assert.False(queue.TryDequeue(4_999_999, out _, out _));
        Assert.True(queue.TryDequeue(5_000_000, out _, out _));
    }

    [Fact]
    public void Waiting_requests_hold_at_most_16_MB()
    {
        var queue = new PacedQueue<string>(Lane.Ordinary);
        Assert.Equal(32, Fill(queue, 512 * 1024));
        Assert.True(queue.TryDequeue(0, out _, out _));
        Assert.Equal(1, Fill(queue, 512 * 1024));
    }

    private static int Fill(PacedQueue<string> queue, int heldBytes = 0)
    {
        int added = 0;
        while (queue.TryEnqueue("request", heldBytes))
            added++;
        return added;
    }
}
