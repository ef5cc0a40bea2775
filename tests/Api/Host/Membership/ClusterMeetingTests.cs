namespace Praetor.Tests.Host.Membership;

/// <summary>An operator joins servers of two clusters by mistake.</summary>
public sealed class ClusterMeetingTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 1)]
    public async Task Two_clusters_joined_by_mistake_keep_their_data_and_keep_working(int prodServers, int testServers)
    {
        await using AgentCluster prod = await AgentCluster.StartAsync(prodServers);
        await using AgentCluster test = await AgentCluster.StartAsync(testServers, clients: 1);
        Assert.Equal(200, (await prod.Agents[0].SendAsync("PUT", "/v1/kv/whose", "prod")).Status);
        Assert.Equal(200, (await test.Agents[0].SendAsync("PUT", "/v1/kv/whose", "test")).Status);

        foreach ((HostedAgent from, HostedAgent to) in new[] { (test.Agents[0], prod.Agents[^1]), (prod.Agents[0], test.Agents[0]), (test.Agents[^1], prod.Agents[0]) })
        {
            (int code, _, string error) = await from.RunAsync("join", to.Address);
            Assert.Equal(1, code);
            Assert.Contains("are servers of different clusters, which are never merged", error, StringComparison.Ordinal);
        }

        await prod.WaitUntilWholeAsync();
        await test.WaitUntilWholeAsync();
        foreach ((AgentCluster cluster, string own) in new[] { (prod, "prod"), (test, "test") })
        {
            foreach (HostedAgent agent in cluster.Agents)
                Assert.Equal(own, (await agent.GetAsync("/v1/kv/whose?raw")).Body);
        }
    }
}
