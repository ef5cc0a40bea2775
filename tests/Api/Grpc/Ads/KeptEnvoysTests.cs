using Praetor.Api.Grpc.Ads;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>How long inputs are kept, and for whom. The clock stands still.</summary>
public sealed class KeptEnvoysTests
{
    private static readonly PlanRequest s_proxy = new("n", "web", "dc1", false);
    private static readonly Caller s_unresolved = new(Caller.Unresolved, new Authorizer([], true));

    private readonly ManualTime _time = new();
    private readonly ServedTokens _tokens = new("web", "reader", "stream", Caller.Unrestricted.Authorizer);

    [Fact]
    public async Task A_proxy_is_kept_as_long_as_it_is_needed_and_then_leaves_nothing()
    {
        bool isNeeded = true;
        await using var kept = new KeptEnvoys((_, _) => isNeeded, null, _time);
        kept.Keep(s_proxy, _tokens, null!);
        kept.Keep(s_proxy, _tokens, null!);

        _time.Advance(SubscriptionHub.Linger * 10);
        Assert.Equal((true, 1), (kept.Has(s_proxy), _time.ActiveTimers));
        isNeeded = false;
        _time.Advance(SubscriptionHub.Linger);

        Assert.Equal((false, 0), (kept.Has(s_proxy), _time.ActiveTimers));
    }

    [Theory]
    [InlineData("reader", "stream", false, true)]
    [InlineData("reader", "other", true, true)]
    [InlineData("reader", "other", false, false)]
    [InlineData("other", "other", true, false)]
    public async Task An_open_stream_gives_up_its_inputs_only_for_one_that_may_have_them(
        string reader, string token, bool isChecked, bool expected)
    {
        bool isAsked = false;
        await using var kept = new KeptEnvoys(static (_, _) => true, null, _time);
        kept.Follow(s_proxy, _tokens, far: null, () => isAsked = true);

        kept.Find(s_proxy, reader, token, isChecked ? Caller.Unrestricted : s_unresolved);

        Assert.Equal(expected, isAsked);
    }

    [Theory]
    [InlineData("stream", "deleted", true, false)]
    [InlineData("stream", "denied", true, false)]
    [InlineData("stream", "unresolved", true, true)]
    [InlineData("reader", "deleted", false, true)]
    [InlineData("reader", "denied", false, true)]
    [InlineData("reader", "unresolved", true, true)]
    public async Task A_token_that_is_refused_after_its_stream_is_forgotten(string token, string fate, bool hasInputs, bool hasRights)
    {
        await using var kept = new KeptEnvoys(static (_, _) => true, new Fated(token, fate), _time);
        kept.Keep(s_proxy, _tokens, null!);

        _time.Advance(SubscriptionHub.Linger);

        Assert.Equal((hasInputs, hasRights), (kept.Has(s_proxy), _tokens.RightsOf("reader", "stream", s_unresolved) is not null));
    }

    [Fact]
    public async Task The_refusal_of_another_token_takes_nothing_away()
    {
        await using var kept = new KeptEnvoys(static (_, _) => true, null, _time);
        kept.Keep(s_proxy, _tokens, null!);

        kept.Revoke(s_proxy, "other");

        Assert.True(kept.Has(s_proxy) && _tokens.RightsOf("reader", "stream", s_unresolved) is not null);
    }

    private sealed class Fated(string token, string fate) : ICallerResolver
    {
        public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation)
        {
            if (secret != token)
                return new(Caller.Unrestricted);
            if (fate == "deleted")
                throw new UnknownTokenException();
            return new(new Caller(fate == "denied" ? "accessor" : Caller.Unresolved, new Authorizer([], false)));
        }
    }
}
