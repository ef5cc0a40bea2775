using System.Threading.Channels;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Acl;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.ProxyFeed;

public sealed class SharedFollowersTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public async Task An_input_outlasts_its_last_proxy_for_a_while()
    {
        await using var shared = new SharedFollowers(static (_, _) => new(DatacenterAnswer.Failed("unused")), _time);
        async Task<object?> VisitAsync()
        {
            var seen = new TaskCompletionSource<Followed<object>>(TaskCreationOptions.RunContinuationsAsynchronously);
            using var stop = new CancellationTokenSource();
            Task member = shared.Join<object>("key", "", static _ => (publish, _) =>
            {
                publish(new(new object()));
                return Task.CompletedTask;
            })(seen.SetResult, stop.Token);
            Followed<object> state = await seen.Task;
            await stop.CancelAsync();
            await member;
            return state.Value;
        }

        object? first = await VisitAsync();
        _time.Advance(SharedFollowers.Linger / 2);
        Assert.Same(first, await VisitAsync());
        _time.Advance(SharedFollowers.Linger);
        Assert.NotSame(first, await VisitAsync());
    }

    [Fact]
    public async Task The_refusal_of_one_token_is_no_refusal_for_the_others()
    {
        await using var shared = new SharedFollowers(
            static (request, _) => new(new DatacenterAnswer(request.Token == "good" ? 200 : 403, 1, default)), _time);
        var seen = Channel.CreateUnbounded<Followed<string>>();
        using var stop = new CancellationTokenSource();
        Task Join(string token) =>
            shared.Join("key", token, static by => by.Polled(new("GET", "/x"), static _ => "value", TimeSpan.FromHours(1)))(
                state => seen.Writer.TryWrite(state), stop.Token);

        Task deleted = Join("deleted");
        Followed<string> failed = await seen.Reader.ReadAsync(TestContext.Current.CancellationToken);
        Task good = Join("good");
        while (_time.ActiveTimers == 0)
            await Task.Delay(1, TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromSeconds(1));
        while ((await seen.Reader.ReadAsync(TestContext.Current.CancellationToken)).Value is null)
            continue;

        Assert.Equal((false, true), (failed.IsRefused, failed.Failure is not null));
        await stop.CancelAsync();
        await Task.WhenAll(deleted, good);
    }

    [Fact]
    public async Task A_proxy_without_the_right_shares_nothing()
    {
        await using var shared = new SharedFollowers(static (_, _) => new(DatacenterAnswer.Failed("unused")), _time);
        var share = new FollowerShare(shared, "token", new Authorizer([], allowsByDefault: false));

        Assert.Null(share.Guarded<string>(
            "leaf", new AclRight(AclResource.Service, AclLevel.Write, "web"), static _ => throw new InvalidOperationException()));
    }
}
