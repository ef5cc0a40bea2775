using System.Collections.Concurrent;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Integrations.Kubernetes;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Host;

/// <summary>Whole agents beside an API whose watches end at once, with an event for each object (kubernetes 1, 2, 3.3).</summary>
public sealed class KubernetesTests : IAsyncDisposable
{
    private const string Web = "/v1/health/service/web-shop?passing";
    private const string Sync = """sync { enabled = true }""";

    private readonly TemporaryDirectory _directory = new();
    private readonly ConcurrentDictionary<string, string[]?> _objects = new()
    {
        ["services"] = [Kube.Service("web")],
        ["endpointslices"] = [Kube.Slice("web", "10.0.0.1")],
        ["nodes"] = [],
    };

    private readonly CannedServer _api;
    private volatile bool _mayWatch = true;

    public KubernetesTests() => _api = new(request =>
        request.Split(' ').ElementAtOrDefault(1)?.Split('?')[0].Split('/')[^1] switch
        {
            // An agent has given up its request.
            null => "",
            "kube-system" => CannedServer.Answer("200 OK", """{"metadata": {"uid": "u-1"}}"""),
            var kind when _objects[kind] is { } items && (_mayWatch || !request.Contains("watch=1")) => CannedServer.Answer("200 OK",
                request.Contains("watch=1") ? string.Concat(items.Select(item => Kube.Event("MODIFIED", item))) : Kube.List(items)),
            var kind => CannedServer.Answer("403 Forbidden", Kube.Status(403, $"{kind} is forbidden")),
        });

    public async ValueTask DisposeAsync()
    {
        await _api.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Agents_live_before_there_is_a_cluster_and_are_ready_once_there_is_one()
    {
        await using var cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 2), client = await cluster.AddAsync(isServer: false);
        Assert.Equal("200 503 200 503", $"{await ProbesAsync(server)} {await ProbesAsync(client)}");

        await cluster.AddAsync(isServer: true, expect: 2);

        foreach (HostedAgent agent in cluster.Agents)
            await agent.UntilAsync(async () => await ProbesAsync(agent) == "200 200", "readiness");
    }

    [Fact]
    public async Task A_server_without_a_vote_is_not_ready()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent leader = cluster.Agents[0];
        // No contact is that recent, so no other server is ever healthy enough for a vote.
        const string Rules = """{"LastContactThreshold": "-1s"}""";
        Assert.Equal(200, (await leader.SendAsync("PUT", "/v1/operator/autopilot/configuration", Rules)).Status);

        HostedAgent added = await cluster.AddAsync(isServer: true);
        await added.UntilBodyAsync("/v1/status/leader", leader.Address);

        Assert.Equal("not a voter", (await added.GetAsync("/v1/agent/ready")).Body);
    }

    [Fact]
    public async Task A_server_beyond_the_replicas_leaves_and_min_quorum_follows()
    {
        _objects["statefulsets"] = ["""{"spec": {"replicas": 3}}"""];
        await using var cluster = AgentCluster.Empty();
        for (int i = 0; i < 3; i++)
            await cluster.AddAsync(isServer: true, expect: 3, Settings($"stateful_set_pod = \"a/s-{i}\""));
        await cluster.Agents[0].UntilBodyAsync("/v1/operator/autopilot/configuration", "\"MinQuorum\":3");

        _objects["statefulsets"] = ["""{"spec": {"replicas": 1}}"""];

        await cluster.Agents[0].UntilBodyAsync("/v1/status/peers", $"[\"{cluster.Agents[0].Address}:8300\"]");
        await cluster.Agents[0].UntilBodyAsync("/v1/operator/autopilot/configuration", "\"MinQuorum\":1");
        await Task.WhenAll(cluster.Agents.Skip(1).Select(agent => agent.Host.Left));
    }

    [Fact]
    public async Task Another_agent_goes_on_without_touching_what_the_first_has_written()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent server = cluster.Agents[0], first = await cluster.AddAsync(isServer: false, settings: Settings(Sync));
        string written = (await server.UntilBodyAsync(Web, "10.0.0.1")).Body;
        await cluster.AddAsync(isServer: false, settings: Settings(Sync));

        await first.StopAsync();
        _objects["endpointslices"] = [Kube.Slice("web", "10.0.0.1"), Kube.Slice("db", "10.0.0.2")];
        _objects["services"] = [Kube.Service("web"), Kube.Service("db")];

        await server.UntilBodyAsync("/v1/health/service/db-shop?passing", "10.0.0.2");
        Assert.Equal(written, (await server.GetAsync(Web)).Body);
    }

    [Fact]
    public async Task A_missing_right_is_a_finding_and_removes_nothing()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: Settings(Sync));
        HostedAgent server = cluster.Agents[0];
        await server.UntilBodyAsync(Web, "10.0.0.1");

        _objects["endpointslices"] = null;

        await UntilFindingAsync(server, "The catalog sync fails: the API of Kubernetes answered 403 endpointslices is forbidden");
        Assert.Contains("10.0.0.1", (await server.GetAsync(Web)).Body);
    }

    [Fact]
    public async Task A_failure_of_each_writer_in_turn_is_a_finding()
    {
        _mayWatch = false;

        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 2, settings: Settings(Sync));

        await UntilFindingAsync(cluster.Agents[1], "is forbidden");
    }

    [Fact]
    public async Task A_service_that_the_servers_refuse_holds_up_no_other()
    {
        _objects["services"] = [Kube.Service("bad"), Kube.Service("web")];
        _objects["endpointslices"] = [Kube.Slice("bad", "0.0.0.0"), Kube.Slice("web", "10.0.0.1")];
        _objects["nodes"] = null;

        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: Settings(Sync));

        await cluster.Agents[0].UntilBodyAsync(Web, "10.0.0.1");
        await UntilFindingAsync(cluster.Agents[0], "\"bad-shop\": Invalid service address");
    }

    [Theory]
    [InlineData("{}", "belongs to another writer")]
    [InlineData("""{"external-source": "kubernetes"}""", "belongs to HashiCorp's sync")]
    [InlineData("""{"external-source": "kubernetes", "external-k8s-owner": "u-2"}""", "belongs to the sync of \"u-2\"")]
    public async Task The_node_of_another_writer_is_a_finding_and_stays_as_it_is(string meta, string finding)
    {
        await using AgentCluster cluster = await WithOldNodeAsync(meta);
        string before = (await cluster.Agents[0].GetAsync("/v1/catalog/node/k8s-sync")).Body;

        await UntilFindingAsync(await cluster.AddAsync(isServer: false, settings: Settings(Sync)), finding);

        Assert.Equal(before, (await cluster.Agents[0].GetAsync("/v1/catalog/node/k8s-sync")).Body);
    }

    [Fact]
    public async Task Taking_over_removes_what_has_ended_since()
    {
        await using AgentCluster cluster = await WithOldNodeAsync("""{"external-source": "kubernetes"}""");

        await cluster.AddAsync(isServer: false, settings: Settings("sync { enabled = true, take_over = true }"));

        await cluster.Agents[0].UntilBodyAsync(Web, "10.0.0.1");
        await cluster.Agents[0].UntilBodyAsync("/v1/catalog/service/old", "[]");
    }

    private static async Task<AgentCluster> WithOldNodeAsync(string meta)
    {
        AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        Assert.Equal(200, (await cluster.Agents[0].SendAsync("PUT", "/v1/catalog/register", $$"""
            {"Node": "k8s-sync", "Address": "127.0.0.1", "NodeMeta": {{meta}},
             "Service": {"Service": "old", "Tags": ["k8s"], "Meta": {"external-source": "kubernetes"} } }
            """)).Status);
        return cluster;
    }

    private static Task UntilFindingAsync(HostedAgent agent, string text) => agent.UntilAsync(async () =>
        System.Text.RegularExpressions.Regex.Replace((await agent.RunAsync("doctor")).Output, @"\s+", " ").Contains(text), text);

    private static async Task<string> ProbesAsync(HostedAgent agent) =>
        $"{(await agent.GetAsync("/v1/agent/live")).Status} {(await agent.GetAsync("/v1/agent/ready")).Status}";

    private string Settings(string stanza)
    {
        string path = Path.Combine(_directory.Path, Path.GetRandomFileName());
        File.WriteAllText(path, $$"""
            {"current-context": "k", "contexts": [{"name": "k", "context": {"cluster": "k"} }],
             "clusters": [{"name": "k", "cluster": {"server": "{{_api.Url}}"} }]}
            """);
        return $"kubernetes {{\nkubeconfig = \"{path}\"\n{stanza}\n}}";
    }
}
