using Praetor.Api.Hosting.Gossip;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>Finds the services, checks, watches and proxies that hold a token, and cannot be given its successor.</summary>
internal static class TokenHolders
{
    /// <summary>Enough to see the pattern in a large fleet.</summary>
    private const int MaxNamed = 10;

    /// <summary>The last question of a proxy that has stopped waits for four more seconds. Then its agent lingers, and gossips.</summary>
    private static readonly TimeSpan s_forAskers = Askers.Linger + TimeSpan.FromSeconds(8);

    /// <summary>Returns the first of some names, and counts the others.</summary>
    public static string Some(List<string> names) =>
        CliOutput.Plain(string.Join(", ", names.Take(MaxNamed))) + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");

    /// <summary>Returns lines that name those of live members; empty for none.</summary>
    /// <param name="change">The change.</param>
    /// <param name="marks">Marks of the tokens that are deleted, besides the retired ones of the folder.</param>
    /// <param name="mayEditFiles">True while ssh can still put the successors into the files.</param>
    public static async Task<string> LosingAsync(Change change, HashSet<string> marks, bool mayEditFiles)
    {
        List<ListedMember> members = await change.EverywhereAsync();
        return await LinesAsync(change, members, Losers(change, members, await DeletedAsync(change, marks), mayEditFiles));
    }

    /// <summary>Refuses to go on while there is such a holder. It waits for proxies that may just have stopped.</summary>
    public static async Task RefuseAsync(Change change, HashSet<string> marks, bool mayEditFiles)
    {
        List<LiveToken> deleted = await DeletedAsync(change, marks);
        List<ListedMember> members = [];
        List<Loser> losers = [];
        async Task<string?> LookAsync()
        {
            members = await change.EverywhereAsync();
            losers = Losers(change, members, deleted, mayEditFiles);
            bool mayPass = losers.Count > 0 && losers.TrueForAll(static each => each.Holding.IsAsker);
            return mayPass ? "    A proxy has an old token. Waiting a moment, in case it has just stopped." : null;
        }

        if (await LookAsync() is { } waiting)
        {
            change.Report.Line(waiting);
            await change.LastComplaintAsync(LookAsync, change.Timeout < s_forAskers ? change.Timeout.Value : s_forAskers);
        }

        if (losers.Count == 0)
            return;
        string ofAskers = losers.Exists(static each => each.Holding.IsAsker)
            ? " Start a proxy or a gRPC client again with its new token; an Envoy needs a new bootstrap."
            : "";
        throw new IOException($"These would lose their token, so no token is deleted:{await LinesAsync(change, members, losers)}\n"
            + $"Give them tokens of their own, and reload or register them again.{ofAskers} Or leave those members out with -skip.");
    }

    /// <summary>Reports the live members that still hold a retired token. The verdict judges their proxies, with patience.</summary>
    public static void ReportLost(Change change, List<ListedMember> members)
    {
        HashSet<string> marks = RetiredMarks(change);
        foreach (ListedMember member in members.Where(member => !change.IsAway(member)))
        {
            List<Holding> lost = [.. member.Secrets.TokenHoldings.Where(holding => marks.Contains(holding.Mark))];
            if (!lost.Exists(static holding => !holding.IsAsker))
                continue;
            IEnumerable<string> sentences = lost.Select(static holding => $"{holding.Name} has lost its token").Distinct();
            string more = member.Secrets.MayHoldMore ? "; it may have more such holders" : "";
            change.Report.Broken[member.Name] = $"{string.Join("; ", sentences)}{more}. Give each a new one";
        }
    }

    /// <summary>Returns a line for the proxies of each node that still run with a retired token.</summary>
    public static async Task<List<string>> LostProxiesAsync(Change change)
    {
        HashSet<string> marks = RetiredMarks(change);
        if (marks.Count == 0)
            return [];
        List<ListedMember> members = await change.EverywhereAsync();
        List<ReportedProxy> reported = (await ReportedProxies.AllAsync(change, mayLackSome: false))
            .FindAll(each => marks.Contains(each.Mark) && !change.Skipped.Contains(each.Node) && each.Node != change.Evicted);
        HashSet<string> agents = [.. members.Select(static each => each.Name)];
        List<string> lost = [.. reported.GroupBy(static each => each.Node, static each => each.Id)
            .Select(static ids => $"{ids.Key}: a proxy ({Some([.. ids])})")];
        foreach (ListedMember member in members.Where(member => !change.IsAway(member)))
        {
            lost.AddRange(member.Secrets.Askers.Where(each => marks.Contains(each.Mark) && IdsOf(member, each, agents, reported) is [])
                .Select(each => $"{member.Name}: {each.Name}").Distinct());
        }

        IEnumerable<string> lines = lost.Take(MaxNamed).Select(static each => $"{each} has lost its token. Give it a new one.");
        return lost.Count > MaxNamed ? [.. lines, $"and {lost.Count - MaxNamed} more"] : [.. lines];
    }

    /// <summary>Returns a note on the live members that do not list all their tokens; null if all do.</summary>
    public static string? NoteOnUnlisted(Change change, List<ListedMember> members) => Unlisted(change, members) is [_, ..] names
        ? $"These members cannot list all their tokens: {Some(names)}. "
            + "Run doctor to see whether a service or a proxy there has lost its token."
        : null;

    private static List<string> Unlisted(Change change, List<ListedMember> members) =>
        [.. members.Where(each => !change.IsAway(each) && each.Secrets.MayHoldMore).Select(static each => each.Name)];

    private static HashSet<string> RetiredMarks(Change change) => [.. change.Folder.Retired.Select(UsedSecrets.MarkOf)];

    private static async Task<List<LiveToken>> DeletedAsync(Change change, HashSet<string> marks)
    {
        HashSet<string> retired = [.. change.Folder.Retired];
        return (await change.Api.TokensAsync()).FindAll(token => marks.Contains(token.Mark) || retired.Contains(token.Secret));
    }

    private static List<Loser> Losers(Change change, List<ListedMember> members, List<LiveToken> deleted, bool mayEditFiles) =>
    [
        .. from member in members
           where !change.IsAway(member)
           from holding in member.Secrets.TokenHoldings
           where !(holding.IsReloaded && mayEditFiles)
           join token in deleted on holding.Mark equals token.Mark
           select new Loser(member, holding, token.Accessor),
    ];

    private static async Task<string> LinesAsync(Change change, List<ListedMember> members, List<Loser> losers)
    {
        if (losers.Count == 0)
            return "";
        List<ReportedProxy> reported =
            losers.Exists(static each => each.Holding.IsAsker) ? await ReportedProxies.AllAsync(change, mayLackSome: true) : [];
        HashSet<string> agents = [.. members.Select(static each => each.Name)];
        List<string> lines = [];
        foreach ((ListedMember member, Holding holding, string accessor) in losers.Take(MaxNamed))
        {
            string ids = IdsOf(member, holding, agents, reported) is [_, ..] known ? $" ({Some(known)})" : "";
            lines.Add($"{CliOutput.Plain(member.Name)}: {holding.Name}{ids} has the token with the accessor {accessor}");
        }

        if (losers.Count > MaxNamed)
            lines.Add($"and {losers.Count - MaxNamed} more");
        if (Unlisted(change, members) is [_, ..] names)
            lines.Add($"There may be more at members that do not list all their tokens: {Some(names)}");
        return string.Concat(lines.Select(static line => $"\n  {line}"));
    }

    /// <summary>Returns the ids of the proxies behind a holding. One of a node without an agent may be at any server.</summary>
    private static List<string> IdsOf(ListedMember member, Holding holding, HashSet<string> agents, List<ReportedProxy> reported)
    {
        return
        [
            .. from proxy in reported
               where holding.Holder == Holder.Proxy && proxy.Mark == holding.Mark && !proxy.IsInAgent
               where proxy.Node == member.Name || (member.IsServer && !agents.Contains(proxy.Node))
               select proxy.Node == member.Name ? proxy.Id : $"{proxy.Id} on {proxy.Node}",
        ];
    }

    private sealed record Loser(ListedMember Member, Holding Holding, string Accessor);
}
