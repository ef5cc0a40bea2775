using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Consensus;
using Praetor.Storage.Snapshots;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Archives;

/// <summary>Nothing keeps a state in memory that a restore has dropped.</summary>
public sealed class DroppedStateTests
{
    private readonly StateHarness _state = new();

    [Fact]
    public void A_snapshot_with_an_aborted_restore_is_begun_anew()
    {
        using var mayWrite = new ManualResetEventSlim();
        List<long> taken = [];
        using var taker = new SnapshotTaker(new LateStore(mayWrite), _state.Heap, new SnapshotOptions(1, 0), new ManualTime(),
            static _ => Stream.Null, (index, _, _) => taken.Add(index), static _ => { }, default);
        _state.Apply(new BeginRestore("r", 1).Encode());
        taker.OnApplied(new AppliedBatch(_state.Root, 1, Entries: 1, Bytes: 1), ClusterConfiguration.Empty);

        _state.Apply(new AbandonRestore("r").Encode());
        taker.OnPublished(_state.Root);
        mayWrite.Set();
        taker.Finish();
        taker.OnApplied(new AppliedBatch(_state.Root, 1, Entries: 0, Bytes: 0), ClusterConfiguration.Empty);
        taker.Finish();

        Assert.Equal([_state.Index], taken);
    }

    [Fact]
    public void The_views_let_go_of_keys_that_were_replaced_at_the_same_index()
    {
        var restored = new StateHarness();
        restored.Put("short", "x");
        _state.Put(new string('k', 100_000), "x");
        var wakes = new NeighbourWakes();
        wakes.BeginAt(_state.Kv);

        wakes.Tick(restored.Kv, nowMs: 0, prefixes: null, subscriptions: null!);

        Assert.InRange(ReachableBytes.Of(wakes), 0, 50_000);
    }

    internal sealed class LateStore(ManualResetEventSlim mayWrite) : ISnapshotStore
    {
        private readonly MemorySnapshotStore _store = new();

        public ISnapshotSink Create(SnapshotMeta meta)
        {
            mayWrite.Wait();
            return _store.Create(meta);
        }

        public ISnapshotSource? OpenLatest() => _store.OpenLatest();
    }
}
