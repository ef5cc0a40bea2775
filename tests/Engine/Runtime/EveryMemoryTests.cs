using Praetor.Core;
using Praetor.Core.Memory;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Admission;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Admission, the cache of rows and the history window with the sizes of every host. Bytes are counted, not allocated.</summary>
public sealed class EveryMemoryTests
{
    [Theory]
    [ClassData(typeof(EveryMemory))]
    public async Task Admission_refuses_only_new_state_and_only_above_three_quarters_of_live_memory(long memoryBytes)
    {
        var state = new StateHarness();
        state.Put("old", "1");
        state.Register(StateHarness.Node("n") with { Checks = [StateHarness.Check("c", "passing")] });
        var failed = StateHarness.Node("n") with { Checks = [StateHarness.Check("c", "critical")] };
        for (int percent = 2; percent < 100; percent += 4)
        {
            var heap = new FullOfGarbage(memoryBytes, memoryBytes / 100 * percent);
            WriteAdmission admission = TestMemory.AdmissionOf(heap, new ManualTime());

            Assert.Equal(percent < 75, await AdmitsAsync(new SetKey("new"u8, 0, null, "1"u8).Encode()));
            Assert.True(await AdmitsAsync(new DeleteKey("old"u8, null).Encode()));
            Assert.True(await AdmitsAsync(failed.Encode()));

            async Task<bool> AdmitsAsync(CommandBuffer command)
            {
                using (command)
                    return await admission.RefusalAsync(command, state.Root) is null;
            }
        }
    }

    [Theory]
    [ClassData(typeof(EveryMemory))]
    public void A_second_state_fits_only_if_it_is_small_beside_the_memory(long memoryBytes)
    {
        Assert.True(new MemoryMarks(memoryBytes, Percent: 75).FitsSecondState(memoryBytes / 100, usedBytes: memoryBytes / 4));
        Assert.False(new MemoryMarks(memoryBytes, Percent: 75).FitsSecondState(memoryBytes / 10, usedBytes: memoryBytes / 4));
    }

    [Theory]
    [ClassData(typeof(EveryMemory))]
    public void The_cache_of_rows_fills_its_limit_and_never_gives_a_replaced_row(long memoryBytes)
    {
        long limit = new HostShape(memoryBytes).ReadBytes / 4;
        var cache = new DecodedRows(new(4 * limit));
        var random = new Random((int)long.Log2(memoryBytes));
        object?[] model = new object?[4000];
        int rowBytes = (int)(limit / 1000);
        for (int step = 0; step < 5000; step++)
        {
            int slot = random.Next(model.Length);
            Assert.True(cache.Find(slot) is not { } found || found == model[slot]);
            cache.Remove(slot, rowBytes);
            cache.Keep(slot, model[slot] = new object(), rowBytes);
            Assert.InRange(cache.KeptBytes, rowBytes, limit);
        }

        Assert.InRange(cache.KeptBytes, limit / 2, limit);
    }

    [Theory]
    [ClassData(typeof(EveryMemory))]
    public void The_history_window_outlasts_writes_of_a_sixteenth_of_the_memory_within_limits(long memoryBytes)
    {
        var window = new HistoryWindow<string>(new HistoryOptions(MaxBytes: new HostShape(memoryBytes).HistoryWindowBytes));
        for (int index = 1; index <= 600; index++)
        {
            window.Add("root", index, [], nowMs: 0, logBytes: 1 << 20);
            window.Trim(index, nowMs: 0, []);
        }

        // The oldest root counts from the write that has replaced it.
        Assert.Equal(Math.Clamp((memoryBytes / 16) >> 20, 16, 512) + 2, window.Count);
    }

    private sealed class FullOfGarbage(long limitBytes, long liveBytes) : IManagedHeap
    {
        public long LimitBytes => limitBytes;

        public long UsedBytes => limitBytes;

        public Task<long> CollectAsync() => Task.FromResult(liveBytes);
    }
}
