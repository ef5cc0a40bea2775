using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>Logs every ten seconds why there is no leader, so that the end of the log shows the cause of an outage.</summary>
public sealed class LeaderlessReport(ServerRuntime server, ServerDirectory directory, string ownId, int expect, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            await UntilAsync(hasLeader: false, cancellation).ConfigureAwait(false);
            long since = time.GetTimestamp();
            Task found = UntilAsync(hasLeader: true, cancellation);
            while (await Task.WhenAny(found, time.Delay(s_period, cancellation)).ConfigureAwait(false) != found)
            {
                cancellation.ThrowIfCancellationRequested();
                LeaderlessLog.NoLeader(log, server.HasPeers ? Outage(server.Status.Servers, id => server.HasHeardFrom(id, s_period), id => directory.Find(id)?.Name ?? id, ownId, time.GetElapsedTime(since)) : Waiting(directory.All, expect));
                if (server is { IsRecovering: true, HasPeers: true })
                    LeaderlessLog.NoLeader(log, "this server has lost data, so its vote counts only if all voters run");
            }

            await found.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Describes which voters are missing: those that send no Raft messages. Gossip may consider a dead one alive for many seconds.
    /// Non-voters receive no vote requests, so their state is unknown.
    /// </summary>
    internal static string Outage(IReadOnlyList<ServerMember> servers, Func<string, bool> isHeard, Func<string, string> nameOf, string ownId, TimeSpan duration)
    {
        List<ServerMember> voters = [.. servers.Where(static server => server.IsVoter)];
        string[] missing = [.. voters.Where(voter => voter.Id != ownId && !isHeard(voter.Id)).Select(voter => $"{nameOf(voter.Id)} ({voter.Address})")];
        string cause = missing.Length > 0 ? $"missing {string.Join(", ", missing)}" : "check that their server ports (8300) reach each other";
        if (missing.Length > 0 && missing.Length * 2 < voters.Count)
            cause += ". The reachable ones are no majority if one of them was removed or has lost data; see their logs";
        string seconds = GoDuration.Format(GoDuration.FromTimeSpan(TimeSpan.FromSeconds(Math.Round(duration.TotalSeconds))));
        if (!voters.Exists(voter => voter.Id == ownId))
            return $"no leader for {seconds}: this server does not vote, the logs of those that do tell the cause";
        return $"no leader for {seconds}: {voters.Count - missing.Length} of {voters.Count} voters reachable, {cause}";
    }

    /// <summary>Describes what a server without a cluster waits for.</summary>
    internal static string Waiting(IReadOnlyList<DatacenterServer> known, int expect)
    {
        if (known.FirstOrDefault(static server => server is { Status: MemberStatus.Alive, ClusterId.Length: > 0 }) is { } founded)
            return $"no known peers, aborting election: this server waits for the leader of the cluster of {founded.Name} to add it. "
                + "If that has none, start its missing voters with their data; the log there names them";
        if (expect == 0)
            return "no known peers, aborting election: this server waits to be added to a cluster. Make it join one (retry_join), or set bootstrap_expect = 1 to start a new cluster";
        string[] found = [.. known.Where(static server => server.Status == MemberStatus.Alive).Select(static server => server.Name)];
        return $"no known peers, aborting election: {found.Length} of {expect} expected servers found ({string.Join(", ", found)}). Start the others with bootstrap_expect = {expect} and make them join (retry_join)";
    }

    private async Task UntilAsync(bool hasLeader, CancellationToken cancellation)
    {
        while (true)
        {
            Task changed = server.NextLeadershipChange;
            if (server.LeaderId is not null == hasLeader)
                return;
            await changed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }
}

/// <summary>Log events of the report.</summary>
internal static partial class LeaderlessLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "{Report}")]
    public static partial void NoLeader(ILogger log, string report);
}
