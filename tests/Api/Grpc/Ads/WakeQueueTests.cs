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
        int[] times = [.. Enumerable.Range(1, 5 * WakeQueue.BatchSize)];
        foreach (int afterMs in Enumerable.Reverse(times))
            Add(afterMs);
        _time.Advance(TimeSpan.FromSeconds(1));

        foreach (int afterMs in times)
            Assert.Equal(afterMs, await NextAsync());
    }

    [Fact]
    public async Task What_is_due_is_woken_while_a_later_one_waits()
    {
        Add(afterMs: 100);
        Add(afterMs: 0);

        Assert.Equal(0, await NextAsync());
        Assert.False(_woken.Reader.TryPeek(out _));
    }

    private void Add(int afterMs) => _queue.Add(() => _woken.Writer.TryWrite(afterMs), AdsClient.MicrosecondsOf(_time) + (1000 * afterMs));

    private ValueTask<int> NextAsync() => _woken.Reader.ReadAsync(TestContext.Current.CancellationToken);
}
