using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Agent;
using Praetor.Tests.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Subscriptions;

/// <summary>Which subscribers share a subscription, and for how long.</summary>
public sealed class SubscriptionHubTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly AskedDatacenter _datacenter = new();
    private readonly SubscriptionHub _hub;
    private readonly Topic<string> _topic;
    private int _running;

    public SubscriptionHubTests()
    {
        _hub = new(_datacenter.AskAsync, _time);
        _topic = new("/v1/x", SubscriptionPolicy.Instances)
        {
            FromBody = static body => Encoding.UTF8.GetString(body.Span),
            Count = change => _running += change,
        };
    }

    public ValueTask DisposeAsync() => _hub.DisposeAsync();

    [Theory]
    [InlineData(Sharing.ByToken, "a", 1)]
    [InlineData(Sharing.ByToken, "b", 2)]
    [InlineData(Sharing.None, "a", 2)]
    [InlineData(Sharing.Public, "b", 1)]
    [InlineData(Sharing.AcrossTokens, "b", 1)]
    public void Subscribers_share_a_subscription_only_as_their_topic_allows(Sharing sharing, string token, int expected)
    {
        using Subscriber<string> first = Subscribe(_topic with { Sharing = sharing }, "a");
        using Subscriber<string> second = Subscribe(_topic with { Sharing = sharing }, token);

        Assert.Equal(expected, _running);
    }

    [Fact]
    public void A_token_with_new_permissions_gets_a_new_subscription()
    {
        using Subscriber<string> before = _hub.Subscribe(_topic, "a", static () => { }, Authorizer.Everything);
        using Subscriber<string> after = _hub.Subscribe(_topic, "a", static () => { }, new Authorizer([], allowsByDefault: false));

        Assert.Equal(2, _running);
    }

    [Fact]
    public async Task A_new_subscriber_does_not_get_an_earlier_refusal()
    {
        using Subscriber<string> refused = Subscribe(_topic, "a");
        (await _datacenter.NextAsync()).Reply(403, 0, "Permission denied");
        await UntilAsync(() => refused.Latest.Refusal is not null);
        refused.RetryNow();
        (await _datacenter.NextAsync()).Fail("no servers");
        await UntilAsync(() => refused.Latest.Failure?.Text == "no servers");

        using Subscriber<string> later = Subscribe(_topic, "a");

        Assert.True(later.Latest.IsPending);
    }

    [Fact]
    public async Task A_public_topic_is_requested_without_a_token()
    {
        using Subscriber<string> subscriber = Subscribe(_topic with { Sharing = Sharing.Public }, "secret");

        Assert.Equal("", (await _datacenter.NextAsync()).Token);
    }

    [Fact]
    public async Task The_refusal_of_one_token_is_no_refusal_for_the_others()
    {
        Topic<string> shared = _topic with { Policy = SubscriptionPolicy.Shared, Sharing = Sharing.AcrossTokens };
        using Subscriber<string> deleted = Subscribe(shared, "deleted");
        AskedRequest first = await _datacenter.NextAsync();
        using Subscriber<string> good = Subscribe(shared, "good");
        first.Reply(403, 0, "ACL not found");
        await UntilAsync(() => good.Latest.Failure is not null);

        good.RetryNow();

        Assert.Equal((null, "good"), (good.Latest.Refusal, (await _datacenter.NextAsync()).Token));
    }

    [Fact]
    public void A_subscription_outlasts_its_last_subscriber_for_a_while_if_its_topic_says_so()
    {
        Subscribe(_topic with { Lingers = true }, "a").Dispose();
        _time.Advance(SubscriptionHub.Linger / 2);
        Assert.Equal(1, _running);

        _time.Advance(SubscriptionHub.Linger);

        Assert.Equal(0, _running);
    }

    [Fact]
    public async Task A_first_request_may_take_as_long_as_one_that_blocks()
    {
        using Subscriber<string> subscriber = Subscribe(_topic, "a");
        await _datacenter.NextAsync();

        Assert.Equal([TimeSpan.FromSeconds(90)], _time.TimesLeft);
    }

    [Fact]
    public async Task A_body_that_cannot_be_read_is_a_failure()
    {
        using Subscriber<string> subscriber = Subscribe(_topic with { FromBody = static _ => throw new FormatException("damaged") }, "a");

        (await _datacenter.NextAsync()).Reply(200, 1, "x");

        await UntilAsync(() => subscriber.Latest.Failure?.Text == "damaged");
    }

    private static Task UntilAsync(Func<bool> condition) => AgentHarness.UntilAsync(condition, "the state has not changed");

    private Subscriber<string> Subscribe(Topic<string> topic, string token) => _hub.Subscribe(topic, token, static () => { });
}
