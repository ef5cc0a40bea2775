using System.Diagnostics;
using System.Text.Json;
using Praetor.Load.Datacenters;
using Praetor.Load.Measuring;

namespace Praetor.Load.Envoys;

/// <summary>Starts one server, connects thousands of Envoys' streams to it, changes instances, and judges by the goals.</summary>
/// <param name="binary">Path of the agent's executable.</param>
/// <param name="options">The sizes.</param>
/// <param name="output">Receives the table.</param>
public sealed class EnvoySession(string binary, EnvoyOptions options, TextWriter output)
{
    private const double NanosecondsPerMillisecond = 1e6;

    private static readonly TimeSpan s_lastArrival = TimeSpan.FromSeconds(30);

    private readonly MeshLayout _layout = new(options.Proxies, options.Services, options.Upstreams);
    private readonly GoalTable _table = new(output);

    /// <summary>Returns true if all goals are met.</summary>
    public async Task<bool> RunAsync()
    {
        using var cluster = new MeshCluster(binary);
        await cluster.FillAsync(_layout, options.Agents, "external");

        var deliveries = new Deliveries(_layout);
        using var fleet = new EnvoyFleet(cluster, deliveries, options.RepeatsNode);
        _table.Begin($"{options.Proxies:N0} proxies of {options.Services:N0} services, {options.Upstreams} upstreams each");
        await ConnectAsync(cluster, fleet);
        Change(cluster, fleet, deliveries);
        return _table.IsMet;
    }

    /// <summary>The first tenth is left out of the figures: it pays for what a server needs only once.</summary>
    private async Task ConnectAsync(MeshCluster cluster, EnvoyFleet fleet)
    {
        var counted = options.Proxies - (options.Proxies / 10);
        fleet.Connect(options.Proxies - counted);
        fleet.Configure();
        var before = await MemoryAsync(cluster, fleet);
        fleet.Connect(options.Proxies);
        var silent = await MemoryAsync(cluster, fleet);

        var (watch, worked) = (Stopwatch.StartNew(), cluster.Server.ProcessorTime);
        fleet.Configure();
        _table.Row($"{counted:N0} subscribe at once: until all are configured", watch.Elapsed.TotalSeconds, "s");
        _table.Row("processor time of the server for each", (cluster.Server.ProcessorTime - worked).TotalMilliseconds / counted, "ms");
        var after = await MemoryAsync(cluster, fleet);
        _table.Row("a connected proxy: resident memory", (after.Resident - before.Resident) / 1024 / counted, "KB", 50);
        _table.Row("a connected proxy: heap", (after.Heap - before.Heap) / 1024 / counted, "KB", 50);
        _table.Row("of that heap, its connection and call before the first request", (silent.Heap - before.Heap) / 1024 / counted, "KB");
    }

    private async Task<(double Resident, double Heap)> MemoryAsync(MeshCluster cluster, EnvoyFleet fleet)
    {
        fleet.ServeUntil(static () => false, TimeSpan.FromSeconds(options.SettleSeconds));
        Site[] all = [cluster.Server, .. cluster.Clients];
        return (all.Sum(static each => each.OwnMemoryBytes), (await Task.WhenAll(all.Select(HeapAsync))).Sum());
    }

    private static async Task<double> HeapAsync(Site agent)
    {
        using var metrics = JsonDocument.Parse((await agent.SendAsync("GET", "agent/metrics")).Body);
        return metrics.RootElement.GetProperty("Gauges").EnumerateArray()
            .First(static gauge => gauge.GetProperty("Name").GetString()!.EndsWith("runtime.alloc_bytes", StringComparison.Ordinal))
            .GetProperty("Value").GetDouble();
    }

    private void Change(MeshCluster cluster, EnvoyFleet fleet, Deliveries deliveries)
    {
        var (watch, responses, ofClients) = (Stopwatch.StartNew(), fleet.Responses, cluster.TimeOfClients);
        var (ofServer, ofGenerator) = (cluster.Server.ProcessorTime, Environment.CpuUsage.TotalTime);
        fleet.Change(options.Rate, options.Seconds);
        var writing = watch.Elapsed.TotalSeconds;
        fleet.ServeUntil(() => deliveries.Missing == 0, s_lastArrival);
        var elapsed = watch.Elapsed;
        (ofServer, ofGenerator) = (cluster.Server.ProcessorTime - ofServer, Environment.CpuUsage.TotalTime - ofGenerator);
        (responses, ofClients) = (fleet.Responses - responses, cluster.TimeOfClients - ofClients);
        // What should not have been sent may come last.
        fleet.ServeUntil(static () => false, TimeSpan.FromSeconds(1));

        var (delays, goal) = (deliveries.Delays(), options.Agents == 0 ? 1000 : 500);
        _table.Row("instances changed in a second", deliveries.Changes / writing, "");
        _table.Row($"the writes were slower than {options.Rate} a second by", Math.Max(0, (100 * writing / options.Seconds) - 100), "%", 5);
        _table.Row("proxies that a change concerns", (double)deliveries.Expected / deliveries.Changes, "");
        _table.Row("from the answer to a write to the proxy, p50", delays.PercentileNanoseconds(50) / NanosecondsPerMillisecond, "ms");
        _table.Row("the same, p99", delays.PercentileNanoseconds(99) / NanosecondsPerMillisecond, "ms", goal);
        _table.Row("changes that a concerned proxy never saw", deliveries.Missing, "", 0);
        _table.Row("resources for a change and a concerned proxy", (double)deliveries.Resources / deliveries.Expected, "", 1);
        _table.Row("resources that told their proxy nothing new of its upstreams", deliveries.Needless, "", 0);
        _table.Row("responses in a second", responses / elapsed.TotalSeconds, "");
        _table.Row("processor time of the server", 100 * ofServer / elapsed, "% of a core");
        _table.Row("the same for each response, writes included", ofServer.TotalMicroseconds / responses, "us");
        _table.Row($"processor time of {options.Agents} client agents", 100 * ofClients / elapsed, "% of a core");
        _table.Row("processor time of the generator", 100 * ofGenerator / elapsed, "% of a core");
    }
}
