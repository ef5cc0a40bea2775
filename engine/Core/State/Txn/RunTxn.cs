using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Deduplication;

namespace Praetor.Core.State.Txn;

/// <summary>
/// A transaction: either all operations or none. The payload of the result is a <see cref="TxnOutcome"/> with the values read.
/// </summary>
public readonly ref struct RunTxn(IReadOnlyList<TxnOp> ops) : IClientCommand<RunTxn>
{
    /// <summary>The bytes from which the operations were decoded; empty if they were not.</summary>
    internal ReadOnlySpan<byte> Encoded { get; init; }

    internal IReadOnlyList<TxnOp> Ops => ops;

    public static CommandKind Kind => CommandKind.Txn;

    public static CommandTimers Timers => new("txn.apply", "fsm.txn");

    public void Write(FieldWriter to)
    {
        to.UInt((ulong)ops.Count + 1);
        foreach (TxnOp op in ops)
            op.Write(to, Encoded);
    }

    public static RunTxn Read(ref FieldReader from)
    {
        ReadOnlySpan<byte> encoded = from.Rest;
        return new RunTxn(from.List(2, TxnOp.Read) ?? []) { Encoded = encoded };
    }

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => ops.Select(op => TxnRights.Missing(rights, root, op)).FirstOrDefault(static right => right is not null);

    public CommandResult Apply(long index, StateBatch state)
    {
        StateRoot before = state.Commit(index);
        StateBatch trial = state.Try(before);
        var run = new TxnRun(trial, index);
        TxnOutcome outcome = run.Run(ops, Encoded);
        bool hasSucceeded = outcome.Errors.Count == 0;
        if (hasSucceeded)
            state.Changes.Take(trial.Changes);
        else
            trial.Undo();
        state.Continue(hasSucceeded ? trial.Commit(index) : before);
        if (hasSucceeded && run.LeastResultBytes > ForwardedBatch.MaxKeptPayload)
            return new CommandResult(index, CommandOutcome.Applied) { LongOutcome = outcome };
        return new CommandResult(index, hasSucceeded ? CommandOutcome.Applied : CommandOutcome.NotApplied, Payload: outcome.Encode());
    }
}
