using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Peering;

/// <summary>Peerings while servers fail (datacenters 6.5, 8). Numbers are rows of the checklist (datacenters 10).</summary>
public sealed class LostPeerTests
{
    private const string Passing = "web:overall-check=passing";

    [Fact]
    public async Task The_stream_follows_the_leaders_of_both_sides_and_no_instance_vanishes_40()
    {
        await using AgentCluster east = await AgentCluster.StartAsync(servers: 3), west = await AgentCluster.StartAsync(servers: 3);
        await east.Agents[0].UntilAsync(async () => (await east.Agents[0].JsonAsync("/v1/catalog/service/consul")).GetArrayLength() == 3, "three servers in the catalog");
        await west.Agents[0].DialAsync(east.Agents[0], "p");
        await east.Agents[0].ExportWebAsync("p");
        await west.Agents[0].UntilWebAsync("p", Passing);
        long created = await CreatedAsync();

        foreach ((AgentCluster cluster, string status) in new[] { (east, "warning"), (west, "critical") })
        {
            HostedAgent leader = await cluster.LeaderAsync();
            cluster.Agents.Remove(leader);
            await leader.DisposeAsync();
            await east.Agents[0].ExportWebAsync("p", status);
            await west.Agents[0].UntilWebAsync("p", $"web:overall-check={status}");
        }

        await Task.WhenAll(east.Agents.Concat(west.Agents).Select(static agent => agent.UntilStateAsync("p", "ACTIVE")));
        Assert.Equal(created, await CreatedAsync());

        async Task<long> CreatedAsync() => (await west.Agents[0].JsonAsync("/v1/health/service/web?peer=p"))[0].GetProperty("Service").GetProperty("CreateIndex").GetInt64();
    }

    [Theory]
    [InlineData("0s", "passing")]
    [InlineData("200ms", "critical")]
    public async Task Instances_of_a_dead_peer_stay_marked_until_a_new_token_leads_to_its_new_address_41(string criticalAfter, string status)
    {
        using var log = new LogLines();
        await using AgentCluster east = await AgentCluster.StartAsync(servers: 1), west = await AgentCluster.StartAsync(servers: 1, settings: $$$"""{"peering": {"critical_after": "{{{criticalAfter}}}"}}""", log: log);
        HostedAgent importer = west.Agents[0];
        await importer.DialAsync(east.Agents[0], "p");
        await east.Agents[0].ExportWebAsync("p");
        await importer.UntilWebAsync("p", Passing);

        await east.Agents[0].StopAsync();
        await importer.UntilStateAsync("p", "FAILING");
        await importer.UntilWebAsync("p", $"peerHealth={status} {Passing}");

        HostedAgent moved = await east.AddAsync(isServer: true, expect: 1, name: "s1");
        await moved.UntilBodyAsync("/v1/catalog/service/consul", $"\"wan\":\"{moved.Address}\"");
        await importer.DialAsync(moved, "p");
        await importer.UntilWebAsync("p", Passing);
        Assert.Equal(status == "critical", log.All.Any(static line => line.Contains("are now critical: peer_name=p", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(-2, "200ms", "critical")]
    [InlineData(2, "1h", "passing")]
    public async Task A_step_of_the_wall_clock_does_not_change_when_imports_turn_critical(int hours, string criticalAfter, string status)
    {
        var time = new ShiftedTime();
        string settings = $$$"""{"peering": {"critical_after": "{{{criticalAfter}}}"}}""";
        await using AgentCluster east = await AgentCluster.StartAsync(servers: 1);
        await using AgentCluster west = await AgentCluster.StartAsync(servers: 1, settings: settings, time: time);
        await west.Agents[0].DialAsync(east.Agents[0], "p");
        await east.Agents[0].ExportWebAsync("p");
        await west.Agents[0].UntilWebAsync("p", Passing);

        time.Advance(TimeSpan.FromHours(hours));
        await east.Agents[0].StopAsync();

        await west.Agents[0].UntilWebAsync("p", $"peerHealth={status} {Passing}");
    }

    [Theory]
    [InlineData(true, "the peer has deleted or lost this peering")]
    [InlineData(false, "no stream since this server became the leader")]
    public async Task A_side_that_missed_the_deletion_keeps_its_imports_and_says_why_it_fails(bool isDialer, string reason)
    {
        await using AgentCluster east = await AgentCluster.StartAsync(servers: 1), west = await AgentCluster.StartAsync(servers: 1);
        await (isDialer ? west.Agents[0].DialAsync(east.Agents[0], "p") : east.Agents[0].DialAsync(west.Agents[0], "p"));
        await east.Agents[0].ExportWebAsync("p");
        await west.Agents[0].UntilWebAsync("p", Passing);

        await west.Agents[0].StopAsync();
        await east.Agents[0].SendAsync("DELETE", "/v1/peering/p");
        await east.Agents[0].UntilBodyAsync("/v1/peering/p", "Peering not found");
        HostedAgent returned = await west.RestartAloneAsync("{}");

        await returned.UntilBodyAsync("/v1/peering/p", reason);
        await returned.UntilBodyAsync("/v1/health/service/web?peer=p", "web:overall-check");
    }

    [Fact]
    public async Task Imports_are_current_again_after_a_restore_of_an_old_snapshot()
    {
        await using AgentCluster east = await AgentCluster.StartAsync(servers: 1), west = await AgentCluster.StartAsync(servers: 1);
        await west.Agents[0].DialAsync(east.Agents[0], "p");
        await east.Agents[0].ExportWebAsync("p", "critical");
        await west.Agents[0].UntilWebAsync("p", "web:overall-check=critical");
        byte[] archive = (await west.Agents[0].GetAsync("/v1/snapshot")).Bytes;
        await east.Agents[0].ExportWebAsync("p");
        await west.Agents[0].UntilWebAsync("p", Passing);

        Assert.Equal(200, (await west.Agents[0].SendAsync("PUT", "/v1/snapshot", archive)).Status);
        await west.Agents[0].UntilWebAsync("p", Passing);
    }
}
