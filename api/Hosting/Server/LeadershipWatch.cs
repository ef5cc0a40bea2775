using Microsoft.Extensions.Logging;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Autopilot;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>Logs the current leader, because tools wait for that line before they write. Starts the duties of a new leader.</summary>
internal sealed class LeadershipWatch(AgentContext context, ServerRuntime server, ServerDirectory directory, GossipPools pools, LeaderDuties duties, RecentChanges changes)
{
    private static readonly TimeSpan s_removalPeriod = TimeSpan.FromSeconds(2);

    private readonly ILogger _log = context.LogOf("agent.server");

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        string ownId = context.Config.NodeId;
        string? leader = null;
        bool leads = false;
        var pace = new LoopPace(context.Time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task changed = server.NextLeadershipChange;
            pools.PublishCluster(server.ClusterId);
            if (server.IsReadyLeader != leads)
            {
                leads = !leads;
                if (leads)
                {
                    HostLog.LeadershipAcquired(_log);
                    await SetFirstAutopilotAsync().ConfigureAwait(false);
                }
                else
                {
                    HostLog.LeadershipLost(_log);
                }

                duties.Trigger();
            }

            if (server.LeaderId is { } now && now != leader && (now != ownId || leads))
            {
                leader = now;
                string name = now == ownId ? context.Config.NodeName : directory.Find(now)?.Name ?? now;
                changes.OnLeader(now, name, now == ownId);
                HostLog.NewLeader(_log, name);
            }

            await changed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Notes servers that leave the cluster configuration as recent changes (ui 2.3), until cancelled. The configuration is no table, so it cannot be watched.</summary>
    public async Task NoteRemovalsAsync(CancellationToken cancellation)
    {
        using var timer = context.Time.Ticker(s_removalPeriod);
        Dictionary<string, string> before = [];
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
        {
            // Names are kept, because a removed server can be gone from gossip and the catalog already.
            Dictionary<string, string> now = [];
            foreach (ServerMember member in server.Status.Servers)
                now[member.Id] = before.Remove(member.Id, out string? name) && name != member.Address ? name : directory.Find(member.Id)?.Name ?? member.Address;
            foreach (string name in before.Values)
                changes.OnServerRemoved(name);
            before = now;
        }
    }

    private async Task SetFirstAutopilotAsync()
    {
        if (server.Root.Autopilot is not null)
            return;
        try
        {
            var first = new SetAutopilot(AutopilotOptions.FirstOf(context.Config), CasIndex: 0);
            await server.ProposeAsLeaderAsync(first.Encode()).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is not OperationCanceledException)
        {
            // The next leader will retry.
        }
    }
}
