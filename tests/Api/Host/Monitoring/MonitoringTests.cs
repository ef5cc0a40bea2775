using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Monitoring;

/// <summary>The alert rules and the dashboard of api/Packaging/Monitoring. tests/Release/monitoring.sh gives them to Prometheus.</summary>
public sealed partial class MonitoringTests
{
    private const string Metrics = "/v1/agent/metrics?format=prometheus";
    private const string Guarded = """
        telemetry { prometheus_retention_time = "24h" disable_hostname = true }
        acl { enabled = true default_policy = "deny" tokens { agent_recovery = "own" default = "own" } }
        """;

    /// <summary>How the names begin that only servers report.</summary>
    private static readonly string[] s_ofServers =
    [
        "consul_raft_", "consul_server_", "consul_autopilot_", "consul_state_", "consul_backup_", "consul_mesh_active_",
        "consul_rpc_rate_limit_", "consul_rpc_queries_blocking",
    ];

    [Theory]
    [InlineData("alerts.yml", true)]
    [InlineData("alerts.yml", false)]
    [InlineData("dashboard.json", true)]
    [InlineData("dashboard.json", false)]
    public async Task Every_metric_exists_before_an_agent_has_found_its_cluster(string file, bool isServer)
    {
        string[] used = [.. MetricName().Matches(Read(file)).Select(static match => match.Value).Distinct()
            .Where(name => isServer || !s_ofServers.Any(start => name.StartsWith(start, StringComparison.Ordinal)))];
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent agent = await cluster.AddAsync(isServer, expect: isServer ? 3 : 0, settings: Guarded);

        Reply reply = await agent.SendAsync("GET", Metrics, header: "X-Consul-Token: own");

        Assert.Equal(200, reply.Status);
        Assert.NotEmpty(used);
        string[] reported = [.. reply.Body.Split('\n').Select(static line => line.Split(' ', '{')[0])];
        Assert.Equal("", string.Join(' ', used.Except(reported)));
    }

    [Fact]
    public async Task A_state_without_members_counts_zero()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent agent = await cluster.AddAsync(isServer: false, settings: Guarded);

        Reply reply = await agent.SendAsync("GET", Metrics, header: "X-Consul-Token: own");

        Assert.Contains("_node_instances{network=\"lan\",node_state=\"alive\"} 1\n", reply.Body, StringComparison.Ordinal);
        Assert.Contains("_node_instances{network=\"lan\",node_state=\"failed\"} 0\n", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_alert_has_a_remedy_a_test_and_a_row_in_the_guide()
    {
        string[] alerts = Read("alerts.yml").Split("- alert: ")[1..];
        string tests = Read("alerts.test.yml"), guide = Read("../../Guides/monitoring.md");

        Assert.NotEmpty(alerts);
        Assert.All(alerts, alert =>
        {
            string name = alert.Split('\n')[0];
            Assert.Contains("remedy: ", alert, StringComparison.Ordinal);
            Assert.Contains($"alertname=\"{name}\"", tests, StringComparison.Ordinal);
            Assert.Contains($"| {name} |", guide, StringComparison.Ordinal);
        });
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Top(), "api", "Packaging", "Monitoring", file));

    /// <summary>consul_source_service is a label, and consul_service_instances has a route of its own.</summary>
    [GeneratedRegex(@"\b(consul|process)_(?!source_|service_instances)\w+")]
    private static partial Regex MetricName();
}
