using System.Collections.Concurrent;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Tests.Runtime.Mesh.Local;
using Praetor.Tests.Support;

namespace Praetor.Tests.ProxyFeed;

/// <summary>The inputs of a proxy, on a manual clock.</summary>
public sealed class FollowersTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public async Task The_first_answer_of_a_blocking_query_may_take_as_long_as_later_ones()
    {
        var asked = new TaskCompletionSource<CancellationToken>();
        async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
        {
            asked.TrySetResult(cancellation);
            await Task.Delay(Timeout.Infinite, cancellation);
            return DatacenterAnswer.Failed("never");
        }

        using var stop = new CancellationTokenSource();
        Task running = new Followers(AskAsync, _time).Blocking(new("GET", "/v1/large"), static _ => "")(static _ => { }, stop.Token);
        CancellationToken limit = await asked.Task;

        _time.Advance(TimeSpan.FromSeconds(89));

        Assert.False(limit.IsCancellationRequested);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task A_leaf_is_renewed_before_it_expires_and_stays_while_that_fails()
    {
        var datacenter = new SigningDatacenter(_time) { Lifetime = TimeSpan.FromMinutes(100) };
        var seen = new ConcurrentQueue<Followed<ProxyCertificate>>();
        using var stop = new CancellationTokenSource();
        Task running = new Followers(datacenter.AskAsync, _time).Leaf(SpiffeId.OfService("td.consul", "dc1", "web"), [], datacenter.SigningKeyId, null, default)(seen.Enqueue, stop.Token);
        async Task PassAsync(int minutes)
        {
            for (int i = 0; i < minutes; i++)
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                while (_time.ActiveTimers == 0 && !running.IsCompleted)
                    await Task.Delay(1);
            }
        }

        await PassAsync(59);
        ProxyCertificate first = Assert.Single(seen).Value!;
        datacenter.Refuse = static () => DatacenterAnswer.Failed("no leader");
        await PassAsync(32);
        Assert.True(SpinWait.SpinUntil(() => seen.Count > 1, TimeSpan.FromMinutes(1)));
        Assert.Equal((first, "no leader"), (seen.Last().Value, seen.Last().Failure?.Text));
        datacenter.Refuse = static () => null;
        while (seen.Last().Failure is not null && !running.IsCompleted)
            await PassAsync(1);
        Assert.NotEqual(first, seen.Last().Value);
        await stop.CancelAsync();
    }

    [Fact]
    public async Task A_refused_leaf_is_asked_for_again_in_time_after_the_wall_clock_was_set_back()
    {
        var datacenter = new SigningDatacenter(_time) { Refuse = static () => DatacenterAnswer.Failed("no leader") };
        var signed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stop = new CancellationTokenSource();
        Follower<ProxyCertificate> leaf = new Followers(datacenter.AskAsync, _time)
            .Leaf(SpiffeId.OfService("td.consul", "dc1", "web"), [], datacenter.SigningKeyId, null, default);
        Task running = leaf(seen => _ = seen.Failure is null && signed.TrySetResult(), stop.Token);
        _time.StepWallClock(TimeSpan.FromHours(-1));
        datacenter.Refuse = static () => null;

        _time.Advance(TimeSpan.FromMinutes(1));

        await Task.WhenAny(signed.Task, running).WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.Single(datacenter.Signed);
        await stop.CancelAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_leaf_in_use_stays_while_the_signer_is_ahead(bool hasNewRoot)
    {
        var datacenter = new SigningDatacenter(_time);
        var identity = SpiffeId.OfService("td.consul", "dc1", "web");
        using var stop = new CancellationTokenSource();
        var requests = new LeafRequests(datacenter.AskAsync);
        ProxyCertificate held = ProxyLeaf.In(await requests.SignAsync(identity, [], "", 0, stop.Token)).Value!.Pair;
        if (hasNewRoot)
            datacenter.Rotate();
        datacenter.Ahead = TimeSpan.FromDays(1);
        var seen = new List<Followed<ProxyCertificate>>();
        Follower<ProxyCertificate> leaf =
            new Followers(datacenter.AskAsync, _time).Leaf(identity, [], datacenter.SigningKeyId, held, hasNewRoot ? TimeSpan.Zero : null);

        Task running = leaf(seen.Add, stop.Token);

        Assert.Same(held, seen[^1].Value);
        Assert.Contains("one of the clocks is wrong", seen[^1].Failure?.Text, StringComparison.Ordinal);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task An_input_that_never_answers_holds_changes_back_only_briefly_and_ends_when_it_is_unused()
    {
        await using var inputs = new FollowedInputs(_time);
        Task? following = null;
        inputs.Get<string>("silent", "silent", (_, stopping) => following = Task.Delay(Timeout.Infinite, stopping));
        Assert.True(inputs.IsWaiting);
        _time.Advance(TimeSpan.FromSeconds(2));
        await inputs.ChangeAsync(TestContext.Current.CancellationToken);
        Assert.False(inputs.IsWaiting);
        inputs.BeginRound();
        await inputs.EndRoundAsync();
        Assert.True(following!.IsCanceled);
    }

    [Fact]
    public async Task A_change_does_not_wait_for_an_input_that_it_no_longer_needs()
    {
        await using var inputs = new FollowedInputs(_time);
        Assert.True(await WaitsAsync(inputs, "a"));
        Assert.False(await WaitsAsync(inputs));
    }

    [Fact]
    public async Task Silent_inputs_that_follow_each_other_share_one_wait()
    {
        await using var inputs = new FollowedInputs(_time);
        Assert.True(await WaitsAsync(inputs, "a"));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(await WaitsAsync(inputs, "b"));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((false, false, true), (await WaitsAsync(inputs, "c"), await WaitsAsync(inputs, "c"), await WaitsAsync(inputs, "d")));
    }

    /// <summary>Runs a round that asks for inputs that never answer.</summary>
    private static async Task<bool> WaitsAsync(FollowedInputs inputs, params string[] keys)
    {
        inputs.BeginRound();
        foreach (string key in keys)
            inputs.Get<string>(key, key, static (_, stopping) => Task.Delay(Timeout.Infinite, stopping));
        bool isWaiting = inputs.IsWaiting;
        await inputs.EndRoundAsync();
        return isWaiting;
    }
}
