using Praetor.Api.Hosting.Gossip;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>Finds the services, checks and watches that hold a token, and cannot be given its successor.</summary>
internal static class TokenHolders
{
    /// <summary>Enough to see the pattern in a large fleet.</summary>
    private const int MaxNamed = 10;

    /// <summary>Returns the first of some names of members.</summary>
    public static string Some(List<string> names) =>
        CliOutput.Plain(string.Join(", ", names.Take(MaxNamed))) + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");

    /// <summary>Returns lines that name those of live members; empty for none.</summary>
    /// <param name="change">The change.</param>
    /// <param name="marks">Marks of the tokens that are deleted, besides the retired ones of the folder.</param>
    /// <param name="mayEditFiles">True while ssh can still put the successors into the files.</param>
    public static async Task<string> LosingAsync(Change change, HashSet<string> marks, bool mayEditFiles)
    {
        HashSet<string> retired = [.. change.Folder.Retired];
        List<LiveToken> deleted =
            (await change.Api.TokensAsync()).FindAll(token => marks.Contains(token.Mark) || retired.Contains(token.Secret));
        List<string> lines = [];
        foreach (ListedMember member in (await change.EverywhereAsync()).Where(member => !change.IsAway(member)))
        {
            foreach (Holding holding in member.Secrets.ClusterHoldings.Where(each => !(each.IsReloaded && mayEditFiles)))
            {
                if (deleted.Find(token => token.Mark == holding.Mark) is { } token)
                    lines.Add($"\n  {CliOutput.Plain(member.Name)}: {holding.Name} has the token with the accessor {token.Accessor}");
            }
        }

        return string.Concat(lines.Take(MaxNamed)) + (lines.Count > MaxNamed ? $"\n  and {lines.Count - MaxNamed} more" : "");
    }

    /// <summary>Refuses to go on while there is such a holder.</summary>
    public static async Task RefuseAsync(Change change, HashSet<string> marks, bool mayEditFiles)
    {
        if (await LosingAsync(change, marks, mayEditFiles) is [_, ..] losing)
        {
            throw new IOException($"These would lose their token, so no token is deleted:{losing}\n"
                + "Give them tokens of their own, and reload or register them again. Or leave those members out with -skip.");
        }
    }

    /// <summary>Reports the live members that still hold a retired token.</summary>
    public static void ReportLost(Change change, List<ListedMember> members)
    {
        HashSet<string> marks = [.. change.Folder.Retired.Select(UsedSecrets.MarkOf)];
        foreach (ListedMember member in members.Where(member => !change.IsAway(member)))
        {
            if (member.Secrets.ClusterHoldings.FirstOrDefault(holding => marks.Contains(holding.Mark)) is { } lost)
                change.Report.Broken[member.Name] = $"{lost.Name} has lost its token. Give it a new one";
        }
    }

    /// <summary>Returns a note on the live members that do not list all their tokens; null if all do.</summary>
    public static string? NoteOnUnlisted(Change change, List<ListedMember> members)
    {
        List<string> names = [.. members.Where(each => !change.IsAway(each) && each.Secrets.MayHoldMore).Select(static each => each.Name)];
        return names.Count == 0 ? null
            : $"These members have an older release, or too many tokens to list: {Some(names)}. "
                + "Run doctor to see whether a service there has lost its token.";
    }
}
