using System.Text.RegularExpressions;

namespace Praetor.Api.Manual.Generator;

/// <summary>
/// Makes the manual's page of metrics from a comment at each instrument, behind its line or above it:
/// <c>Counter [label, label]: What it counts.</c> The kinds are Counter, Gauge, Timer and Sample. Where the code computes the name, the
/// comment gives it after the kind, with <c>{a,b}</c> for choices and <c>*</c> for any text.
/// </summary>
internal static partial class MetricsPage
{
    private static readonly (string Kind, string Note)[] s_kinds =
    [
        ("Gauge", "A gauge is a current value. Unless `telemetry.disable_hostname` is set, the host's name follows the prefix: "
            + "Prometheus gets `server.isLeader` as `consul_HOST_server_isLeader`."),
        ("Counter", "A counter adds up events. The built-in proxies add further ones under Envoy's names."),
        ("Timer", "A timer measures milliseconds. Prometheus gets a summary with the quantiles 0.5, 0.9 and 0.99."),
        ("Sample", "A sample is reported as a timer is, in another unit."),
    ];

    private static readonly (string Path, string[] Lines)[] s_sources =
    [
        .. Checkout.Sources.Where(static file => file.Text.Contains("Meter", StringComparison.Ordinal))
            .Select(static file => (file.Path, file.Text.Split('\n'))),
    ];

    /// <summary>Returns the places where an instrument is created by name without such a comment.</summary>
    public static IEnumerable<string> Undescribed() =>
        from file in s_sources
        from line in file.Lines.Index()
        where Created().IsMatch(line.Item) && !Comment().IsMatch(line.Item)
            && !(Comment().IsMatch(file.Lines[line.Index - 1]) && IsComment(file.Lines[line.Index - 1]))
        select $"{file.Path}:{line.Index + 1}";

    /// <summary>Returns the text of the page.</summary>
    public static string Text()
    {
        var page = new Markdown();
        page.Block("# Metrics");
        page.Paragraph("""
            `GET /v1/agent/metrics` answers with these metrics, and the `telemetry` [settings](settings.md#telemetry) send them to statsd.
            Each name gets the prefix `consul.`. For Prometheus, dots and dashes become `_`: `raft.apply` is `consul_raft_apply`.
            Prometheus gets an empty answer unless `telemetry.prometheus_retention_time` is set.
            Below, `{a,b}` stands for each of the choices, and `*` for any text.
            [Monitor a cluster](../Guides/monitoring.md) has alert rules and a dashboard.
            """);
        foreach ((string kind, string note) in s_kinds)
        {
            page.Block($"## {kind}s");
            page.Paragraph(note);
            page.Table("name | labels | meaning", Declared().Where(metric => metric.Kind == kind)
                .OrderBy(static metric => metric.Name.TrimStart('{'), StringComparer.Ordinal)
                .Select(static metric => $"`{metric.Name}` | {metric.Labels} | {metric.Help}"));
        }

        return page.ToString();
    }

    /// <summary>Returns the metrics that the comments describe.</summary>
    public static IEnumerable<Metric> Declared() =>
        from file in s_sources
        from line in file.Lines.Index()
        let comment = Comment().Match(line.Item)
        where comment.Success
        let name = comment.Groups["name"].Success ? comment : Name().Match(file.Lines[line.Index + (IsComment(line.Item) ? 1 : 0)])
        select new Metric(comment.Groups["kind"].Value,
            name.Success ? name.Groups["name"].Value : throw new FormatException($"{file.Path}:{line.Index + 1} names no metric"),
            comment.Groups["labels"].Value, comment.Groups["help"].Value);

    private static bool IsComment(string line) => line.TrimStart().StartsWith("//", StringComparison.Ordinal);

    [GeneratedRegex(@"// (?<kind>Counter|Gauge|Timer|Sample)(?: (?<name>[^ \[]+))?(?: \[(?<labels>.+?)\])?: (?<help>.+\.)$")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\.Create(Counter|Histogram|ObservableGauge)(<\w+>)?\(""")]
    private static partial Regex Created();

    [GeneratedRegex(@"""(?<name>[\w.-]+)""")]
    private static partial Regex Name();

    internal sealed record Metric(string Kind, string Name, string Labels, string Help);
}
