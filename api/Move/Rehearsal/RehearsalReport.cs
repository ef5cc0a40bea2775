using System.Globalization;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Import;
using Praetor.Core.Json;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Sums the counts of all agents, and gives the verdict (move 3). Pure.</summary>
internal static class RehearsalReport
{
    /// <summary>So many undated answers of a route without an equal one are no chance.</summary>
    private const int NeverEqual = 10;

    private const int NamedHosts = 3;

    private static readonly Outcome[] s_columns = [Outcome.Equal, Outcome.Newer, Outcome.Undated, Outcome.Different, Outcome.Failed];

    /// <summary>Returns the report as JSON.</summary>
    /// <param name="hosts">The results of <see cref="Sampler.End"/>.</param>
    /// <param name="import">The report of the import. Optional.</param>
    /// <param name="obstacles">What else would stop a switch.</param>
    /// <param name="predictedHoldMs">How long a switch would hold writes.</param>
    public static byte[] Write(
        IReadOnlyList<(string Node, byte[] Counts)> hosts, ImportReport? import, IReadOnlyList<string> obstacles, long predictedHoldMs)
    {
        List<string> reasons = [.. obstacles];
        List<Sum> sums = SumUp(hosts, reasons);
        List<Row> rows = [.. sums.Where(static sum => sum.Finding is { Detail: "", Outcome: <= Outcome.Failed })
            .GroupBy(static sum => sum.Finding.Route, static (route, own) => new Row(route, [.. own]))];
        List<Sum> findings = sums.FindAll(sum => sum.Finding.Outcome is not (Outcome.Equal or Outcome.Newer or Outcome.Failed)
            && (sum.Finding.Detail.Length > 0 || !sums.Exists(other => other != sum && other.Finding with { Detail = "" } == sum.Finding)));
        AddReasons(reasons, rows, findings, import);
        string verdict = reasons.Count == 0 ? "ready" : "not ready";

        var text = new StringBuilder();
        AppendRows(text, rows, hosts.Count);
        AppendList(text, "Differences", Lines(Outcome.Different));
        AppendList(text, "Differences without an index, which a change after the copy may explain", Lines(Outcome.Undated));
        AppendList(text, "Requests that Consul accepted and Praetor would refuse", Lines(Outcome.Lacking));
        AppendList(text, "Parameters that Praetor would ignore, as Consul may", Lines(Outcome.Ignored));
        AppendList(text, "The import changes", Notes(import?.Changed));
        AppendList(text, "The import leaves out", Notes(import?.LeftOut));
        AppendList(text, "The import changes the meaning of", Notes(import?.MeaningLost));
        AppendList(text, "Worth knowing", Notes(import?.Attention));
        AppendList(text, "What stands against a switch", reasons);
        text.Append(CultureInfo.InvariantCulture, $"\nA switch would hold writes for about {predictedHoldMs} ms.\nVerdict: {verdict}\n");

        return CompactJson.BytesOf(json =>
        {
            json.BeginObject();
            json.Member("Verdict"u8, verdict);
            json.Name("Reasons"u8);
            json.StringListOrEmpty(reasons);
            json.Member("PredictedHoldMs"u8, predictedHoldMs);
            json.Member("Hosts"u8, hosts.Count);
            WriteCounts(json, rows, findings);
            json.Name("Import"u8);
            if (import is null)
                json.Null();
            else
                import.Write(json);
            json.Member("Text"u8, text.ToString());
            json.EndObject();
        });

        List<string> Lines(Outcome outcome) => [.. findings.Where(sum => sum.Finding.Outcome == outcome).Select(static sum => sum.Line)];
    }

    private static List<Sum> SumUp(IReadOnlyList<(string Node, byte[] Counts)> hosts, List<string> reasons)
    {
        Dictionary<Finding, Sum> sums = [];
        foreach ((string node, byte[] counts) in hosts)
        {
            try
            {
                foreach ((Finding finding, long count) in Tally.Decode(counts))
                {
                    if (!sums.TryGetValue(finding, out Sum? sum))
                        sums[finding] = sum = new Sum(finding);
                    sum.Count += count;
                    sum.Hosts.Add(node);
                }
            }
            catch (InvalidDataException)
            {
                reasons.Add($"The counts of {GoQuote.Name(node)} cannot be read. Run the same version of Praetor on all hosts.");
            }
        }

        return [.. sums.Values.OrderBy(static sum => $"{sum.Finding.Route} {sum.Finding.Detail}", StringComparer.Ordinal)];
    }

    private static void AddReasons(List<string> reasons, List<Row> rows, List<Sum> findings, ImportReport? import)
    {
        foreach (Row row in rows)
        {
            if (row[Outcome.Different] > 0)
                reasons.Add($"{row.Route}: Praetor differs from Consul.");
            else if (row.Route == ProxyTrial.Route && row[Outcome.Newer] + row[Outcome.Failed] is > 0 and var untried)
                reasons.Add($"{row.Route}: {untried} not tried, because the copy lacked them or gave no answer. Rehearse again.");
            else if (row[Outcome.Equal] == 0 && row[Outcome.Undated] >= NeverEqual
                && !findings.Exists(sum => sum.Finding.Route == row.Route && sum.Finding.Detail == DnsComparison.SomeAnswers))
                reasons.Add($"{row.Route}: Praetor never agreed with Consul. If that data has just changed, rehearse again.");
            else if (row[Outcome.Failed] > row[Outcome.Equal])
                reasons.Add($"{row.Route}: the copy often gave no answer. See the logs of the servers.");
        }

        if (findings.Exists(static sum => sum.Finding.Outcome == Outcome.Lacking))
            reasons.Add("Programs send requests that Praetor would refuse. Change them first.");
        if (import?.MeaningLost.All.Count > 0)
            reasons.Add("Objects would change their meaning. Change them in Consul, or switch with -accept-losses.");
    }

    private static void AppendRows(StringBuilder text, List<Row> rows, int hosts)
    {
        text.Append(CultureInfo.InvariantCulture, $"Compared with Consul on {hosts} {(hosts == 1 ? "host" : "hosts")}:\n");
        int width = rows.Count == 0 ? 0 : rows.Max(static row => row.Route.Length);
        if (rows.Count > 0)
            Append("", static outcome => NameOf(outcome).ToLowerInvariant());
        rows.ForEach(row => Append(row.Route, outcome => row[outcome].ToString(CultureInfo.InvariantCulture)));
        List<Row> reads =
            rows.FindAll(static row => row.Route is not (FileComparison.Services or FileComparison.Checks or ProxyTrial.Route));
        if (reads.Count == 0)
            text.Append("  This rehearsal saw no reads, so it says nothing about them. Rehearse longer, while programs use Consul.\n");
        else if (reads.TrueForAll(static row => row.Sums.TrueForAll(static sum => sum.Finding.Outcome == Outcome.Newer)))
            text.Append("  All reads were newer than the copy, so this rehearsal says nothing about them.\n");

        void Append(string route, Func<Outcome, string> cell)
        {
            text.Append("  ").Append(route.PadRight(width));
            foreach (Outcome outcome in s_columns)
                text.Append(cell(outcome).PadLeft(11));
            text.Append('\n');
        }
    }

    private static void AppendList(StringBuilder text, string title, List<string> lines)
    {
        if (lines.Count > 0)
            text.Append('\n').Append(title).Append(":\n  ").AppendJoin("\n  ", lines).Append('\n');
    }

    private static List<string> Notes(ImportNotes? notes) => [.. (notes?.All ?? []).Select(static note =>
        $"{note.What}: {note.Count}" + (note.QuotedNames is { Length: > 0 } names
            ? $" ({(names.Length > 200 ? names[..200] + "..." : names)})"
            : ""))];

    private static void WriteCounts(GoJsonWriter json, List<Row> rows, List<Sum> findings)
    {
        json.Name("Routes"u8);
        json.ObjectList(rows, row =>
        {
            json.Member("Route"u8, row.Route);
            foreach (Outcome outcome in s_columns)
            {
                json.Name(NameOf(outcome));
                json.Number(row[outcome]);
            }
        });
        json.Name("Findings"u8);
        json.ObjectList(findings, sum =>
        {
            json.Member("Route"u8, sum.Finding.Route);
            json.Member("Kind"u8, NameOf(sum.Finding.Outcome));
            json.Member("Detail"u8, sum.Finding.Detail);
            json.Member("Count"u8, sum.Count);
            json.Name("Hosts"u8);
            json.StringListOrEmpty([.. sum.Hosts.Take(100)]);
        });
    }

    private static string NameOf(Outcome outcome) => outcome.ToString();

    private sealed class Sum(Finding finding)
    {
        public Finding Finding => finding;

        public long Count { get; set; }

        public List<string> Hosts { get; } = [];

        public string Line => $"{finding.Route}{(finding.Detail.Length > 0 ? "  " : "")}{finding.Detail}: {Count}, on "
            + string.Join(", ", Hosts.Take(NamedHosts).Select(GoQuote.Name))
            + (Hosts.Count > NamedHosts ? $" and {Hosts.Count - NamedHosts} more" : "");
    }

    private sealed record Row(string Route, List<Sum> Sums)
    {
        public long this[Outcome outcome] => Sums.Find(sum => sum.Finding.Outcome == outcome)?.Count ?? 0;
    }
}
