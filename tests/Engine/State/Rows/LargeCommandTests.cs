using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Txn;
using Praetor.Tests.Support;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.State.Rows;

/// <summary>Short commands whose work grows with the state hold little of it at once.</summary>
public sealed class LargeCommandTests
{
    private readonly StateHarness _state;
    private WatchedRowHeap _heap = null!;

    public LargeCommandTests()
    {
        _state = new StateHarness(WatchedRowHeap.Settings(cacheBytes: 0, heap => _heap = heap));
        for (int i = 0; i < 100; i++)
            _state.Register(Node("n") with { Service = Service($"s{i}"), Checks = [Check($"c{i}", "passing", $"s{i}")] });
    }

    [Fact]
    public void A_node_is_removed_row_by_row() => Assert.InRange(MostReadsBetweenChanges(() => _state.Deregister("n")), 1, 10);

    [Fact]
    public void A_check_of_a_node_touches_its_instances_row_by_row() =>
        Assert.InRange(MostReadsBetweenChanges(() => _state.Register(Node("n") with { Checks = [Check("own", "critical")] })), 1, 10);

    [Fact]
    public void A_batch_keeps_no_loss_of_a_check_that_no_session_needs()
    {
        CatalogBatch batch = NewBatch();

        batch.Deregister(_state.Index + 1, new DeregisterRequest("n", "", ""));

        Assert.Equal(new CatalogLoss("n", null), Assert.Single(batch.Losses));
    }

    [Slow]
    [Fact]
    public void A_batch_does_not_grow_by_the_instances_of_a_node_with_each_of_its_changes()
    {
        CatalogBatch batch = NewBatch();
        batch.Register(_state.Index + 1, Node("n", "first"));
        long before = ReachableBytes.Of(batch);

        for (int i = 2; i < 52; i++)
            batch.Register(_state.Index + i, Node("n", $"10.0.0.{i}"));

        Assert.InRange(ReachableBytes.Of(batch) - before, long.MinValue, 100_000);
    }

    [Fact]
    public void A_batch_ends_when_its_results_are_large()
    {
        _state.Put("k", new string('x', 400_000));
        using CommandBuffer read = new RunTxn([new() { Verb = TxnVerb.KvGet, Key = Bytes("k") }]).Encode();
        LogEntry[] entries = [.. Enumerable.Range(1, 9).Select(i => new LogEntry(_state.Index + i, 1, LogEntryKind.Command, read.Memory))];

        Assert.Equal(3, _state.Machine.Apply(entries, new CommandResult[9], _state.Changes, mayEndEarly: true));
    }

    private CatalogBatch NewBatch() =>
        new StateBatch(_state.Root, _state.Heap, new VersionIds(), new ChangeSet()) { Rows = WatchedRowHeap.Settings(0) }.Catalog;

    private int MostReadsBetweenChanges(Action command)
    {
        List<int> changesAtRead = [];
        _heap.OnRead = () => changesAtRead.Add(_state.Changes.NameCount);
        command();
        return changesAtRead.CountBy(static changes => changes).Max(static reads => reads.Value);
    }
}
