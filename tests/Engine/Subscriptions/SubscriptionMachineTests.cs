using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Subscriptions;

namespace Praetor.Tests.Subscriptions;

public sealed class SubscriptionMachineTests
{
    private static readonly DatacenterFailure s_outage = new("no servers");
    private static readonly DatacenterFailure s_denial = new("Permission denied", Rejection.Forbidden, FailureKind.Denied);

    private SubscriptionMachine<string> _machine = Requesting(SubscriptionPolicy.Instances);
    private TimeSpan _now;

    private string Shown =>
        _machine.State.Match("unknown", static value => $"current {value}", static value => $"stale {value}", "refused");

    [Fact]
    public void An_outage_before_the_first_value_leaves_it_unknown()
    {
        Respond(null, s_outage);

        Assert.Equal(("unknown", false), (Shown, _machine.State.IsPending));
    }

    [Fact]
    public void A_value_is_stale_since_the_first_attempt_that_failed()
    {
        Respond("a");
        _now = TimeSpan.FromSeconds(5);
        Respond(null, s_outage);
        _now = TimeSpan.FromSeconds(9);
        Respond(null, new("another outage"));

        Assert.Equal(("stale a", TimeSpan.FromSeconds(5)), (Shown, _machine.State.StaleSince));
    }

    [Fact]
    public void An_outage_brings_no_refused_value_back()
    {
        Respond("a");
        Respond(null, s_denial);
        Respond(null, s_outage);

        Assert.Equal(("refused", s_denial, s_outage), (Shown, _machine.State.Refusal, _machine.State.Failure));
    }

    [Fact]
    public void A_value_ends_a_refusal()
    {
        Respond(null, s_denial);
        Respond("a");

        Assert.Equal(("current a", null), (Shown, _machine.State.Refusal));
    }

    [Theory]
    [InlineData("a", "stale a")]
    [InlineData(null, "refused")]
    public void A_certificate_in_use_outlasts_a_refusal(string? before, string expected)
    {
        _machine = Requesting(SubscriptionPolicy.LastGood);
        Respond(before, before is null ? s_outage : null);

        Respond(null, s_denial);

        Assert.Equal(expected, Shown);
    }

    [Fact]
    public void A_denial_by_the_down_policy_does_not_refuse_a_config()
    {
        _machine = Requesting(SubscriptionPolicy.ProxyConfig);
        Respond("a");

        Respond(null, s_denial with { Text = $"Permission denied: token with AccessorID '{Caller.Unresolved}'" });

        Assert.Equal("stale a", Shown);
    }

    [Fact]
    public void An_equal_value_is_no_change()
    {
        Respond("a", index: 1);
        SubscriptionState<string> first = _machine.State;

        Respond(new string('a', 1), index: 2);

        Assert.Same(first, _machine.State);
    }

    [Fact]
    public void A_request_blocks_after_a_value_and_not_after_a_failure()
    {
        Respond("a", index: 7);
        Assert.Equal(7, _machine.OnRequest(_now));

        Respond(null, s_outage);

        Assert.Equal(0, _machine.OnRequest(_now));
    }

    [Fact]
    public void Pauses_grow_with_failures_and_end_with_a_value()
    {
        double[] pauses = [.. new[] { null, null, null, "a", null }
            .Select(value => Respond(value, value is null ? s_outage : null).TotalMilliseconds)];

        Assert.Equal([100, 200, 400, 50, 100], pauses);
    }

    [Fact]
    public void A_server_that_does_not_block_gets_a_pause()
    {
        _machine = Requesting(SubscriptionPolicy.Cache);

        Assert.Equal([TimeSpan.Zero, TimeSpan.FromSeconds(1)], [Respond("a", index: 7), Respond("a", index: 7)]);
    }

    [Fact]
    public void A_response_that_arrives_after_a_watch_has_opened_is_ignored()
    {
        _machine.OnOpening();
        _machine.OnOpened(isCurrent: true, _now);
        _machine.OnWatch("deny", null, 0, isCurrent: true, _now);

        Respond("allow");

        Assert.Equal("current deny", Shown);
    }

    [Fact]
    public void A_watch_is_opened_again_at_once_if_a_response_arrived_meanwhile()
    {
        _machine.OnOpening();
        Respond("deny");

        _machine.OnOpened(isCurrent: true, _now);

        Assert.Equal((SubscriptionSource.None, TimeSpan.Zero), (_machine.Source, _machine.OnClosed(_now, 0.5)));
    }

    [Theory]
    [InlineData("deny", SubscriptionSource.Requests)]
    [InlineData(null, SubscriptionSource.Watch)]
    public void A_watch_without_a_leader_is_used_only_if_no_response_can_be_newer(string? response, SubscriptionSource expected)
    {
        Respond(response, response is null ? s_outage : null);

        _machine.OnOpening();
        _machine.OnOpened(isCurrent: false, _now);

        Assert.Equal(expected, _machine.Source);
    }

    private static SubscriptionMachine<string> Requesting(SubscriptionPolicy policy)
    {
        var machine = new SubscriptionMachine<string>(policy);
        machine.OnNoWatch();
        return machine;
    }

    private TimeSpan Respond(string? value, DatacenterFailure? failure = null, long index = 0)
    {
        _machine.OnRequest(_now);
        return _machine.OnResponse(value, failure, index, _now, random: 0.5);
    }
}
