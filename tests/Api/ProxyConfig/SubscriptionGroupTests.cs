using Praetor.Api.ProxyConfig;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Support;

namespace Praetor.Tests.ProxyConfig;

/// <summary>How long a round waits for new inputs, on a manual clock.</summary>
public sealed class SubscriptionGroupTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly SubscriptionHub _hub;

    public SubscriptionGroupTests() => _hub = new(static (_, _) => throw new InvalidOperationException("no topic sends requests"), _time);

    public ValueTask DisposeAsync() => _hub.DisposeAsync();

    [Fact]
    public void An_input_that_never_arrives_delays_a_change_only_briefly()
    {
        bool isWoken = false;
        using var inputs = new SubscriptionGroup(_hub, "", () => isWoken = true);
        Assert.True(Waits(inputs, "a"));

        _time.Advance(SubscriptionGroup.Patience);

        Assert.Equal((true, false), (isWoken, Waits(inputs, "a")));
    }

    [Fact]
    public void An_input_ends_with_the_first_round_that_does_not_get_it()
    {
        int running = 0;
        using var inputs = new SubscriptionGroup(_hub, "", static () => { });
        inputs.Get("a", Silent("a") with { Count = change => running += change });
        inputs.EndRound();
        Assert.Equal(1, running);

        Waits(inputs);

        Assert.Equal(0, running);
    }

    [Fact]
    public void A_change_does_not_wait_for_an_input_that_it_no_longer_needs()
    {
        using var inputs = new SubscriptionGroup(_hub, "", static () => { });
        Assert.True(Waits(inputs, "a"));
        Assert.False(Waits(inputs));
    }

    [Fact]
    public void Silent_inputs_that_follow_each_other_share_one_wait()
    {
        using var inputs = new SubscriptionGroup(_hub, "", static () => { });
        Assert.True(Waits(inputs, "a"));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(Waits(inputs, "b"));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((false, false, true), (Waits(inputs, "c"), Waits(inputs, "c"), Waits(inputs, "d")));
    }

    private static Topic<string> Silent(string key) =>
        new(key, SubscriptionPolicy.Instances) { Compute = static (_, stopping) => Task.Delay(Timeout.Infinite, stopping) };

    /// <summary>Runs a round that asks for inputs that never answer.</summary>
    private static bool Waits(SubscriptionGroup inputs, params string[] keys)
    {
        inputs.BeginRound();
        foreach (string key in keys)
            inputs.Get(key, Silent(key));
        bool isWaiting = inputs.IsWaiting;
        inputs.EndRound();
        return isWaiting;
    }
}
