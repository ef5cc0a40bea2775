using Praetor.Api.Hosting.Server;
using Praetor.Tests.Config;

namespace Praetor.Tests.Host;

/// <summary>What performance.raft_multiplier makes of the times of consensus (differences 3).</summary>
public sealed class ConsensusTimesTests
{
    [Theory]
    [InlineData(1, 600)]
    [InlineData(5, 600)]
    [InlineData(10, 1200)]
    public void A_short_pause_of_a_busy_machine_never_ends_a_leader(int multiplier, int electionTimeoutMs) =>
        Assert.Equal(electionTimeoutMs, ServerStart.RaftOf(ConfigHarness.Good($$"""{"performance": {"raft_multiplier": {{multiplier}} } }""")).ElectionTimeoutMs);
}
