using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Core.State.Restore;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State;

/// <summary>The move from Consul as a part of the state.</summary>
public sealed class MoveStateTests
{
    private static readonly MoveState s_first = new() { Revision = 1, Token = "secret" };
    private static readonly MoveState s_second = s_first.Next(MovePhase.Ready);

    private readonly StateHarness _state = new();

    public MoveStateTests()
    {
        _state.Put("key", "old");
        _state.Apply(new SetMove(s_first).Encode());
    }

    [Theory]
    [InlineData(0, CommandOutcome.NotApplied, 1)]
    [InlineData(1, CommandOutcome.NotApplied, 1)]
    [InlineData(2, CommandOutcome.Applied, 2)]
    [InlineData(3, CommandOutcome.NotApplied, 1)]
    public void Only_the_next_revision_is_applied(long revision, CommandOutcome outcome, long then)
    {
        Assert.Equal(outcome, _state.Apply(new SetMove(s_second with { Revision = revision }).Encode()).Outcome);
        Assert.Equal(then, _state.Root.Move!.Revision);
    }

    [Fact]
    public void An_import_and_its_revision_are_one_step()
    {
        Assert.True(_state.Apply(new SetMove(s_second, Stage()).Encode()).IsApplied);
        Assert.Equal(("new", MovePhase.Ready), (_state.Value("key"), _state.Root.Move!.Phase));
    }

    [Fact]
    public void A_late_import_replaces_nothing()
    {
        CommitRestore import = Stage();
        _state.Apply(new SetMove(s_first.Next(MovePhase.Switched)).Encode());

        Assert.False(_state.Apply(new SetMove(s_second, import).Encode()).IsApplied);
        Assert.Equal(("old", MovePhase.Switched), (_state.Value("key"), _state.Root.Move!.Phase));
    }

    [Fact]
    public void An_incomplete_import_leaves_the_revision()
    {
        Assert.False(_state.Apply(new SetMove(s_second, Stage() with { Pieces = 2 }).Encode()).IsApplied);
        Assert.Equal(("old", 1L), (_state.Value("key"), _state.Root.Move!.Revision));
    }

    [Fact]
    public void A_restore_keeps_the_move()
    {
        _state.Apply(Stage().Encode());
        Assert.Equal(("new", 1L), (_state.Value("key"), _state.Root.Move!.Revision));
    }

    [Fact]
    public void A_snapshot_has_the_move_and_an_archive_lacks_it()
    {
        MoveState? Read(StateRoot root) => StateHarness.Restored(new MemoryStream(_state.Snapshot(root)), new MemoryRecordHeap()).Root.Move;

        Assert.Equal("secret", Read(_state.Root)!.Token);
        Assert.Null(Read(_state.Root.ForArchive()));
    }

    [Fact]
    public void The_text_of_a_move_lacks_its_token() =>
        Assert.DoesNotContain("secret", new SetMove(s_first).ToString(), StringComparison.Ordinal);

    private CommitRestore Stage()
    {
        var consul = new StateHarness();
        consul.Put("key", "new");
        using var pieces = new SnapshotPieces(new MemoryStream(consul.Snapshot()), 100_000);
        _state.Apply(new BeginRestore("r", pieces.HighestIndex).Encode());
        _state.Apply(new RestorePiece("r", 0, pieces.Next().Span).Encode());
        return new CommitRestore("r", 1);
    }
}
