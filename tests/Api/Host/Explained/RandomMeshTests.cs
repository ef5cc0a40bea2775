using System.Diagnostics;
using System.Text.Json;
using Praetor.Api.ProxyConfig;
using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Host.Explained;

/// <summary>
/// Compares <c>connect explain</c>, its probe and the troubles with what the callers in random meshes get (mesh 14).
/// <c>PRAETOR_MESHES</c> is their number, and <c>PRAETOR_MESHES_FROM</c> the first seed.
/// </summary>
public sealed class RandomMeshTests(ITestOutputHelper output)
{
    private const int PerCluster = 50, CallsPerRound = 6;
    private const string All = "all work", Some = "some fail", None = "all fail", Unknown = "not known";

    private const string Settings = """
        {"default_intention_policy": "deny", "connect": {"proxy": "built-in", "drain_time": "0s", "handover_time": "0s"},
         "gossip_lan": {"probe_interval": "300ms", "probe_timeout": "200ms", "suspicion_mult": 15},
         "limits": {"http_max_conns_per_client": 2000}}
        """;

    /// <summary>Longer than failed calls count, so that those of a mesh's start cannot make a wrong verdict look right.</summary>
    private static readonly TimeSpan s_steady = LiveReports.Look * (CallTrend.QuietLooks + 1.5);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task Explain_agrees_with_what_the_callers_get_or_rarely_says_that_it_cannot_know()
    {
        static int Given(string name, int usual) => int.TryParse(Environment.GetEnvironmentVariable(name), out int given) ? given : usual;
        await using var apps = new FaultyApps();
        await apps.StartAsync();
        List<Outcome> outcomes = [];
        foreach (int[] seeds in Enumerable.Range(Given("PRAETOR_MESHES_FROM", 1), Given("PRAETOR_MESHES", 20)).Chunk(PerCluster))
            outcomes.AddRange(await RunAsync(seeds, apps));

        foreach ((string row, int count) in outcomes.CountBy(static each => $"{each.Fault}: {each.Truth}, explained as {each.Said}")
            .OrderBy(static each => each.Key, StringComparer.Ordinal))
        {
            output.WriteLine($"{count,4} {row}");
        }

        string[] wrong = [.. outcomes.Select(static each => each.Difference).OfType<string>()];
        Assert.True(wrong.Length == 0, $"{wrong.Length} meshes differ\n\n{string.Join("\n\n", wrong)}");
        Assert.InRange(outcomes.Count(static each => each.Said == Unknown), 0, 1 + (outcomes.Count / 20));
    }

    private static async Task<Outcome[]> RunAsync(int[] seeds, FaultyApps apps)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 2, Settings);
        await cluster.Agents[0].WriteAsync("/v1/config", "{'Kind':'mesh','HTTP':{'Incoming':{'RequestNormalization':"
            + "{'MergeSlashes':true,'PathWithEscapedSlashesAction':'REJECT_REQUEST'}}}}");
        RandomMesh[] meshes = Array.ConvertAll(seeds, seed => new RandomMesh(seed, cluster, apps));
        await Task.WhenAll(meshes.Select(static mesh => mesh.StartAsync()));
        await cluster.Agents[2].StopAsync();
        await cluster.Agents[0].UntilBodyAsync("/v1/health/state/critical", "serfHealth");
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };
        return await Task.WhenAll(meshes.Select(mesh => CompareAsync(mesh, cluster.Agents[1], client)));
    }

    /// <summary>Calls and asks in rounds, until the verdict has been the same for a while, and right for the calls of that time.</summary>
    private static async Task<Outcome> CompareAsync(RandomMesh mesh, HostedAgent agent, HttpClient client)
    {
        using var pace = new PeriodicTimer(LiveReports.Look / 2);
        var clock = Stopwatch.StartNew();
        List<(TimeSpan At, string[] Got, string Said)> rounds = [];
        while (true)
        {
            await pace.WaitForNextTickAsync();
            string[] calls = await Task.WhenAll(Enumerable.Range(0, CallsPerRound).Select(_ => mesh.CallAsync(client)));
            (string said, string text) = await ExplainAsync(mesh, agent);
            rounds.Add((clock.Elapsed, calls, said));
            if (rounds.FindLastIndex(each => clock.Elapsed - each.At >= s_steady) is not (>= 0 and int first))
                continue;
            rounds.RemoveRange(0, first);
            string[] got = [.. rounds.SelectMany(static each => each.Got).Distinct()];
            string truth = got is [RandomMesh.Works] ? All : got.Contains(RandomMesh.Works) ? Some : None;
            string? difference = rounds.Exists(each => each.Said != said) || (said != truth && said != Unknown)
                ? $"explain says {string.Join(", ", rounds.Select(static each => each.Said))}: {text}"
                : await TroublesDifferAsync(mesh, agent, got, said) ?? await ProbeDiffersAsync(mesh, agent, truth, said);
            if (difference is null || clock.Elapsed > s_patience)
                return new(mesh.Fault, truth, said, difference is null ? null : $"{mesh}\ngot {string.Join(", ", got)}, but {difference}");
        }
    }

    private static async Task<string?> ProbeDiffersAsync(RandomMesh mesh, HostedAgent agent, string truth, string said)
    {
        (string probed, string text) = await ExplainAsync(mesh, agent, "-probe");
        // Reports would often cover up a probe that misses the fault.
        bool hasFailed = text.Contains("\nProbe:    fails at ", StringComparison.Ordinal);
        bool isRight = said == Unknown ? probed != (truth == All ? None : All)
            : probed == truth && (truth == Some || hasFailed == (truth == None));
        return isRight ? null : $"the probe says {text}";
    }

    private static async Task<string?> TroublesDifferAsync(RandomMesh mesh, HostedAgent agent, string[] got, string said)
    {
        string[] services = [mesh.Source, mesh.Destination, mesh.Other, $"{mesh.Destination}-exit", $"{mesh.Other}-exit"];
        JsonElement[] listed = [.. (await agent.JsonAsync("/v1/internal/mesh/troubles")).GetProperty("Troubles").EnumerateArray()
            .Where(each => services.Contains(each.GetProperty("Service").GetString()))];
        // A request that is malformed or has no rule is no trouble of the mesh.
        bool isDue = said != Unknown && got.Except([RandomMesh.Works, "400", "404", "grpc 12", "grpc 13"]).Any();
        bool isRight = got is [RandomMesh.Works] ? listed.All(static each => each.GetProperty("Callers").GetArrayLength() == 0)
            : !isDue || listed.Length > 0;
        return isRight ? null : $"the troubles are [{string.Join(',', listed)}]";
    }

    private static async Task<(string Said, string Text)> ExplainAsync(RandomMesh mesh, HostedAgent agent, params string[] flags)
    {
        (int code, string text, string error) = await agent.RunAsync(["connect", "explain", .. flags, .. mesh.Arguments]);
        string line = text.Split('\n')[0].Replace(mesh.Source, "A", StringComparison.Ordinal);
        return ((code, line.Replace(mesh.Destination, "B", StringComparison.Ordinal)) switch
        {
            (0, "A reaches B") => All,
            (3, "some calls of A to B fail") => Some,
            (2, "A does not reach B") => None,
            (0, "A reaches B, as far as is known") or (2 or 3, "it is not known whether calls of A to B arrive") => Unknown,
            var other => $"{other}",
        }, text + error);
    }

    private sealed record Outcome(Fault Fault, string Truth, string Said, string? Difference);
}
