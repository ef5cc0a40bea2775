namespace Praetor.Core.Doctor;

/// <summary>Findings from what gossip and the network show of all members.</summary>
internal static class MemberChecks
{
    public static void Check(IReadOnlyList<SeenAgent> agents, Quorum quorum, FindingList found)
    {
        List<SeenAgent> others = [.. agents.Where(agent => !quorum.Misses(agent))];
        List<SeenAgent> alive = others.FindAll(static agent => !agent.HasFailed && !agent.IsForeign);
        bool HasMissedRotation(SeenAgent agent) =>
            quorum.Newest?.Facts?.Symptoms.Contains(new Symptom(SymptomKind.MissedRotation, agent.Name)) == true;
        List<SeenAgent> failed = others.FindAll(agent => agent.HasFailed && !SickServers.LacksGossip(agent) && !HasMissedRotation(agent));
        if (failed.Count > 0)
        {
            found.Warn(Topics.Members, failed, $"{Words.Count(failed.Count, "agent has", "agents have")} failed in gossip.",
                "Start them, and read their logs. If they run, open their gossip port (8301) for TCP and UDP. "
                + "Remove those that are gone with `praetor force-leave NAME`.");
        }

        if (others.FindAll(static agent => agent.IsForeign && !agent.HasFailed) is { Count: > 0 } foreign)
        {
            found.Add(true, Topics.Members, foreign, "Servers of another cluster have joined this datacenter's gossip.",
                "Stop them, and correct their retry_join. To add one to this cluster, start it with a new data directory. "
                + "Keep the old one: it may be the last copy of its cluster.");
        }

        CheckVersions(alive, quorum.Newest, found);
        CheckPorts(alive, found);
        if (alive.FindAll(static agent => !agent.HasAcls && agent.Facts is not { IsDev: true }) is { Count: > 0 } open)
        {
            found.Warn(Topics.Acl, open,
                $"ACLs are off on {Words.Count(open.Count, "agent", "agents")}: every program that reaches one may control it.",
                "Set acl { enabled = true, default_policy = \"deny\" } on all agents, and run `praetor acl bootstrap`.");
        }
    }

    private static void CheckVersions(List<SeenAgent> alive, SeenAgent? newest, FindingList found)
    {
        const string Remedy = "Finish the upgrade: the servers one by one, then the client agents.";
        if ((newest ?? alive.Find(static agent => agent.IsServer)) is { } model
            && alive.FindAll(agent => agent.Release != model.Release) is { Count: > 0 } different)
        {
            IEnumerable<string> releases = different.Select(static agent => agent.Release).Distinct().Take(5);
            found.Warn(Topics.Versions, different, $"{Words.Count(different.Count, "agent runs", "agents run")} another release "
                + $"than {model.Name} ({model.Release}): {string.Join(", ", releases)}.", Remedy);
        }
    }

    private static void CheckPorts(List<SeenAgent> alive, FindingList found)
    {
        foreach (SeenAgent agent in alive)
        {
            if (agent.Silence.Length > 0)
            {
                found.Warn(Topics.Ports, [agent],
                    $"{Finding.OfServerPort} {agent.Address} does not answer this agent: {agent.Silence.TrimEnd('.')}.",
                    "If the server runs, open that port for TCP from all agents, and check the certificates of both sides.");
            }

            if (agent.RefusedHandshake.Length > 0)
            {
                found.Add(true, Topics.Certificates, [agent],
                    $"Only the open connection works from this agent to {agent.Address}: {agent.RefusedHandshake.TrimEnd('.')}.",
                    SymptomChecks.RepairTrust);
            }

            if (agent.ClosedPort > 0)
            {
                found.Warn(Topics.Ports, [agent],
                    $"The gossip port {Words.Number(agent.ClosedPort)} takes no TCP connection from this agent.",
                    "If the agent runs, open that port for TCP and UDP between all agents. Without TCP, joins and full exchanges fail.");
            }
        }
    }
}
