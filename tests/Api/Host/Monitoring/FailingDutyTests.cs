using Praetor.Api.Hosting;
using Praetor.Core.Background;
using Praetor.Core.Subscriptions;
using Praetor.Runtime;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Monitoring;

/// <summary>An agent outlives the failures of its duties, tells of them, and waits for its duties when it stops.</summary>
public sealed class FailingDutyTests
{
    private readonly InvalidOperationException _fault = new("planted");
    private readonly RecordedLog _log = new();
    private readonly ManualTime _time = new();

    [Fact]
    public async Task The_doctor_at_every_agent_and_the_metrics_name_a_timer_that_keeps_failing()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 1, """{"telemetry": {"prometheus_retention_time": "1h"}}""");
        HostedAgent client = cluster.Agents[1];

        client.Host.Duties.Timer("sweep", () => throw _fault).Every(TimeSpan.FromSeconds(1), first: TimeSpan.Zero);

        foreach (HostedAgent agent in cluster.Agents)
            await agent.UntilBodyAsync("/v1/operator/doctor", """The background task \"sweep\" keeps failing.""");
        await client.UntilBodyAsync("/v1/agent/metrics?format=prometheus", """consul_background_failed{duty="sweep"}""");
        await client.UntilBodyAsync("/v1/agent/metrics?format=prometheus", "background_failing 1");
    }

    [Theory]
    [InlineData("GET", "/v1/agent/connect/ca/leaf/web", null)]
    [InlineData("PUT", "/v1/agent/maintenance?enable=true", null)]
    [InlineData("PUT", "/v1/connect/ca/configuration", """{"Provider": "consul"}""")]
    public async Task A_request_for_a_part_that_has_stopped_hears_of_the_shutdown(string method, string path, string? body)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, settings: """{"connect": {"enabled": true}}""");
        HostedAgent agent = cluster.Agents[0];
        await agent.Host.LeaveAsync(CancellationToken.None);

        Assert.Contains("is shutting down", (await agent.SendAsync(method, path, body)).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DutyOutcome.Dropped, false)]
    [InlineData(DutyOutcome.Restarted, false)]
    [InlineData(DutyOutcome.Fatal, true)]
    public async Task A_failure_is_logged_and_only_a_fatal_one_ends_the_agent(DutyOutcome outcome, bool ends)
    {
        var failures = new AgentFailures(_log, _time);
        failures.Report(new DutyFailure("sweep", _fault, outcome));
        await _log.UntilAsync("duty=sweep");
        Assert.Equal(ends, failures.Fatal.IsCompleted);
    }

    [Fact]
    public void An_outage_makes_no_duty_a_finding()
    {
        var failures = new AgentFailures(_log, _time);
        for (int round = 0; round < 3; round++)
        {
            failures.Report(new DutyFailure("sync", new NoServersException(), DutyOutcome.Handled));
            failures.Report(new DutyFailure("history", new NoLeaderException(), DutyOutcome.Restarted));
            failures.Report(new DutyFailure("snapshot", new IOException("No space left on device", 28), DutyOutcome.Handled));
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(["snapshot"], failures.Lasting());
    }

    [Fact]
    public async Task A_subscription_runs_again_after_an_exception()
    {
        int runs = 0;
        await using var hub = new SubscriptionHub(static (_, _) => throw new InvalidOperationException("it sends no request"), _time);
        var topic = new Topic<string>("web", SubscriptionPolicy.LastGood)
        {
            Compute = (_, _) => Interlocked.Increment(ref runs) == 1 ? throw _fault : Task.CompletedTask,
        };
        using Subscriber<string> subscriber = hub.Subscribe(topic, "", static () => { });
        await AgentHarness.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return Volatile.Read(ref runs) == 2;
        }, "the subscription does not run again");
    }
}
