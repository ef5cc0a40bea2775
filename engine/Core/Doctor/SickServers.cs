using Praetor.Core.Consensus;

namespace Praetor.Core.Doctor;

/// <summary>Findings about servers that run, but have a slow disk, an old state or no gossip. They need no leader.</summary>
internal static class SickServers
{
    public const string Runbook = "runbooks/slow-cluster.md";

    public static void Check(IReadOnlyList<SeenAgent> agents, FindingList found)
    {
        List<SeenAgent> servers = [.. agents.Where(static agent => agent.IsServer && !agent.IsForeign)];
        foreach (SeenAgent server in servers)
        {
            if (server.Facts is not { } facts)
                continue;
            CheckDisk(server, facts, found);
            // Without a leader every state grows old, and the quorum has that finding.
            if (facts.Holdup.AgeMs >= Thresholds.BehindMs && server.Report is { LeaderId.Length: > 0 })
                CheckAge(server, facts.Holdup, found);
        }

        CheckGossip(servers, found);
    }

    /// <summary>True for a server that only gossip holds to be dead.</summary>
    public static bool LacksGossip(SeenAgent agent) => agent is { HasFailed: true, HasAnswered: true };

    private static void CheckDisk(SeenAgent server, AgentFacts facts, FindingList found)
    {
        const string Remedy = $"Put data_dir on a faster disk, or move other work off this one ({Runbook}).";
        Holdup holdup = facts.Holdup;
        if (holdup.WritingMs >= Thresholds.HungWriteMs && holdup.WritingMs > 2 * holdup.LastWritesMs)
        {
            found.Add(true, Topics.Sync, [server], $"A write to the Raft log has waited {Words.Duration(holdup.WritingMs)} for its fsync.",
                $"Check the disk of data_dir, and the kernel's log ({Runbook}).");
        }
        else if (facts.SyncMs >= Thresholds.SyncWarningMs)
        {
            found.Add(facts.SyncMs >= Thresholds.SyncCriticalMs, Topics.Sync, [server],
                $"Half of the fsyncs of the Raft log take {Words.Number(facts.SyncMs)} ms or more. Writes wait for them.", Remedy);
        }
        else if (holdup.LastWritesMs >= Thresholds.SlowWritesMs)
        {
            found.Add(holdup.LastWritesMs >= Thresholds.SyncCriticalMs, Topics.Sync, [server],
                $"The last writes to the Raft log each waited {Words.Number(holdup.LastWritesMs)} ms or more for their fsync.", Remedy);
        }
    }

    private static void CheckAge(SeenAgent server, Holdup holdup, FindingList found)
    {
        string cause = holdup switch
        {
            { HasBacklog: true } => "it does not apply the entries that it has",
            { WritingMs: >= Thresholds.SlowWritesMs } or { LastWritesMs: >= Thresholds.SlowWritesMs } => "its disk holds it up",
            _ => "the leader's entries do not arrive, or too slowly",
        };
        found.Warn(Topics.Quorum, [server], $"The state of this server is {Words.Duration(holdup.AgeMs)} old: {cause}.",
            $"Other servers answer in its place, unless most of them are behind. {Runbook} has the steps for each cause.");
    }

    private static void CheckGossip(List<SeenAgent> servers, FindingList found)
    {
        List<SeenAgent> lost = servers.FindAll(LacksGossip);
        if (lost.Count == 0)
            return;
        string remedy = $"Open the gossip port (8301) of that host for TCP and UDP, in both directions ({Runbook}).";
        // The asked agent never fails in its own list.
        List<SeenAgent> alive = servers.FindAll(static server => !server.HasFailed);
        if (lost.Count >= 2 && alive.Count <= 1)
        {
            found.Warn(Topics.Members, alive,
                "The gossip of the asked agent has lost servers that answer at their server port. Its list of members is wrong.", remedy);
        }
        else
        {
            found.Warn(Topics.Members, lost, "Failed in gossip, but answering at the server port: gossip does not get through.", remedy);
        }
    }
}
