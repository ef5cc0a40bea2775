using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Admission;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>A leader with much room asks its followers. The value is large, so that the first write waits for their reports.</summary>
public sealed class MajorityAdmissionTests
{
    [Theory]
    [InlineData(10, 10, CommandOutcome.Applied)]
    [InlineData(10, 70, CommandOutcome.Applied)]
    [InlineData(90, 70, CommandOutcome.Refused)]
    public async Task Growth_needs_room_at_a_majority(int secondMiB, int thirdMiB, CommandOutcome expected)
    {
        await using SteeredCluster cluster = await StartAsync(new Heap(secondMiB), new Heap(thirdMiB, limitMiB: 80));

        Assert.Equal(expected, (await WriteAsync(cluster)).Outcome);
    }

    [Fact]
    public async Task A_full_follower_of_equal_size_refuses_growth_once_it_has_reported()
    {
        await using SteeredCluster cluster = await StartAsync(new Heap(10), new Heap(90));
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        CommandResult result;
        while ((result = await WriteAsync(cluster)).IsApplied)
            await Task.Delay(20, limit.Token);

        Assert.Contains("low on memory", result.Refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_full_majority_takes_a_delete_and_then_growth()
    {
        var heap = new Heap(10);
        await using SteeredCluster cluster = await StartAsync(heap, heap);
        await cluster.Old.ProposeAsync(new SetKey("old"u8, 0, null).Encode(), default);
        heap.UsedBytes = 90 << 20;
        await cluster.SkipAsync(0, 60_000);
        Assert.Contains("too many servers are low on memory", (await WriteAsync(cluster)).Refusal, StringComparison.Ordinal);

        Assert.True((await cluster.Old.ProposeAsync(new DeleteKey("old"u8, null).Encode(), default)).IsApplied);
        heap.UsedBytes = 10 << 20;

        Assert.True((await WriteAsync(cluster)).IsApplied);
    }

    private static async Task<SteeredCluster> StartAsync(Heap second, Heap third)
    {
        Heap[] heaps = [new(10), second, third];
        var cluster = new SteeredCluster((place, time) => TestMemory.AdmissionOf(heaps[place], time));
        await cluster.StartAsync();
        return cluster;
    }

    private static async Task<CommandResult> WriteAsync(SteeredCluster cluster) =>
        await cluster.Old.ProposeAsync(new SetKey("new"u8, 0, null, new byte[2 << 20]).Encode(), default);

    private sealed class Heap(long usedMiB, long limitMiB = 100) : IManagedHeap
    {
        public long LimitBytes => limitMiB << 20;

        public long UsedBytes { get; set; } = usedMiB << 20;

        public Task<long> CollectAsync() => Task.FromResult(UsedBytes);
    }
}
