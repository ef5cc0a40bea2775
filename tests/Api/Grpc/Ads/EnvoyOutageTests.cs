using Grpc.Core;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>An Envoy that starts while the servers do not answer, with ACLs on (dataplane 2.4).</summary>
[Slow]
public sealed class EnvoyOutageTests
{
    [Theory]
    [InlineData("extend-cache")]
    [InlineData("async-cache")]
    [InlineData("allow")]
    public async Task Without_a_server_a_client_agent_serves_a_restarted_Envoy_again_and_again(string downPolicy)
    {
        await using AgentCluster cluster = await StartAsync(downPolicy);
        MeshedProxy web = await ProxyAsync(cluster.Agents[1], "web");
        string[] before = await VersionsAsync(web);

        await cluster.Agents[0].StopAsync();

        Assert.Equal(before, await VersionsAsync(web));
        Assert.Equal(before, await VersionsAsync(web));
    }

    [Fact]
    public async Task Without_a_leader_a_restarted_Envoy_is_served_wherever_its_proxy_is_registered()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(3, 1, EnvoyMesh.Settings.Replace("1ms", "1h"));
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[3]);
        MeshedProxy[] proxies = [await ProxyAsync(client, "a"), await ProxyAsync(server, "b"), await ProxyAsync(server, "c", node: "n")];
        string[][] before = await Task.WhenAll(proxies.Select(VersionsAsync));
        string[] command = ["connect", "envoy", $"-proxy-id={proxies[0].Id}", "-bootstrap", "-token=root"];
        (int, string, string) bootstrap = await client.RunAsync(command);

        await cluster.Agents[1].StopAsync();
        await cluster.Agents[2].StopAsync();
        await server.UntilBodyAsync("/v1/status/leader", "\"\"");

        Assert.Equal(before, await Task.WhenAll(proxies.Select(VersionsAsync)));
        Assert.Equal(bootstrap, await client.RunAsync(command));
    }

    [Fact]
    public async Task An_Envoy_that_was_closed_without_its_registration_opens_when_that_returns()
    {
        await using AgentCluster cluster = await StartAsync("allow");
        MeshedProxy web = await ProxyAsync(cluster.Agents[1], "web");
        await using ScriptedEnvoy envoy = await web.StartAsync();
        string[] before = envoy.Names(XdsType.Listener);
        await cluster.Agents[0].StopAsync();
        await web.DeregisterAsync();
        await envoy.UntilAsync(() => envoy.Text(XdsType.Listener, "public_listener").Length == 0);

        await web.RegisterAsync();

        await envoy.UntilAsync(() => envoy.Names(XdsType.Listener).SequenceEqual(before));
    }

    [Fact]
    public async Task A_second_Envoy_is_served_while_the_stream_of_the_first_is_still_open()
    {
        await using AgentCluster cluster = await StartAsync();
        MeshedProxy web = await ProxyAsync(cluster.Agents[1], "web");
        await using ScriptedEnvoy first = await web.StartAsync();

        await cluster.Agents[0].StopAsync();

        Assert.Equal(VersionsOf(first), await VersionsAsync(web));
    }

    [Fact]
    public async Task The_configuration_has_a_deny_that_was_written_while_no_Envoy_ran()
    {
        await using AgentCluster cluster = await StartAsync();
        (HostedAgent server, MeshedProxy web) = (cluster.Agents[0], await ProxyAsync(cluster.Agents[1], "web"));
        await server.EntryAsync("service-intentions", "web", "'Sources':[{'Name':'friend','Action':'allow'}]");
        await VersionsAsync(web);
        // Another proxy shows when the deny has reached the agent.
        MeshedProxy twin = web with { Id = "twin" };
        await twin.RegisterAsync();
        await using ScriptedEnvoy witness = await twin.StartAsync();
        await server.EntryAsync("service-intentions", "web", "'Sources':[{'Name':'friend','Action':'deny'}]");
        await witness.UntilAsync(() => !witness.Text(XdsType.Listener).Contains("svc/friend"));

        await server.StopAsync();
        await using ScriptedEnvoy envoy = await web.StartAsync();

        Assert.DoesNotContain("svc/friend", envoy.Text(XdsType.Listener, "public_listener"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Changes_arrive_again_when_the_outage_is_over()
    {
        await using AgentCluster cluster = await StartAsync();
        MeshedProxy web = await ProxyAsync(cluster.Agents[1], "web");
        await VersionsAsync(web);
        await cluster.Agents[0].StopAsync();
        await using ScriptedEnvoy envoy = await web.StartAsync();

        HostedAgent server = await cluster.RestartAsync(cluster.Agents[0]);
        await cluster.WaitUntilWholeAsync();
        await server.EntryAsync("service-intentions", "web", "'Sources':[{'Name':'friend','Action':'allow'}]");

        await envoy.UntilAsync(() => envoy.Text(XdsType.Listener).Contains("svc/friend"));
    }

    [Theory]
    [InlineData("deny", "own")]
    [InlineData("extend-cache", "other")]
    [InlineData("extend-cache", "made-up")]
    public async Task A_token_that_the_down_policy_does_not_accept_is_refused(string downPolicy, string token)
    {
        await using AgentCluster cluster = await StartAsync(downPolicy);
        (MeshedProxy web, MeshedProxy other) = (await ProxyAsync(cluster.Agents[1], "web"), await ProxyAsync(cluster.Agents[1], "other"));
        await VersionsAsync(web);

        await cluster.Agents[0].StopAsync();
        await using ScriptedEnvoy envoy = web.Connect(token switch { "own" => web.Token, "other" => other.Token, _ => token });

        Assert.Equal((StatusCode.PermissionDenied, 0), ((await envoy.EndAsync()).Code, envoy.Responses.Count));
    }

    [Fact]
    public async Task A_down_policy_that_allows_all_gives_no_key_to_another_token()
    {
        await using AgentCluster cluster = await StartAsync("allow");
        MeshedProxy web = await ProxyAsync(cluster.Agents[1], "web");
        await VersionsAsync(web);
        await cluster.Agents[0].StopAsync();

        await AssertUnservedAsync(web.Connect("made-up"), web);
    }

    [Fact]
    public async Task A_terminating_gateway_gets_only_the_keys_that_its_present_token_may_have()
    {
        await using AgentCluster cluster = await StartAsync();
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[1]);
        var gateway = new MeshedProxy(client, "", "door", "root", "");
        await server.EntryAsync("terminating-gateway", "door", "'Services':[{'Name':'db'},{'Name':'vault'}]");
        await gateway.RegisterGatewayAsync("terminating");
        MeshedProxy lesser = gateway with { Token = (await EnvoyMesh.TokenAsync(server, "door", "db")).Secret };
        await VersionsAsync(lesser);
        await VersionsAsync(gateway);

        await server.StopAsync();
        await using ScriptedEnvoy envoy = lesser.Connect();
        await envoy.SubscribeAsync(XdsType.Cluster);
        await envoy.SubscribeAsync(XdsType.Secret, "leaf/vault");
        await envoy.StartAsync();

        Assert.Equal(["leaf/db"], envoy.Names(XdsType.Secret).Where(static name => name.StartsWith("leaf/", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true, false, StatusCode.Unauthenticated)]
    [InlineData(false, false, StatusCode.Unauthenticated)]
    [InlineData(false, true, StatusCode.PermissionDenied)]
    public async Task A_token_that_has_ended_its_stream_gets_no_key_in_a_later_outage(bool hasRegistered, bool stays, StatusCode end)
    {
        await using AgentCluster cluster = await StartAsync("allow");
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[1]);
        (MeshedProxy web, MeshedProxy witness) = (await ProxyAsync(client, "web"), await ProxyAsync(client, "witness"));
        if (!hasRegistered)
            await (web with { RegistrationToken = "root" }).RegisterAsync(MeshedProxy.Upstreams("pay"));
        await VersionsAsync(witness);
        await using ScriptedEnvoy first = await web.StartAsync();
        await server.WriteAsync($"/v1/acl/token/{web.Accessor}", stays ? "{}" : "", method: stays ? "PUT" : "DELETE");
        await server.EntryAsync("service-intentions", "web", "'Sources':[{'Name':'friend','Action':'allow'}]");
        Assert.Equal(end, (await first.EndAsync()).Code);

        await server.StopAsync();

        await AssertUnservedAsync(web.Connect(), witness);
    }

    [Fact]
    public async Task Inputs_that_are_read_with_a_deleted_token_are_dropped()
    {
        await using AgentCluster cluster = await StartAsync("allow");
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[1]);
        (MeshedProxy web, MeshedProxy witness) = (await ProxyAsync(client, "web"), await ProxyAsync(client, "witness"));
        await VersionsAsync(witness);
        await VersionsAsync(web with { Token = "root" });
        await server.WriteAsync($"/v1/acl/token/{web.Accessor}", method: "DELETE");
        await VersionsAsync(web with { Token = "root" });

        await server.StopAsync();

        await AssertUnservedAsync(web.Connect("root"), witness);
    }

    [Fact]
    public async Task The_log_speaks_of_a_last_known_configuration_only_when_one_is_served()
    {
        using var log = new LogLines();
        await using AgentCluster cluster = await AgentCluster.StartAsync(2, 0, EnvoyMesh.Settings, log: log);
        HostedAgent server = cluster.Agents[0];
        (MeshedProxy web, string other) = (await ProxyAsync(server, "web", node: "n"), (await EnvoyMesh.TokenAsync(server, "x")).Secret);
        await VersionsAsync(web);
        await cluster.Agents[1].StopAsync();
        await server.UntilBodyAsync("/v1/status/leader", "\"\"");
        int Lines() => log.All.Count(static line => line.Contains("last known configuration"));
        int before = Lines();

        await using ScriptedEnvoy refused = web.Connect(other);
        Assert.Equal((StatusCode.PermissionDenied, before), ((await refused.EndAsync()).Code, Lines()));
        await VersionsAsync(web);

        Assert.NotEqual(0, Lines());
    }

    /// <summary>Gives an Envoy twice the time that a rightful one needs.</summary>
    private static async Task AssertUnservedAsync(ScriptedEnvoy envoy, MeshedProxy rightful)
    {
        await using (envoy)
        {
            await envoy.SubscribeAsync(XdsType.Cluster);
            await envoy.SubscribeAsync(XdsType.Secret, "leaf");
            await VersionsAsync(rightful);
            await VersionsAsync(rightful);
            await envoy.Call.CompleteAsync();
            Assert.Null(await envoy.Call.ReceiveAsync());
        }
    }

    /// <summary>A server and a client agent, at which each cached token has expired.</summary>
    private static async Task<AgentCluster> StartAsync(string downPolicy = "extend-cache")
    {
        AgentCluster cluster = await AgentCluster.StartAsync(1, 0, EnvoyMesh.Settings);
        await cluster.AddAsync(
            isServer: false, more: $"acl {{ down_policy = \"{downPolicy}\" }}\nperformance {{ rpc_hold_timeout = \"20ms\" }}");
        await cluster.WaitUntilWholeAsync();
        return cluster;
    }

    private static async Task<MeshedProxy> ProxyAsync(HostedAgent agent, string service, string node = "")
    {
        (string secret, string accessor) = await EnvoyMesh.TokenAsync(agent, service);
        // A follower may not have applied the token yet.
        await agent.UntilAsync(
            async () => (await agent.SendAsync("GET", "/v1/agent/services", header: $"X-Consul-Token: {secret}")).Status == 200, "token");
        var proxy = new MeshedProxy(agent, node, service, secret, accessor);
        await proxy.RegisterAsync(MeshedProxy.Upstreams("pay"));
        return proxy;
    }

    /// <summary>Starts an Envoy, and stops it when it has everything.</summary>
    private static async Task<string[]> VersionsAsync(MeshedProxy proxy)
    {
        await using ScriptedEnvoy envoy = await proxy.StartAsync();
        await envoy.Call.CompleteAsync();
        await envoy.Call.EndAsync();
        return VersionsOf(envoy);
    }

    private static string[] VersionsOf(ScriptedEnvoy envoy) =>
        [.. envoy.Held.Select(static each => $"{each.Key} {each.Value.Version}").Order()];
}
