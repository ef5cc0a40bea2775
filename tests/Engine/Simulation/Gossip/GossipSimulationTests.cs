using System.Diagnostics;
using System.Globalization;
using Praetor.Core.Gossip;

namespace Praetor.Tests.Simulation.Gossip;

/// <summary>The simulator of large pools. PRAETOR_GOSSIP_SIZE sets the size; run.sh does that and prints the figures.</summary>
public sealed class GossipSimulationTests : IDisposable
{
    /// <summary>A cold start shares no records, so its memory grows with the square of the size.</summary>
    private const int MaxColdStart = 2000;

    private static readonly int? s_size = Setting("PRAETOR_GOSSIP_SIZE");
    private static readonly int s_members = s_size ?? 100;
    private static readonly int s_seed = Setting("PRAETOR_GOSSIP_SEED") ?? 1;

    /// <summary>Small pools run longer, so that each size has as many probes.</summary>
    private static readonly int s_restSeconds = s_size is null ? 60 : 100_000 / s_members;
    private static readonly int s_lossSeconds = Setting("PRAETOR_GOSSIP_LOSS_SECONDS") ?? (s_restSeconds * 3 / 2);

    /// <summary>Frees the pool of a scenario before the next one is built.</summary>
    public void Dispose()
    {
        if (s_size is null)
            return;
        GC.Collect();
        using var process = Process.GetCurrentProcess();
        Print($"so far {process.TotalProcessorTime.TotalSeconds:0} s of processor time, at most {process.PeakWorkingSet64 >> 20} MiB");
    }

    [Fact]
    public void Figures_of_a_pool_at_rest_and_of_joins()
    {
        JoinFigures figures = GossipScenarios.RestAndJoin(s_members, s_seed, s_restSeconds);

        Print($"at rest for {s_restSeconds} s, a member sends: {figures.AtRest.Udp:0} B/s UDP, {figures.AtRest.Tcp:0} B/s TCP");
        Print($"a joiner is known to all after: {Range(figures.KnownToAll)}");
        Print($"in the {GossipScenarios.SecondsAfterJoin} s after a join, a member sends: {figures.UdpAfterJoin:0} B/s UDP");
        Print($"the joiner sends: {figures.JoinerUdp:0} B/s UDP");
        Assert.InRange(figures.JoinerQueue, 0, 40);
        Assert.InRange(figures.AtRest.Udp, 100, 400);
        Assert.InRange(figures.KnownToAll.Min(), 0.01, 5);
    }

    [Fact]
    public void Figures_of_failures()
    {
        FailureFigures figures = GossipScenarios.Failure(s_members, s_seed);

        Print($"a killed member is failed for the first after: {Range(figures.First)}");
        Print($"a killed member is failed for all after: {Range(figures.All)}");
        double leastSuspicion = GossipProfile.Lan.SuspicionMinUs(s_members - figures.All.Length) / 1e6;
        Assert.All(figures.First.Concat(figures.All), seconds => Assert.InRange(seconds, leastSuspicion, leastSuspicion + 20));
    }

    [Fact]
    public void Figures_of_loss_and_slow_members()
    {
        LossFigures figures = GossipScenarios.Loss(s_members, s_seed, s_lossSeconds);

        Print($"with loss for {s_lossSeconds} s: {figures.Suspicions} suspicions, {figures.FalseAlarms} false alarms");
        Print($"after the loss, the last suspicion ends within: {figures.TailSeconds:0.0} s");
        Print($"with loss, a member sends: {figures.Traffic.Udp:0} B/s UDP, {figures.Traffic.Tcp:0} B/s TCP");
        Assert.NotEqual(0, figures.Suspicions);
        Assert.Equal(0, figures.FalseAlarms);
    }

    [Fact]
    public void Figures_of_a_cold_start()
    {
        int members = s_members <= MaxColdStart ? s_members : 100;

        double seconds = GossipScenarios.ColdStart(members, s_seed);

        Print($"in a cold start of {members}, all know all after: {seconds:0.0} s");
        Assert.InRange(seconds, 0, 3 * GossipProfile.Lan.PushPullUs(members) / 1e6);
    }

    [Fact]
    public void Members_that_share_records_send_the_same_bytes_as_members_with_production_tables()
    {
        static List<string> Trace(bool isShared)
        {
            MeasuredPool pool = MeasuredPool.Settled(40, seed: 7, isShared);
            var trace = new List<string>();
            pool.Network.OnPacket = packet => trace.Add(Convert.ToBase64String(packet));
            pool.Network.OnStream += (_, message) => trace.Add(Convert.ToBase64String(message));
            pool.Network.Loss = 0.2;
            pool.Join();
            pool.Members[5].Kill();
            pool.Members[6].PausedUntilUs = 30_000_000;
            pool.Members[7].Leave();
            pool.Network.Run(TimeSpan.FromSeconds(90));
            Assert.Equal(2, pool.Failed);
            Assert.Equal(MemberStatus.Alive, pool.Members[0].StatusOf(pool.Members[6].Name));
            return trace;
        }

        Assert.Equal(Trace(isShared: false), Trace(isShared: true));
    }

    private static string Range(double[] seconds) =>
        string.Create(CultureInfo.InvariantCulture, $"{seconds.Average():0.0} s ({seconds.Min():0.0} to {seconds.Max():0.0})");

    private static void Print(string line) => TestContext.Current.TestOutputHelper?.WriteLine($"{s_members} members: {line}");

    private static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
