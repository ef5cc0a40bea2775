using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation;

/// <summary>
/// Whole clusters on virtual time. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds; PRAETOR_SIM_TRACE=1 prints all events.
/// </summary>
[Seeded]
public sealed class ClusterSimulationTests
{
    private const int MaxSeedsOfSabotage = 1000;

    [Fact]
    public void No_seed_finds_a_violation()
    {
        int first = Setting("PRAETOR_SIM_FROM", 1);
        int count = Setting("PRAETOR_SIM_SEEDS", 120);
        ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
        Action<string>? trace = Setting("PRAETOR_SIM_TRACE", 0) == 1 ? line => output?.WriteLine(line) : null;
        (long committed, long operations, long elections, long locks, long allowed, long denied) = (0, 0, 0, 0, 0, 0);
        for (int seed = first; seed < first + count; seed++)
        {
            SimulationTally tally = new SimulatedCluster(seed, trace: trace).Run();
            committed += tally.Committed;
            operations += tally.Operations;
            elections += tally.Elections;
            locks += tally.Locks;
            allowed += tally.Allowed;
            denied += tally.Denied;
        }

        output?.WriteLine($"seeds {first} to {first + count - 1}: {committed} entries, {operations} operations, {elections} leaders, {locks} locks, {allowed} writes allowed by tokens and {denied} denied");
        Assert.True(operations > count * 50L && locks > count * 5L, $"hardly anything happened: {operations} operations, {locks} locks");
        // A few seeds may have no tokens.
        Assert.True(count < 30 || (allowed > count && denied > count), $"tokens hardly mattered: {allowed} writes allowed, {denied} denied");
    }

    [Fact]
    public void Two_clusters_that_meet_keep_their_data_and_keep_working()
    {
        int first = Setting("PRAETOR_SIM_FROM", 1);
        int count = Setting("PRAETOR_SIM_SEEDS", 120);
        for (int seed = first; seed < first + count; seed++)
            SimulatedCluster.Meet(seed);
    }

    [Fact]
    public void Without_cluster_ids_two_clusters_that_meet_lose_data() =>
        Assert.Throws<SimulationException>(static () =>
        {
            for (int seed = 1; seed <= MaxSeedsOfSabotage; seed++)
                SimulatedCluster.Meet(seed, Sabotage.IdentityIgnored);
        });

    [Slow]
    [Theory]
    [InlineData(Sabotage.VoteNotPersisted, 25)]
    [InlineData(Sabotage.AckedBeforeSync, 31)]
    [InlineData(Sabotage.TruncationLost, 26)]
    [InlineData(Sabotage.SyncedEntryLost, 4)]
    [InlineData(Sabotage.AppliedBeforeCommit, 1)]
    [InlineData(Sabotage.ReadWithoutQuorum, 17)]
    [InlineData(Sabotage.LeaseTooLong, 92)]
    [InlineData(Sabotage.OwnLeaseTrusted, 113)]
    [InlineData(Sabotage.ClocksBeyondBound, 30)]
    [InlineData(Sabotage.StaleReadAsDefault, 1)]
    [InlineData(Sabotage.AppliedTakenForCommitted, 6)]
    [InlineData(Sabotage.ToldBeforePublished, 7)]
    [InlineData(Sabotage.TermStartIgnored, 5)]
    [InlineData(Sabotage.AnswerOlderThanQuestion, 3)]
    [InlineData(Sabotage.CoveredTakenForDropped, 84)]
    [InlineData(Sabotage.AppliedTwice, 9)]
    [InlineData(Sabotage.SnapshotTooOld, 16)]
    [InlineData(Sabotage.CallersKept, 1)]
    [InlineData(Sabotage.ForwardedUnchecked, 1)]
    [InlineData(Sabotage.OlderRightsChecked, 1)]
    [InlineData(Sabotage.SessionsEndEarly, 1)]
    [InlineData(Sabotage.SessionTimesOutliveTerms, 11)]
    [InlineData(Sabotage.RenewedByDeposed, 183)]
    [InlineData(Sabotage.RenewedWhileEnding, 110)]
    [InlineData(Sabotage.LockDelayForgotten, 3)]
    public void Every_sabotage_is_found(Sabotage sabotage, int knownSeed)
    {
        foreach (int seed in SeedsOfSabotage(knownSeed))
        {
            try
            {
                new SimulatedCluster(seed, sabotage).Run();
            }
            catch (SimulationException found)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"{sabotage}: seed {seed}: {found.InnerException!.Message.Split('\n')[0]}");
                return;
            }
        }

        Assert.Fail($"{MaxSeedsOfSabotage} seeds live with {sabotage}");
    }

    /// <summary>First the seed that is known to find a fault. If the simulation has changed, the search goes on.</summary>
    internal static IEnumerable<int> SeedsOfSabotage(int knownSeed) => Enumerable.Range(1, MaxSeedsOfSabotage).Prepend(knownSeed);
}
