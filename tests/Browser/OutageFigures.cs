using System.Diagnostics;

namespace Praetor.Tests.Browser;

/// <summary>
/// What the overview costs with 100,000 instances, of which 10,000 fail (ui 6). It measures and never fails, so <c>load/ui.sh outage</c>
/// runs it, and no test run does. Goals: drawn within a second, and 50 ms of the server.
/// </summary>
public sealed class OutageFigures(Chromium chromium)
{
    private const int Nodes = 10_000, InstancesOfNode = 10, Services = 2000, Rounds = 21;

    /// <summary>Five racks. Their instances are a fifth of those that fail.</summary>
    private const int DownNodes = 200;

    private const string Drawn = """
        () => { window.drawn = new Promise(done => new MutationObserver(() => {
          if (!document.querySelector('.causes')) return;
          document.body.getBoundingClientRect();
          done(performance.now());
        }).observe(document, { subtree: true, childList: true })); }
        """;

    [Fact(Explicit = true)]
    public async Task Are_printed()
    {
        await using DevAgent agent = await DevAgent.StartAsync("""log_level = "info" """);
        Estate estate = await FillAsync(agent);
        Print("first overview, ms", [await TimeAsync(agent, "topic=overview")]);
        List<double> changed = [], shared = [], drawn = [];
        for (int round = 0; round < Rounds; round++)
        {
            await ChangeAsync(estate, round);
            changed.Add(await TimeAsync(agent, "topic=overview"));
            shared.Add(await TimeAsync(agent, "topic=overview"));
        }

        for (int round = 0; round < 5; round++)
        {
            await ChangeAsync(estate, Rounds + round);
            await chromium.WalkAsync(agent.Ui, async person =>
            {
                await person.Page.EvaluateFunctionOnNewDocumentAsync(Drawn);
                // The browser is busy with a new profile for a while.
                await Task.Delay(1000);
                await person.OpenAsync("dc1");
                drawn.Add(await person.Page.EvaluateExpressionAsync<double>("drawn"));
            });
        }

        Print("overview after a change, ms", changed);
        Print("overview for a second reader, ms", shared);
        Print("overview drawn, empty cache, ms", drawn);
        Print("first lists of all that fails, ms", [await TimeAsync(agent, "topic=failing&topic=troubled")]);
    }

    private static async Task<Estate> FillAsync(DevAgent agent)
    {
        var (estate, random) = (new Estate(agent), new Random(1));
        int healthy = (Nodes - DownNodes) * InstancesOfNode, failing = 10_000 - (DownNodes * InstancesOfNode);
        for (int node = 0; node < Nodes; node++)
        {
            estate.AddNode(node, isDown: node < DownNodes);
            for (int at = 0; at < InstancesOfNode; at++)
            {
                bool fails = node >= DownNodes && random.Next(healthy--) < failing;
                failing -= fails ? 1 : 0;
                string output = $"Get \"http://{Estate.AddressOf(node)}/health\": dial tcp {Estate.AddressOf(node)}:80: connection refused";
                estate.Add(node, $"svc-{((node * InstancesOfNode) + at) % Services}", fails ? output : null, $"v{random.Next(2)}");
            }

            await estate.WriteAsync();
        }

        // The list of recent changes catches up.
        await Task.Delay(3000);
        return estate;
    }

    private static Task ChangeAsync(Estate estate, int round)
    {
        estate.Add(Nodes - 1, "changing", $"round {round}");
        return estate.WriteAsync();
    }

    private static async Task<double> TimeAsync(DevAgent agent, string topics)
    {
        long begun = Stopwatch.GetTimestamp();
        await agent.GetAsync($"internal/ui/live?once&{topics}");
        return Stopwatch.GetElapsedTime(begun).TotalMilliseconds;
    }

    private static void Print(string what, List<double> values)
    {
        values.Sort();
        TestContext.Current.TestOutputHelper!.WriteLine(
            FormattableString.Invariant($"| {what} | {values[values.Count / 2]:0.#} | {values[values.Count * 95 / 100]:0.#} |"));
    }
}
