using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Move;
using Praetor.Core.Ports;
using Praetor.Core.State.Move;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Move.Servers;

/// <summary>Forms the cluster of the copy, and forms it anew when it has lost its leader for good (move 6). Thread-safe.</summary>
internal sealed class Formation(LeaderParts parts, IRpcClient calls)
{
    /// <summary>A server discards a copy that has had no leader for so many seconds, in which its Consul had one.</summary>
    public const int LeaderlessSeconds = 15;

    private const string Advice = "Praetor must run in front of every server of Consul, and be reached at that port";

    private static readonly TimeSpan s_round = TimeSpan.FromSeconds(1);

    /// <summary>True if this server cannot take part in a new cluster.</summary>
    public bool HasLog => parts.Server.HasPeers || parts.Server.Status.Term > 0;

    /// <summary>Forms a cluster of Consul's servers. False if a server has a log: it discards that, or is elected.</summary>
    public async Task<bool> TryFormAsync(string token, CancellationToken cancellation)
    {
        ServerMember[] servers = Array.ConvertAll(await parts.Consul.ServersAsync(token, cancellation).ConfigureAwait(false),
            static each => new ServerMember(each.Id, ExtraPort.Beside(each.Address), IsVoter: true));
        foreach (ServerMember server in servers)
        {
            if (server.Id == parts.Config.NodeId ? HasLog : await HasLogAsync(server, cancellation).ConfigureAwait(false))
                return false;
        }

        var birth = new ClusterBootstrap(parts.Server, new(static () => []), parts.Config.NodeId, 0, calls, parts.Time, parts.Log);
        if (await birth.FormAsync(servers, cancellation).ConfigureAwait(false) is { } refusal && !parts.Server.HasPeers)
            throw new MoveRefusedException($"{refusal}. {Advice}");
        return true;
    }

    /// <summary>Runs until the switch. Returns true earlier if this server's copy must be discarded.</summary>
    /// <param name="known">Returns the host's revision, with the token if it has learned one.</param>
    /// <param name="control">Takes a request to the leader.</param>
    /// <param name="cancellation">Ends with the agent.</param>
    public async Task<bool> WatchAsync(Func<MoveState?> known, MoveControl control, CancellationToken cancellation)
    {
        for (int leaderless = 0; leaderless < LeaderlessSeconds;)
        {
            await parts.Time.Delay(s_round, cancellation).ConfigureAwait(false);
            if (known() is { IsCopy: false })
                return false;
            try
            {
                bool isLost = HasLog && HostTable.LeaderOf(parts.Server) is null
                    && await parts.Consul.HasLeaderAsync(cancellation).ConfigureAwait(false) && HostDuty.MayDiscardCopy(known());
                leaderless = isLost ? leaderless + 1 : 0;
                if (parts.Server.Root.Move is null && known() is { Phase: < MovePhase.Fencing } move
                    && (HasLog ? parts.Server.IsReadyLeader : await TryFormAsync(move.Token, cancellation).ConfigureAwait(false))
                    && await control.AnswerAsync(new(MoveVerb.Start, move.Token), cancellation) is { Status: not 200 } failed)
                    throw new IOException(failed.Text);
            }
            catch (Exception failure) when (MoveControl.IsExpected(failure) && !cancellation.IsCancellationRequested)
            {
                // The pause outlasts the promises that two servers have collected against each other.
                MoveLog.NotRefreshed(parts.Log, failure.Message);
                await parts.Time.Delay(s_round * Random.Shared.Next(11, 20), cancellation).ConfigureAwait(false);
            }
        }

        return true;
    }

    private async Task<bool> HasLogAsync(ServerMember server, CancellationToken cancellation)
    {
        var request = new MoveRequest(MoveVerb.HasLog);
        try
        {
            return MoveAnswer.Decode(await calls.CallAsync(
                new ServerAddress(server.Id, server.Address), ServerMethod.MoveControl, request.Encode(), request.Limit, cancellation)
                .ConfigureAwait(false)).Status == 200;
        }
        catch (Exception failure) when (failure is ServerCallException or ServerErrorException)
        {
            throw new MoveRefusedException($"{server.Address}: {failure.Message}. {Advice}");
        }
    }
}

/// <summary>Ends the agent of a server whose copy is to be discarded.</summary>
internal sealed class LostCopyException() : Exception("the copy has lost its leader, and is formed anew");
