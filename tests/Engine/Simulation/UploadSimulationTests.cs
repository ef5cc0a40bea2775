namespace Praetor.Tests.Simulation;

/// <summary>Writes in pieces on virtual time. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class UploadSimulationTests
{
    [Fact]
    public async Task Writes_in_pieces_are_applied_whole_and_once_and_leave_nothing_behind()
    {
        int count = TestRun.Setting("PRAETOR_SIM_SEEDS", 10);
        Assert.InRange(await RunAsync(TestRun.Setting("PRAETOR_SIM_FROM", 1), count, UploadSabotage.None), count * 3, int.MaxValue);
    }

    [Slow]
    [Theory]
    [InlineData(UploadSabotage.RetryWithoutId, "answered with Refused")]
    [InlineData(UploadSabotage.AcknowledgedWhenSent, "answered with Applied")]
    [InlineData(UploadSabotage.NeverSwept, "pieces are left")]
    [InlineData(UploadSabotage.SweptOutsideTheLog, "another state")]
    [InlineData(UploadSabotage.UnusedValueKept, "without an owner")]
    public async Task Every_sabotage_is_found(UploadSabotage sabotage, string finding) =>
        Assert.Contains(finding, (await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(1, 100, sabotage))).Message, StringComparison.Ordinal);

    /// <summary>Without a synchronization context the senders continue on the simulation's thread.</summary>
    private static Task<int> RunAsync(int first, int count, UploadSabotage sabotage) =>
        Task.Run(() => Enumerable.Range(first, count).Sum(seed => new SimulatedUploads(seed, sabotage).Run()));
}
