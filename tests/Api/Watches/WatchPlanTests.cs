using Praetor.Api.Client;
using Praetor.Api.Config.Schema;
using Praetor.Api.Watches;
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
}
