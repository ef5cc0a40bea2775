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
            if (agent.Facts is { HeapLimitBytes: > 0 } facts)
                Check(agent, facts, majorityBytes, found);
        }
    }

    private static void Check(SeenAgent agent, AgentFacts facts, long majorityBytes, FindingList found)
    {
        bool isSmall = agent.IsServer && MemoryMarks.IsSmaller(facts.HeapLimitBytes, majorityBytes);
        string limit = Words.Size(facts.HeapLimitBytes);
        string end = agent.IsServer ? "the server takes no more data" : "the agent exits";
        string outlook = isSmall
            ? $"It has room for {limit}, and a majority of the servers for {Words.Size(majorityBytes)}. "
                + "While it follows, they take data that it cannot hold, and it then exits."
            : $"At {limit} {end}.";
        string remedy = isSmall ? "Give this server as much memory as the others." : RemedyOf(agent, facts);
        int percent = agent.IsServer ? Thresholds.MemoryWarningPercent : Thresholds.ClientMemoryWarningPercent;
        if (facts.HeapBytes >= facts.HeapLimitBytes / 100 * percent)
        {
            found.Add(facts.HeapBytes >= facts.HeapLimitBytes, Topics.Memory, [agent],
                $"{Words.Size(facts.HeapBytes)} of memory are in use. {outlook}{LargestAccountOf(facts)}", remedy);
        }
        else if (isSmall)
        {
            found.Add(false, Topics.Memory, [agent], $"The server has less memory than the others. {outlook}", remedy, isNote: true);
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
        : $" The largest account beside the state is {AccountKinds.NameOf(facts.LargestAccount)}, "
            + $"with {Words.Size(facts.LargestAccountBytes)}.";

    private static string RemedyOf(SeenAgent agent, AgentFacts facts)
    {
        string more = agent.IsServer ? "Give the servers more memory" : "Give the agent more memory";
        if (facts.LargestAccountBytes < facts.HeapBytes / LargeAccountParts)
            return more + (agent.IsServer ? ", or delete data, and keys with ?purge." : ", or register fewer services and checks.");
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
