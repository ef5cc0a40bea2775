using System.Runtime.CompilerServices;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Consensus;
using Praetor.Tests.Support;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.State.Rows;

public class RowUpkeepTests
{
    [Fact]
    public async Task The_pages_of_deleted_rows_go_without_a_further_write()
    {
        WatchedRowHeap heap = null!;
        var state = new StateHarness(WatchedRowHeap.Settings(cacheBytes: 0, opened => heap = opened));
        FillAndDelete(state);
        long before = heap.MemoryBytes;
        var time = new ManualTime();
        AgentMemory owner = TestMemory.OwnerOf(new Memory(GC.Collect), time);
        var upkeep = new RowUpkeep(state.Machine, owner, time);
        for (int steps = 0; upkeep.IsDue; steps++)
        {
            Assert.InRange(steps, 0, 20);
            upkeep.Step();
            await owner.Collection;
        }

        Assert.InRange(heap.MemoryBytes, 0, before / 4);
    }

    [Fact]
    public async Task While_a_reader_holds_deleted_rows_collections_are_tried_ever_more_seldom()
    {
        var state = new StateHarness(WatchedRowHeap.Settings(cacheBytes: 0));
        object? held = null;
        FillAndDelete(state, () => held = state.Root);
        (var time, int collections) = (new ManualTime(), 0);
        AgentMemory owner = TestMemory.OwnerOf(new Memory(() => collections++), time);
        var upkeep = new RowUpkeep(state.Machine, owner, time);
        for (int second = 0; second < 60; second++)
        {
            upkeep.Step();
            await owner.Collection;
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(5, collections);
        GC.KeepAlive(held);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void FillAndDelete(StateHarness state, Action? beforeDelete = null)
    {
        for (int i = 0; i < 2000; i++)
            state.Register(Node("n") with { Checks = [Check($"c{i}", "passing") with { Output = new string('o', 4000) }] });
        beforeDelete?.Invoke();
        state.Deregister("n");
    }

    private sealed class Memory(Action collect) : IManagedHeap
    {
        public long LimitBytes => 1L << 40;

        public long UsedBytes => 0;

        public Task<long> CollectAsync()
        {
            collect();
            return Task.FromResult(UsedBytes);
        }
    }
}
