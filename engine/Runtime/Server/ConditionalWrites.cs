using Praetor.Core.State;

namespace Praetor.Runtime.Server;

/// <summary>
/// Checks a <see cref="CommandBuffer.Condition"/> about an ACL record or a prepared query against the state that its command will follow.
/// The leader does it before the log, so the stored command has no condition. Thread-safe.
/// </summary>
/// <param name="consensus">The state and the term.</param>
internal sealed class ConditionalWrites(ConsensusView consensus)
{
    private readonly Lock _gate = new();

    /// <summary>Ends when all writes so far have been proposed.</summary>
    private Task _proposed = Task.CompletedTask;

    /// <summary>The results that may be missing from the state, the oldest first. Only the write whose turn it is uses them.</summary>
    private readonly Queue<Task> _pending = new();

    /// <summary>Puts a command into the log, in this term or for 0 in any.</summary>
    public delegate ValueTask<CommandResult> Propose(CommandBuffer command, long term);

    /// <summary>True for the commands that can change such a record. All of them must pass <see cref="ProposeAsync"/>.</summary>
    public static bool Concerns(CommandKind kind) => kind is (>= CommandKind.AclBootstrap and <= CommandKind.BindingRuleDelete)
        or CommandKind.QuerySet or CommandKind.QueryDelete
        or CommandKind.RestoreCommit or CommandKind.RestoreCommitIf or CommandKind.MoveSet;

    /// <summary>Proposes commands in the order of the calls. One with a condition first waits until those before it are applied.</summary>
    /// <exception cref="NotLeaderException">This server does not lead. Nothing was written.</exception>
    public async ValueTask<CommandResult> ProposeAsync(CommandBuffer command, Propose propose)
    {
        var proposed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task earlier;
        lock (_gate)
            (earlier, _proposed) = (_proposed, proposed.Task);
        Task<CommandResult> result;
        try
        {
            await earlier.ConfigureAwait(false);
            while (_pending.TryPeek(out Task? oldest) && (oldest.IsCompleted || command.Condition is not null))
                await _pending.Dequeue().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            long term = command.Condition is null ? 0 : consensus.ReadyTerm ?? throw new NotLeaderException();
            if (command.Condition?.Invoke(consensus.Root) is { } refusal)
                return new CommandResult(consensus.Root.ClientIndex, CommandOutcome.FencedOff, refusal);
            result = propose(command, term).AsTask();
            _pending.Enqueue(result);
        }
        finally
        {
            proposed.SetResult();
        }

        return await result.ConfigureAwait(false);
    }
}
