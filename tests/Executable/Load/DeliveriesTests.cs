using Praetor.Load.Envoys;

namespace Praetor.Tests.Executable.Load;

/// <summary>What the benchmark with Envoys counts. Four proxies of two services call each other.</summary>
public sealed class DeliveriesTests
{
    private readonly Deliveries _deliveries = new(new MeshLayout(proxies: 4, services: 2, upstreams: 1));

    [Fact]
    public void A_change_is_missing_until_each_caller_has_seen_it()
    {
        Assert.Equal((0, 0, false), _deliveries.Begin());
        Assert.Equal(2, _deliveries.Missing);

        Assert.True(_deliveries.Saw(proxy: 1, instance: 0, isHealthy: false, now: 0));
        Assert.True(_deliveries.Saw(proxy: 3, instance: 0, isHealthy: false, now: 0));
        Assert.Equal(0, _deliveries.Missing);
    }

    [Fact]
    public void An_old_state_a_repetition_and_a_service_that_is_not_called_are_no_news()
    {
        _deliveries.Begin();
        _deliveries.Saw(proxy: 1, instance: 0, isHealthy: false, now: 0);

        Assert.False(_deliveries.Saw(proxy: 3, instance: 0, isHealthy: true, now: 0));
        Assert.False(_deliveries.Saw(proxy: 1, instance: 0, isHealthy: false, now: 0));
        Assert.False(_deliveries.Saw(proxy: 2, instance: 0, isHealthy: false, now: 0));
    }

    [Fact]
    public void A_late_arrival_counts_from_its_own_write_and_not_from_the_next_of_that_instance()
    {
        for (int change = 0; change < 5; change++)
            _deliveries.Answered(_deliveries.Begin().Change, now: 100 * (change + 1));

        _deliveries.Saw(proxy: 1, instance: 0, isHealthy: false, now: 700);

        Assert.Equal(600, _deliveries.Delays().MaxNanoseconds);
    }
}
