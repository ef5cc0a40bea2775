using Praetor.Tests.Host.Gateways;
using static Praetor.Tests.Host.Views.RelayedSites;

namespace Praetor.Tests.Host.Views;

/// <summary>Views of a datacenter whose servers are reached through mesh gateways only (views 7).</summary>
public sealed class ThroughGatewaysTests(GatedDatacenters sites) : IClassFixture<GatedDatacenters>
{
    [Fact]
    public async Task A_view_follows_a_datacenter_behind_its_gateway()
    {
        await PutAsync(sites.Secondary, "/v1/kv/gated", "old");
        HostedAgent client = await sites.AddClientAsync(
            """{"telemetry": {"prometheus_retention_time": "600s", "disable_hostname": true}}""");
        long index = (await FollowAsync(client, "/v1/kv/gated?dc=dc2")).Index;

        await PutAsync(sites.Secondary, "/v1/kv/gated", "new");

        Assert.Equal("new", (await FollowAsync(client, $"/v1/kv/gated?dc=dc2&raw&stale&index={index}")).Body);
    }
}
