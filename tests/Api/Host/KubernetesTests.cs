using Praetor.Tests.Integrations.Kubernetes;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>Whole agents beside a stand-in for Kubernetes (kubernetes 1, 2, 3.3).</summary>
public sealed class KubernetesTests : IAsyncDisposable
{
    private const string Web = "/v1/health/service/web-shop?passing";
    private const string Sync = """sync { enabled = true }""";

    private readonly KubeApi _api = new();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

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
        _api.Objects["statefulsets"] = ["""{"spec": {"replicas": 3}}"""];
        await using var cluster = AgentCluster.Empty();
        for (int i = 0; i < 3; i++)
            await cluster.AddAsync(isServer: true, expect: 3, _api.Settings($"stateful_set_pod = \"a/s-{i}\""));
        await cluster.Agents[0].UntilBodyAsync("/v1/operator/autopilot/configuration", "\"MinQuorum\":3");

        _api.Objects["statefulsets"] = ["""{"spec": {"replicas": 1}}"""];

        await cluster.Agents[0].UntilBodyAsync("/v1/status/peers", $"[\"{cluster.Agents[0].Address}:8300\"]");
        await cluster.Agents[0].UntilBodyAsync("/v1/operator/autopilot/configuration", "\"MinQuorum\":1");
        await Task.WhenAll(cluster.Agents.Skip(1).Select(agent => agent.Host.Left));
    }

    [Fact]
    public async Task Another_agent_goes_on_without_touching_what_the_first_has_written()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent server = cluster.Agents[0], first = await cluster.AddAsync(isServer: false, settings: _api.Settings(Sync));
        string written = (await server.UntilBodyAsync(Web, "10.0.0.1")).Body;
        await cluster.AddAsync(isServer: false, settings: _api.Settings(Sync));

        await first.StopAsync();
        _api.Objects["endpointslices"] = [Kube.Slice("web", "10.0.0.1"), Kube.Slice("db", "10.0.0.2")];
        _api.Objects["services"] = [Kube.Service("web"), Kube.Service("db")];

        await server.UntilBodyAsync("/v1/health/service/db-shop?passing", "10.0.0.2");
        Assert.Equal(written, (await server.GetAsync(Web)).Body);
    }

    [Fact]
    public async Task A_missing_right_is_a_finding_and_removes_nothing()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings(Sync));
        HostedAgent server = cluster.Agents[0];
        await server.UntilBodyAsync(Web, "10.0.0.1");

        _api.Objects["endpointslices"] = null;

        await UntilFindingAsync(server, "The catalog sync fails: the API of Kubernetes answered 403 endpointslices is forbidden");
        Assert.Contains("10.0.0.1", (await server.GetAsync(Web)).Body);
    }

    [Fact]
    public async Task A_sync_that_fails_shows_in_a_gauge()
    {
        _api.Objects["endpointslices"] = null;

        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings(Sync)
            + """ telemetry { prometheus_retention_time = "1h" disable_hostname = true }""");

        await cluster.Agents[0].UntilBodyAsync("/v1/agent/metrics?format=prometheus", "consul_kubernetes_duty_failing{duty=\"sync\"} 1");
    }

    [Fact]
    public async Task Servers_go_on_with_their_node_after_a_restore_in_another_cluster()
    {
        byte[] snapshot;
        await using (AgentCluster lost = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings(Sync)))
        {
            await lost.Agents[0].UntilBodyAsync(Web, "10.0.0.1");
            // Its session would hold the lock until its TTL has passed.
            await lost.Agents[0].SendAsync("DELETE", "/v1/kv/praetor?recurse");
            snapshot = (await lost.Agents[0].GetAsync("/v1/snapshot")).Bytes;
        }

        _api.BecomeAnotherCluster();
        _api.Objects["endpointslices"] = [Kube.Slice("web", "10.0.0.2")];
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings(Sync));
        HostedAgent server = cluster.Agents[0];

        Assert.Equal(200, (await server.SendAsync("PUT", "/v1/snapshot", snapshot)).Status);

        await server.UntilAsync(
            async () => (await server.GetAsync(Web)).Body is var now && now.Contains("10.0.0.2") && !now.Contains("10.0.0.1"), "one pod");
    }

    [Fact]
    public async Task Servers_of_a_StatefulSet_remove_the_node_of_an_earlier_name()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings(
            """stateful_set_pod = "a/s-0", sync { enabled = true, owner = "a", node_name = "next" }"""));
        HostedAgent server = cluster.Agents[0];
        await server.UntilBodyAsync(Web, "10.0.0.1");
        foreach (string owner in (string[])["a", "b"])
        {
            string node = $$"""{"Node": "of-{{owner}}", "Address": "a", "NodeMeta": {"external-k8s-owner": "u-1 {{owner}}"} }""";
            Assert.Equal(200, (await server.SendAsync("PUT", "/v1/catalog/register", node)).Status);
        }

        // The writer begins anew.
        await server.SendAsync("DELETE", "/v1/kv/praetor?recurse");

        await server.UntilAsync(async () => !(await server.GetAsync("/v1/catalog/nodes")).Body.Contains("of-a"), "the removal");
        Assert.Contains("of-b", (await server.GetAsync("/v1/catalog/nodes")).Body);
    }

    [Fact]
    public async Task An_instance_with_named_ports_still_shows_its_port_in_the_list_of_its_node()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings(Sync));

        Reply listed = await cluster.Agents[0].UntilBodyAsync("/v1/catalog/node-services/k8s-sync", "\"Ports\"");

        Assert.Contains("\"Port\":8080,\"Ports\"", listed.Body);
    }

    [Feature("Kubernetes")]
    [Fact]
    public async Task An_instance_that_the_servers_refuse_keeps_no_dead_one_in_the_catalog()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings(Sync));
        await cluster.Agents[0].UntilBodyAsync(Web, "10.0.0.1");

        _api.Objects["endpointslices"] = [Kube.Slice("web", "0.0.0.0")];

        await cluster.Agents[0].UntilAsync(async () => (await cluster.Agents[0].JsonAsync(Web)).GetArrayLength() == 0, "no instance");
    }

    [Fact]
    public async Task A_sync_without_an_agent_takes_the_instances_as_they_are_and_goes_on()
    {
        _api.Objects["pods"] = [Kube.Pod("connect-service-upstreams=db:1")];
        string settings = _api.Settings("sync { enabled = true, mesh = true }");
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent server = cluster.Agents[0], first = await cluster.AddAsync(isServer: false, settings: settings);
        await server.UntilBodyAsync(Web, "10.0.0.1");
        await server.UntilBodyAsync("/v1/health/connect/web--shop?passing", "10.0.0.1");
        string written = await InstancesAsync();
        await first.StopAsync();
        _api.Objects["services"] = [Kube.Service("web"), Kube.Service("db")];
        _api.Objects["endpointslices"] = [Kube.Slice("web", "10.0.0.1"), Kube.Slice("db", "10.0.0.2")];
        using var stop = new CancellationTokenSource();

        var sync = server.RunUntilAsync(
            stop.Token, "catalog", "sync", $"-config-file={_api.FileOf(settings, ".hcl")}", $"-status-addr={server.Address}:8080");

        await server.UntilBodyAsync("/v1/health/service/db-shop?passing", "10.0.0.2");
        await stop.CancelAsync();
        Assert.Equal((0, written), ((await sync).Code, await InstancesAsync()));

        async Task<string> InstancesAsync() =>
            (await server.GetAsync(Web)).Body + (await server.GetAsync("/v1/health/connect/web--shop")).Body;
    }

    [Fact]
    public async Task A_pod_that_asks_for_a_sidecar_and_has_none_is_a_finding()
    {
        _api.Objects["pods"] = [];
        _api.PodsWithoutSidecar = [Kube.Pod("connect-inject=false", space: "bank"), Kube.Pod()];

        await using AgentCluster cluster =
            await AgentCluster.StartAsync(servers: 1, settings: _api.Settings("sync { enabled = true, mesh = true }"));

        await UntilFindingAsync(cluster.Agents[0], "until they are replaced: shop/p1.");
    }

    [Fact]
    public async Task A_failure_of_each_writer_in_turn_is_a_finding()
    {
        _api.ForbidWatches();

        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 2, settings: _api.Settings(Sync));

        await UntilFindingAsync(cluster.Agents[1], "is forbidden");
    }

    [Fact]
    public async Task A_service_that_the_servers_refuse_holds_up_no_other()
    {
        _api.Objects["services"] = [Kube.Service("bad"), Kube.Service("web")];
        _api.Objects["endpointslices"] = [Kube.Slice("bad", "0.0.0.0"), Kube.Slice("web", "10.0.0.1")];
        _api.Objects["nodes"] = null;

        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings(Sync));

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

        await UntilFindingAsync(await cluster.AddAsync(isServer: false, settings: _api.Settings(Sync)), finding);

        Assert.Equal(before, (await cluster.Agents[0].GetAsync("/v1/catalog/node/k8s-sync")).Body);
    }

    [Fact]
    public async Task Taking_over_removes_what_has_ended_since()
    {
        await using AgentCluster cluster = await WithOldNodeAsync("""{"external-source": "kubernetes"}""");

        await cluster.AddAsync(isServer: false, settings: _api.Settings("sync { enabled = true, take_over = true }"));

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

    internal static Task UntilFindingAsync(HostedAgent agent, string text) => agent.UntilAsync(async () =>
        System.Text.RegularExpressions.Regex.Replace((await agent.RunAsync("doctor")).Output, @"\s+", " ").Contains(text), text);

    private static async Task<string> ProbesAsync(HostedAgent agent) =>
        $"{(await agent.GetAsync("/v1/agent/live")).Status} {(await agent.GetAsync("/v1/agent/ready")).Status}";
}
