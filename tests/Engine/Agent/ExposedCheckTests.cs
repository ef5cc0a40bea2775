using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Tests.Agent;

/// <summary>Checks that reach a service through its proxy, because the service accepts no other calls (mesh 6).</summary>
public sealed class ExposedCheckTests
{
    private static readonly ServiceDefinition s_web = AgentHarness.Service("web",
        Every("http") with { Http = "http://localhost:80/health?full#x", Header = new SortedList<string, string[]> { ["Host"] = ["web"] } },
        Every("grpc") with { Grpc = "localhost:81/web.Health" },
        Every("plain-grpc") with { Grpc = "localhost:81" },
        Every("tcp") with { Tcp = "localhost:80" });

    private static CheckSpec Every(string id) => new() { CheckId = id, Interval = TimeSpan.FromHours(1) };

    private static ServiceDefinition Proxy(bool exposes, string address = "10.0.0.5") => new()
    {
        Service = new ServiceRecord
        {
            Name = "web-proxy",
            Kind = ServiceKinds.ConnectProxy,
            Port = 21000,
            Address = address,
            Proxy = new ServiceProxy { DestinationServiceName = "web", DestinationServiceId = "web", ExposeChecks = exposes },
        },
    };

    /// <summary>Port and target of each check that the proxy exposes.</summary>
    private static string[] Exposed(AgentHarness agent) => [.. agent.Agent.Snapshot.Checks.Values
        .Where(static check => check.Record.ExposedPort != 0 || check.Spec!.ProxyHttp.Length > 0 || check.Spec.ProxyGrpc.Length > 0)
        .Select(static check => $"{check.Record.CheckId} {check.Record.ExposedPort} {check.Spec!.ProxyHttp}{check.Spec.ProxyGrpc}")];

    [Fact]
    public async Task Checks_with_tls_go_to_the_service_because_an_exposed_path_is_plain()
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(AgentHarness.Service("web",
            Every("https") with { Http = "HTTPS://localhost:80/" }, Every("grpc") with { Grpc = "localhost:81", GrpcUseTls = true }));
        await agent.RegisterAsync(Proxy(exposes: true));

        Assert.Empty(Exposed(agent));
    }

    [Fact]
    public async Task Http_and_grpc_checks_go_through_the_proxy_that_exposes_them()
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(s_web);
        await agent.RegisterAsync(Proxy(exposes: true));

        Assert.Equal(
            ["grpc 21500 10.0.0.5:21500/web.Health", "http 21501 http://10.0.0.5:21501/health?full#x", "plain-grpc 21502 10.0.0.5:21502"],
            Exposed(agent));
        Assert.Equal(21501, agent.Catalog.Check("http")?.ExposedPort);
    }

    [Theory]
    [InlineData("", "127.0.0.1:21500")]
    [InlineData("fd00::1", "[fd00::1]:21500")]
    public async Task The_proxy_is_reached_at_its_address(string address, string target)
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(Proxy(exposes: true, address));
        await agent.RegisterAsync(AgentHarness.Service("web", Every("grpc") with { Grpc = "localhost:81" }));

        Assert.Equal([$"grpc 21500 {target}"], Exposed(agent));
    }

    [Fact]
    public async Task A_check_keeps_its_port_and_costs_nothing_when_it_is_registered_again()
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(s_web);
        await agent.RegisterAsync(Proxy(exposes: true));
        await agent.Agent.DeregisterCheckAsync("grpc", CancellationToken.None);
        LocalCheck before = agent.Check("http");

        await agent.RegisterAsync(s_web with { Checks = [.. s_web.Checks.Take(1)] });
        await agent.RegisterAsync(Proxy(exposes: true));
        Assert.Equal((before.Version, 21501), (agent.Check("http").Version, agent.Check("http").Record.ExposedPort));

        await agent.RegisterAsync(Every("late") with { ServiceId = "web", Http = "http://localhost/" });
        Assert.Equal(
            ["http 21501 http://10.0.0.5:21501/health?full#x", "late 21500 http://10.0.0.5:21500/", "plain-grpc 21502 10.0.0.5:21502"],
            Exposed(agent));
    }

    [Fact]
    public async Task Without_a_free_port_the_registration_is_refused_and_changes_nothing()
    {
        await using AgentHarness agent =
            await AgentHarness.StartAsync(AgentHarness.Options with { ExposeMinPort = 21500, ExposeMaxPort = 21501 });
        await agent.RegisterAsync(s_web);

        AgentRefusal? refusal = await agent.Agent.RegisterServiceAsync(Proxy(exposes: true), "", false, CancellationToken.None);

        Assert.Equal(new AgentRefusal(AgentRefusalKind.Failed, "no ports available to expose 'plain-grpc'"), refusal);
        Assert.False(agent.Agent.Snapshot.Services.ContainsKey("web-proxy"));
        Assert.Empty(Exposed(agent));
    }

    [Fact]
    public async Task After_a_restart_the_checks_still_go_through_the_proxy()
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(s_web);
        await agent.RegisterAsync(Proxy(exposes: true));

        await using AgentHarness restarted = await AgentHarness.StartAsync(store: agent.Store);

        Assert.Equal(Exposed(agent), Exposed(restarted));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_such_a_proxy_the_checks_go_to_the_service_again(bool isRemoved)
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(s_web);
        await agent.RegisterAsync(Proxy(exposes: true));
        if (isRemoved)
            await agent.Agent.DeregisterServiceAsync("web-proxy", CancellationToken.None);
        else
            await agent.RegisterAsync(Proxy(exposes: false));

        Assert.Empty(Exposed(agent));
        Assert.Equal(0, agent.Catalog.Check("http")?.ExposedPort);
    }
}
