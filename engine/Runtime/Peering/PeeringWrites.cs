using Praetor.Core.State;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Peering;

/// <summary>Changes the records of peerings. Clients, streams and the leader's duty do that at the same time, so each write has a condition.</summary>
internal static class PeeringWrites
{
    /// <summary>Writes what <paramref name="change"/> makes of the current state, and returns it. Null or an equal record writes nothing.</summary>
    /// <exception cref="PeeringException">Not all servers know peering.</exception>
    public static async Task<PeeringRecord?> WritePeeringAsync(this ServerRuntime server, Func<StateRoot, PeeringRecord?> change, CancellationToken cancellation)
    {
        while (true)
        {
            StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
            PeeringRecord? wanted = change(root);
            if (wanted is null || wanted == root.Peerings.Find(wanted.Name))
                return wanted;
            CommandResult result = await server.ProposeAsync(new SetPeering(wanted).Encode(), cancellation).ConfigureAwait(false);
            if (result.Refusal is { } refusal)
                throw new PeeringException($"failed to write peering: {refusal}");
            if (result.IsApplied)
                return wanted;
        }
    }

    /// <summary>Changes a peering, unless it has ended or is gone.</summary>
    public static Task<PeeringRecord?> ChangePeeringAsync(this ServerRuntime server, string id, Func<PeeringRecord, PeeringRecord?> change, CancellationToken cancellation) =>
        server.WritePeeringAsync(root => root.Peerings.FindById(id) is { HasEnded: false } stored ? change(stored) : null, cancellation);
}
