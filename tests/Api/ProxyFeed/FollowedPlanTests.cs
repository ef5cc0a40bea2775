using System.Threading.Channels;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.ProxyFeed;

/// <summary>A layout that names a set which never arrives.</summary>
public sealed class FollowedPlanTests : ITopicSource, IAsyncLifetime
{
    private readonly MeshState _mesh = new();
    private readonly ManualTime _time = new();
    private readonly Channel<bool> _writes = Channel.CreateUnbounded<bool>();
    private readonly Channel<bool> _changes = Channel.CreateUnbounded<bool>();
    private readonly TaskCompletionSource _setLeft = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SharedFollowers _shared = null!;
    private FollowedPlan? _plan;

    public async ValueTask InitializeAsync()
    {
        _mesh.RegisterSidecar("web", 21000);
        _shared = new SharedFollowers(static (_, _) => new(DatacenterAnswer.Failed("unused")), _time, this);
        ProxySource source = ProxySource.In(new(_shared, "", "node-web-21000"), "web-21000");
        _plan = new FollowedPlan(source, _time, () => _changes.Writer.TryWrite(true));
        Assert.NotNull((await NextAsync()).Value);
        _mesh.RegisterSidecar("web", 21000, proxy: new() { Upstreams = [new() { DestinationName = "pay", LocalBindPort = 9000 }] });
        _writes.Writer.TryWrite(true);
        await NextAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_plan is not null)
            await _plan.DisposeAsync();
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
        _mesh.Write("""{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"job","Action":"deny"}]}""");
        _writes.Writer.TryWrite(true);
        Assert.True((await NextAsync()).IsPending);

        _time.Advance(FollowedInputs.Patience);
        Followed<ProxyPlan> late = await NextAsync();

        Assert.Equal(MeshState.Json(_mesh.Plan("web-21000")), MeshState.Json(late.Value!));
        Assert.NotNull(late.Failure);
    }

    [Fact]
    public async Task The_set_ends_with_its_last_plan()
    {
        await Interlocked.Exchange(ref _plan, null)!.DisposeAsync();

        await _setLeft.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
    }

    async ValueTask<ITopicWatch?> ITopicSource.OpenAsync(string token, ViewTopic topic, string datacenter, CancellationToken cancellation)
    {
        if (topic.Kind == ViewKind.Plan)
            return new Watch(this, StateTopic.Open(topic, Caller.Unrestricted, new PlanRequest("", "", "dc1", true))!);
        await Task.Delay(Timeout.Infinite, cancellation).ContinueWith(_ => _setLeft.SetResult(), TaskScheduler.Default);
        throw new OperationCanceledException(cancellation);
    }

    private async Task<Followed<ProxyPlan>> NextAsync()
    {
        await _changes.Reader.ReadAsync(TestContext.Current.CancellationToken);
        return _plan!.Whole();
    }

    private sealed class Watch(FollowedPlanTests test, StateTopic topic) : ITopicWatch
    {
        public Caller Caller => Caller.Unrestricted;

        public bool IsOpen { get; private set; } = true;

        public bool IsCurrent => true;

        public StateRoot? Read() => topic.Read(test._mesh.Root);

        public ValueTask<bool> ChangeAsync(CancellationToken cancellation) => test._writes.Reader.ReadAsync(cancellation);

        public void Dispose() => IsOpen = false;
    }
}
