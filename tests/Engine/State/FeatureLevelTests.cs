using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State;

/// <summary>The feature level as part of the state.</summary>
public sealed class FeatureLevelTests
{
    private readonly StateHarness _state = new();

    [Fact]
    public void The_feature_level_rises_and_never_falls()
    {
        Assert.Equal(0, _state.Root.FeatureLevel);
        Assert.True(_state.Apply(new SetFeatureLevel(1).Encode()).IsApplied);
        Assert.True(_state.Apply(new SetFeatureLevel(0).Encode()).IsApplied);
        Assert.Equal(1, _state.Root.FeatureLevel);
    }

    [Fact]
    public void A_server_stops_at_an_unsupported_feature_level()
    {
        InvalidDataException stop = Assert.Throws<InvalidDataException>(() => _state.Apply(new SetFeatureLevel(FeatureLevel.Supported + 1).Encode()));
        Assert.Equal($"the servers of this datacenter use feature level {FeatureLevel.Supported + 1}, and this release supports {FeatureLevel.Supported}: install the release of the other servers", stop.Message);
    }

    [Fact]
    public void A_level_that_no_server_supports_is_refused_before_it_enters_the_log()
    {
        using CommandBuffer command = new SetFeatureLevel(FeatureLevel.Supported + 1).Encode();
        Assert.False(CommandTable.IsWellFormed(command.Span));
    }

    [Fact]
    public void A_snapshot_carries_the_level_and_an_archive_does_not()
    {
        _state.Apply(new SetFeatureLevel(1).Encode());
        Assert.Equal(1, StateHarness.Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap()).Root.FeatureLevel);
        Assert.Equal(0, _state.Root.ForArchive().FeatureLevel);
    }

    [Fact]
    public void A_restore_leaves_the_level_in_force()
    {
        _state.Apply(new SetFeatureLevel(1).Encode());
        _state.Apply(new BeginRestore("r", 1).Encode());
        Assert.True(_state.Apply(new CommitRestore("r", 0).Encode()).IsApplied);
        Assert.Equal(1, _state.Root.FeatureLevel);
    }

    [Fact]
    public void Without_a_feature_level_snapshots_have_the_format_of_the_previous_release()
    {
        _state.Put("k", "v");
        byte[] snapshot = _state.Snapshot();
        int second = 4 + BitConverter.ToInt32(snapshot);
        Assert.NotEqual((byte)SnapshotTag.FeatureLevel, snapshot[second + 4]);
    }
}
