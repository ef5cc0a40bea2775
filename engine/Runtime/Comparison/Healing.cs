using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Comparison;

/// <summary>What a healing has done.</summary>
/// <param name="Source">The id of the server that gave its state.</param>
/// <param name="Index">The index at which the state was replaced.</param>
/// <param name="Archives">The paths of the old and the new state at that index.</param>
internal sealed record HealedState(string Source, long Index, IReadOnlyList<string> Archives);

/// <summary>
/// Replaces the state of a server that is set aside by that of another. Its log and its vote are not touched, so it counts for the
/// majority throughout. One run at a time.
/// </summary>
internal sealed class Healing(ServerRuntime server, StateTransfer transfer, ArchiveJobs archives, TimeProvider time)
{
    /// <summary>The longest wait for the entries up to the index of the new state.</summary>
    private static readonly TimeSpan s_catchUpTime = TimeSpan.FromMinutes(5);

    /// <summary>Takes the state of the first of some servers that gives it.</summary>
    /// <exception cref="IOException">A disk has failed, or the server does not catch up.</exception>
    /// <exception cref="ServerCallException">No server gave its state.</exception>
    /// <exception cref="ServerErrorException">The last server refused.</exception>
    public async Task<HealedState> RunAsync(IReadOnlyList<string> sources, CancellationToken cancellation)
    {
        // The state must not pass the one that will replace it. The log goes on meanwhile.
        long heldAt = server.Custody.HoldAt(0);
        try
        {
            (await ReachAsync(heldAt, cancellation).ConfigureAwait(false)).Dispose();
            for (int next = 0; ; next++)
            {
                try
                {
                    using FetchedState fetched = await transfer.FetchAsync(sources[next], heldAt, cancellation).ConfigureAwait(false);
                    return await ReplaceAsync(sources[next], fetched, cancellation).ConfigureAwait(false);
                }
                catch (Exception failure) when (failure is ServerCallException or ServerErrorException && next + 1 < sources.Count)
                {
                    // Ask the next one.
                }
            }
        }
        finally
        {
            server.Custody.Resume();
        }
    }

    private async Task<HealedState> ReplaceAsync(string source, FetchedState fetched, CancellationToken cancellation)
    {
        long index = fetched.Meta.Index;
        // Both archives have the same index, so `snapshot diff` shows the damage and no later write.
        server.Custody.HoldAt(index);
        string? before = await KeepAsync("before-heal.snap", index, cancellation).ConfigureAwait(false);
        await StateWork.RunAsync(server, fetched.Sink.Commit).ConfigureAwait(false);
        await server.ReloadAsync(fetched.Meta, fetched.Bytes, cancellation).ConfigureAwait(false);
        string? after = await KeepAsync("after-heal.snap", index, cancellation).ConfigureAwait(false);
        return new HealedState(source, index, before is null || after is null ? [] : [before, after]);
    }

    private async Task<string?> KeepAsync(string name, long index, CancellationToken cancellation)
    {
        using PinnedState state = await ReachAsync(index, cancellation).ConfigureAwait(false);
        return await StateWork.RunAsync(server,
            () => server.Stores.Aside?.Keep(name, file => archives.WriteAsItIs(server, state.Root, file, pace: null, cancellation)))
            .ConfigureAwait(false);
    }

    private async Task<PinnedState> ReachAsync(long index, CancellationToken cancellation)
    {
        using var limit = time.Deadline(s_catchUpTime);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await server.Custody.PinAsync(index, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"this server has not received the log up to index {index}");
        }
    }
}
