using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime;

namespace Praetor.Bench.Fleet;

/// <summary>What a fleet of client agents costs its servers, and how soon it learns of changes. The README has the method.</summary>
/// <remarks>
/// Goals with 10,000 agents: a change for all takes at most 1.5 times the bare loop, and the p99 from a write to its agents 250 ms. The p99
/// of writes at most triples, and no pause of the collector exceeds 20 ms. An agent costs 20 KB without TLS, and resumes within 5 s with
/// 1 KB. The doctor answers within 5 s.
/// </remarks>
internal sealed class FleetBench(FleetOptions options)
{
    /// <summary>The pause before each change for all agents, in which they all come to wait again.</summary>
    public static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(700);

    /// <summary>Makes the benchmark read its sockets on the threads that wait for them. Agents must not inherit it.</summary>
    public const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    private const int WarmUpRounds = 3;

    /// <summary>The benchmark's own pauses would count as the server's, so it collects nothing until it has allocated so much.</summary>
    private const long NoCollectionBytes = 1L << 30;

    private static readonly TimeSpan s_gaugeAge = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(string[] args)
    {
        FleetOptions options;
        try
        {
            options = new FleetOptions(args);
        }
        catch (FormatException wrong)
        {
            await Console.Error.WriteLineAsync($"{wrong.Message}\n{FleetOptions.Usage}");
            return 2;
        }

        Environment.SetEnvironmentVariable(InlineCompletions, "1");
        int code = 0;
        foreach (string scenario in options.Scenarios)
        {
            try
            {
                await new FleetBench(options).RunScenarioAsync(scenario);
            }
            catch (Exception failure)
            {
                // Only a caught exception is sure to unwind the stack, which stops the processes.
                bool isPlain = failure is IOException or InvalidDataException or TimeoutException or SocketException;
                await Console.Error.WriteLineAsync($"{scenario} failed: {(isPlain ? failure.Message : failure.ToString())}");
                code = 1;
            }
        }

        return code;
    }

    private static void Print(string what, string figure) => Console.WriteLine($"  {what,-58} {figure}");

    private static double Quantile(IEnumerable<double> values, double share)
    {
        double[] sorted = [.. values.Order()];
        return sorted.Length == 0 ? double.NaN : sorted[(int)Math.Ceiling(share * sorted.Length) - 1];
    }

    private static string Rounds(List<double> times) => $"median {Quantile(times, 0.5):F1} ms ({times.Min():F1} to {times.Max():F1})";

    private static string Spread(List<double> times) =>
        $"p50 {Quantile(times, 0.5):F1}, p99 {Quantile(times, 0.99):F1}, max {Quantile(times, 1):F1} ms of {times.Count}";

    private static List<double> WriteTimes(Change[] changes) =>
        [.. changes.Select(static change => Stopwatch.GetElapsedTime(change.StartedAt, change.AnsweredAt).TotalMilliseconds)];

    private async Task RunScenarioAsync(string scenario)
    {
        if (scenario == "doctor")
        {
            using var examined = new Cluster(options.Binary);
            await new DoctorBench(examined).RunAsync(options.Agents);
            return;
        }

        // A view costs a server the same whatever its size, and the garbage of a large catalog would hide that cost.
        int instances = scenario is "memory" or "tls" ? options.Services : options.Instances;
        Console.WriteLine($"{scenario}: {instances} instances in {options.Services} services, " +
            $"{options.Agents} light agents with {options.Views} views each");
        using var cluster = new Cluster(options.Binary);
        await cluster.StartServersAsync(scenario == "failover" ? 3 : 1, hasTls: scenario == "tls");
        var writer = new CatalogWriter(cluster.Servers[0], options);
        long start = Stopwatch.GetTimestamp();
        await writer.FillAsync(instances);
        Print("filling the catalog", $"{Stopwatch.GetElapsedTime(start).TotalSeconds:F1} s");
        await using var followers = new Followers(cluster, options);
        await (scenario switch
        {
            "changes" => ChangesAsync(cluster, writer, followers),
            "memory" or "tls" => MemoryAsync(cluster.Servers[0], followers),
            _ => FailoverAsync(cluster, followers),
        });
    }

    private async Task ChangesAsync(Cluster cluster, CatalogWriter writer, Followers followers)
    {
        AgentProcess server = cluster.Servers[0];
        await writer.WriteAtRateAsync(Math.Min(options.Seconds, 3));
        List<double> alone = WriteTimes(await writer.WriteAtRateAsync(options.Seconds));
        Print($"{options.Rate} writes a second, without agents", Spread(alone));
        List<double> bare = (await BareLoop.MeasureAsync(cluster, options.Agents, WarmUpRounds + options.Rounds))[WarmUpRounds..];
        Print("bare loop, to the last socket", Rounds(bare));
        await ConnectAsync(followers);
        await followers.StartRealAgentsAsync();
        await RestAsync(server);
        await CommonChangesAsync(writer, followers, Quantile(bare, 0.5));
        await RandomChangesAsync(server, writer, followers, Quantile(alone, 0.99));
        double[] views = await Task.WhenAll(followers.RealAgents.Select(static agent => agent.GaugeAsync("views.count")));
        Print("views of real agents", $"{views.Sum()} for {options.RealAgents * options.Watchers} watchers");
        Print("failed calls and resets of light agents", $"{followers.Agents.Sum(static agent => agent.Setbacks)}");
    }

    private async Task RestAsync(AgentProcess server)
    {
        TimeSpan before = server.ProcessorTime;
        await Task.Delay(options.Settle);
        Print("server at rest", $"{(server.ProcessorTime - before) / options.Settle:F2} cores, {server.ResidentBytes() / 1e6:F0} MB");
    }

    private async Task MemoryAsync(AgentProcess server, Followers followers)
    {
        await Task.Delay(options.Settle);
        (long resident, double heap) = (server.ResidentBytes(), await server.GaugeAsync("runtime.alloc_bytes"));
        await ConnectAsync(followers);
        await Task.Delay(options.Settle);
        Print("server's resident memory for each agent", Growth(resident, server.ResidentBytes()));
        Print("server's managed heap for each agent", Growth(heap, await server.GaugeAsync("runtime.alloc_bytes")));

        string Growth(double before, double after) =>
            $"{(after - before) / options.Agents / 1e3:F1} KB ({before / 1e6:F0} -> {after / 1e6:F0} MB)";
    }

    private static async Task ConnectAsync(Followers followers)
    {
        long start = Stopwatch.GetTimestamp();
        await followers.ConnectLightAgentsAsync();
        Print("connecting the light agents", $"{Stopwatch.GetElapsedTime(start).TotalSeconds:F1} s");
    }

    private async Task CommonChangesAsync(CatalogWriter writer, Followers followers, double bareMs)
    {
        List<double> light = [];
        List<double> real = [];
        for (int round = -WarmUpRounds; round < options.Rounds; round++)
        {
            await Task.Delay(RoundPause);
            Change[] change = [await Task.Run(() => writer.Write(CatalogWriter.Common, Stopwatch.GetTimestamp()))];
            double lastAgent = Quantile(await followers.Light.DelaysAsync(change), 1);
            double lastWatcher = Quantile(await followers.Watchers.DelaysAsync(change), 1);
            if (round < 0)
                continue;
            light.Add(lastAgent);
            real.Add(lastWatcher);
        }

        Print("common service, to the last light agent", $"{Rounds(light)}, {Quantile(light, 0.5) / bareMs:F2} times the bare loop");
        if (options.RealAgents > 0)
            Print($"common service, to the last watcher of {options.RealAgents} real agents", Rounds(real));
    }

    private async Task RandomChangesAsync(AgentProcess server, CatalogWriter writer, Followers followers, double aloneMs)
    {
        double pausedNs = await server.GaugeAsync("runtime.total_gc_pause_ns"), runs = await server.GaugeAsync("runtime.total_gc_runs");
        GC.TryStartNoGCRegion(NoCollectionBytes);
        (TimeSpan theirs, TimeSpan ours) = (server.ProcessorTime, Environment.CpuUsage.TotalTime);
        TimeSpan paused = GC.GetTotalPauseDuration();
        long start = Stopwatch.GetTimestamp();
        Change[] changes = await writer.WriteAtRateAsync(options.Seconds);
        TimeSpan took = Stopwatch.GetElapsedTime(start);
        (theirs, ours) = (server.ProcessorTime - theirs, Environment.CpuUsage.TotalTime - ours);
        paused = GC.GetTotalPauseDuration() - paused;
        if (GCSettings.LatencyMode == GCLatencyMode.NoGCRegion)
            GC.EndNoGCRegion();
        List<double> writes = WriteTimes(changes);
        Print($"{options.Rate} writes a second, with agents", $"{Spread(writes)}, p99 {Quantile(writes, 0.99) / aloneMs:F2} times");
        Print("from write to light agent", Spread(await followers.Light.DelaysAsync(changes)));
        if (options.RealAgents > 0)
            Print("from write to watcher", Spread(await followers.Watchers.DelaysAsync(changes)));
        Print("cores in use meanwhile", $"server {theirs / took:F2}, benchmark {ours / took:F2}");
        Print("server's resident memory afterwards", $"{server.ResidentBytes() / 1e6:F0} MB");
        Print("pauses of the benchmark's own collector meanwhile", $"{paused.TotalMilliseconds:F0} ms in {took.TotalSeconds:F1} s");
        await Task.Delay(s_gaugeAge);
        pausedNs = await server.GaugeAsync("runtime.total_gc_pause_ns") - pausedNs;
        runs = await server.GaugeAsync("runtime.total_gc_runs") - runs;
        Print("pauses of the server's collector meanwhile", $"about {pausedNs / 1e6:F0} ms in {runs} collections");
    }

    private async Task FailoverAsync(Cluster cluster, Followers followers)
    {
        await ConnectAsync(followers);
        await Task.Delay(RoundPause);
        string leader = (string)(await cluster.Servers[0].GetAsync("status/leader"))!;
        int victim = Array.FindIndex(cluster.Servers, server => server.RpcAddress != leader);
        AgentProcess[] others = [.. cluster.Servers.Where(server => server != cluster.Servers[victim])];
        string term = await others[0].TermAsync();
        LightAgent[] moving = [.. followers.Agents.Where(agent => agent.Server == victim)];
        long killedAt = Stopwatch.GetTimestamp();
        cluster.Servers[victim].Kill();
        while (!moving.All(agent => agent.Resumed?.At > killedAt))
        {
            if (Stopwatch.GetElapsedTime(killedAt).TotalSeconds > 60)
                throw new TimeoutException("not all agents have resumed");
            await Task.Delay(50);
        }

        List<double> times = [.. moving.Select(agent => Stopwatch.GetElapsedTime(killedAt, agent.Resumed!.At).TotalMilliseconds)];
        Print("from the kill of a follower until an agent has resumed", Spread(times));
        Print("most bytes that an agent was sent to resume", $"{Quantile(moving.Select(static agent => (double)agent.Resumed!.Bytes), 1)}");
        await Task.Delay(TimeSpan.FromSeconds(Math.Min(options.Seconds, 5)));
        string[] terms = await Task.WhenAll(others.Select(static server => server.TermAsync()));
        Print("election", terms.All(now => now == term) ? "none" : $"yes: term {term} -> {string.Join(", ", terms)}");
    }
}
