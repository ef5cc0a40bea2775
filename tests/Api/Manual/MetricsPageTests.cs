using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.IO.Enumeration;
using Praetor.Api.Manual.Generator;
using Praetor.Tests.Host;
using static Praetor.Api.Manual.Generator.MetricsPage;

namespace Praetor.Tests.Manual;

/// <summary>The comments from which the page of metrics is made.</summary>
public class MetricsPageTests
{
    [Fact]
    public void Every_instrument_that_is_created_by_name_has_a_sentence() => Assert.Empty(Undescribed());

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

    private static string KindOf(Instrument instrument) => instrument switch
    {
        Counter<long> => "Counter",
        { IsObservable: true } => "Gauge",
        { Unit: "ms" } => "Timer",
        _ => "Sample",
    };
}
