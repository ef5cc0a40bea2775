using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Limits;
using Praetor.Core.State.Replication;

namespace Praetor.Runtime.Server;

/// <summary>Writes the <see cref="RemovalSteps"/> of what may not fit the heap as one entry (config 5.13).</summary>
public static class LargeRemovals
{
    /// <summary>Deletes the tokens of an auth method and then the method, for a caller who has the right.</summary>
    public static async Task<CommandResult> DeleteAuthMethodAsync(ServerRuntime server, string name, string accessorId)
    {
        // Logins go on meanwhile, so the number of tokens at the start bounds the loop.
        for (int left = server.Root.Acl.Tokens.Count; left > 0;)
        {
            StateRoot root = await server.ReadAsync(ReadConsistency.Default, CancellationToken.None).ConfigureAwait(false);
            if (RemovalSteps.OfAuthMethod(root.Acl, name) is not { } step)
                break;
            await WriteAsync(server, step, accessorId).ConfigureAwait(false);
            left -= step.AccessorIds.Count;
        }

        return await WriteAsync(server, new DeleteAuthMethod(name), accessorId).ConfigureAwait(false);
    }

    /// <summary>Deletes most of the keys that a refused piece deletes. False if it has deleted none.</summary>
    internal static async Task<bool> ShrinkCopyAsync(ServerRuntime server, CopyKeys refused, CancellationToken cancellation)
    {
        bool hasShrunk = false;
        while (RemovalSteps.OfCopy(server.Root, refused) is { } step
            && (await server.ProposeAsync(step.Encode(), cancellation).ConfigureAwait(false)).IsApplied)
        {
            cancellation.ThrowIfCancellationRequested();
            hasShrunk = true;
        }

        return hasShrunk;
    }

    /// <summary>Makes a node that this leader is about to remove small, unless any removal fits.</summary>
    /// <exception cref="LeadershipLostException">A write failed, or its fate is unknown.</exception>
    internal static async Task ShrinkNodeAsync(ServerRuntime server, string node)
    {
        while (server.Admission is { FitsTwice: false } && RemovalSteps.OfNode(server.Root.Catalog, node) is { } step)
        {
            if (!(await server.ProposeAsLeaderAsync(step).ConfigureAwait(false)).IsApplied)
                return;
        }
    }

    private static ValueTask<CommandResult> WriteAsync<T>(ServerRuntime server, T command, string accessorId) where T : IClientCommand<T> =>
        server.ProposeAsync(command.EncodeFor(accessorId), CancellationToken.None);
}
