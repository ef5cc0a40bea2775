using System.Threading.Channels;
using Praetor.Api.Grpc.Ads;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

public sealed class WakeQueueTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly Channel<int> _woken = Channel.CreateUnbounded<int>();
    private readonly WakeQueue _queue;

    public WakeQueueTests() => _queue = new WakeQueue(_time);

    public void Dispose() => _queue.Dispose();

    [Fact]
    public async Task More_than_a_batch_are_woken_in_the_order_of_their_times()
    {
        // All are due at the first firing, so no timer is set while the clock moves.
        int[] times = [.. Enumerable.Range(1, 5 * WakeQueue.BatchSize)];
        foreach (int afterUs in Enumerable.Reverse(times))
            Add(afterUs);
        _time.Advance(TimeSpan.FromSeconds(1));

        foreach (int afterUs in times)
            Assert.Equal(afterUs, await NextAsync());
    }

    [Fact]
    public async Task What_is_due_is_woken_while_a_later_one_waits()
    {
        Add(afterUs: 100_000);
        Add(afterUs: 0);

        Assert.Equal(0, await NextAsync());
        Assert.False(_woken.Reader.TryPeek(out _));
    }

    private void Add(int afterUs) => _queue.Add(() => _woken.Writer.TryWrite(afterUs), AdsClient.MicrosecondsOf(_time) + afterUs);

    private ValueTask<int> NextAsync() => _woken.Reader.ReadAsync(TestContext.Current.CancellationToken);
}
