using System.Text.Json;
using Praetor.Tests.Host.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Mesh;

/// <summary>Certificates, rights and commands of the mesh on whole agents (mesh 1, 7.3).</summary>
public sealed class ConnectAgentTests
{
    private const string Authorize = """{"Target":"web","ClientCertURI":"spiffe://x.consul/ns/default/dc/dc1/svc/db"}""";

    [Fact]
    public async Task The_right_to_a_service_is_all_that_its_proxy_needs()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await agent.Server.UntilAsync(async () => (await agent.Server.GetAsync("/v1/agent/connect/ca/roots")).Status == 200, "roots");
        string web = await agent.TokenAsync("""service "web" { policy = "write" }""");

        Reply leaf = await agent.SendAsync(web, "GET", "/v1/agent/connect/ca/leaf/web");
        Reply decision = await agent.SendAsync(web, "POST", "/v1/agent/connect/authorize", Authorize);

        Assert.Equal(200, leaf.Status);
        Assert.Equal((200, """{"Authorized":false,"Reason":"Default behavior configured by ACLs"}"""), (decision.Status, decision.Body));
        Assert.Equal(403, (await agent.SendAsync(web, "GET", "/v1/agent/connect/ca/leaf/db")).Status);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Decisions_follow_the_intentions_and_outlast_the_leader_with_their_age(int number)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(2, 1, """{"performance": {"rpc_hold_timeout": "2s"}}""");
        HostedAgent agent = cluster.Agents[number];
        Task<Reply> AskAsync() => agent.SendAsync("POST", "/v1/agent/connect/authorize", Authorize);
        await agent.UntilBodyAsync("/v1/agent/connect/ca/leaf/web", "CertPEM");
        string roots = (await agent.UntilBodyAsync("/v1/connect/ca/roots", "RootCert")).Body;
        await agent.UntilAsync(async () => (await AskAsync()).Body.Contains(":true", StringComparison.Ordinal), "the default");
        const string Deny = """{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"db","Action":"deny"}]}""";
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/config", Deny)).Body == "true", "the intention");
        await agent.UntilAsync(async () => (await AskAsync()).Body.Contains(":false", StringComparison.Ordinal), "the denial");

        await cluster.Agents[1].StopAsync();

        await agent.UntilAsync(async () => (await AskAsync()).Header("Age") != "0", "an age");
        Assert.StartsWith("{\"Authorized\":false", (await AskAsync()).Body, StringComparison.Ordinal);
        Assert.Equal(roots, (await agent.GetAsync("/v1/agent/connect/ca/roots")).Body);
        Assert.Equal(200, (await agent.GetAsync("/v1/agent/connect/ca/leaf/web")).Status);
    }

    [Fact]
    public async Task A_server_without_a_leader_makes_no_new_decision()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(2, 0, """{"performance": {"rpc_hold_timeout": "2s"}}""");
        HostedAgent server = cluster.Agents[0];
        await server.UntilBodyAsync("/v1/agent/connect/ca/leaf/web", "CertPEM");

        await cluster.Agents[1].StopAsync();
        await server.UntilBodyAsync("/v1/status/leader", "\"\"");

        Assert.Equal(500, (await server.SendAsync("POST", "/v1/agent/connect/authorize", Authorize)).Status);
    }

    [Fact]
    public async Task A_client_agent_has_the_intentions_in_a_view()
    {
        await using Views.ViewCluster cluster = await Views.ViewCluster.StartAsync();
        string token = (await cluster.TokenAsync("""service "web" { policy = "write" }""")).Secret;
        Assert.Equal(200, (await cluster.Client.SendAsync("POST", $"/v1/agent/connect/authorize?token={token}", Authorize)).Status);
        await cluster.UntilViewAsync();
    }

    [Theory]
    [InlineData("GET", "/v1/agent/connect/ca/roots")]
    [InlineData("GET", "/v1/agent/connect/ca/leaf/web")]
    [InlineData("POST", "/v1/agent/connect/authorize")]
    public async Task Without_the_mesh_its_endpoints_say_how_to_turn_it_on(string method, string path)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: """{"connect": {"enabled": false}}""");

        Reply refused = await cluster.Agents[0].SendAsync(method, path, method == "POST" ? Authorize : null);

        Assert.Equal((500, "Connect must be enabled in order to use this endpoint"), (refused.Status, refused.Body));
    }

    [Fact]
    public async Task An_agent_shows_a_proxy_with_the_settings_of_config_entries_and_a_wait_for_it_ends_when_they_change()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent agent = cluster.Agents[0];
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/agent/service/register", """{"Name":"web","Port":80,"Connect":{"SidecarService":{"Port":21000}}}""")).Status);
        const string Proxy = "/v1/agent/service/web-sidecar-proxy";
        string hash = (await agent.JsonAsync(Proxy)).GetProperty("ContentHash").GetString()!;

        Task<Reply> waiting = agent.GetAsync($"{Proxy}?hash={hash}");
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""")).Body == "true", "config entry");
        Reply changed = await waiting;

        Assert.Contains("\"Config\":{\"protocol\":\"http\"}", changed.Body, StringComparison.Ordinal);
        Assert.NotEqual(hash, changed.Header("X-Consul-Contenthash"));
        Assert.Equal(changed.Body, (await agent.GetAsync(Proxy)).Body);
    }

    [Fact]
    public async Task A_client_agent_shows_its_proxies_with_the_settings_of_entries_as_a_server_does()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);
        HostedAgent client = cluster.Agents[1];
        Assert.Equal(200, (await client.SendAsync("PUT", "/v1/agent/service/register", """{"Name":"web","Port":80,"Connect":{"SidecarService":{"Port":21000,"Proxy":{"Mode":"transparent"}}}}""")).Status);
        await client.UntilAsync(async () => (await client.SendAsync("PUT", "/v1/config", """{"Kind":"service-defaults","Name":"db","Protocol":"grpc"}""")).Body == "true", "config entry");
        const string Proxy = "/v1/agent/service/web-sidecar-proxy";
        const string Instances = "/v1/health/connect/web?merge-central-config";
        Task<Reply> waitingForProxy = FollowAsync(await client.GetAsync(Proxy), static reply => $"{Proxy}?hash={HashOf(reply)}");
        Task<Reply> waitingForInstances = FollowAsync(await client.GetAsync(Instances), static reply => $"{Instances}&index={reply.Index}");

        Assert.Equal("true", (await client.SendAsync("PUT", "/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"http","UpstreamConfig":{"Overrides":[{"Name":"db"}]}}""")).Body);

        // The proxy has no upstream of its own: its protocol is that of the called service.
        const string Upstream = "\"DestinationName\":\"db\",\"Config\":{\"protocol\":\"grpc\"}";
        Assert.Contains(Upstream, (await waitingForProxy).Body, StringComparison.Ordinal);
        Reply instances = await waitingForInstances;
        Assert.Contains("\"Config\":{\"protocol\":\"http\"}", instances.Body, StringComparison.Ordinal);
        Assert.Contains("\"protocol\":\"grpc\"", instances.Body, StringComparison.Ordinal);
        await client.UntilAsync(async () => (await client.GetAsync(Instances)).Body == (await cluster.Agents[0].GetAsync(Instances)).Body,
            "the answer of the server");

        // The agent's first sync also changes both answers: it registers the proxy, and adopts its virtual address.
        async Task<Reply> FollowAsync(Reply reply, Func<Reply, string> next)
        {
            for (int changes = 0; changes < 10 && !reply.Body.Contains("\"DestinationName\":\"db\"", StringComparison.Ordinal); changes++)
                reply = await client.GetAsync(next(reply));
            return reply;
        }

        static string HashOf(Reply reply) => JsonElement.Parse(reply.Body).GetProperty("ContentHash").GetString()!;
    }

    [Fact]
    public async Task Commands_change_the_authority_and_expose_services()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent agent = cluster.Agents[0];
        await agent.UntilAsync(async () => (await agent.GetAsync("/v1/connect/ca/roots")).Status == 200, "roots");
        string file = Path.Combine(cluster.DataOf("s1"), "ca.json");

        (int code, string config, string error) = await agent.RunAsync("connect", "ca", "get-config");
        Assert.Equal((0, ""), (code, error));
        await File.WriteAllTextAsync(file, config.Replace("\"72h\"", "\"24h\"", StringComparison.Ordinal));
        Assert.Equal((0, "Configuration updated!\n", ""), await agent.RunAsync("connect", "ca", "set-config", $"-config-file={file}"));
        Assert.Equal("24h", (await agent.JsonAsync("/v1/connect/ca/configuration")).GetProperty("Config").GetProperty("LeafCertTTL").GetString());

        string[] expose = ["connect", "expose", "-service=web", "-ingress-gateway=ingress"];
        const string Updated = "Successfully updated config entry for ingress service \"ingress\"\n";
        Assert.Equal((0, Updated + "Successfully set up intention for \"ingress\" -> \"web\"\n", ""), await agent.RunAsync([.. expose, "-port=8888"]));
        Assert.Equal((0, Updated + "Intention already exists for \"ingress\" -> \"web\"\n", ""), await agent.RunAsync([.. expose, "-port=9999"]));
        JsonElement entry = await agent.JsonAsync("/v1/config/ingress-gateway/ingress");
        Assert.Equal([8888, 9999], entry.GetProperty("Listeners").EnumerateArray().Select(static listener => listener.GetProperty("Port").GetInt32()));
    }
}
