namespace Praetor.Tests.Host.Peering;

/// <summary>Imports and exports in the lists that Consul's UI reads (http-agent 8, datacenters 6.5).</summary>
public sealed class PeerListsTests(PeeredClusters clusters) : IClassFixture<PeeredClusters>
{
    [Fact]
    public async Task Imported_services_and_nodes_name_their_peer_and_exports_are_listed_by_peer()
    {
        await clusters.West.DialAsync(clusters.East, "p");
        await clusters.East.ExportWebAsync("p");
        await clusters.West.UntilBodyAsync("/v1/internal/ui/services", "\"PeerName\":\"p\"");

        Assert.Equal(["consul", "web"], await NamesAsync(clusters.West, "services"));
        Assert.Equal(["web"], await NamesAsync(clusters.West, "services?peer=p"));
        Assert.Equal("p", (await clusters.West.JsonAsync("/v1/internal/ui/nodes")).EnumerateArray().Last().GetProperty("PeerName").GetString());
        Assert.Equal("10.0.0.1", (await clusters.West.JsonAsync("/v1/internal/ui/node/n1?peer=p")).GetProperty("Address").GetString());
        Assert.Equal(["web"], await NamesAsync(clusters.East, "exported-services?peer=p"));
        Assert.Empty(await NamesAsync(clusters.East, "exported-services?peer=waiting"));
    }

    private static async Task<IEnumerable<string?>> NamesAsync(HostedAgent agent, string list) =>
        (await agent.JsonAsync($"/v1/internal/ui/{list}")).EnumerateArray().Select(static row => row.GetProperty("Name").GetString());
}
