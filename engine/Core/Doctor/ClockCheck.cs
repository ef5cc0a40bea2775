namespace Praetor.Core.Doctor;

/// <summary>Compares each clock with that of the middle server. The time that an answer took never counts as skew.</summary>
internal static class ClockCheck
{
    public static void Check(IReadOnlyList<SeenAgent> agents, FindingList found)
    {
        List<SeenAgent> known = [.. agents.Where(static agent => agent.Facts is not null)];
        List<SeenAgent> servers = known.FindAll(static agent => agent.IsServer);
        if (servers.Count == 0)
            return;
        servers.Sort(static (one, other) => (LeastMs(one) + MostMs(one)).CompareTo(LeastMs(other) + MostMs(other)));
        SeenAgent middle = servers[servers.Count / 2];
        foreach (SeenAgent agent in known)
        {
            long ahead = LeastMs(agent) - MostMs(middle), behind = LeastMs(middle) - MostMs(agent), skew = Math.Max(ahead, behind);
            if (skew < Thresholds.SkewWarningMs || ReferenceEquals(agent, middle))
                continue;
            found.Add(skew >= Thresholds.SkewCriticalMs, Topics.Clock, [agent],
                $"The clock is {Words.Duration(skew)} {(ahead > 0 ? "ahead of" : "behind")} that of {middle.Name}.",
                "Run NTP on all machines. Certificates and tokens expire by these clocks.");
        }
    }

    /// <summary>The bounds of what its clock is ahead of the asked agent's.</summary>
    private static long LeastMs(SeenAgent agent) => (long)(agent.Facts!.Now - agent.Answered).TotalMilliseconds;

    private static long MostMs(SeenAgent agent) => (long)(agent.Facts!.Now - agent.Asked).TotalMilliseconds;
}
