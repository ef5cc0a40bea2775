using System.Net;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.Background;
using Praetor.Core.State.Move;
using Praetor.Runtime.Gossip;

namespace Praetor.Api.Hosting.Move;

/// <summary>Finds the addresses at which Praetor's servers may listen: from the move, from Consul, or from <c>retry_join</c>.</summary>
internal static class ServerFinder
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(1);

    public static async Task<string[]> FindAsync(MovingHost host, AgentContext context, CancellationToken cancellation)
    {
        MoveState? move = host.Known;
        string[] own = context.Config.Server ? [context.Config.Addresses.RpcAdvertise.ToString()] : [];
        string[] stored = [.. (move?.OwnServers ?? []).Select(static each => each.Address).Except(own)];
        if (move?.Phase == MovePhase.Finished)
            return stored;
        bool asksConsul = move is null or { Phase: MovePhase.Copying };
        string[] peers = asksConsul ? await OrNoneAsync(host.Front!.Consul.PeersAsync).ConfigureAwait(false) : [];
        string[] usual = [.. stored.Union(peers)];
        foreach (string seed in usual.Length == 0 && move is null ? context.Config.Cluster.RetryJoin : [])
            usual = [.. usual, .. await OrNoneAsync(limit => ResolveAsync(seed, context.Config, limit)).ConfigureAwait(false)];
        // A host that has long reached no server, and whose Consul has none either, may have missed the switch and the finish.
        usual = [.. usual.Except(own)];
        return [.. usual.Select(ExtraPort.Beside), .. peers.Length == 0 && (host.IsLeftOut || host.IsSwitched) ? usual : []];

        async Task<string[]> OrNoneAsync(Func<CancellationToken, Task<string[]>> find)
        {
            using var limit = context.Time.Deadline(s_limit);
            try
            {
                return await find(limit.Token).WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is FormatException || MoveControl.IsExpected(failure))
            {
                cancellation.ThrowIfCancellationRequested();
                return [];
            }
        }
    }

    /// <summary>A port in <c>retry_join</c> is that of gossip.</summary>
    private static async Task<string[]> ResolveAsync(string seed, AgentConfig config, CancellationToken limit) =>
        [.. (await SeedAddress.ResolveAsync(seed, config.Ports.SerfLan, GossipPools.ResolveAsync, limit).ConfigureAwait(false))
            .Select(found => new IPEndPoint(found.Address, config.Ports.Server).ToString())];
}
