using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Move;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Archives;

/// <summary>An archive whose state waits beside the current one. Disposing it frees that state, unless it is committed.</summary>
public sealed class StagedArchive(ServerRuntime server, CommitRestore commit, long index, ImportReport? import) : IAsyncDisposable
{
    /// <summary>The archive's index.</summary>
    public long Index => index;

    /// <summary>What is taken from an archive of Consul's; null for one of this program.</summary>
    public ImportReport? Import => import;

    /// <summary>Makes it the current state, if it has no <see cref="Basis"/>.</summary>
    internal CommitRestore Commit => commit;

    /// <summary>The copy whose keys complete it; null if it is whole.</summary>
    internal RestoreCondition? Basis { get; init; }

    /// <inheritdoc cref="KeyDifference.HasRemovals"/>
    internal bool HasRemovals { get; init; }

    /// <summary>
    /// Makes it the copy, and writes the next revision of the move. A difference takes effect a moment before its revision, and only on the
    /// copy that it was made for. So it cannot replace the last import of a switch either.
    /// </summary>
    public async Task<CommandResult> CommitAsync(MoveState next)
    {
        if (Basis is not null)
        {
            CommandResult result = next.Revision == server.Root.Move?.Revision + 1
                ? await ImportAsync(new CommitRestoreIf(commit, Basis).Encode()).ConfigureAwait(false)
                : new CommandResult(server.Root.ClientIndex, CommandOutcome.NotApplied);
            if (!result.IsApplied)
                return result;
            if (HasRemovals)
                await ImportAsync(new ReapTombstones(KeyDifference.RemovalIndex).Encode()).ConfigureAwait(false);
        }

        return await server.ProposeAsLeaderAsync(new SetMove(next, commit).Encode()).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(server.Restores.EndAsync(commit.Id, isCommitted: server.Root.LastRestore == commit.Id));

    private ValueTask<CommandResult> ImportAsync(CommandBuffer command) => server.ProposeAsLeaderAsync(command, WriteOrigin.Import);
}
