using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Runtime.Mesh.Local;
using Praetor.Tests.Support;

namespace Praetor.Tests.ProxyConfig;

/// <summary>The leaf of a proxy, on a manual clock.</summary>
public sealed class ProxyLeafTests : IAsyncDisposable
{
    private static readonly SpiffeId s_web = SpiffeId.OfService("td.consul", "dc1", "web");

    private readonly ManualTime _time = new();
    private readonly SigningDatacenter _datacenter;
    private readonly SubscriptionHub _hub;

    public ProxyLeafTests()
    {
        _datacenter = new(_time) { Lifetime = TimeSpan.FromMinutes(100) };
        _hub = new(_datacenter.AskAsync, _time);
    }

    public ValueTask DisposeAsync() => _hub.DisposeAsync();

    [Fact]
    public async Task A_leaf_is_renewed_before_it_expires_and_stays_while_that_fails()
    {
        using Subscriber<ProxyCertificate> leaf = Subscribe();
        await UntilAsync(() => !leaf.Latest.IsPending);
        ProxyCertificate first = ValueOf(leaf)!;
        await PassAsync(59);
        Assert.Single(_datacenter.Signed);

        _datacenter.Refuse = static () => DatacenterAnswer.Failed("no leader");
        await PassAsync(32);
        Assert.Equal((first, "no leader"), (ValueOf(leaf), leaf.Latest.Failure?.Text));

        _datacenter.Refuse = static () => null;
        await PassAsync(1);
        Assert.NotEqual(first, ValueOf(leaf));
    }

    [Fact]
    public async Task A_failed_leaf_is_requested_again_in_time_after_the_wall_clock_was_set_back()
    {
        _datacenter.Refuse = static () => DatacenterAnswer.Failed("no leader");
        using Subscriber<ProxyCertificate> leaf = Subscribe();
        await UntilAsync(() => !leaf.Latest.IsPending);
        await PassAsync(0);
        _time.StepWallClock(TimeSpan.FromHours(-1));
        _datacenter.Refuse = static () => null;

        await PassAsync(1);

        Assert.Single(_datacenter.Signed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_leaf_in_use_stays_while_the_signer_is_ahead(bool hasNewRoot)
    {
        ProxyCertificate held = ProxyLeaf.In(await new LeafRequests(_datacenter.AskAsync).SignAsync(s_web, [], "", 0, default)).Value!.Pair;
        if (hasNewRoot)
            _datacenter.Rotate();
        _datacenter.Ahead = TimeSpan.FromDays(1);

        using Subscriber<ProxyCertificate> leaf = Subscribe(Authorizer.Everything, held, hasNewRoot ? TimeSpan.Zero : null);
        await UntilAsync(() => leaf.Latest.Failure is not null);

        Assert.Same(held, ValueOf(leaf));
        Assert.Contains("one of the clocks is wrong", leaf.Latest.Failure!.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task Only_a_proxy_with_the_permission_shares_a_leaf(bool isAllowed, int signed)
    {
        using Subscriber<ProxyCertificate> first = Subscribe(Authorizer.Everything);
        await UntilAsync(() => !first.Latest.IsPending);

        using Subscriber<ProxyCertificate> second = Subscribe(new Authorizer([], allowsByDefault: isAllowed));
        await UntilAsync(() => !second.Latest.IsPending);

        Assert.Equal(signed, _datacenter.Signed.Length);
    }

    private static ProxyCertificate? ValueOf(Subscriber<ProxyCertificate> leaf) =>
        leaf.Latest.Match(null, static pair => pair, static pair => pair, null);

    private static Task UntilAsync(Func<bool> condition) => Agent.AgentHarness.UntilAsync(condition, "the leaf has not changed");

    private Subscriber<ProxyCertificate> Subscribe(Authorizer? permissions = null, ProxyCertificate? held = null, TimeSpan? spread = null)
    {
        var source = new ProxySource("web-proxy", _datacenter.AskAsync) { Permissions = permissions };
        return _hub.Subscribe(ProxyLeaf.TopicOf(s_web, [], _datacenter.SigningKeyId, held, spread, source, _time), "t", static () => { });
    }

    /// <summary>The renewal has no timer while it makes an attempt.</summary>
    private async Task PassAsync(int minutes)
    {
        await UntilAsync(() => _time.ActiveTimers > 0);
        for (int i = 0; i < minutes; i++)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            await UntilAsync(() => _time.ActiveTimers > 0);
        }
    }
}
