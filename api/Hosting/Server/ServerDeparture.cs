using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>Removes a server from the cluster: it transfers leadership, and then leaves the configuration (gossip-raft 3.3).</summary>
internal sealed class ServerDeparture(AgentContext context, ServerRuntime server)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_pollPause = TimeSpan.FromMilliseconds(50);

    private readonly string _id = context.Config.NodeId;

    /// <summary>First step: transfers leadership and waits until another server leads.</summary>
    public async Task TransferLeadershipAsync(CancellationToken cancellation)
    {
        server.IsLeaving = true;
        if (!server.IsReadyLeader || server.Status.Servers.Count < 2)
            return;
        if (await server.TransferLeadershipAsync(null, cancellation).ConfigureAwait(false) is { } refusal)
            HostLog.NotTransferred(context.Log, refusal);
        long start = context.Time.GetTimestamp();
        while ((server.LeaderId is null || server.LeaderId == _id) && context.Time.GetElapsedTime(start) < s_patience)
            await Task.Delay(s_pollPause, context.Time, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Asks the leader to remove this server and waits for it, because the leader would otherwise keep counting it. For the rest of the
    /// drain time, clients can still use this server and find another one.
    /// </summary>
    public async Task DrainAsync(CancellationToken cancellation)
    {
        long start = context.Time.GetTimestamp();
        await AskForRemovalAsync(cancellation).ConfigureAwait(false);
        while (await IsInConfigurationAsync(cancellation).ConfigureAwait(false))
        {
            if (context.Time.GetElapsedTime(start) >= s_patience)
            {
                HostLog.StillInConfiguration(context.Log);
                break;
            }

            await Task.Delay(s_pollPause, context.Time, cancellation).ConfigureAwait(false);
        }

        TimeSpan left = context.Config.Raft.LeaveDrainTime - context.Time.GetElapsedTime(start);
        if (left > TimeSpan.Zero)
            await Task.Delay(left, context.Time, cancellation).ConfigureAwait(false);
    }

    private async Task AskForRemovalAsync(CancellationToken cancellation)
    {
        try
        {
            if (server.IsReadyLeader)
                return;
            Task<string?> asked = server.RemoveServerAsync(_id, cancellation);
            if (await asked.WaitAsync(s_patience, context.Time, cancellation).ConfigureAwait(false) is { } refusal)
                HostLog.NotRemoved(context.Log, refusal);
        }
        catch (Exception unknown) when (unknown is NoLeaderException or TimeoutException)
        {
            HostLog.NotRemoved(context.Log, unknown.Message);
        }
    }

    /// <summary>Asks the leader, because a removed server is not notified.</summary>
    private async Task<bool> IsInConfigurationAsync(CancellationToken cancellation)
    {
        try
        {
            Task<RaftConfiguration> asked = server.ConfigurationAsync(isStale: false, cancellation);
            RaftConfiguration now = await asked.WaitAsync(s_patience, context.Time, cancellation).ConfigureAwait(false);
            return now.Servers.Any(each => each.Server.Id == _id);
        }
        catch (Exception unknown) when (unknown is NoLeaderException or TimeoutException)
        {
            return true;
        }
    }
}
