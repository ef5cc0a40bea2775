using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Tests.Host;
using Praetor.Tests.State;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Doctor;

/// <summary>Findings about hosts that come from another cluster.</summary>
[Slow]
public sealed class EarlierClusterTests
{
    private const string Doctor = "/v1/operator/doctor";
    private const string Empty = "this one is empty";

    [Fact]
    public async Task A_replaced_cluster_is_a_finding_until_a_snapshot_with_data_is_restored()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);
        HostedAgent server = cluster.Agents[0];
        await server.SendAsync("PUT", "/v1/kv/old", "x");
        byte[] good = (await server.GetAsync("/v1/snapshot")).Bytes;

        server = await ReplaceServerAsync(cluster);

        await server.UntilBodyAsync(Doctor, Empty);
        byte[] empty = (await server.GetAsync("/v1/snapshot")).Bytes;
        await server.SendAsync("PUT", "/v1/kv/new", "x");
        await server.UntilBodyAsync(Doctor, "has taken writes without a restore");
        await server.SendAsync("PUT", "/v1/snapshot", empty);
        await server.UntilBodyAsync(Doctor, Empty);
        await server.SendAsync("PUT", "/v1/snapshot", good);
        Assert.DoesNotContain("were replaced", (await server.JsonAsync(Doctor)).GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_restore_of_a_cluster_that_held_only_services_ends_the_finding()
    {
        await using AgentCluster cluster = await StartUnusedAsync();
        byte[] good = (await cluster.Agents[0].GetAsync("/v1/snapshot")).Bytes;
        HostedAgent server = await ReplaceServerAsync(cluster);
        await server.UntilBodyAsync(Doctor, Empty);

        Assert.Equal(200, (await server.SendAsync("PUT", "/v1/snapshot", good)).Status);

        Assert.DoesNotContain("were replaced", (await server.JsonAsync(Doctor)).GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backups_are_unrestored_while_clients_knew_another_cluster_and_the_new_one_is_unused()
    {
        using var folder = new TemporaryDirectory();
        await using AgentCluster cluster = await StartUnusedAsync();
        string own = Directory.CreateDirectory(Path.Join(folder.Path, "own")).FullName;
        HostedAgent server = await ReplaceServerAsync(
            cluster, $$"""snapshot_agent { snapshot { interval = "1s" } local_storage { path = "{{own}}" } }""");
        await server.UntilAsync(() => Task.FromResult(Directory.GetFiles(own, "*.unrestored").Length > 0), "backup of the leader");

        await server.RunAsync("snapshot", "agent", "-interval=0", $"-local-path={folder.Path}");

        string archive = Assert.Single(Directory.GetFiles(folder.Path, "*.unrestored"));
        Assert.Contains("no client had written", (await server.RunAsync("snapshot", "restore", archive)).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("old", "", "StartedEmpty")]
    [InlineData("old old new", "", "StartedEmpty StartedEmpty")]
    [InlineData("old new", "", "")]
    [InlineData("old", "written", "NotRestored")]
    [InlineData("old", "emptied", "NotRestored")]
    public void A_loss_needs_most_clients_as_witnesses_and_is_critical_only_before_a_write(string clients, string keys, string expected)
    {
        var state = new StateHarness();
        if (keys.Length > 0)
            state.Put("key", "value");
        if (keys == "emptied")
            state.Delete("key");
        Member[] members = [.. clients.Split(' ').Select(static kind => MemberWith(kind == "old" ? "1" : ""))];

        IEnumerable<Symptom> found = KnownCluster.Judge(members, state.Root, configuredEntries: 0, DateTimeOffset.UnixEpoch);

        Assert.Equal(expected, string.Join(' ', found.Select(static each => each.Kind)));
    }

    [Fact]
    public async Task An_imported_node_without_its_agent_is_a_finding_only_with_a_service()
    {
        const string Finding = "imported nodes have not joined";
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent server = cluster.Agents[0];
        await server.SendAsync("PUT", "/v1/catalog/register", """
            {"Node": "old", "Address": "192.0.2.1", "Service": {"Service": "web"}, "Check": {"Name": "serfHealth", "Status": "passing",
             "Output": "Imported from Consul. The node is removed unless its agent joins by 2200-01-01T00:00:00Z"}}
            """);
        await server.UntilBodyAsync(Doctor, Finding);

        await server.SendAsync("PUT", "/v1/catalog/deregister", """{"Node": "old", "ServiceID": "web"}""");

        Assert.DoesNotContain(Finding, (await server.JsonAsync(Doctor)).GetRawText(), StringComparison.Ordinal);
    }

    private static Member MemberWith(string tag) => new()
    {
        Name = "c",
        Addr = "127.0.0.1",
        Status = MemberStatus.Alive,
        Tags = new Dictionary<string, string> { [KnownCluster.Tag] = tag },
    };

    private static async Task<AgentCluster> StartUnusedAsync()
    {
        AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1), client = await cluster.AddAsync(isServer: false);
        await client.SendAsync("PUT", "/v1/agent/service/register", """{"Name": "web"}""");
        await server.UntilBodyAsync("/v1/catalog/services", "web");
        return cluster;
    }

    private static async Task<HostedAgent> ReplaceServerAsync(AgentCluster cluster, string settings = "{}")
    {
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[1]);
        await client.UntilAsync(() => Task.FromResult(File.Exists(Path.Join(cluster.DataOf(client.Name), "serf", "cluster"))), "the id");
        await client.StopAsync();
        await server.StopAsync();
        Directory.Delete(cluster.DataOf(server.Name), recursive: true);
        server = await cluster.RestartAloneAsync(settings);
        await cluster.RestartAsync(client);
        return server;
    }
}
