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
    /// As <see cref="ProposeAsync"/>, for a write of one key that was encoded with an empty value. The value goes to the log in pieces while it is
    /// read. Nothing is written if reading fails.
    /// </summary>
    /// <exception cref="CommandTooLongException">The value is longer than <paramref name="maxBytes"/>.</exception>
    public ValueTask<CommandResult> ProposeWithValueAsync(CommandBuffer write, Stream value, int maxBytes, CancellationToken cancellation) =>
        _writes.ProposeWithValueAsync(write, value, maxBytes, cancellation);

    /// <summary>False if a write should be one log entry, because it fits into one and not all servers know pieces yet.</summary>
    public bool MayUsePieces(long lengthBytes) => _writes.MayUsePieces(lengthBytes);

    /// <summary>Returns why a write that needs a feature level is refused, or null. It waits a moment for the level.</summary>
    public ValueTask<string?> LevelRefusalAsync(int needed) => _writes.LevelRefusalAsync(needed);

    /// <summary>Keeps a large value that was just found in the heap, until disposed.</summary>
    public IDisposable Hold(KvEntry entry) => _apply.Held.Hold(entry.Version);

    /// <inheritdoc cref="HeldStates.Hold"/>
    /// <exception cref="NoLeaderException"><see cref="IsLoading"/>.</exception>
    public HeldState Hold(StateRoot root) => _apply.States.Hold(root);
}
