using Praetor.Api.Client;
using Praetor.Api.Config.Schema;
using Praetor.Api.Watches;
using Praetor.Runtime;
using Praetor.Tests.Support;

namespace Praetor.Tests.Watches;

public sealed class WatchPlanTests
{
    [Theory]
    [InlineData(7UL)]
    [InlineData(ulong.MaxValue - 7)]
    public async Task A_watch_of_events_blocks_at_any_index(ulong index)
    {
        Assert.Null(WatchParameters.TryRead(ConfigValue.OfMembers([new("type", ConfigValue.Of("event"))]), out WatchParameters events));
        List<string> asked = [];
        var plan = new WatchPlan(events, (query, _) =>
        {
            asked.Add(query.ToString());
            return asked.Count > 1
                ? throw new OperationCanceledException()
                : Task.FromResult(new ApiAnswer(200, "[]"u8.ToArray()) { Index = (long)index });
        }, new ManualTime());

        await Assert.ThrowsAsync<OperationCanceledException>(
            () => plan.RunAsync((_, _) => Task.FromResult(true), (error, _) => Assert.Fail(error), CancellationToken.None));

        Assert.EndsWith($"index={index}", asked[1]);
    }

    [Fact]
    public async Task A_new_server_ends_the_pause_after_a_failure_and_keeps_the_next_one_short()
    {
        Assert.Null(WatchParameters.TryRead(ConfigValue.OfMembers([new("type", ConfigValue.Of("nodes"))]), out WatchParameters nodes));
        var servers = new ChangeSignal();
        List<TimeSpan> pauses = [];
        ApiAnswer Answer() => new(pauses.Count < 2 ? 500 : 200, "[]"u8.ToArray());
        var plan = new WatchPlan(nodes, (_, _) => Task.FromResult(Answer()), new ManualTime()) { NextAccessChange = () => servers.Next };
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        await plan.RunAsync((_, _) => Task.FromResult(false), (_, pause) =>
        {
            pauses.Add(pause);
            servers.Raise();
        }, limit.Token);

        Assert.Equal([WatchPlan.FirstPause, WatchPlan.FirstPause], pauses);
    }
}
