using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.State;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Coordinates;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State;

/// <summary>The autopilot's settings and the coordinates of nodes in the state.</summary>
public sealed class OperatorStateTests
{
    private readonly StateHarness _state = new();

    [Fact]
    public void Autopilot_settings_keep_their_create_index()
    {
        CommandResult first = _state.Apply(new SetAutopilot(new AutopilotConfig { MinQuorum = 3 }, CasIndex: null).Encode());
        CommandResult second = _state.Apply(new SetAutopilot(new AutopilotConfig { MinQuorum = 5 }, CasIndex: null).Encode());

        Assert.Equal(new AutopilotConfig { MinQuorum = 5, CreateIndex = first.Index, ModifyIndex = second.Index }, _state.Root.Autopilot);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Autopilot_settings_can_be_changed_with_check_and_set(long condition, bool isSet)
    {
        _state.Apply(new SetAutopilot(new AutopilotConfig(), CasIndex: null).Encode());

        CommandResult result = _state.Apply(new SetAutopilot(new AutopilotConfig { MaxTrailingLogs = 7 }, condition).Encode());

        Assert.Equal(isSet, result.Outcome == CommandOutcome.Applied);
        Assert.Equal(isSet ? 7UL : 250UL, _state.Root.Autopilot!.MaxTrailingLogs);
    }

    [Fact]
    public void Missing_autopilot_settings_can_be_set_with_index_zero()
    {
        Assert.Equal(CommandOutcome.Applied, _state.Apply(new SetAutopilot(new AutopilotConfig(), CasIndex: 0).Encode()).Outcome);
        Assert.NotEqual(CommandOutcome.Applied, _state.Apply(new SetAutopilot(new AutopilotConfig(), CasIndex: 0).Encode()).Outcome);
    }

    [Fact]
    public void Coordinates_exist_only_for_registered_nodes()
    {
        _state.Register(StateHarness.Node("N1"));
        CommandResult placed = _state.Apply(new UpdateCoordinates([new NodeCoordinate("n1", Place(1)), new NodeCoordinate("stranger", Place(2))]).Encode());

        Assert.Equal(1, _state.Root.Coordinates.Find("N1")!.Coordinate.Vec[0]);
        Assert.Null(_state.Root.Coordinates.Find("stranger"));
        Assert.Equal(placed.Index, _state.Root.Coordinates.Index);

        _state.Deregister("n1");
        Assert.Null(_state.Root.Coordinates.Find("n1"));
        Assert.Equal(_state.Index, _state.Root.Coordinates.Index);
    }

    [Fact]
    public void Renaming_a_node_removes_the_coordinate_of_its_old_name()
    {
        const string Id = "4f3c2b1a-0000-4000-8000-0123456789ab";
        _state.Register(StateHarness.Node("old", id: Id));
        _state.Apply(new UpdateCoordinates([new NodeCoordinate("old", Place(1))]).Encode());

        _state.Register(StateHarness.Node("new", id: Id));

        Assert.Null(_state.Root.Coordinates.Find("old"));
        Assert.Equal(_state.Index, _state.Root.Coordinates.Index);
    }

    [Fact]
    public void Autopilot_settings_and_coordinates_are_part_of_a_snapshot()
    {
        _state.Register(StateHarness.Node("n1"));
        _state.Apply(new UpdateCoordinates([new NodeCoordinate("n1", Place(1))]).Encode());
        _state.Apply(new SetAutopilot(new AutopilotConfig { UpgradeVersionTag = "v", DisableUpgradeMigration = true, LastContactThresholdNs = 5 }, CasIndex: null).Encode());
        var saved = new MemoryStream();
        StateMachine.WriteSnapshot(_state.Root, _state.Heap, saved);
        saved.Position = 0;

        var restored = new StateMachine(new MemoryRecordHeap());
        restored.Restore(saved, new ChangeSet());

        Assert.Equal(_state.Root.Autopilot, restored.Root.Autopilot);
        Assert.Equal(_state.Root.Coordinates.Index, restored.Root.Coordinates.Index);
        Assert.Equal(_state.Root.Coordinates.Find("n1")!.Coordinate.Vec, restored.Root.Coordinates.Find("n1")!.Coordinate.Vec);
    }

    private static Coordinate Place(double x) => new([x, 0, 0, 0, 0, 0, 0, 0], 1, 0, Coordinate.MinHeight);
}
