using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.State.Autopilot;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Cluster;

/// <summary>Autopilot's decisions (gossip-raft 6.1). Pure.</summary>
internal static class ServerHealthEvaluator
{
    /// <summary>Servers whose signals arrive within this time stop together.</summary>
    public static readonly TimeSpan TogetherTime = TimeSpan.FromSeconds(2);

    /// <summary>A former voter that is still unhealthy after this time may stay so.</summary>
    private static readonly TimeSpan s_urgentTime = TimeSpan.FromSeconds(10);

    private static readonly Dictionary<string, string> s_noTags = [];

    /// <summary>Evaluates all servers of the configuration. An unchanged health keeps its timestamp.</summary>
    public static AutopilotState Judge(RaftConfiguration configuration, long term, IReadOnlyList<Member> members, AutopilotConfig rules,
        AutopilotState? before, DateTimeOffset now, TimeSpan monotonicNow)
    {
        long lastIndex = configuration.Servers.FirstOrDefault(static server => server.IsLeader)?.LastIndex ?? 0;
        long maxTrailingLogs = (long)Math.Min(rules.MaxTrailingLogs, long.MaxValue / 2);
        var judged = new List<JudgedServer>(configuration.Servers.Count);
        foreach (RaftServer server in configuration.Servers)
        {
            Member? member = members.FirstOrDefault(each => each.Tags.GetValueOrDefault("id") == server.Server.Id);
            bool isHealthy = member?.Status is MemberStatus.Alive or MemberStatus.Leaving && server.Faults == ServerFaults.None
                && (server.IsLeader || (server.SinceContact <= GoDuration.ToTimeSpan(rules.LastContactThresholdNs) && server.LastIndex >= lastIndex - maxTrailingLogs));
            JudgedServer? same = before?.Servers.FirstOrDefault(each => each.Id == server.Server.Id && each.IsHealthy == isHealthy);
            judged.Add(new JudgedServer(server.Server.Id, member?.Name ?? "", server.Server.Address, member?.Status ?? MemberStatus.None, VersionOf(member), member?.Tags ?? s_noTags,
                server.IsLeader, server.Server.IsVoter, server.SinceContact, term, server.LastIndex, isHealthy, same?.StableSince ?? now)
            {
                StableFor = same is null ? TimeSpan.Zero : same.StableFor + (monotonicNow - before!.At),
                LeavingFor = server.SinceContact < RaftServer.ContactTime ? server.LeavingFor : null,
                WasVoter = server.WasVoter,
            });
        }

        return new AutopilotState(judged) { At = monotonicNow };
    }

    /// <summary>
    /// Returns the next server to promote to a voter, if any. A former voter need not show again that it is stable: until it votes, the
    /// cluster bears fewer failures.
    /// </summary>
    public static JudgedServer? ToPromote(AutopilotState state, TimeSpan stabilization) => state.Servers.FirstOrDefault(server =>
        IsCandidate(server) && MayVote(server, state) && server is { IsHealthy: true, LastIndex: > 0 }
        && (server.StableFor >= stabilization || server.WasVoter));

    /// <summary>
    /// Returns a -dev follower that votes although a healthy server with a disk does, too. Unhealthy ones go first, to keep the majority.
    /// </summary>
    public static JudgedServer? DevToDemote(AutopilotState state)
    {
        if (!state.Servers.Any(IsHealthyVoterWithDisk))
            return null;
        return state.Servers.Where(static server => server is { IsDev: true, IsVoter: true, IsLeader: false })
            .MinBy(static server => server.IsHealthy);
    }

    /// <summary>Returns the server with a disk to which a -dev leader hands over, if any. Only a follower can lose its vote.</summary>
    public static JudgedServer? SuccessorOfDev(AutopilotState state) =>
        state.Servers.Any(static server => server is { IsDev: true, IsLeader: true })
            ? state.Servers.FirstOrDefault(static server => IsHealthyVoterWithDisk(server) && server.LeavingFor is null)
            : null;

    /// <summary>
    /// Returns the next leaving server to give up its vote, if any. It waits for others that stop with it. The voters never fall below
    /// the minimum quorum, and those that stay must be a majority in the end. Otherwise all keep their votes, so that any of them can
    /// bring the cluster back.
    /// </summary>
    public static JudgedServer? ToDemote(AutopilotState state, AutopilotConfig rules)
    {
        List<JudgedServer> voters = [.. state.Servers.Where(static server => server.IsVoter)];
        List<JudgedServer> leaving = voters.FindAll(static voter => voter.LeavingFor is not null);
        int staying = voters.Count(static voter => voter is { LeavingFor: null, IsHealthy: true });
        int remaining = Math.Max(voters.Count - leaving.Count, (int)Math.Min(rules.MinQuorum, int.MaxValue));
        return remaining < voters.Count && staying > remaining / 2 && leaving.TrueForAll(static voter => voter.LeavingFor >= TogetherTime)
            ? leaving[0]
            : null;
    }

    /// <summary>True while a server waits for a change of its vote that should follow at once.</summary>
    public static bool IsUrgent(AutopilotState state) => state.Servers.Any(server => server.IsVoter
        ? server.LeavingFor is not null
        : server.WasVoter && IsCandidate(server) && MayVote(server, state) && server.StableFor < s_urgentTime);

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
    /// below the minimum quorum. None while a voter is leaving: the dead ones may have stopped with it, and may be needed again.
    /// </summary>
    public static IReadOnlyList<JudgedServer> ToRemove(AutopilotState state, AutopilotConfig rules)
    {
        if (!rules.CleanupDeadServers || state.Servers.Any(static server => server is { IsVoter: true, LeavingFor: not null }))
            return [];
        int voters = state.Servers.Count(static server => server.IsVoter);
        int mayGo = Math.Max(0, Math.Min((voters - 1) / 2, voters - (int)Math.Min(rules.MinQuorum, int.MaxValue)));
        return [
            .. state.Servers.Where(static server => !server.IsVoter && IsGone(server)),
            .. state.Servers.Where(static server => server.IsVoter && IsGone(server)).OrderBy(static server => server.Status == MemberStatus.None ? 0 : 1).Take(mayGo),
        ];
    }

    private static bool IsHealthyVoterWithDisk(JudgedServer server) => server is { IsDev: false, IsVoter: true, IsHealthy: true };

    private static bool IsCandidate(JudgedServer server) => server is { IsVoter: false, Status: MemberStatus.Alive, LeavingFor: null };

    /// <summary>A -dev agent gets no vote beside a voter with a disk. One that gossip does not know may be either.</summary>
    private static bool MayVote(JudgedServer server, AutopilotState state) =>
        !server.IsDev || !state.Servers.Any(static other => other is { IsVoter: true, IsDev: false, Tags.Count: > 0 });

    private static bool IsGone(JudgedServer server) => IsDeadInGossip(server) && server.SinceContact >= RaftServer.ContactTime;

    private static bool IsDeadInGossip(JudgedServer server) =>
        !server.IsLeader && server.Status is MemberStatus.None or MemberStatus.Failed or MemberStatus.Left;

    private static string VersionOf(Member? member) => (member?.Tags.GetValueOrDefault("build") ?? "").Split(':')[0];
}
