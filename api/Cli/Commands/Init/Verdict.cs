using System.Text.Json;
using Praetor.Api.Cli.Commands.Init.Rotation;
using Praetor.Api.Client;
using Praetor.Core.Doctor;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Ends a change with the checks of the doctor, in all datacenters.</summary>
internal static class Verdict
{
    /// <summary>Outlasts the pause between two exchanges of state, by which a server gets the tags that gossip has lost.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(35);

    /// <summary>Refused clients spread their requests for a certificate, by the size of the datacenter.</summary>
    private static readonly TimeSpan s_perMember = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(75);

    /// <summary>Reports the critical findings and dead secrets of some topics, unless they pass or only name members left out.</summary>
    public static async Task JudgeAsync(Change change, IReadOnlyCollection<string> topics)
    {
        change.Others.MayBeSilent = true;
        List<ListedMember> members = await change.EverywhereAsync();
        // One that has got its files by -also is only mended by its restart.
        List<string> served = [.. members.Where(change.IsAway).Select(static member => member.Name).Intersect(change.Also)];
        if (served.Count > 0 && change.Folder is ClusterDirectory)
            change.Notes.Add($"Now restart {TokenHolders.Some(served)}. After a missed gossip key, first delete serf/*.keyring there.");
        HashSet<string> unjudged = [.. change.Skipped, change.Evicted, .. served];
        TimeSpan patience = PatienceFor(members.Count);
        List<string> found = [];
        await change.LastComplaintAsync(async () =>
        {
            found = [.. await FindAsync(""), .. await change.Others.AskEachAsync(FindAsync)];
            // The doctor lists refused proxies under the mesh, and cannot tell which of them have lost their token to a change.
            if (topics.Contains(Topics.Tokens))
                found.AddRange(await TokenHolders.LostProxiesAsync(change));
            return found.FirstOrDefault();
        }, change.Timeout < patience ? change.Timeout.Value : patience);
        change.Report.Findings.AddRange(found);

        async Task<List<string>> FindAsync(string datacenter)
        {
            JsonElement answer = await change.Api.GetAsync(ClusterApi.In(datacenter, "/v1/operator/doctor"));
            IEnumerable<JsonElement> findings = answer.Field("Findings").Elements().Where(Counts);
            return [.. findings.Select(finding => Describe(finding, datacenter, unjudged)).OfType<string>()];
        }

        bool Counts(JsonElement finding) => topics.Contains(finding.Text("Topic"))
            && (finding.Text("Severity") == "critical" || finding.IsSet("DeadSecret"));
    }

    private static TimeSpan PatienceFor(int members)
    {
        TimeSpan patience = s_patience + (s_perMember * members);
        return patience < s_longest ? patience : s_longest;
    }

    /// <summary>Null if it only names members that are left out.</summary>
    private static string? Describe(JsonElement finding, string datacenter, HashSet<string> unjudged)
    {
        string suffix = datacenter.Length > 0 ? $".{datacenter}" : "";
        List<string> nodes = [.. finding.Field("Nodes").Elements().Select(node => $"{node}{suffix}")];
        string more = nodes.Count >= Thresholds.NamedNodes ? " and maybe more" : "";
        if (nodes.RemoveAll(unjudged.Contains) > 0 && nodes.Count == 0)
            return null;
        string place = nodes.Count > 0 ? string.Join(", ", nodes) + more : datacenter;
        return $"{place}{(place.Length > 0 ? ": " : "")}{finding.Text("Text")} {finding.Text("Remedy")}";
    }
}
