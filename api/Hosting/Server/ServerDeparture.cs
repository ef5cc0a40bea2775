using Praetor.Core.Background;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>Removes a server from the cluster: it transfers leadership, and then leaves the configuration (gossip-raft 3.3).</summary>
internal sealed class ServerDeparture(AgentContext context, ServerRuntime server)
{
    /// <summary>Longest wait for each step.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_pollPause = TimeSpan.FromMilliseconds(50);

    private readonly string _id = context.Config.NodeId;

    /// <summary>
    /// First step: waits until another server leads. After a signal, it also waits until the leader has taken this server's vote, and
    /// returns false if that does not happen. The server must then not leave the pools, since a server that has left is removed.
    /// </summary>
    public async Task<bool> BeginAsync(bool isSignal, CancellationToken cancellation)
    {
        server.IsLeaving = true;
        long start = context.Time.GetTimestamp();
        bool handsOver = server.LeaderId == _id;
        bool IsWaiting() => server.IsOneOfSeveralVoters && (isSignal || (handsOver && (server.LeaderId ?? _id) == _id));
        while (IsWaiting() && context.Time.GetElapsedTime(start) < Patience)
            await context.Time.Delay(s_pollPause, cancellation).ConfigureAwait(false);
        if (!IsWaiting())
            return true;
        if (isSignal)
            HostLog.StaysVoter(context.Log);
        else
            HostLog.NotTransferred(context.Log);
        return !isSignal;
    }

    /// <summary>
    /// Asks the leader to remove this server and waits for it, because the leader would otherwise keep counting it. For the rest of the
    /// drain time, clients can still use this server and find another one.
    /// </summary>
    public async Task DrainAsync(CancellationToken cancellation)
    {
        long start = context.Time.GetTimestamp();
        await AskForRemovalAsync(cancellation).ConfigureAwait(false);
        TimeSpan left = context.Config.Raft.LeaveDrainTime - context.Time.GetElapsedTime(start);
        if (left > TimeSpan.Zero)
            await context.Time.Delay(left, cancellation).ConfigureAwait(false);
    }

    /// <summary>Asks repeatedly: the leader takes one change at a time, and does not notify a removed server.</summary>
    private async Task AskForRemovalAsync(CancellationToken cancellation)
    {
        using var timer = context.Time.Deadline(Patience);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        string? refusal = null;
        try
        {
            while (await IsInConfigurationAsync(limit.Token).ConfigureAwait(false))
            {
                refusal = await server.RemoveServerAsync(_id, limit.Token).ConfigureAwait(false);
                await context.Time.Delay(s_pollPause, limit.Token).ConfigureAwait(false);
            }
        }
        catch (Exception late) when (late is NoLeaderException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            HostLog.StillInConfiguration(context.Log, refusal ?? "no leader has answered");
        }
    }

    private async Task<bool> IsInConfigurationAsync(CancellationToken cancellation) =>
        (await server.ConfigurationAsync(isStale: false, cancellation).ConfigureAwait(false)).Servers.Any(each => each.Server.Id == _id);
}
