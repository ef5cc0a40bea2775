using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Runtime.Consensus;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Archives;

public sealed class SnapshotTakerTests
{
    [Theory]
    [InlineData(9, false)]
    [InlineData(10, true)]
    public void A_snapshot_that_falls_due_during_another_waits_for_no_write(int entries, bool isDue)
    {
        using var mayWrite = new ManualResetEventSlim();
        var (state, looksAgain) = (new StateHarness(), false);
        using var taker = new SnapshotTaker(new DroppedStateTests.LateStore(mayWrite), state.Heap, new SnapshotOptions(10, 0),
            new ManualTime(), static _ => Stream.Null, static (_, _, _) => { }, static _ => { }, default)
        {
            LookAgain = () => looksAgain = true,
        };
        state.Put("k", "v");
        taker.OnApplied(new AppliedBatch(state.Root, 1, Entries: 10, Bytes: 1), ClusterConfiguration.Empty);

        taker.OnApplied(new AppliedBatch(state.Root, 1, entries, Bytes: 1), ClusterConfiguration.Empty);
        mayWrite.Set();
        taker.Finish();

        Assert.Equal(isDue, looksAgain);
    }
}
