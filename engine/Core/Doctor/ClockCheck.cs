namespace Praetor.Core.Doctor;

/// <summary>
/// Compares the clock of each agent that has answered with that of the middle server. The time that an answer took never counts as skew.
/// All others are judged by the <see cref="ClockSkew"/> that they tell.
/// </summary>
internal static class ClockCheck
{
    private const string Remedy = "Run NTP on all machines. Certificates and tokens expire by these clocks.";

    /// <summary>Returns the names of the agents that have answered with a wrong clock.</summary>
    public static HashSet<string> Check(IReadOnlyList<SeenAgent> agents, FindingList found)
    {
        List<SeenAgent> known = [.. agents.Where(static agent => agent.Facts is not null)];
        List<SeenAgent> servers = known.FindAll(static agent => agent.IsServer);
        HashSet<string> wrong = servers.Count > 0 ? Compare(known, servers, found) : [];
        List<SeenAgent> telling = [.. agents.Where(agent => agent is { HasFailed: false, IsForeign: false }
            && Math.Abs(agent.SkewMs) >= Thresholds.SkewWarningMs && (agent.Facts is null || servers.Count == 0))];
        foreach (bool isCritical in (bool[])[true, false])
        {
            List<SeenAgent> alike = telling.FindAll(agent => IsCritical(agent.SkewMs) == isCritical);
            AddTogether(alike.FindAll(static agent => agent.SkewMs > 0), found);
            AddTogether(alike.FindAll(static agent => agent.SkewMs < 0), found);
        }

        return wrong;
    }

    /// <summary>Judges only the asked agent, without its name.</summary>
    public static void CheckAsked(long skewMs, FindingList found)
    {
        if (Math.Abs(skewMs) >= Thresholds.SkewWarningMs)
            found.Add(IsCritical(skewMs), Topics.Clock, [], $"The clock of this agent is {Distance(skewMs)} those of the servers.", Remedy);
    }

    private static HashSet<string> Compare(List<SeenAgent> known, List<SeenAgent> servers, FindingList found)
    {
        servers.Sort(static (one, other) => (LeastMs(one) + MostMs(one)).CompareTo(LeastMs(other) + MostMs(other)));
        SeenAgent middle = servers[servers.Count / 2];
        HashSet<string> wrong = [];
        foreach (SeenAgent agent in known)
        {
            long ahead = LeastMs(agent) - MostMs(middle), behind = LeastMs(middle) - MostMs(agent), skew = Math.Max(ahead, behind);
            if (skew < Thresholds.SkewWarningMs || ReferenceEquals(agent, middle))
                continue;
            wrong.Add(agent.Name);
            found.Add(IsCritical(skew), Topics.Clock, [agent],
                $"The clock is {Distance(ahead > 0 ? skew : -skew)} that of {middle.Name}.", Remedy);
        }

        return wrong;
    }

    /// <summary>One finding, because a network without NTP has thousands of different skews. The worst are named first.</summary>
    private static void AddTogether(List<SeenAgent> agents, FindingList found)
    {
        if (agents.Count == 0)
            return;
        List<SeenAgent> worstFirst = [.. agents.OrderByDescending(static agent => Math.Abs(agent.SkewMs))];
        long worst = worstFirst[0].SkewMs;
        string subject = agents.Count == 1 ? "The clock is" : $"The clocks of {Words.Number(agents.Count)} agents are up to";
        found.Add(IsCritical(worst), Topics.Clock, worstFirst, $"{subject} {Distance(worst)} those of the servers.", Remedy);
    }

    private static bool IsCritical(long skewMs) => Math.Abs(skewMs) >= Thresholds.SkewCriticalMs;

    private static string Distance(long skewMs) => $"{Words.Duration(Math.Abs(skewMs))} {(skewMs > 0 ? "ahead of" : "behind")}";

    /// <summary>The bounds of what its clock is ahead of the asked agent's.</summary>
    private static long LeastMs(SeenAgent agent) => (long)(agent.Facts!.Now - agent.Answered).TotalMilliseconds;

    private static long MostMs(SeenAgent agent) => (long)(agent.Facts!.Now - agent.Asked).TotalMilliseconds;
}
