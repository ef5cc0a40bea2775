using Praetor.Core.Codec;
using Praetor.Core.State.Restore;

namespace Praetor.Core.State.Move;

/// <summary>
/// Changes the move, if it has the revision before that of <paramref name="Next"/>. So a deposed leader changes nothing, and a late
/// import cannot replace a state that clients have written to.
/// </summary>
/// <param name="Next">The move after this command.</param>
/// <param name="Import">A restore that becomes the state in the same step. Optional.</param>
public sealed record SetMove(MoveState Next, CommitRestore? Import = null) : ICommand<SetMove>
{
    public static CommandKind Kind => CommandKind.MoveSet;

    /// <summary>True for the commands that a copy takes. Serial numbers are for the certificates of agents that enrol.</summary>
    public static bool MayChangeCopy(CommandKind kind) => kind is CommandKind.MoveSet or CommandKind.FeatureLevelSet
        or CommandKind.RestoreBegin or CommandKind.RestorePiece or CommandKind.RestoreAbandon or CommandKind.SerialNumbersTake
        or CommandKind.UploadPiece or CommandKind.UploadCommit or CommandKind.UploadAbandon;

    public void Write(FieldWriter to)
    {
        Next.Write(to);
        to.Bool(Import is not null);
        Import?.Write(to);
    }

    public static SetMove Read(ref FieldReader from) => new(MoveState.Read(ref from), from.Bool() ? CommitRestore.Read(ref from) : null);

    public CommandResult Apply(long index, StateBatch state)
    {
        if (state.Root.Move is { } before ? Next.Revision != before.Revision + 1 : Next.Revision % MoveState.Formation != 1)
            return new CommandResult(index, CommandOutcome.NotApplied);
        if (Import?.Apply(index, state) is { IsApplied: false } failed)
            return failed;
        state.Root = state.Root with { Move = Next };
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>The move in snapshots.</summary>
internal sealed class MoveSnapshot : ISnapshotTable
{
    public string Name => "move";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.Move, static (ref from, state) => state.Root = state.Root with { Move = MoveState.Read(ref from) }),
    ];

    public void Write(StateRoot root, SnapshotWriter to) => root.Move?.Write(to.Begin(SnapshotTag.Move));
}
