using System.Net;
using Praetor.Load.Datacenters;
using Praetor.Load.Measuring;
using Praetor.Load.Scenarios;
using Praetor.Load.Simulations;

namespace Praetor.Load.Fairness;

/// <summary>Measures what a calm client feels of a flood that ignores Retry-After, on a server with fairness and on one without.</summary>
internal sealed class FloodSession(string binary, TextWriter output)
{
    private const int FloodConnections = 64;
    private const int CalmRate = 500;

    /// <summary>A flood is slowed after three or four seconds. This time is not measured.</summary>
    private static readonly TimeSpan s_onset = TimeSpan.FromSeconds(4.5);
    private static readonly TimeSpan s_measured = TimeSpan.FromSeconds(4);

    /// <summary>True if, with fairness, the p99 of the calm client at most doubles, and only the flood beside it is refused.</summary>
    public async Task<bool> RunAsync(Scenario flood)
    {
        output.WriteLine($"A calm client sends {CalmRate} GETs a second. The flood is {flood.Name} on {FloodConnections} connections.");
        output.WriteLine("fairness  flood alone/s  failed  calm p99 ms  in flood  times  failed  flood/s  failed");
        await MeasureAsync(flood, isFair: false);
        var isMet = await MeasureAsync(flood, isFair: true);
        output.WriteLine(isMet ? "met" : "MISSED");
        return isMet;
    }

    private static StepStats Run(Scenario scenario, LoadTarget target, LoadSimulation simulation, TimeSpan warmUp = default)
    {
        using var runner = new ScenarioRunner(scenario, target, FloodConnections);
        return runner.Run([simulation], warmUp).Steps[0];
    }

    private async Task<bool> MeasureAsync(Scenario flood, bool isFair)
    {
        using var site = new Site(binary, null, "dc1", $$"""
            limits { fairness = {{(isFair ? "true" : "false")}} }
            acl { enabled = true default_policy = "allow" tokens { initial_management = "{{Site.Token}}" } }
            """);
        await site.UntilAsync("GET", "acl/token/self");
        var calm = new LoadTarget(new IPEndPoint(site.Address, 8500), new IPEndPoint(site.Address, 8600));
        var flooder = calm with { Token = Site.Token };
        Run(new FillKeys(), flooder, new IterationsForConstant(FloodConnections, 10_000));

        var alone = Run(flood, flooder, new KeepConstant(FloodConnections, s_onset));
        var before = Run(new KvGet(), calm, new Inject(CalmRate, s_measured));
        // The warm-up may end a second late, because it waits for delayed refusals.
        var flooding = Task.Run(() => Run(flood, flooder, new KeepConstant(FloodConnections, s_measured * 1.5), s_onset));
        Run(new KvGet(), calm, new Inject(CalmRate, s_onset + TimeSpan.FromSeconds(1.2)));
        var during = Run(new KvGet(), calm, new Inject(CalmRate, s_measured));
        var flooded = await flooding;

        double beforeMs = before.Latency.PercentileNanoseconds(99) / 1e6, duringMs = during.Latency.PercentileNanoseconds(99) / 1e6;
        output.Write(FormattableString.Invariant($"{(isFair ? "on" : "off"),-8}  {alone.Ok / s_onset.TotalSeconds,13:N0}  {alone.Fail,6}  {beforeMs,11:F3}  {duringMs,8:F3}  "));
        output.WriteLine(FormattableString.Invariant($"{duringMs / beforeMs,5:F1}  {during.Fail,6}  {flooded.Ok / (s_measured.TotalSeconds * 1.5),7:N0}  {flooded.Fail,6}"));
        return duringMs <= 2 * beforeMs && alone.Fail + during.Fail == 0 && flooded.Fail > 0;
    }
}
