using Praetor.Core.Codec;

namespace Praetor.Core.State.Restore;

// A restore goes through the log. Its parts fill a second state beside the current one, and the last command swaps the two. The servers
// keep working, a change of leader between two parts is harmless, and the swap is atomic on every server. Each command can be retried.

/// <summary>Begins a restore and aborts a previous one.</summary>
/// <param name="Id">Identifies the restore in the following commands.</param>
/// <param name="HighestIndex">Upper limit of all indexes in the restored state.</param>
public sealed partial record BeginRestore([Field(1)] string Id, [Field(2)] long HighestIndex) : ICommand<BeginRestore>
{
    public static CommandKind Kind => CommandKind.RestoreBegin;

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial BeginRestore Read(ref FieldReader from);

    public CommandResult Apply(long index, StateBatch state)
    {
        if (HighestIndex is < 0 or > FieldReader.LastClientIndex)
            return new CommandResult(index, CommandOutcome.Refused, $"index {HighestIndex} is out of range");
        StagedRestore.Drop(state);
        state.Root = state.Root with { Staged = new StagedRestore(Id, Next: 0, HighestIndex, StateRoot.Empty) };
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>One part of a restore.</summary>
/// <param name="id">Identifies the restore.</param>
/// <param name="number">Number of the part, counted from 0.</param>
/// <param name="records">Snapshot records, each with its length.</param>
public readonly ref struct RestorePiece(string id, long number, ReadOnlySpan<byte> records) : ICommand<RestorePiece>
{
    private readonly ReadOnlySpan<byte> _records = records;

    public static CommandKind Kind => CommandKind.RestorePiece;

    public void Write(FieldWriter to)
    {
        to.Text(id);
        to.Int(number);
        to.Raw(_records);
    }

    public static RestorePiece Read(ref FieldReader from) => new(from.Text(), from.Int(), from.TakeRest());

    /// <summary>Applies the part. An unreadable part aborts the restore; the sender has verified it before.</summary>
    public CommandResult Apply(long index, StateBatch state)
    {
        if (state.Root.Staged is not { } staged || staged.Id != id || (staged.Next != number && staged.Next != number + 1))
            return StagedRestore.Superseded(index);
        if (staged.Next == number + 1)
            return new CommandResult(index, CommandOutcome.Applied);
        StateBatch target = state.Try(staged.Root);
        try
        {
            SnapshotReader.ReadPiece(_records, target);
        }
        catch (InvalidDataException malformed)
        {
            target.Undo();
            StagedRestore.Drop(state);
            return new CommandResult(index, CommandOutcome.Refused, malformed.Message);
        }

        state.Root = state.Root with { Staged = staged with { Next = number + 1, Root = target.Commit(index) } };
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>Replaces the current state with the restored one.</summary>
/// <param name="Id">Identifies the restore.</param>
/// <param name="Pieces">Number of parts.</param>
public sealed partial record CommitRestore([Field(1)] string Id, [Field(2)] long Pieces) : ICommand<CommitRestore>
{
    public static CommandKind Kind => CommandKind.RestoreCommit;

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial CommitRestore Read(ref FieldReader from);

    public CommandResult Apply(long index, StateBatch state)
    {
        if (state.Root.LastRestore == Id)
            return new CommandResult(index, CommandOutcome.Applied);
        if (state.Root.Staged is not { } staged || staged.Id != Id || staged.Next != Pieces)
            return StagedRestore.Superseded(index);
        StateRoot before = state.Commit(index);
        state.Changes.DroppedAll(before);
        state.Changes.Everything = true;
        long logIndex = index - before.IndexOffset;
        state.Continue(staged.Root with
        {
            FeatureLevel = before.FeatureLevel,
            Move = before.Move,
            LastRestore = Id,
            // Later writes get higher indexes than either state has shown. If an archive has ever pushed them beyond the range of clients,
            // start again.
            IndexOffset = Math.Max(before.IndexOffset is >= 0 and <= FieldReader.LastClientIndex ? before.IndexOffset : 0, staged.HighestIndex - logIndex),
            // These results belong to clients that are waiting now.
            Forwarded = before.Forwarded,
            Autopilot = staged.Root.Autopilot ?? before.Autopilot,
            CertificateAuthority = staged.Root.CertificateAuthority.RestoredOver(before.CertificateAuthority),
        });
        state.Root = state.Root with { RestoredAt = logIndex + state.Root.IndexOffset };
        state.History.BeginAt(state.Root.RestoredAt);
        state.History.Limit(before.History.MaxBytes);
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>Aborts a restore.</summary>
public sealed record AbandonRestore(string Id) : ICommand<AbandonRestore>
{
    public static CommandKind Kind => CommandKind.RestoreAbandon;

    public void Write(FieldWriter to) => to.Text(Id);

    public static AbandonRestore Read(ref FieldReader from) => new(from.Text());

    public CommandResult Apply(long index, StateBatch state)
    {
        if (state.Root.Staged?.Id != Id)
            return new CommandResult(index, CommandOutcome.NotApplied);
        StagedRestore.Drop(state);
        return new CommandResult(index, CommandOutcome.Applied);
    }
}
