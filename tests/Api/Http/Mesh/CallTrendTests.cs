using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Mesh;

/// <summary>When the calls of a proxy count as failing, in looks of its reports (mesh 14).</summary>
public sealed class CallTrendTests
{
    private readonly ManualTime _time = new();
    private readonly CallTrend _trend;
    private long _calls;
    private long _failures;

    public CallTrendTests() => _trend = new CallTrend(_time.GetTimestamp());

    [Fact]
    public void Failures_count_at_the_next_look_and_as_all_at_the_one_after()
    {
        Assert.Equal(("", "some", "all"), (Look(10, 0), Look(10, 5), Look(10, 10)));
        Assert.True(LiveReports.Look * 2 < TimeSpan.FromSeconds(10));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void A_repair_shows_within_ten_seconds_with_or_without_calls(int calls)
    {
        // The repair comes just after the start of this look.
        TimeSpan since = LiveReports.Look;
        for (Look(10, 10); _trend.Failing.Length > 0 && since < TimeSpan.FromMinutes(1); Look(calls, 0))
            since += LiveReports.Look;
        Assert.True(since < TimeSpan.FromSeconds(10), $"{since}");
    }

    [Fact]
    public void One_failed_call_on_a_quiet_service_is_no_outage() =>
        Assert.Equal(("some", "some", "some", ""), (Look(1, 1), Look(0, 0), Look(0, 0), Look(0, 0)));

    [Theory]
    [InlineData(0, "all")]
    [InlineData(1, "some")]
    public void A_second_failed_call_is_an_outage_unless_a_call_has_worked_in_between(int worked, string failing)
    {
        Look(1, 1);
        Look(worked, 0);
        for (int look = 0; look < 10; look++)
            Look(0, 0);
        Assert.Equal(failing, Look(1, 1));
    }

    [Theory]
    [InlineData(99, 0, "some", "")]
    [InlineData(100, 0, "all", "")]
    [InlineData(0, 99, "", "some")]
    [InlineData(0, 100, "", "all")]
    public void One_good_request_in_a_hundred_shows_that_there_is_a_way(int failed, int forbidden, string failing, string refused)
    {
        _trend.Look(new ClusterStatus("db", [], "", null) { Calls = 100, Failures = failed, Forbidden = forbidden }, 1, hasRequests: true);
        Assert.Equal((failing, refused), (_trend.Failing, _trend.Forbidden));
    }

    [Fact]
    public void A_confirmed_cause_counts_without_further_calls()
    {
        Look(2, 2);
        for (int look = 0; look < 10; look++)
        {
            _trend.Confirm();
            Assert.Equal("all", Look(0, 0));
        }
    }

    [Fact]
    public void The_rates_of_a_failing_cluster_are_not_thinned_out_by_the_calls_before()
    {
        Look(100, 0);
        Look(5, 5);
        Assert.Equal((2.5, 2.5), _trend.TakeRates(_time));
    }

    private string Look(int calls, int failures)
    {
        _time.Advance(LiveReports.Look);
        _trend.Look(
            new ClusterStatus("db", [], "", null) { Calls = _calls += calls, Failures = _failures += failures }, _time.GetTimestamp());
        return _trend.Failing;
    }
}
