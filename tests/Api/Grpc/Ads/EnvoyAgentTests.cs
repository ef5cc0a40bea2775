using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>Agents with settings of their own: capacity, pacing, and built-in proxies beside Envoys.</summary>
[Slow]
public sealed class EnvoyAgentTests
{
    /// <summary>Row 15 of the checklist, with three proxies. <see cref="StreamSlotsTests"/> has it with 300.</summary>
    [Fact]
    public async Task A_server_refuses_and_drains_the_streams_above_its_share()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(3, 0, EnvoyMesh.Settings);
        HostedAgent server = cluster.Agents[1];
        MeshedProxy[] proxies = [.. Enumerable.Range(0, 3).Select(i => new MeshedProxy(server, $"n{i}", "web", "root", ""))];
        foreach (MeshedProxy proxy in proxies)
            await proxy.RegisterAsync();
        await using ScriptedEnvoy one = await proxies[0].StartAsync(), two = await proxies[1].StartAsync(), three = proxies[2].Connect();

        Assert.Equal((StatusCode.ResourceExhausted, XdsCapacity.Exhausted), await three.EndAsync());
        await proxies[2].DeregisterAsync();
        Assert.Equal((StatusCode.ResourceExhausted, XdsCapacity.Exhausted), await await Task.WhenAny(one.EndAsync(), two.EndAsync()));
        foreach (string metric in new[] { "streams", "streamsUnauthenticated", "idealStreamsMax", "streamDrained", "streamStart" })
            await server.UntilBodyAsync("/v1/agent/metrics?format=prometheus", $"xds_server_{metric} ");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task With_ACLs_off_the_default_policy_of_its_agent_closes_an_Envoy(bool isAtServer)
    {
        const string Deny = """{"acl":{"default_policy":"deny"}}""";
        await using AgentCluster cluster = AgentCluster.Empty();
        await cluster.AddAsync(true, 1, GrpcCall.Ports, more: isAtServer ? Deny : "{}");
        if (!isAtServer)
            await cluster.AddAsync(false, 0, GrpcCall.Ports, more: Deny);
        await cluster.WaitUntilWholeAsync();
        await cluster.Agents[0].EntryAsync(
            "service-intentions", "web", "'Sources':[{'Name':'friend','Action':'allow'},{'Name':'stranger','Action':'deny'}]");
        var web = new MeshedProxy(cluster.Agents[^1], "", "web", "", "");
        await web.RegisterAsync();

        await using ScriptedEnvoy envoy = await web.StartAsync();

        // The rules list the exceptions to the default.
        Assert.Contains("svc/friend", envoy.Text(XdsType.Listener), StringComparison.Ordinal);
        Assert.DoesNotContain("svc/stranger", envoy.Text(XdsType.Listener), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_load_balancing_a_server_takes_any_number_of_streams()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(
            true, 1, EnvoyMesh.Settings, more: """{"performance":{"enable_xds_load_balancing":false}}""");
        await cluster.WaitUntilWholeAsync();
        var web = new MeshedProxy(server, "n", "web", "root", "");
        await web.RegisterAsync();

        await using ScriptedEnvoy one = await web.StartAsync(), two = await web.StartAsync(), three = await web.StartAsync();

        Assert.Single(three.Names(XdsType.Listener));
    }

    [Fact]
    public async Task Endpoints_pass_the_limit_of_updates_and_a_reload_lifts_it()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1);
        string file = cluster.DataOf("xds.json");
        await File.WriteAllTextAsync(file, """{"xds":{"update_max_per_second":0.001}}""", TestContext.Current.CancellationToken);
        HostedAgent server = await cluster.RestartAloneAsync(Serving.GrpcCall.Ports, file);
        await cluster.WaitUntilWholeAsync();
        var web = new MeshedProxy(server, "n", "web", "", "");
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await using ScriptedEnvoy envoy = await web.StartAsync();

        await web.RegisterAsync(MeshedProxy.Upstreams("pay", "stock"));
        // An instance that the feed sees together with the new upstream waits for that turn, until the next one comes.
        Task first = envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints).Contains("10.2."));
        for (int i = 1; !first.IsCompleted; i++)
        {
            await MoveAsync($"10.2.{i / 250}.{i % 250}");
            await Task.WhenAny(first, Task.Delay(500, TestContext.Current.CancellationToken));
        }

        await first;
        foreach (string address in new[] { "10.1.1.7", "10.1.1.8", "10.1.1.9" })
        {
            await MoveAsync(address);
            await envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints).Contains(address));
        }

        Assert.Equal(2, envoy.Names(XdsType.Cluster).Length);
        await File.WriteAllTextAsync(file, """{"xds":{"update_max_per_second":-1}}""", TestContext.Current.CancellationToken);
        await server.WriteAsync("/v1/agent/reload");
        await envoy.UntilAsync(() => envoy.Names(XdsType.Cluster).Length == 3);

        Task MoveAsync(string to) => EnvoyMesh.CatalogAsync(server, "p", to, "'Service':'pay','Port':80,'Connect':{'Native':true}");
    }

    [Feature("xDS")]
    [Fact]
    public async Task The_agents_own_proxy_gives_way_while_an_Envoy_is_connected()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 0, MeshSteps.Settings("'ports':{'grpc':8502},"));
        HostedAgent agent = cluster.Agents[0];
        (int port, var web) = (MeshSteps.NextPort(), new MeshedProxy(agent, "", "web", "", ""));
        await web.RegisterAsync(port: port);
        await agent.UntilAnswerAsync(port, "closed");

        await using (ScriptedEnvoy envoy = await web.StartAsync())
        {
            using var listener = new TcpListener(IPAddress.Parse(agent.Address), port);
            Assert.Equal("no listener", await agent.CallAsync(port));
            listener.Start();
        }

        await agent.UntilAsync(async () => (await agent.ShownCertificateAsync(port)).Contains("svc/web"), "proxy of the agent");
    }

    [Fact]
    public async Task The_log_names_the_setting_when_the_agent_runs_a_proxy_and_when_it_replaces_an_Envoy()
    {
        using var log = new LogLines();
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 0, MeshSteps.Settings("'ports':{'grpc':8502},"), log: log);
        var web = new MeshedProxy(cluster.Agents[0], "", "web", "", "");
        Task UntilLoggedAsync(string part) => web.Agent.UntilAsync(
            () => Task.FromResult(log.All.Any(line => line.Contains(part) && line.Contains("connect.proxy") && line.Contains(web.Id))),
            part);

        await web.RegisterAsync(port: MeshSteps.NextPort());
        await UntilLoggedAsync("healthy without an Envoy");
        await (await web.StartAsync()).DisposeAsync();
        await UntilLoggedAsync("an Envoy has gone");
    }

    /// <summary>With the key in proxy-defaults, all proxies of an agent want the one port.</summary>
    [Theory]
    [InlineData("holder")]
    [InlineData("other")]
    public async Task A_bootstrap_frees_the_port_for_Prometheus_and_no_other(string service)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 0, MeshSteps.Settings("'ports':{'grpc':8502},"));
        (HostedAgent agent, int metrics) = (cluster.Agents[0], MeshSteps.NextPort());
        await agent.EntryAsync("proxy-defaults", "global", $"'Config':{{'envoy_prometheus_bind_addr':'{agent.Address}:{metrics}'}}");
        int port = await agent.SidecarAsync("holder", 1);
        await agent.UntilAsync(async () => await agent.CallAsync(metrics, "/metrics") != "no listener", "metrics");
        await agent.SidecarAsync("other", 1);

        (int code, _, string error) = await agent.RunAsync("connect", "envoy", $"-sidecar-for={service}", "-bootstrap");

        Assert.Equal((0, ""), (code, error));
        Assert.Equal(("no listener", "closed"), (await agent.CallAsync(metrics), await agent.CallAsync(port)));
        await agent.UntilAnswerAsync(await agent.SidecarAsync("later", 1), "closed");
        Assert.Equal("no listener", await agent.CallAsync(metrics));
    }

    [Theory]
    [InlineData("")]
    [InlineData("'Config':{'envoy_prometheus_bind_addr':'127.0.0.1:1'}")]
    public async Task A_proxy_cannot_claim_the_port_for_Prometheus_of_another(string proxy)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 0, MeshSteps.Settings());
        (HostedAgent agent, int metrics) = (cluster.Agents[0], MeshSteps.NextPort());
        await agent.SidecarAsync("holder", 1, $"'Config':{{'envoy_prometheus_bind_addr':'{agent.Address}:{metrics}'}}");
        await agent.UntilAsync(async () => await agent.CallAsync(metrics, "/metrics") != "no listener", "metrics");
        await agent.SidecarAsync("other", 1, proxy, "'Meta':{'proxy':'external'}");

        Reply reply = await agent.SendAsync("PUT", $"/v1/internal/mesh/node/other-sidecar-proxy?metrics-port={metrics}");

        Assert.Equal(400, reply.Status);
        Assert.NotEqual("no listener", await agent.CallAsync(metrics, "/metrics"));
    }

    [Fact]
    public async Task A_built_in_proxy_opens_the_port_for_Prometheus_again_when_the_claim_ends()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 0, MeshSteps.Settings());
        (HostedAgent agent, int metrics) = (cluster.Agents[0], MeshSteps.NextPort());
        await agent.EntryAsync("proxy-defaults", "global", $"'Config':{{'envoy_prometheus_bind_addr':'{agent.Address}:{metrics}'}}");
        await agent.SidecarAsync("holder", 1);
        await agent.UntilAsync(async () => await agent.CallAsync(metrics, "/metrics") != "no listener", "metrics");
        await agent.SidecarAsync("other", 1);
        await agent.WriteAsync($"/v1/internal/mesh/node/other-sidecar-proxy?metrics-port={metrics}");
        Assert.Equal("no listener", await agent.CallAsync(metrics));

        await agent.WriteAsync("/v1/agent/service/deregister/other-sidecar-proxy");

        await agent.UntilAsync(async () => await agent.CallAsync(metrics, "/metrics") != "no listener", "metrics");
    }

    [Fact]
    public async Task A_sidecar_that_outlives_its_agent_is_healthy_without_waiting_for_an_interval()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 1, EnvoyMesh.Settings);
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[1]);
        using var app = new TcpListener(IPAddress.Parse(client.Address), 0);
        app.Start();
        string sidecar = $"'Address':'{client.Address}','Port':{((IPEndPoint)app.LocalEndpoint).Port}";
        await client.RegisterAsync(
            "web",
            $"'Port':80,'Check':{{'TCP':'{app.LocalEndpoint}','Interval':'1000h'}},'Connect':{{'SidecarService':{{ {sidecar} }} }}",
            (await EnvoyMesh.TokenAsync(server, "web")).Secret);

        await cluster.RestartAsync(client);

        await server.UntilBodyAsync("/v1/health/connect/web?passing", "web-sidecar-proxy");
    }
}
