using Praetor.Core.Comparison;

namespace Praetor.Core.Doctor;

/// <summary>Findings about the comparison of the servers' states. Only a server that was lately found equal has none.</summary>
internal static class StateCheck
{
    private const string Runbook = "runbooks/differing-state.md";

    private const string HealRemedy = $"Run `praetor operator state heal NAME`. It keeps the old state for `snapshot diff` ({Runbook}).";

    public static void Check(IReadOnlyList<SeenAgent> agents, FindingList found)
    {
        foreach (SeenAgent server in agents)
        {
            if (server is { Facts: not null, Report: { Peers.Count: > 1 } report })
                Check(server, report.Standing ?? Standing.None, found);
        }
    }

    private static void Check(SeenAgent server, Standing standing, FindingList found)
    {
        string tables = string.Join(", ", standing.Verdict.Tables);
        string aside = standing.IsSetAside ? " It is set aside: it still votes, and other servers answer in its place." : "";
        switch (standing.Verdict.Likeness)
        {
            case Likeness.Outvoted:
                found.Add(true, Topics.State, [server], $"The state of this server differs from that of the majority in: {tables}.{aside}",
                    HealRemedy);
                break;
            case Likeness.Undecided:
                found.Add(true, Topics.State, [server], $"The states of the servers differ, and no majority agrees, in: {tables}.{aside}",
                    $"Start the missing servers. If that gives no majority, choose the right state and restore it ({Runbook}).");
                break;
            case Likeness.BetweenReleases:
                found.Add(standing.IsSetAside, Topics.State, [server], $"The states of different releases differ in: {tables}.{aside}",
                    $"Finish the upgrade. Servers of one release then compare again ({Runbook}).");
                break;
            case Likeness.NotCompared when standing.IsSetAside:
                found.Add(true, Topics.State, [server], $"The state of this server has differed, and is not compared again yet.{aside}",
                    $"A comparison needs a leader, and a majority on one release. An equal one ends this ({Runbook}).");
                break;
            case Likeness.NotCompared or Likeness.Equal:
                CheckAge(server, standing, found);
                break;
        }
    }

    private static void CheckAge(SeenAgent server, Standing standing, FindingList found)
    {
        const string Needs = "A comparison needs a leader, and a majority of servers with release 0.6.0 or later.";
        if (standing.UnprovenMs > Thresholds.UncomparedMs)
        {
            found.Warn(Topics.State, [server],
                $"The state of this server was not compared with the others for over {Words.Duration(Thresholds.UncomparedMs)}.",
                $"{Needs} The log of this server tells why one has failed ({Runbook}).");
        }
        else if (standing.Verdict.Likeness == Likeness.NotCompared)
        {
            found.Add(false, Topics.State, [server], "The state of this server is not compared with the others yet.",
                $"{Needs} That of a large state takes a minute: ask again.", isNote: true);
        }
    }
}
