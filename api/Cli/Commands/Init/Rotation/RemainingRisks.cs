using Praetor.Api.Hosting.Gossip;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>Tells what an evicted host can still do, and names its secrets that still work.</summary>
internal static class RemainingRisks
{
    /// <summary>Returns the lines for the end of an eviction.</summary>
    /// <param name="change">The eviction, after it has deleted the tokens.</param>
    /// <param name="used">What the host has reported.</param>
    /// <param name="services">The names of its services.</param>
    /// <param name="isServer">True for a server.</param>
    /// <param name="newest">The index of the newest token from before the eviction.</param>
    public static async Task<List<string>> OfAsync(Change change, UsedSecrets used, string services, bool isServer, long newest)
    {
        List<ListedMember> members = await change.EverywhereAsync();
        string? recovery = RecoveryRisk(used, members);
        List<string> lines =
        [
            recovery is null ? $"{change.Evicted} is shut out. Keep it blocked. These risks remain:"
                : $"{change.Evicted} is evicted, but only your firewall shuts it out. These risks remain:",
            isServer ? "  It has all data, all other tokens and the key of the mesh's CA. Replace those, and the credentials for backups."
                : "  It keeps what it has read. What it has written stays.",
        ];
        if (recovery is not null)
            lines.Add(recovery);
        if (used.Details.Length == 0 || used.Has(UsedSecrets.HasChosenToken) || !used.Has(UsedSecrets.ReportsHoldings))
            lines.Add("  It has not reported all tokens of its agent. Delete those of this host, and replace a shared agent_recovery.");
        if (!isServer && used.HasCertificateFile)
            lines.Add("  The certificate of its agent is valid until you run rotate ca.");
        lines.Add($"  The tokens of its programs work until you delete them. Its services: {(services.Length > 0 ? services : "none")}");
        StolenTokens stolen = await StolenTokens.OfAsync(change.Api, change.Io.ProgramName, members, newest);
        string[] names = services.Split(", ", StringSplitOptions.RemoveEmptyEntries);
        lines.AddRange(isServer ? stolen.OfServer(newest) : await stolen.OfClientAsync(used, names));
        lines.Add(isServer ? "  It can make mesh certificates until you run rotate mesh-ca."
            : "  Its mesh certificates are valid until they expire, by default for 72 hours. Only intentions can deny them.");
        return lines;
    }

    private static List<string> NamesOf(IEnumerable<ListedMember> members) =>
        [.. members.Where(static member => !member.HasLeft).Select(static member => member.Name)];

    /// <summary>Null if no other member has its recovery token. Two that are no UUIDs cannot be compared, and count as the same.</summary>
    private static string? RecoveryRisk(UsedSecrets used, List<ListedMember> members)
    {
        Holding? own = used.Holdings.FirstOrDefault(static holding => holding.Holder == Holder.Recovery);
        List<string> names = NamesOf(members.Where(member => member.Secrets.Holdings.Contains(own)));
        if (own is null || names.Count == 0)
            return null;
        string verb = own.Mark.Length > 0 ? "can" : "may";
        return $"  Its agent_recovery token (agent_master) {verb} reload and stop {TokenHolders.Some(names)}. "
            + "Replace it in their files, and reload.";
    }
}
