using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Server;

public sealed partial class ServerRuntime
{
    /// <inheritdoc cref="ServerOptions.Admission"/>
    public WriteAdmission? Admission => _options.Admission;

    /// <summary>The restores that this server sends.</summary>
    internal AbandonedRestores Restores => _abandonedRestores;

    /// <summary>
    /// Proposes a command and waits until it is durable and applied. Takes ownership of the buffer at once. An acknowledged command is
    /// never lost. Without a leader the command is retried within the hold time. It is applied only once, however often it is sent.
    /// </summary>
    /// <exception cref="NoLeaderException">No leader was found within the hold time. Nothing was written.</exception>
    /// <exception cref="OverloadedException">The proposal queue is full. Nothing was written.</exception>
    /// <exception cref="LeadershipLostException">The command may or may not be applied.</exception>
    /// <exception cref="ServerStoppedException">This server has died. The command may or may not be applied.</exception>
    public ValueTask<CommandResult> ProposeAsync(CommandBuffer command, CancellationToken cancellation) =>
        _router.ProposeAsync(command, cancellation);

    /// <summary>
    /// Writes a decision of this leader, and disposes the command. It is never forwarded: a leader that was frozen or cut off decides by
    /// what it knew before.
    /// </summary>
    /// <exception cref="LeadershipLostException">The write failed, or its fate is unknown.</exception>
    public async ValueTask<CommandResult> ProposeAsLeaderAsync(CommandBuffer command, WriteOrigin origin = WriteOrigin.Duty)
    {
        try
        {
            using (command)
                return await _writes.ProposeAsync(command, origin).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is NotLeaderException or ServerStoppedException || FailedWrite.CanRetry(failure))
        {
            throw new LeadershipLostException();
        }
    }

    /// <summary>The same for a duty that goes on after a failed write, for which it gets null.</summary>
    public async ValueTask<CommandResult?> TryProposeAsLeaderAsync(CommandBuffer command)
    {
        try
        {
            return await ProposeAsLeaderAsync(command).ConfigureAwait(false);
        }
        catch (LeadershipLostException)
        {
            return null;
        }
    }

    /// <summary>
    /// As <see cref="ProposeAsync"/>, for a write of one key that was encoded with an empty value. The value goes to the log in pieces
    /// while it is read. Nothing is written if reading fails.
    /// </summary>
    /// <exception cref="CommandTooLongException">The value is longer than <paramref name="maxBytes"/>.</exception>
    public ValueTask<CommandResult> ProposeWithValueAsync(
        CommandBuffer write, Stream value, int maxBytes, CancellationToken cancellation) =>
        _router.ProposeWithValueAsync(write, value, maxBytes, cancellation);

    /// <summary>Keeps a large value that was just found in the heap, until disposed.</summary>
    public IDisposable Hold(KvEntry entry) => _apply.Held.Hold(entry.Version);

    /// <inheritdoc cref="HeldStates.Hold"/>
    /// <exception cref="NoLeaderException"><see cref="IsLoading"/>.</exception>
    public HeldState Hold(StateRoot root) => _apply.States.Hold(root);
}
