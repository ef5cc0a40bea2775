using System.Diagnostics;
using System.Globalization;
using Praetor.Load.Measuring;

namespace Praetor.Load.Envoys;

/// <summary>Measures what a changed instance costs a server when one or ten sidecars on each host call its service.</summary>
internal sealed class SidecarSession(string binary, string hosts, TextWriter output)
{
    private const int Instances = 50;
    private const int Changes = 10;

    /// <summary>One period of the proxies' regular reports, so that the stretches with and without changes have equally many.</summary>
    private const int Seconds = 10;

    private readonly GoalTable _table = new(output);
    private readonly int _hosts = int.TryParse(hosts, CultureInfo.InvariantCulture, out var count) && count is >= 1 and <= 100
        ? count
        : throw new FormatException("HOSTS must be a number from 1 to 100");

    /// <summary>Returns true if all goals are met.</summary>
    public async Task<bool> RunAsync()
    {
        _table.Begin($"one of {Instances} instances changes, {_hosts} hosts");
        foreach (var (isBuiltIn, perHost) in new[] { (true, 1), (true, 10), (false, 1), (false, 10) })
            await MeasureAsync(isBuiltIn, perHost);
        return _table.IsMet;
    }

    private async Task MeasureAsync(bool isBuiltIn, int perHost)
    {
        var layout = new MeshLayout(_hosts * perHost, Instances);
        var deliveries = new Deliveries(layout);
        using var cluster = new MeshCluster(binary);
        using var fleet = new EnvoyFleet(cluster, deliveries, repeatsNode: false);
        await cluster.FillAsync(layout, _hosts, isBuiltIn ? "built-in" : "external");
        fleet.Connect(isBuiltIn ? 0 : layout.Proxies);
        fleet.Configure();
        await AwaitHealthyAsync(Instances);
        // Both stretches must end before the reports about Envoys are first repeated, after 46 s or more.
        fleet.ServeUntil(static () => false, TimeSpan.FromSeconds(1.5 * Seconds));

        var atRest = CostOf(cluster, fleet, static () => { });
        var changing = CostOf(cluster, fleet, () => fleet.Change((double)Changes / Seconds, Seconds));
        await AwaitHealthyAsync(Instances - Changes);
        if (!isBuiltIn && deliveries.Missing > 0)
            throw new IOException($"{deliveries.Missing} changes have not reached their proxy");

        var name = $"{perHost} {(isBuiltIn ? "built-in" : "by xDS")}";
        _table.Row($"{name}: the server sends to a host", (changing.Sent - atRest.Sent) / Changes / _hosts, "bytes", 300);
        _table.Row($"{name}: it receives from a host", (changing.Received - atRest.Received) / Changes / _hosts, "bytes");
        _table.Row($"{name}: its processor time", (changing.Time - atRest.Time).TotalMilliseconds / Changes, "ms");
        _table.Row($"{name}: the same at rest, already subtracted", atRest.Time.TotalMilliseconds / Changes, "ms");

        async Task AwaitHealthyAsync(int healthy)
        {
            for (var proxy = 0; isBuiltIn && proxy < layout.Proxies; proxy++)
                await cluster.Server.UntilAsync("GET", $"internal/mesh/live/{layout.CallerOf(proxy)}", $"\"Healthy\":{healthy}");
        }
    }

    private static (double Sent, double Received, TimeSpan Time) CostOf(MeshCluster cluster, EnvoyFleet fleet, Action work)
    {
        var (before, watch) = (Counters(cluster), Stopwatch.StartNew());
        work();
        fleet.ServeUntil(static () => false, TimeSpan.FromSeconds(Seconds) - watch.Elapsed);
        var after = Counters(cluster);
        return (after.Sent - before.Sent, after.Received - before.Received, after.Time - before.Time);
    }

    /// <summary>The bytes are those of the open connections of the server's RPC port, as the kernel counts them.</summary>
    private static (long Sent, long Received, TimeSpan Time) Counters(MeshCluster cluster)
    {
        using var ss = Process.Start(
            new ProcessStartInfo("ss", $"-tinH src {cluster.Server.Address}:8300") { RedirectStandardOutput = true })!;
        var words = ss.StandardOutput.ReadToEnd().Split();
        long Sum(string name) => words.Where(word => word.StartsWith(name, StringComparison.Ordinal))
            .Sum(word => long.Parse(word.AsSpan(name.Length), CultureInfo.InvariantCulture));
        return (Sum("bytes_acked:"), Sum("bytes_received:"), cluster.Server.ProcessorTime);
    }
}
