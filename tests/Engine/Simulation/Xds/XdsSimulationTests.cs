using System.Text.RegularExpressions;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>Streams against models of their clients. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class XdsSimulationTests
{
    private const int UsualSeeds = 150;

    private static readonly int[] s_seeds =
    [
        .. Enumerable.Range(
            TestRun.Setting("PRAETOR_SIM_FROM", 1), TestRun.Setting("PRAETOR_SIM_SEEDS", UsualSeeds)),
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Envoy_reaches_the_newest_acceptable_configuration_and_loses_no_call(bool startsOld)
    {
        Dictionary<string, int> counts = [];

        foreach (int seed in s_seeds)
            new XdsScenario(seed, XdsSabotage.None, counts) { StartsOld = startsOld }.Run();

        TestContext.Current.TestOutputHelper?.WriteLine(string.Join(", ", counts));
        string[] cases =
        [
            "refusal", "restart", "reconnect while warming", "answer of DNS", "removed Cluster", "removed Endpoints", "removed Secret",
            "rest with refusals",
        ];
        if (s_seeds.Length >= UsualSeeds)
            Assert.All(cases, each => Assert.True(counts.GetValueOrDefault(each) > s_seeds.Length / 10, $"too few cases of {each}"));
    }

    [Fact]
    public void A_client_of_grpc_reaches_the_newest_acceptable_configuration_without_a_gap() =>
        Assert.All(s_seeds, seed => new WorldScenario(new(seed)).Run());

    [Slow]
    [Theory]
    [InlineData(XdsSabotage.ChildrenNotResent, "stays warming|missing cluster")]
    [InlineData(XdsSabotage.ClustersNotAwaited, "missing cluster")]
    [InlineData(XdsSabotage.RoutesNotAwaited, "missing cluster")]
    [InlineData(XdsSabotage.RefusalIgnored, "missing cluster|no convergence")]
    [InlineData(XdsSabotage.RefusalRetriedAtOnce, "no rest")]
    [InlineData(XdsSabotage.InitialVersionsIgnored, "not removed")]
    [InlineData(XdsSabotage.AbsenceUntold, "stays warming")]
    [InlineData(XdsSabotage.ChangeDropped, "no convergence")]
    [InlineData(XdsSabotage.EndpointsBehindClusters, "stays warming")]
    [InlineData(XdsSabotage.SecretsBehindClusters, "stays warming")]
    [InlineData(XdsSabotage.AbsenceOfSecretsUntold, "stays warming")]
    [InlineData(XdsSabotage.SourceOfSecretsChanges, "stays warming")]
    [InlineData(XdsSabotage.InlineRoutes, "missing cluster s. on an open connection")]
    [InlineData(XdsSabotage.AggregateWithMembers, "missing cluster failover0")]
    [InlineData(XdsSabotage.DenyBehindClusters, "late deny")]
    [InlineData(XdsSabotage.ClustersOfDrainsRemoved, "missing cluster s. on an open connection")]
    public void Every_sabotage_is_found(XdsSabotage sabotage, string violation) =>
        Assert.Contains(Enumerable.Range(1, UsualSeeds), seed =>
            Record.Exception(new XdsScenario(seed, sabotage, []).Run) is { } found && Regex.IsMatch(found.Message, violation));
}
