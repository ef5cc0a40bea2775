using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary><c>connect proxy</c> with real agents and connections (mesh 7.1).</summary>
[Collection(nameof(ProxyDatacenters))]
public sealed class ProxyCommandTests(ProxyDatacenters mesh)
{
    [Fact]
    public async Task Two_proxies_from_flags_carry_calls_and_leave_no_registration()
    {
        using var app = new NamedApp("app");
        int port = NextPort();
        await using var callee = new RunningProxy(mesh.Server, $"-service=flagged -listen={mesh.Server.Address}:{NextPort()} -service-addr=127.0.0.1:{app.Port} -register -register-id=a");
        await using var caller = new RunningProxy(mesh.Client, $"-service=visitor -upstream=flagged:{mesh.Client.Address}:{port}");
        await mesh.Client.UntilAnswerAsync(port, "app");
        Assert.Equal(200, (await mesh.Server.GetAsync("/v1/agent/service/flagged-proxy-a")).Status);
        Assert.EndsWith("==> Consul Connect proxy shutdown\n", await callee.StopAsync(), StringComparison.Ordinal);
        Assert.Equal(404, (await mesh.Server.GetAsync("/v1/agent/service/flagged-proxy-a")).Status);
        Assert.StartsWith($"""
            ==> Consul Connect proxy starting...
                Configuration mode: Flags
                           Service: visitor
                          Upstream: flagged => {mesh.Client.Address}:{port}
                   Public listener: Disabled
            """, await caller.StopAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_gateway_registers_itself_and_has_the_certificates_of_the_services_behind_it()
    {
        using var app = new NamedApp("app");
        await mesh.Server.RegisterAsync("legacy", $"'Address':'127.0.0.1','Port':{app.Port}");
        await mesh.Server.EntryAsync("terminating-gateway", "exit", "'Services':[{'Name':'legacy'}]");
        await using var gateway = new RunningProxy(mesh.Server, $"-gateway=terminating -register -service=exit -address={mesh.Server.Address}:{NextPort()} -wan-address=192.0.2.1:443");
        await mesh.Client.UntilAnswerAsync(await mesh.Client.CallerAsync("legacy"), "app");
        Assert.Contains("\"wan\":{\"Address\":\"192.0.2.1\",\"Port\":443}", (await mesh.Server.GetAsync("/v1/agent/service/exit")).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("proxy word", "Should have no non-flag arguments.")]
    [InlineData("proxy", "Error preparing configuration: -service or -proxy-id must be specified")]
    [InlineData("proxy -sidecar-for=none", "No sidecar proxy registered for none")]
    [InlineData("proxy -service=a -listen=:1", "-service-addr must be specified with -listen")]
    [InlineData("proxy -service=a -register", "Failed initializing registration: -register may only be specified with -service and -listen")]
    [InlineData("proxy -service=a -upstream=x", "Upstream value should be name:addr in \"x\"")]
    [InlineData("proxy -service=a -upstream=b.x:1", "Upstream type must be blank, 'service', or 'query'. Got: \"x\"")]
    [InlineData("proxy -service=a -upstream=b:70000", "has no valid port")]
    [InlineData("proxy -gateway=side", "Gateway must be one of: api, terminating, mesh, or ingress")]
    [InlineData("proxy -gateway=mesh", "No mesh-gateway services registered with this agent")]
    [InlineData("envoy -sidecar-for=web", "No sidecar proxy registered for web")]
    public async Task A_wrong_call_is_refused_in_one_line(string words, string text)
    {
        (int code, _, string error) = await mesh.Server.RunAsync(["connect", .. words.Split(' ')]);
        Assert.Equal(1, code);
        Assert.Contains(text, Assert.Single(error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }
}
