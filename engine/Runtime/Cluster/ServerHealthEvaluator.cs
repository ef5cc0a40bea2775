using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.State.Autopilot;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Cluster;

/// <summary>Autopilot's decisions (gossip-raft 6.1). Pure.</summary>
internal static class ServerHealthEvaluator
{
    private static readonly Dictionary<string, string> s_noTags = [];

    /// <summary>Evaluates all servers of the configuration. An unchanged health keeps its timestamp.</summary>
    public static AutopilotState Judge(RaftConfiguration configuration, long term, IReadOnlyList<Member> members, AutopilotConfig rules, AutopilotState? before, DateTimeOffset now)
    {
        long lastIndex = configuration.Servers.FirstOrDefault(static server => server.IsLeader)?.LastIndex ?? 0;
        long maxTrailingLogs = (long)Math.Min(rules.MaxTrailingLogs, long.MaxValue / 2);
        var judged = new List<JudgedServer>(configuration.Servers.Count);
        foreach (RaftServer server in configuration.Servers)
        {
            Member? member = members.FirstOrDefault(each => each.Tags.GetValueOrDefault("id") == server.Server.Id);
            bool isHealthy = member?.Status is MemberStatus.Alive or MemberStatus.Leaving && server.Faults == ServerFaults.None
                && (server.IsLeader || (server.SinceContact <= GoDuration.ToTimeSpan(rules.LastContactThresholdNs) && server.LastIndex >= lastIndex - maxTrailingLogs));
            JudgedServer? last = before?.Servers.FirstOrDefault(each => each.Id == server.Server.Id);
            judged.Add(new JudgedServer(server.Server.Id, member?.Name ?? "", server.Server.Address, member?.Status ?? MemberStatus.None, VersionOf(member), member?.Tags ?? s_noTags,
                server.IsLeader, server.Server.IsVoter, server.SinceContact, term, server.LastIndex, isHealthy, last?.IsHealthy == isHealthy ? last.StableSince : now));
        }

        return new AutopilotState(judged);
    }

    /// <summary>
    /// Returns the next server to promote to a voter, if any. One that voted until it was removed for a cut of the network need not show
    /// again that it is stable: until it votes, the cluster bears fewer failures.
    /// </summary>
    public static JudgedServer? ToPromote(AutopilotState state, TimeSpan stabilization, IReadOnlySet<string> removedVoters, DateTimeOffset now) =>
        state.Servers.FirstOrDefault(server => server is { IsVoter: false, IsHealthy: true, LastIndex: > 0 }
            && (now - server.StableSince >= stabilization || removedVoters.Contains(server.Id)));

    /// <summary>
    /// Returns the dead voter whose place a newcomer takes, if any. It must go first: beside it the newcomer would raise the majority, and
    /// its own failure would stop the cluster. The number of voters stays, so the minimum quorum holds afterwards if it did before.
    /// </summary>
    public static JudgedServer? ToReplace(AutopilotState state, AutopilotConfig rules, JudgedServer newcomer)
    {
        List<JudgedServer> voters = [.. state.Servers.Where(static server => server.IsVoter)];
        // One whose address is taken cannot return, whatever the rules. The newcomer answers there, so no silence is awaited.
        return voters.Find(voter => voter.Address == newcomer.Address && IsDeadInGossip(voter))
            ?? (rules.CleanupDeadServers && (ulong)voters.Count >= rules.MinQuorum ? voters.Find(IsGone) : null);
    }

    /// <summary>
    /// Returns the servers to remove: all dead non-voters, and fewer than half of the voters, those unknown to gossip first. Never goes
    /// below the minimum quorum.
    /// </summary>
    public static IReadOnlyList<JudgedServer> ToRemove(AutopilotState state, AutopilotConfig rules)
    {
        if (!rules.CleanupDeadServers)
            return [];
        int voters = state.Servers.Count(static server => server.IsVoter);
        int mayGo = Math.Max(0, Math.Min((voters - 1) / 2, voters - (int)Math.Min(rules.MinQuorum, int.MaxValue)));
        return [
            .. state.Servers.Where(static server => !server.IsVoter && IsGone(server)),
            .. state.Servers.Where(static server => server.IsVoter && IsGone(server)).OrderBy(static server => server.Status == MemberStatus.None ? 0 : 1).Take(mayGo),
        ];
    }

    private static bool IsGone(JudgedServer server) => IsDeadInGossip(server) && server.SinceContact >= RaftServer.ContactTime;

    private static bool IsDeadInGossip(JudgedServer server) =>
        !server.IsLeader && server.Status is MemberStatus.None or MemberStatus.Failed or MemberStatus.Left;

    private static string VersionOf(Member? member)
    {
        string build = member?.Tags.GetValueOrDefault("build") ?? "";
        int colon = build.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? build : build[..colon];
    }
}
