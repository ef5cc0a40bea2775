using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>
/// Makes the manual's page of metrics from a comment at each instrument, behind its line or above it:
/// <c>Counter [label, label]: What it counts.</c> The kinds are Counter, Gauge, Timer and Sample. Where the code computes the name, the
/// comment gives it after the kind, with <c>{a,b}</c> for choices and <c>*</c> for any text.
/// </summary>
public partial class MetricsPageTests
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
        .. Repository.Files("*.cs", ["api", "engine", "transport"]).Select(static path => (Path: path, Text: File.ReadAllText(path)))
            .Where(static file => file.Text.Contains("Meter", StringComparison.Ordinal))
            .Select(static file => (file.Path, file.Text.Split('\n'))),
    ];

    [Fact]
    public void Every_instrument_that_is_created_by_name_has_a_sentence() => Assert.Empty(
        from file in s_sources
        from line in file.Lines.Index()
        where Created().IsMatch(line.Item) && !Comment().IsMatch(line.Item)
            && !(Comment().IsMatch(file.Lines[line.Index - 1]) && IsComment(file.Lines[line.Index - 1]))
        select $"{file.Path}:{line.Index + 1}");

    [Fact]
    public async Task Every_instrument_of_running_agents_is_declared_with_its_kind()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, """
            {"telemetry": {"prometheus_retention_time": "60s", "enable_host_metrics": true}}
            """);
        await cluster.Agents[0].GetAsync("/v1/health/service/consul");
        ConcurrentBag<Instrument> found = [];
        using (var listener = new MeterListener { InstrumentPublished = (instrument, _) => found.Add(instrument) })
            listener.Start();
        Instrument[] own = [.. found.Where(each => cluster.Agents.Exists(agent => agent.Host.Meter == each.Meter))];
        ILookup<string, string> declared = Declared().SelectMany(static metric => Markdown.Expand(metric.Name), (metric, name) =>
            (metric.Kind, Name: name)).ToLookup(static each => each.Kind, static each => each.Name);

        Assert.NotEmpty(own);
        Assert.Empty(own.Where(each => !declared[KindOf(each)].Any(name => FileSystemName.MatchesSimpleExpression(name, each.Name, false)))
            .Select(static each => $"{KindOf(each)} {each.Name}"));
    }

    [Fact]
    public void The_page_is_current()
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

        GeneratedText.Check("api/Manual/metrics.md", page.ToString());
    }

    private static IEnumerable<Metric> Declared() =>
        from file in s_sources
        from line in file.Lines.Index()
        let comment = Comment().Match(line.Item)
        where comment.Success
        let name = comment.Groups["name"].Success ? comment : Name().Match(file.Lines[line.Index + (IsComment(line.Item) ? 1 : 0)])
        select new Metric(comment.Groups["kind"].Value,
            name.Success ? name.Groups["name"].Value : throw new FormatException($"{file.Path}:{line.Index + 1} names no metric"),
            comment.Groups["labels"].Value, comment.Groups["help"].Value);

    private static bool IsComment(string line) => line.TrimStart().StartsWith("//", StringComparison.Ordinal);

    private static string KindOf(Instrument instrument) => instrument switch
    {
        Counter<long> => "Counter",
        { IsObservable: true } => "Gauge",
        { Unit: "ms" } => "Timer",
        _ => "Sample",
    };

    [GeneratedRegex(@"// (?<kind>Counter|Gauge|Timer|Sample)(?: (?<name>[^ \[]+))?(?: \[(?<labels>.+?)\])?: (?<help>.+\.)$")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\.Create(Counter|Histogram|ObservableGauge)(<\w+>)?\(""")]
    private static partial Regex Created();

    [GeneratedRegex(@"""(?<name>[\w.-]+)""")]
    private static partial Regex Name();

    private sealed record Metric(string Kind, string Name, string Labels, string Help);
}
