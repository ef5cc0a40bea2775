using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Watches;
using Praetor.Core.Background;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Monitoring;

/// <summary>When work that handles its own failures counts as a failing duty.</summary>
public sealed class DutyStateTests
{
    private readonly ManualTime _time = new();
    private readonly AgentFailures _failures;

    public DutyStateTests() => _failures = new AgentFailures(NullLogger.Instance, _time);

    [Fact]
    public void A_failure_counts_when_it_has_outlasted_the_patience_and_until_a_success()
    {
        var state = new DutyState("copy") { Receiver = _failures.Report };
        state.Set("refused");
        Wait(29);
        state.Set("no way\n  there");
        Assert.Empty(_failures.Lasting());

        Wait(1);
        Assert.Equal(["copy"], _failures.Lasting());
        Assert.Equal(["no way there"], _failures.CausesOf("copy"));

        state.Set(null);
        Assert.Empty(_failures.Lasting());
    }

    [Fact]
    public void A_success_begins_the_patience_anew()
    {
        var state = new DutyState("copy") { Receiver = _failures.Report };
        state.Set("refused");
        Wait(20);
        state.Set(null);
        state.Set("refused");
        Wait(20);

        Assert.Empty(_failures.Lasting());
    }

    [Fact]
    public void A_failure_ends_with_its_owner_and_none_begins_afterwards()
    {
        var duties = new Duties(_time, _failures.Report);
        DutyState state = duties.State("copy", TimeSpan.Zero);
        state.Set("refused");
        Assert.Equal(["copy"], _failures.Lasting());

        duties.Dispose();
        Assert.Empty(_failures.Lasting());

        state.Set("refused");
        Assert.False(_failures.HasFailingStates);
    }

    [Theory]
    [InlineData(15, 3, true)]
    [InlineData(15, 2, false)]
    [InlineData(31, 5, false)]
    public void Work_that_tells_no_success_counts_only_while_its_failure_recurs(int pause, int times, bool counts)
    {
        var state = new DutyState("send") { Receiver = _failures.Report, Lapse = DutyState.UsualPatience };
        for (int time = 0; time < times; time++)
        {
            state.Set("refused");
            Wait(pause);
        }

        Assert.Equal(counts, _failures.Lasting() is ["send"]);
        Wait(31);
        Assert.Empty(_failures.Lasting());
    }

    [Fact]
    public async Task A_watch_whose_query_keeps_failing_is_named_with_its_error()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1);
        const string Text = """{"type": "key", "key": "w", "datacenter": "nowhere", "args": ["true"]}""";
        Assert.Null(JsonConfigText.Parse(Text, out ConfigValue given));
        Assert.Null(ConfiguredWatch.TryRead(given, out ConfiguredWatch watch));
        await using var runner = WatchRunner.Start([watch], () => new() { Address = $"{cluster.Agents[0].Address}:8500" },
            NullLoggerFactory.Instance, TimeProvider.System, new WatchHost(Failures: _failures.Report));
        await AgentHarness.UntilAsync(() => _failures.HasFailingStates, "the query does not fail");
        Assert.Empty(_failures.Lasting());

        Wait(30);

        Assert.Matches("^watch of key \"w\": .*No path to datacenter", Assert.Single(_failures.CausesOf("watch query")));
    }

    private void Wait(int seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));
}
