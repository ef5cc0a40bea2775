using Praetor.Core.Doctor;

namespace Praetor.Tests.Doctor;

/// <summary>Findings about the clocks of members that the doctor has not called. The server s1 has answered, and has no leader.</summary>
public sealed class ClockFindingTests
{
    private static readonly DateTimeOffset s_now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly SeenAgent s_server = new("s1", "s1")
    {
        IsServer = true,
        Report = new ServerReport("", 1, 1, [], []),
        Facts = new AgentFacts { Now = s_now },
        Asked = s_now,
        Answered = s_now,
    };

    [Theory]
    [InlineData(345_600, "True c1: The clock is 96h0m0s ahead of those of the servers.")]
    [InlineData(-3, "False c1: The clock is 3s behind those of the servers.")]
    public void A_client_agent_that_tells_a_skew_is_named(int seconds, string expected) =>
        Assert.Equal([expected], ClocksOf(s_server, Telling("c1", seconds), Telling("c2", 0)));

    [Fact]
    public void A_server_that_cannot_be_called_is_named_by_what_it_tells() =>
        Assert.Single(ClocksOf(s_server, Telling("s2", 600) with { IsServer = true, Silence = "expired" }));

    [Fact]
    public void An_answer_counts_more_than_an_older_tag() => Assert.Empty(ClocksOf(s_server with { SkewMs = 600_000 }));

    [Fact]
    public void The_tag_of_a_failed_agent_does_not_count() =>
        Assert.Empty(ClocksOf(s_server, Telling("c1", 600) with { HasFailed = true }));

    [Fact]
    public void A_hidden_agent_is_not_named() =>
        Assert.StartsWith("True : ", Assert.Single(ClocksOf(Telling("c1", 600) with { IsHidden = true })), StringComparison.Ordinal);

    [Fact]
    public void Thousands_of_different_skews_make_four_findings_that_name_the_worst_first()
    {
        List<string> found = ClocksOf([s_server, .. Enumerable.Range(-2500, 5001).Select(seconds => Telling($"c{seconds}", seconds))]);

        Assert.Equal(4, found.Count);
        Assert.StartsWith("True c2500 c2499 ", found[0], StringComparison.Ordinal);
        Assert.EndsWith(" c2451: The clocks of 2441 agents are up to 41m40s ahead of those of the servers.", found[0],
            StringComparison.Ordinal);
    }

    [Fact]
    public void An_agent_that_reaches_no_server_tells_its_own_skew() =>
        Assert.Contains(Diagnosis.WithoutRights([], 600_000), static finding => finding is { Topic: "clock", IsCritical: true });

    [Theory]
    [InlineData(30, 0)]
    [InlineData(3600, 1)]
    public void A_root_from_the_future_is_a_finding(int seconds, int expected) =>
        Assert.Equal(expected, EarlyRootsOf(WithRootFrom(s_now.AddSeconds(seconds), s_server)));

    [Fact]
    public void A_server_whose_clock_is_behind_does_not_judge_the_root()
    {
        SeenAgent behind = s_server with { Name = "s2", Facts = new AgentFacts { Now = s_now.AddDays(-1) } };

        Assert.Equal(0, EarlyRootsOf(WithRootFrom(s_now, s_server), WithRootFrom(s_now, behind)));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("soon", 0)]
    [InlineData("99999999999999999999", 0)]
    [InlineData("-7", -7000)]
    public void A_malformed_tag_tells_nothing(string tag, long expected) =>
        Assert.Equal(expected, ClockSkew.MsIn(new Dictionary<string, string> { [ClockSkew.Tag] = tag }));

    private static SeenAgent Telling(string name, int seconds) => new(name, name) { SkewMs = seconds * 1000L };

    private static SeenAgent WithRootFrom(DateTimeOffset begin, SeenAgent server) =>
        server with { Facts = server.Facts! with { Certificates = [new(CertificateUse.MeshRoot, "", begin, begin.AddYears(10))] } };

    private static int EarlyRootsOf(params SeenAgent[] agents) =>
        Diagnosis.Of(agents).Count(static finding => finding.Text.Contains("is not valid before", StringComparison.Ordinal));

    private static List<string> ClocksOf(params SeenAgent[] agents) => [.. Diagnosis.Of(agents).Where(static each => each.Topic == "clock")
        .Select(static each => $"{each.IsCritical} {string.Join(' ', each.Nodes)}: {each.Text}")];
}
