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
        // All proxies come from one address. A refused signature would be tried again after a random pause.
        using var server = new Site(binary, null, "dc1", $$"""
            acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Site.Token}}" } }
            ports { grpc = {{EnvoyFleet.GrpcPort}} } limits { grpc_max_conns_per_client = 0 }
            connect { enabled = true ca_config { csr_max_per_second = 0 } }
            """);
        await server.UntilAsync("GET", "connect/ca/roots", "BEGIN CERTIFICATE");
        await server.UntilAsync("GET", "acl/token/self");
        await server.FillAsync("acl/token", options.Proxies, _layout.TokenOf);
        await server.FillAsync("catalog/register", options.Proxies, _layout.RegistrationOf);

        var deliveries = new Deliveries(_layout);
        using var fleet = new EnvoyFleet(server.Address, Site.Token, deliveries, options.RepeatsNode);
        _table.Begin($"{options.Proxies:N0} proxies of {options.Services:N0} services, {options.Upstreams} upstreams each");
        await ConnectAsync(server, fleet);
        Change(server, fleet, deliveries);
        return _table.IsMet;
    }

    /// <summary>The first tenth is left out of the figures: it pays for what a server needs only once.</summary>
    private async Task ConnectAsync(Site server, EnvoyFleet fleet)
    {
        var counted = options.Proxies - (options.Proxies / 10);
        fleet.Connect(options.Proxies - counted);
        fleet.Configure();
        var before = await MemoryAsync(server, fleet);
        fleet.Connect(options.Proxies);
        var silent = await MemoryAsync(server, fleet);

        var (watch, worked) = (Stopwatch.StartNew(), server.ProcessorTime);
        fleet.Configure();
        _table.Row($"{counted:N0} subscribe at once: until all are configured", watch.Elapsed.TotalSeconds, "s");
        _table.Row("processor time of the server for each", (server.ProcessorTime - worked).TotalMilliseconds / counted, "ms");
        var after = await MemoryAsync(server, fleet);
        _table.Row("a connected proxy: resident memory", (after.Resident - before.Resident) / 1024 / counted, "KB", 50);
        _table.Row("a connected proxy: heap", (after.Heap - before.Heap) / 1024 / counted, "KB", 50);
        _table.Row("of that heap, its connection and call before the first request", (silent.Heap - before.Heap) / 1024 / counted, "KB");
    }

    private async Task<(double Resident, double Heap)> MemoryAsync(Site server, EnvoyFleet fleet)
    {
        fleet.ServeUntil(static () => false, TimeSpan.FromSeconds(options.SettleSeconds));
        var resident = server.OwnMemoryBytes;
        using var metrics = JsonDocument.Parse((await server.SendAsync("GET", "agent/metrics")).Body);
        return (resident, metrics.RootElement.GetProperty("Gauges").EnumerateArray()
            .First(static gauge => gauge.GetProperty("Name").GetString()!.EndsWith("runtime.alloc_bytes", StringComparison.Ordinal))
            .GetProperty("Value").GetDouble());
    }

    private void Change(Site server, EnvoyFleet fleet, Deliveries deliveries)
    {
        var (watch, responses) = (Stopwatch.StartNew(), fleet.Responses);
        var (ofServer, ofGenerator) = (server.ProcessorTime, Environment.CpuUsage.TotalTime);
        fleet.Change(options.Rate, options.Seconds);
        var writing = watch.Elapsed.TotalSeconds;
        fleet.ServeUntil(() => deliveries.Missing == 0, s_lastArrival);
        var elapsed = watch.Elapsed;
        (ofServer, ofGenerator) = (server.ProcessorTime - ofServer, Environment.CpuUsage.TotalTime - ofGenerator);
        responses = fleet.Responses - responses;
        // What should not have been sent may come last.
        fleet.ServeUntil(static () => false, TimeSpan.FromSeconds(1));

        var delays = deliveries.Delays();
        _table.Row("instances changed in a second", deliveries.Changes / writing, "");
        _table.Row($"the writes were slower than {options.Rate} a second by", Math.Max(0, (100 * writing / options.Seconds) - 100), "%", 5);
        _table.Row("proxies that a change concerns", (double)deliveries.Expected / deliveries.Changes, "");
        _table.Row("from the answer to a write to the proxy, p50", delays.PercentileNanoseconds(50) / NanosecondsPerMillisecond, "ms");
        _table.Row("the same, p99", delays.PercentileNanoseconds(99) / NanosecondsPerMillisecond, "ms", 250);
        _table.Row("changes that a concerned proxy never saw", deliveries.Missing, "", 0);
        _table.Row("resources for a change and a concerned proxy", (double)deliveries.Resources / deliveries.Expected, "", 1);
        _table.Row("resources that told their proxy nothing new of its upstreams", deliveries.Needless, "", 0);
        _table.Row("responses in a second", responses / elapsed.TotalSeconds, "");
        _table.Row("processor time of the server", 100 * ofServer / elapsed, "% of a core");
        _table.Row("the same for each response, writes included", ofServer.TotalMicroseconds / responses, "us");
        _table.Row("processor time of the generator", 100 * ofGenerator / elapsed, "% of a core");
    }
}
