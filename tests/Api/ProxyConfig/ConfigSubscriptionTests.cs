using System.Text;
using System.Threading.Channels;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.ProxyConfig;

/// <summary>A layout that names a set which never arrives, or is refused.</summary>
public sealed class ConfigSubscriptionTests : ITopicSource, IAsyncLifetime
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly MeshState _mesh = new();
    private readonly ManualTime _time = new();
    private readonly Channel<bool> _writes = Channel.CreateUnbounded<bool>();
    private readonly Channel<bool> _changes = Channel.CreateUnbounded<bool>();
    private readonly TaskCompletionSource _setAsked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _setLeft = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _watchClosed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _setRefused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Channel<DatacenterAnswer> _answers = Channel.CreateUnbounded<DatacenterAnswer>();
    private volatile bool _refusesLayout;
    private SubscriptionHub _shared = null!;
    private ConfigSubscription? _plan;
    private int _passes;

    /// <summary>Completed when the subscription has published the next change of the layout, and waits again.</summary>
    private TaskCompletionSource? _shown;

    private ProxyPlan Planned => _mesh.Plan("web-21000");

    public async ValueTask InitializeAsync()
    {
        _mesh.RegisterSidecar("web", 21000);
        _mesh.RegisterSidecar("pay", 22000);
        Intend("allow");
        _shared = new SubscriptionHub((_, cancellation) => _answers.Reader.ReadAsync(cancellation), _time, this);
        ProxySource source = ProxySource.In(new(_shared, "", "node-web-21000"), "web-21000");
        _plan = new ConfigSubscription(source, _shared, () => _changes.Writer.TryWrite(true));
        Assert.NotNull((await NextAsync()).Plan);
        _mesh.RegisterSidecar("web", 21000, proxy: new() { Upstreams = [new() { DestinationName = "pay", LocalBindPort = 9000 }] });
        _writes.Writer.TryWrite(true);
        await NextAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _plan?.Dispose();
        await _shared.DisposeAsync();
    }

    [Fact]
    public void A_new_upstream_goes_on_waiting_for_its_endpoints()
    {
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.True(_plan!.Whole().IsPending);
    }

    [Fact]
    public async Task A_deny_is_used_without_them_after_a_moment_and_with_a_problem()
    {
        Intend("deny");
        _writes.Writer.TryWrite(true);
        Assert.True((await NextAsync()).IsPending);

        _time.Advance(SubscriptionGroup.Patience);
        ShownOffer late = await NextAsync();

        Assert.Equal(MeshState.Json(WithoutSet(Planned)), MeshState.Json(late.Plan!));
        Assert.NotNull(late.Failure);
    }

    [Fact]
    public async Task A_return_to_the_earlier_intentions_is_used_without_them_too()
    {
        await ChangeAsync("deny");
        await UntilAsync(static state => state.Plan is not null);

        ShownOffer back = await ChangeAsync("allow");

        Assert.Equal(MeshState.Json(WithoutSet(Planned)), MeshState.Json(back.Plan!));
    }

    [Fact]
    public async Task A_layout_that_gets_its_view_back_is_compared_with_the_plan_that_was_asked_for()
    {
        _refusesLayout = true;
        _writes.Writer.TryWrite(false);
        Intend("deny");
        Answer(Planned);
        await UntilAsync(static state => state.Plan is not null);

        Intend("allow");
        _refusesLayout = false;
        ShownOffer late = await UntilAsync(static state => state.Failure is not null);

        Assert.Equal(MeshState.Json(Planned), MeshState.Json(late.Plan!));
    }

    [Fact]
    public async Task A_set_without_a_view_gets_its_endpoints_from_the_HTTP_API()
    {
        ShownOffer whole = await RefuseSetAsync();

        Assert.Equal((MeshState.Json(Planned), null), (MeshState.Json(whole.Plan!), whole.Failure));
    }

    [Fact]
    public async Task A_deny_does_not_wait_for_the_HTTP_API()
    {
        await RefuseSetAsync();

        ShownOffer denied = await ChangeAsync("deny");

        Assert.Equal((MeshState.Json(Planned), null), (MeshState.Json(denied.Plan!), denied.Failure));
    }

    [Fact]
    public async Task An_older_answer_of_the_HTTP_API_brings_its_endpoints_and_takes_no_deny_back()
    {
        await RefuseSetAsync();
        _mesh.RegisterSidecar("pay", 22001);
        ProxyPlan older = Planned;
        await ChangeAsync("deny");

        Answer(older);
        ShownOffer next = await UntilAsync(static state => state.Plan!.Clusters[^1].Endpoints.Count == 2);

        Assert.Equal(MeshState.Json(Planned), MeshState.Json(next.Plan!));
    }

    [Fact]
    public async Task While_the_HTTP_API_fails_the_endpoints_stay_and_a_deny_arrives()
    {
        await RefuseSetAsync();
        _answers.Writer.TryWrite(DatacenterAnswer.Failed("busy"));
        await UntilAsync(static state => state.Failure is not null);

        ShownOffer denied = await ChangeAsync("deny");

        Assert.Equal((MeshState.Json(Planned), "busy"), (MeshState.Json(denied.Plan!), denied.Failure?.Text));
    }

    [Fact]
    public async Task Endpoints_outlast_the_view_of_the_layout_while_the_HTTP_API_fails()
    {
        await RefuseSetAsync();
        _refusesLayout = true;
        _writes.Writer.TryWrite(false);
        await UntilAsync(state =>
        {
            _answers.Writer.TryWrite(DatacenterAnswer.Failed("busy"));
            return state is { Plan: null, Failure: not null };
        });

        Intend("deny");
        _refusesLayout = false;
        ShownOffer denied = await UntilAsync(static state => state.Plan is not null);

        Assert.Equal(MeshState.Json(Planned), MeshState.Json(denied.Plan!));
    }

    [Fact]
    public async Task A_deny_that_was_only_announced_still_limits_the_wait_for_a_new_upstream()
    {
        await RefuseSetAsync();
        Intend("deny");
        await ShowAsync();
        Assert.Null(_plan!.Changes());

        _mesh.RegisterSidecar("web", 21000, proxy: new() { Upstreams = [new() { DestinationName = "db", LocalBindPort = 9001 }] });
        await ShowAsync();
        ShownOffer late = await UntilAsync(static state => state.Plan is not null);

        Assert.Equal(MeshState.Json(WithoutSet(Planned)), MeshState.Json(late.Plan!));
        Assert.NotNull(late.Failure);
    }

    [Fact]
    public async Task A_deny_that_the_HTTP_API_only_announced_still_limits_the_wait_when_the_view_returns()
    {
        _refusesLayout = true;
        _writes.Writer.TryWrite(false);
        Intend("deny");
        Answer(Planned);
        while (_plan!.Changes() is not null)
            await PassAsync();

        TaskCompletionSource shown = _shown = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _refusesLayout = false;
        _writes.Writer.TryWrite(true);
        while (!shown.Task.IsCompleted)
            await PassAsync();
        ShownOffer late = await UntilAsync(static state => state.Plan is not null);

        Assert.Equal(MeshState.Json(Planned), MeshState.Json(late.Plan!));
    }

    [Fact]
    public async Task An_Envoy_gets_a_deny_that_waited_for_the_roots_although_a_new_upstream_waits_now()
    {
        (EnvoyInputs envoy, ProxySetup inUse, ProxyPlan denied) = await DenyWithoutRootsAsync();
        using EnvoyInputs owned = envoy;

        await AddUpstreamAndRootsAsync();
        ProxySetup? setup;
        while ((setup = envoy.Compose(inUse)) is null)
            await PassAsync();

        Assert.Equal(MeshState.Json(denied), MeshState.Json(setup.Plan));
    }

    [Fact]
    public async Task An_Envoy_that_is_registered_again_does_not_get_the_plan_that_waited_before()
    {
        (EnvoyInputs envoy, ProxySetup inUse, _) = await DenyWithoutRootsAsync();
        using EnvoyInputs owned = envoy;
        _mesh.Apply(new DeregisterRequest("node-web-21000", "web-21000", "").Encode());
        await ShowAsync();
        Assert.Null(envoy.Compose(inUse));

        await AddUpstreamAndRootsAsync();

        for (TimeSpan passed = default; passed < 4 * SubscriptionGroup.Patience; passed += s_pause)
        {
            await PassAsync();
            Assert.Null(envoy.Compose(inUse));
        }
    }

    [Fact]
    public async Task Other_endpoints_ask_for_the_whole_plan_until_a_deny_that_waited_is_taken()
    {
        await ChangeAsync("deny");
        _setRefused.SetResult();
        Answer(Planned);
        while (_plan!.Changes() is not null)
            await PassAsync();

        _mesh.RegisterSidecar("pay", 22001);
        Answer(Planned);
        List<(string Cluster, EndpointSet Set)>? changes;
        while ((changes = _plan.Changes()) is [])
            await PassAsync();

        Assert.Null(changes);
    }

    [Fact]
    public async Task An_answer_with_other_endpoints_changes_only_their_cluster()
    {
        await RefuseSetAsync();
        _mesh.RegisterSidecar("pay", 22001);
        Answer(Planned);

        List<(string Cluster, EndpointSet Set)>? changes;
        while ((changes = _plan!.Changes()) is [])
            await PassAsync();

        Assert.Equal([(Planned.Clusters[^1].Name, 2)], changes!.Select(static each => (each.Cluster, each.Set.Count)));
    }

    [Fact]
    public async Task The_set_ends_with_its_last_plan()
    {
        await _setAsked.Task.WaitAsync(TestContext.Current.CancellationToken);

        Interlocked.Exchange(ref _plan, null)!.Dispose();

        await _setLeft.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
    }

    async ValueTask<ITopicWatch?> ITopicSource.OpenAsync(string token, ViewTopic topic, string datacenter, CancellationToken cancellation)
    {
        if (topic.Kind == ViewKind.Plan)
            return _refusesLayout ? null : new Watch(this, StateTopic.Open(topic, Caller.Unrestricted, new("", "", "dc1", true))!);
        if (topic.Kind == ViewKind.Roots)
            return null;
        _setAsked.TrySetResult();
        await _setRefused.Task.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cancellation.IsCancellationRequested)
            _setLeft.TrySetResult();
        cancellation.ThrowIfCancellationRequested();
        return null;
    }

    private static ProxyPlan WithoutSet(ProxyPlan plan) => plan with
    {
        Clusters = [.. plan.Clusters.Select(static each => each.Tls is null ? each : each with { Endpoints = [], IsUnknown = true })],
    };

    private async Task<(EnvoyInputs Envoy, ProxySetup InUse, ProxyPlan Denied)> DenyWithoutRootsAsync()
    {
        Interlocked.Exchange(ref _plan, null)!.Dispose();
        // A subscription ends in the background. Until then, its watch would take the next write.
        await _watchClosed.Task.WaitAsync(TestContext.Current.CancellationToken);
        _mesh.RegisterSidecar("web", 21000);
        var inUse = new ProxySetup(Planned, [], new Dictionary<string, ProxyCertificate>());
        var request = new PlanRequest("node-web-21000", "web-21000", "dc1", true);
        var envoy = new EnvoyInputs(PartsFor(request), request, "", Caller.Unrestricted, static () => { }, static () => { });
        Intend("deny");
        await ShowAsync();
        ProxyPlan denied = envoy.Plan.Whole().Plan!;
        Assert.Null(envoy.Compose(inUse));
        return (envoy, inUse, denied);
    }

    private async Task AddUpstreamAndRootsAsync()
    {
        _mesh.RegisterSidecar("web", 21000, proxy: new() { Upstreams = [new() { DestinationName = "db", LocalBindPort = 9001 }] });
        await ShowAsync();
        _answers.Writer.TryWrite(new(200, 1, Encoding.UTF8.GetBytes(
            $$"""{"TrustDomain":"{{Planned.TrustDomain}}","Roots":[{"Active":true,"SigningKeyID":"k"}]}""")));
    }

    private EnvoyParts PartsFor(PlanRequest request) => new()
    {
        Request = request,
        Subscriptions = _shared,
        Time = _time,
        Domains = [],
        RootChangeSpread = TimeSpan.Zero,
        Agent = null!,
        Tokens = null!,
        Callers = null!,
        Server = null!,
        Slots = null!,
        OwnProxies = null!,
        Judge = null!,
        Kept = null!,
        FarPlans = null!,
        Pacing = null!,
        Wakes = null!,
        Resources = null!,
        Connected = null!,
        Log = null!,
        StreamStart = null!,
    };

    private void Intend(string action) =>
        _mesh.Write($$"""{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"job","Action":"{{action}}"}]}""");

    private void Answer(ProxyPlan plan) => _answers.Writer.TryWrite(new(200, 1, MeshState.FirstChanges(plan)));

    /// <summary>Returns the state after the view has brought another intention. No time passes.</summary>
    private async Task<ShownOffer> ChangeAsync(string action)
    {
        Intend(action);
        await ShowAsync();
        return _plan!.Whole();
    }

    private async Task ShowAsync()
    {
        TaskCompletionSource shown = _shown = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _writes.Writer.TryWrite(true);
        await shown.Task.WaitAsync(TestContext.Current.CancellationToken);
    }

    private Task<ShownOffer> RefuseSetAsync()
    {
        _setRefused.SetResult();
        Answer(Planned);
        return UntilAsync(static state => state.Plan is not null);
    }

    private async Task<ShownOffer> UntilAsync(Func<ShownOffer, bool> isReached)
    {
        ShownOffer state;
        while (!isReached(state = _plan!.Whole()))
            await PassAsync();
        return state;
    }

    private async Task PassAsync()
    {
        Assert.InRange(++_passes, 1, 10_000);
        _time.Advance(s_pause);
        await Task.Delay(1, TestContext.Current.CancellationToken);
    }

    private async Task<ShownOffer> NextAsync()
    {
        await _changes.Reader.ReadAsync(TestContext.Current.CancellationToken);
        return _plan!.Whole();
    }

    private sealed class Watch(ConfigSubscriptionTests test, StateTopic topic) : ITopicWatch
    {
        private volatile StateRoot _read = topic.Read(test._mesh.Root);
        private TaskCompletionSource? _taken;

        public Caller Caller => Caller.Unrestricted;

        public bool IsOpen { get; private set; } = true;

        public bool IsCurrent => true;

        /// <summary>As at a client agent, a layout stays the same object until it changes.</summary>
        public StateRoot? Read() => _read;

        public async ValueTask<bool> ChangeAsync(CancellationToken cancellation)
        {
            _taken?.TrySetResult();
            if (!await test._writes.Reader.ReadAsync(cancellation))
                return false;
            _read = topic.Read(test._mesh.Root);
            _taken = Interlocked.Exchange(ref test._shown, null);
            return true;
        }

        public void Dispose()
        {
            IsOpen = false;
            test._watchClosed.TrySetResult();
        }
    }
}
