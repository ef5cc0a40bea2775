using Praetor.Core.Memory;

namespace Praetor.Core.Doctor;

/// <summary>Findings about heaps that are filling up, and about servers with less memory than the others.</summary>
internal static class MemoryChecks
{
    /// <summary>An account is worth a remedy of its own from one part in so many of the heap.</summary>
    private const int LargeAccountParts = 4;

    public static void Check(IReadOnlyList<SeenAgent> agents, FindingList found)
    {
        long majorityBytes = LimitOfMajority(agents);
        foreach (SeenAgent agent in agents)
        {
            if (agent.Facts is not { HeapLimitBytes: > 0 } facts)
                continue;
            bool isSmall = agent.IsServer && facts.HeapLimitBytes < majorityBytes / 100 * Thresholds.SmallServerPercent;
            string small = $"It has room for {Words.Size(facts.HeapLimitBytes)}, and a majority of the servers for {Words.Size(majorityBytes)}. "
                + "While it follows, they take data that it cannot hold, and it then exits.";
            int percent = agent.IsServer ? Thresholds.MemoryWarningPercent : Thresholds.ClientMemoryWarningPercent;
            if (facts.HeapBytes >= facts.HeapLimitBytes / 100 * percent)
            {
                string end = agent.IsServer ? "the server takes no more data." : "the agent exits.";
                string outlook = isSmall ? small : $"At {Words.Size(facts.HeapLimitBytes)} {end}";
                found.Add(facts.HeapBytes >= facts.HeapLimitBytes, Topics.Memory, [agent],
                    $"{Words.Size(facts.HeapBytes)} of memory are in use. {outlook}{LargestAccountOf(facts)}", RemedyOf(agent, facts, isSmall));
            }
            else if (isSmall)
            {
                found.Add(false, Topics.Memory, [agent], $"The server has less memory than the others. {small}",
                    RemedyOf(agent, facts, isSmall), isNote: true);
            }
        }
    }

    /// <summary>The largest limit that a majority of the servers with facts reach; 0 without any.</summary>
    private static long LimitOfMajority(IReadOnlyList<SeenAgent> agents)
    {
        List<long> limits = [.. agents.Where(static agent => agent is { IsServer: true, Facts: not null })
            .Select(static server => server.Facts!.HeapLimitBytes)];
        limits.Sort();
        return limits.Count == 0 ? 0 : limits[(limits.Count - 1) / 2];
    }

    private static string LargestAccountOf(AgentFacts facts) => facts.LargestAccountBytes < 1 << 20
        ? ""
        : $" The largest account beside the state is {AccountKinds.NameOf(facts.LargestAccount)}, with {Words.Size(facts.LargestAccountBytes)}.";

    private static string RemedyOf(SeenAgent agent, AgentFacts facts, bool isSmall)
    {
        if (isSmall)
            return "Give this server as much memory as the others.";
        string more = agent.IsServer ? "Give the servers more memory" : "Give the agent more memory";
        if (facts.LargestAccountBytes < facts.HeapBytes / LargeAccountParts)
            return agent.IsServer ? $"{more}, or delete data." : $"{more}, or register fewer services and checks with it.";
        return facts.LargestAccount switch
        {
            AccountKind.Views or AccountKind.Relays => $"{more}, or lower views.max_bytes.",
            AccountKind.Tokens or AccountKind.Rights => $"{more}, or use fewer and shorter policies.",
            AccountKind.Answers => $"{more}, or send fewer different queries with ?cached.",
            AccountKind.Requests => $"{more}, or find the clients that read long answers slowly.",
            _ => $"That account is a cache, and gives way before anything else. {more} if answers are slow.",
        };
    }
}
