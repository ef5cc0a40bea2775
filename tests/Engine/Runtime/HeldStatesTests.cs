using Praetor.Core.Chunks;
using Praetor.Core.State;
using Praetor.Runtime.Consensus;
using Praetor.Storage.Heap;

namespace Praetor.Tests.Runtime;

/// <summary>Which replaced values stay for slow readers (http-core 5.1). The state is three values.</summary>
public sealed class HeldStatesTests : IDisposable
{
    private readonly MemoryRecordHeap _heap = new();
    private readonly HeldStates _states;
    private StateRoot _root = StateRoot.Empty;
    private long _lastVersion;

    public HeldStatesTests()
    {
        _states = new HeldStates(_heap, () => _root, () => _lastVersion) { LeastBytes = 0 };
        for (int i = 0; i < 3; i++)
            _heap.Put(++_lastVersion, new byte[100]);
    }

    public void Dispose() => _heap.Dispose();

    [Fact]
    public void A_reader_keeps_its_whole_state_and_no_later_value()
    {
        using HeldState held = _states.Hold(_root);

        Assert.Equal([4, 5], Replace(1, 2, 3, 4, 5));
    }

    [Fact]
    public void Values_are_freed_after_their_reader_without_a_write()
    {
        using (_states.Hold(_root))
            Replace(1, 2);

        Assert.Equal([1, 2], Replace());
        Assert.False(_states.KeepsValues);
    }

    [Fact]
    public void An_older_reader_takes_over_the_values_that_it_needs()
    {
        using HeldState older = _states.Hold(_root);
        Replace(1);
        using (_states.Hold(_root))
            Replace(2, 4);

        Assert.Equal([4], Replace());
    }

    [Fact]
    public void Beyond_the_size_of_a_state_the_oldest_reader_loses_its_values()
    {
        using HeldState older = _states.Hold(_root);
        Replace(1, 2, 3);
        using HeldState newer = _states.Hold(_root);

        Assert.Equal([1, 2, 3], Replace(4));
    }

    [Fact]
    public void A_root_that_has_lost_a_value_gives_way_to_the_newest()
    {
        StateRoot old = _root;
        Replace(1);

        using HeldState held = _states.Hold(old);

        Assert.Same(_root, held.Root);
    }

    /// <summary>Replaces some versions in turn, without a history window. Returns those that are freed.</summary>
    private ChunkedList<long> Replace(params long[] versions)
    {
        foreach (long _ in versions)
            _heap.Put(++_lastVersion, new byte[100]);
        _root = _root with { Index = _root.Index + 1 };
        ChunkedList<long> toFree = [.. versions];
        _states.Filter(toFree, _root.Index);
        foreach (long version in toFree)
            _heap.Free(version);
        return toFree;
    }
}
