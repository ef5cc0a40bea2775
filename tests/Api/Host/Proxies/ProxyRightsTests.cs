using System.Text.Json;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary>A proxy has the rights of its registration's token, although the agent's own tokens may do everything (mesh 14).</summary>
[Essential]
public sealed class ProxyRightsTests : IAsyncLifetime
{
    private readonly NamedApp _app = new("app");
    private AgentCluster _cluster = null!;

    private HostedAgent Agent => _cluster.Agents[0];

    public async ValueTask InitializeAsync() => _cluster = await AgentCluster.StartAsync(1, 0,
        Settings("'default_intention_policy':'allow','acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},"));

    public async ValueTask DisposeAsync()
    {
        _app.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_sidecar_finds_only_what_its_current_token_may_read()
    {
        await Agent.EntryAsync("service-defaults", "api", "'Protocol':'http'");
        await Agent.SidecarAsync("api", _app.Port);
        await Agent.UntilAnswerAsync(await Agent.CallerAsync("api"), "app");
        await Agent.UntilAnswerAsync(await Agent.CallerAsync("api", token: await TokenAsync("to-api")), "no healthy upstream");
    }

    [Fact]
    public async Task A_gateway_gets_no_certificate_of_a_service_that_its_token_may_not_write()
    {
        string token = await TokenAsync("exit", @"service \'bank\' { policy = \'read\' }");
        await Agent.RegisterAsync("exit-friend", $"'Address':'127.0.0.1','Port':{_app.Port}");
        await Agent.EntryAsync("terminating-gateway", "exit", "'Services':[{'Name':'bank'},{'Name':'exit-friend'}]");
        await Agent.RegisterAsync("exit", $"'Kind':'terminating-gateway','Address':'{Agent.Address}','Port':{NextPort()}", token);
        await Agent.UntilReportedAsync("exit", "leaf/bank: Permission denied");
        await Agent.UntilAnswerAsync(await Agent.CallerAsync("exit-friend"), "app");
        await Agent.CallerAsync("bank");
        await UntilTextAsync(async () => (await Agent.RunAsync("connect", "explain", "to-bank", "bank")).Output,
            $"to-bank does not reach bank\nObstacles:\n   {Agent.Name}/exit reports that it has no certificate for bank\n");
    }

    [Fact]
    public async Task The_live_state_hides_upstreams_that_the_reader_may_not_read()
    {
        await Agent.CallerAsync("bank");
        await Agent.UntilReportedAsync("to-bank", "bank.default.dc1");
        string seen = (await Agent.SendAsync("GET", "/v1/internal/mesh/live/to-bank", header: $"X-Consul-Token: {await TokenAsync("to-bank")}")).Body;
        Assert.Contains("local_app", seen, StringComparison.Ordinal);
        Assert.DoesNotContain("bank.default.dc1", seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_live_state_names_a_failing_upstream_only_to_its_readers()
    {
        string token = await TokenAsync("to-safe");
        await Agent.CallerAsync("safe", token: token);
        await Agent.UntilReportedAsync("to-safe", "calls to \\\"safe\\\" fail");
        string seen = (await Agent.SendAsync("GET", "/v1/internal/mesh/live/to-safe", header: $"X-Consul-Token: {token}")).Body;
        Assert.Contains("\"Problems\":[\"calls fail to a service that this token may not read\"]", seen, StringComparison.Ordinal);
    }

    private async Task<string> TokenAsync(string prefix, string more = "")
    {
        string rules = $@"service_prefix \'{prefix}\' {{ policy = \'write\' }}\nnode_prefix \'\' {{ policy = \'read\' }}\n{more}";
        await Agent.WriteAsync("/v1/acl/policy", $"{{'Name':'own','Rules':'{rules}'}}");
        return JsonDocument.Parse((await Agent.WriteAsync("/v1/acl/token", "{'Policies':[{'Name':'own'}]}")).Body).RootElement.GetProperty("SecretID").GetString()!;
    }
}
