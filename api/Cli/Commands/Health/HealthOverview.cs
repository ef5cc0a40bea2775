using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Health;

/// <summary>All that fails in a datacenter, counted and ranked as the overview of the web UI does it (ui 4.1).</summary>
internal static class HealthOverview
{
    private const string Down = "Down";
    private const string Partly = "Partly down";
    private const string Mesh = "Trouble in the mesh";
    private const string Warnings = "Warnings";
    private const string Paused = "In maintenance";

    /// <summary>Below every share of instances: services come first, because many failed nodes would hide them.</summary>
    private const double NodeShare = -1;

    /// <summary>Prints it, and returns the worst that there is. <paramref name="allWell"/> gives the first line if nothing fails.</summary>
    public static async Task<Severity> PrintAsync(HealthText text, List<TopicRow> services, List<TopicRow> failing,
        List<ProxyTrouble> troubles, JsonElement overview, Func<Task<string>> allWell)
    {
        Dictionary<string, JsonElement> known = HealthCauses.ServicesOf(overview);
        Entry WithCallers(Entry each) => !known.TryGetValue(each.Name, out JsonElement found) ? each : each with
        {
            Why = HealthText.Join(" | ", each.Why, HealthCauses.CallersOf(found)),
            Rank = found.Number("rank") is > 0 and long rank ? rank : each.Rank,
            Dependents = found.Number("dependents"),
        };

        // An upstream may be unused, so only calls that do fail change the exit code.
        IEnumerable<Entry> gone = overview.Field("gone").Elements()
            .Select(static each => new Entry(Down, Severity.Passing, each.Text("name"), "no instance", "Nothing is registered", 0, 1));
        List<Entry> all = [.. OfServices(services, troubles).Concat(gone).Select(WithCallers), .. OfNodes(failing)];
        all.Sort(static (a, b) =>
        {
            if (a.Rank != b.Rank)
                return a.Rank.CompareTo(b.Rank);
            if (b.Dependents != a.Dependents)
                return b.Dependents.CompareTo(a.Dependents);
            if (b.Share != a.Share)
                return b.Share.CompareTo(a.Share);
            int newestFirst = Math.Abs(b.Since).CompareTo(Math.Abs(a.Since));
            return newestFirst != 0 ? newestFirst : string.CompareOrdinal(a.Name, b.Name);
        });
        List<Entry> urgent = all.FindAll(static each => each.Harm != Paused);
        text.Line(urgent.Count > 0 ? Headline(urgent) : await allWell().ConfigureAwait(false));
        HealthCauses.Print(text, overview);
        string[] lines = HealthText.Align(all.ConvertAll<string[]>(each => [each.Name, each.Places, text.Age(each.Since), each.Why]));
        Severity worst = Severity.Passing;
        foreach (string harm in new[] { Down, Partly, Mesh, Warnings, Paused })
        {
            if (!all.Exists(each => each.Harm == harm))
                continue;
            text.Line();
            text.Line(harm);
            for (int at = 0; at < all.Count; at++)
            {
                if (all[at].Harm != harm)
                    continue;
                text.Line($"  {lines[at]}");
                worst = all[at].Severity < worst ? all[at].Severity : worst;
            }
        }

        return worst;
    }

    private static string Headline(List<Entry> urgent)
    {
        int nodes = urgent.Count(static each => each.Share == NodeShare), services = urgent.Count - nodes;
        string names = HealthText.Join(" and ",
            services > 0 ? HealthText.Count(services, "service", "services") : "",
            nodes > 0 ? HealthText.Count(nodes, "node", "nodes") : "");
        return $"{names} {(urgent.Count == 1 ? "needs" : "need")} attention";
    }

    private static List<Entry> OfServices(List<TopicRow> rows, List<ProxyTrouble> troubles)
    {
        var entries = new List<Entry>();
        var named = new HashSet<string>(StringComparer.Ordinal);
        foreach (TopicRow row in rows)
        {
            string name = row.Text("name");
            named.Add(name);
            if (row.Text("kind") != "connect-proxy" && OfService(row, troubles.FindAll(each => each.Service == name)) is { } entry)
                entries.Add(entry);
        }

        // Services whose checks all pass have no row.
        foreach (ProxyTrouble trouble in troubles.Where(each => named.Add(each.Service)))
            entries.Add(OfReport(trouble));
        return entries;
    }

    private static Entry OfReport(ProxyTrouble trouble) =>
        new(Mesh, trouble.Severity, trouble.Service, trouble.Places, trouble.Text, 0, trouble.Severity == Severity.Critical ? 1 : 0);

    private static Entry? OfService(TopicRow row, List<ProxyTrouble> troubles)
    {
        long instances = row.Number("instances"), critical = row.Number("critical"), paused = row.Number("maintenance");
        long bad = critical + paused + row.Number("warning");
        // Calls to a service that is all in maintenance fail by plan.
        ProxyTrouble? trouble = paused == instances ? null : troubles.FirstOrDefault();
        if (bad == 0)
            return trouble is null ? null : OfReport(trouble);
        (string harm, Severity severity) = critical > 0 ? (critical + paused == instances ? Down : Partly, Severity.Critical)
            : trouble is not null ? (Mesh, trouble.Severity)
            : bad > paused ? (Warnings, Severity.Warning)
            : (Paused, Severity.Maintenance);
        long ok = troubles.Exists(static each => each.IsOfAll) ? 0 : instances - bad;
        double share = critical > 0 ? (double)critical / instances : severity == Severity.Critical ? 1 : 0;
        // The key of an import is NUL, peer, NUL, name.
        string name = row.Text("name").Split('\0') is ["", string peer, string imported] ? $"{imported} (peer {peer})" : row.Text("name");
        string why = HealthText.Join(" | ", trouble?.Text ?? "", row.Text("why"));
        return new Entry(harm, severity, name, $"{ok} of {instances} ok", why, row.Number("since"), share);
    }

    /// <summary>Nodes by their own checks. Those of their services count for the services.</summary>
    private static IEnumerable<Entry> OfNodes(List<TopicRow> failing) => failing.Where(static row => row.Text("service").Length == 0)
        .GroupBy(static row => row.Text("node"), StringComparer.Ordinal).Select(static node => OfNode([.. node]));

    private static Entry OfNode(List<TopicRow> checks)
    {
        TopicRow check = checks.Find(static row => row.Text("check") == "serfHealth" && row.Text("status") == "critical")
            ?? checks.Find(static row => row.Text("check") == "_node_maintenance")
            ?? checks.Find(static row => row.Text("status") == "critical")
            ?? checks[0];
        (string harm, Severity severity) = check.Text("check") == "_node_maintenance" ? (Paused, Severity.Maintenance)
            : check.Text("status") == "warning" ? (Warnings, Severity.Warning)
            : (Down, Severity.Critical);
        string why = HealthText.Join(": ", check.Text("name"), check.Text("output").Split('\n')[0]);
        return new Entry(harm, severity, check.Text("node"), "node", why, check.Number("since"), NodeShare);
    }

    private sealed record Entry(string Harm, Severity Severity, string Name, string Places, string Why, long Since, double Share)
    {
        /// <summary>Its place among the services that are down.</summary>
        public long Rank { get; init; } = long.MaxValue;

        public long Dependents { get; init; }
    }
}
