using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Health;

/// <summary>The instances of one service or node, the worst first, with the whole outputs of the checks that do not pass.</summary>
/// <param name="text">Prints the lines.</param>
/// <param name="troubles">What proxies report.</param>
/// <param name="names">Compares ids of checks and names of services. Optional; tests count its calls.</param>
internal sealed class HealthDetails(HealthText text, List<ProxyTrouble> troubles, IEqualityComparer<string>? names = null)
{
    private readonly Dictionary<string, ProxyTrouble> _troublesOfAll = FirstOfAll(troubles, names);
    private readonly HashSet<string> _printed = new(StringComparer.Ordinal);

    /// <summary>Prints the rows of the topic of a service, and returns the worst that there is.</summary>
    public Severity PrintService(List<TopicRow> rows)
    {
        List<Instance> instances = rows.ConvertAll(row => InstanceOf(row, ChecksOf(row)));
        Severity worst = WorstOf(instances);
        text.Line($"Service {rows[0].Text("service")}: {HealthText.WordOf(worst)}, {OkOf(instances)} ok");
        return Print(instances, worst);
    }

    /// <summary>The same for a node. Its own checks are in a row without a service.</summary>
    public Severity PrintNode(List<TopicRow> rows)
    {
        TopicRow node = rows.Find(static row => row.Text("id").Length == 0) ?? rows[0];
        List<Check> own = ChecksOf(node);
        HashSet<string> ownIds = new(own.Select(static check => check.Id), names);
        Dictionary<string, Check> all = new(names);
        foreach (Check check in rows.SelectMany(ChecksOf))
            all[check.Id] = check;
        // A sidecar counts for its service, unless that is missing.
        HashSet<string> services = new(rows.Where(row => row != node).Select(static row => row.Text("service")), names);
        List<Instance> instances = rows.FindAll(row => row != node && !services.Contains(row.Text("proxy")))
            .ConvertAll(row => InstanceOf(row, [.. ChecksOf(row), .. SharedOf(row, all)]));
        // The checks of the node count for each instance, but are printed once.
        foreach (Instance instance in instances)
            instance.Checks.RemoveAll(check => ownIds.Contains(check.Id));
        bool hasFailed = own.Exists(static check => check is { Id: "serfHealth", Severity: Severity.Critical });
        Severity ofNode = hasFailed ? Severity.Critical : SeverityOf(own), ofInstances = WorstOf(instances);
        string counts = instances.Count == 0 ? "no instances" : $"{OkOf(instances)} instances ok";
        text.Line($"Node {node.Text("node")} ({node.Text("nodeAddress")}): {(hasFailed ? "failed" : HealthText.WordOf(ofNode))}, {counts}");
        Print(own);
        return Print(instances, ofNode < ofInstances ? ofNode : ofInstances);
    }

    /// <summary>By service, the first report that concerns all of its proxies.</summary>
    private static Dictionary<string, ProxyTrouble> FirstOfAll(List<ProxyTrouble> troubles, IEqualityComparer<string>? names)
    {
        Dictionary<string, ProxyTrouble> first = new(names);
        foreach (ProxyTrouble trouble in troubles.FindAll(static each => each.IsOfAll))
            first.TryAdd(trouble.Service, trouble);
        return first;
    }

    private static List<Check> ChecksOf(TopicRow row)
    {
        var checks = new List<Check>();
        foreach (JsonElement json in row.Field("checks").Elements())
        {
            string id = json.Text("id");
            Severity severity = json.Text("status") switch
            {
                "passing" => Severity.Passing,
                "warning" => Severity.Warning,
                _ when id.Split(':')[0] is "_node_maintenance" or "_service_maintenance" => Severity.Maintenance,
                _ => Severity.Critical,
            };
            checks.Add(new Check(id, json.Text("name"), severity, json.Number("since"), json.Text("output").Trim()));
        }

        return checks;
    }

    private static List<Check> SharedOf(TopicRow row, Dictionary<string, Check> all) =>
        [.. row.Field("shared").Elements().Select(static id => id.AsText()).Where(all.ContainsKey).Select(id => all[id])];

    /// <summary>Maintenance comes first: it explains why other checks fail.</summary>
    private static Severity SeverityOf(List<Check> checks) =>
        checks.Exists(static check => check.Severity == Severity.Maintenance) ? Severity.Maintenance
        : checks.Exists(static check => check.Severity == Severity.Critical) ? Severity.Critical
        : checks.Exists(static check => check.Severity == Severity.Warning) ? Severity.Warning
        : Severity.Passing;

    private static string OkOf(List<Instance> instances) =>
        $"{instances.Count(static each => each.Severity == Severity.Passing)} of {instances.Count}";

    private Instance InstanceOf(TopicRow row, List<Check> checks)
    {
        Severity severity = SeverityOf(checks);
        string service = row.Text("service");
        if (severity != Severity.Maintenance && _troublesOfAll.TryGetValue(service, out ProxyTrouble? trouble))
            severity = trouble.Severity < severity ? trouble.Severity : severity;
        string host = row.Text("address") is { Length: > 0 } address ? address : row.Text("nodeAddress");
        string place = row.Number("port") == 0 ? host
            : $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{row.Text("port")}";
        return new Instance(service, severity, [HealthText.WordOf(severity), row.Text("id"), $"on {row.Text("node")}", place], checks);
    }

    /// <summary>Calls to a service that is all in maintenance fail by plan.</summary>
    private List<ProxyTrouble> TroublesOf(List<Instance> instances)
    {
        HashSet<string> serving =
            new(instances.Where(static each => each.Severity != Severity.Maintenance).Select(static each => each.Service), names);
        return troubles.FindAll(trouble => serving.Contains(trouble.Service));
    }

    private Severity WorstOf(List<Instance> instances)
    {
        Severity worst = Severity.Passing;
        foreach (Instance instance in instances)
            worst = instance.Severity < worst ? instance.Severity : worst;
        foreach (ProxyTrouble trouble in TroublesOf(instances))
            worst = trouble.Severity < worst ? trouble.Severity : worst;
        return worst;
    }

    private Severity Print(List<Instance> instances, Severity worst)
    {
        if (TroublesOf(instances) is { Count: > 0 } reported)
        {
            text.Line();
            text.Line("Proxies report");
            foreach (ProxyTrouble trouble in reported)
                text.Line($"  {trouble.Service}, {trouble.Places}: {trouble.Text}");
        }

        instances.Sort(static (a, b) =>
            a.Severity != b.Severity ? a.Severity - b.Severity : string.CompareOrdinal(a.Cells[2] + a.Cells[1], b.Cells[2] + b.Cells[1]));
        string[] lines = HealthText.Align(instances.ConvertAll(static each => each.Cells));
        if (lines.Length > 0)
            text.Line();
        for (int at = 0; at < lines.Length; at++)
        {
            text.Line(lines[at]);
            Print(instances[at].Checks);
        }

        return worst;
    }

    private void Print(List<Check> checks)
    {
        List<Check> failing = checks.FindAll(static check => check.Severity != Severity.Passing);
        failing.Sort(static (a, b) => a.Severity != b.Severity ? a.Severity - b.Severity : string.CompareOrdinal(a.Id, b.Id));
        foreach (Check check in failing)
        {
            text.Line($"  {check.Name}: {HealthText.WordOf(check.Severity)} {text.Age(check.Since)}");
            string[] lines = check.Output.Length == 0 ? [] : check.Output.Split('\n');
            // When a dependency is down, all instances tell the same.
            foreach (string line in lines.Length > 1 && !_printed.Add(check.Output) ? ["(the same output as above)"] : lines)
                text.Line($"    | {line}");
        }
    }

    private sealed record Check(string Id, string Name, Severity Severity, long Since, string Output);

    private sealed record Instance(string Service, Severity Severity, string[] Cells, List<Check> Checks);
}
