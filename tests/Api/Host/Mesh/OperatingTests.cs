using System.Text.Json;
using Praetor.Core;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Mesh;

/// <summary>What a new operator sees at a client agent with access control.</summary>
public sealed class OperatingTests : IAsyncLifetime
{
    private AgentCluster _cluster = null!;

    private HostedAgent Client => _cluster.Agents[1];

    public async ValueTask InitializeAsync() => _cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, """
        telemetry { prometheus_retention_time = "60s" }
        acl { enabled = true default_policy = "deny" tokens { initial_management = "root" agent = "root" default = "root" } }
        """);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task The_count_of_failed_duties_is_there_before_the_first_failure() =>
        Assert.Contains("\nconsul_background_failed 0\n", (await Client.GetAsync("/v1/agent/metrics?format=prometheus")).Body,
            StringComparison.Ordinal);

    [Fact]
    public async Task The_release_of_every_member_is_shown()
    {
        await Client.UntilBodyAsync("/v1/operator/autopilot/health", $"\"PraetorVersion\":\"{ProductVersion.Own}");

        string members = (await Client.RunAsync("members", "-detailed")).Output;

        Assert.Equal(2, members.Split($"praetor={ProductVersion.Own}").Length - 1);
    }

    [Fact]
    public async Task The_check_of_a_sidecar_without_a_proxy_names_the_setting_that_runs_one()
    {
        var check = new { Name = "Connect Sidecar Listening", TCP = $"{Client.Address}:21000", Interval = "1s" };
        await Client.SendAsync("PUT", "/v1/agent/service/register",
            JsonSerializer.Serialize(new { Name = "db", Port = 1, Connect = new { SidecarService = new { Check = check } } }));

        await Client.UntilBodyAsync("/v1/agent/checks",
            "connection refused. No proxy runs for this sidecar: start one, or let the agent run it with connect { proxy = \\\"built-in");
    }

    [Theory]
    [InlineData(600_000, 200)]
    [InlineData(9_000_000, 413)]
    public async Task A_registration_may_have_up_to_8_MB(int bytes, int status)
    {
        Reply reply = await Client.SendAsync("PUT", "/v1/agent/service/register", """{"Name":"big"}""".PadLeft(bytes));

        Assert.Equal(status, reply.Status);
    }
}
