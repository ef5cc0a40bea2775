using static Praetor.Tests.Host.Gateways.GatedDatacenters;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Host.Gateways;

/// <summary>Datacenters that only meet at their mesh gateways (datacenters 5, dataplane 7.1).</summary>
public sealed class FederationThroughGatewaysTests(GatedDatacenters sites) : IClassFixture<GatedDatacenters>
{
    [Fact]
    public async Task All_servers_are_alive_in_the_wan_pool_with_their_local_addresses()
    {
        await UntilAsync("s1.dc1=1 s1.dc2=1 s2.dc1=1", async () =>
            string.Join(' ', (await sites.Secondary.JsonAsync("/v1/agent/members?wan=1")).EnumerateArray().Select(static member => $"{member.GetProperty("Name")}={member.GetProperty("Status")}")));

        Assert.Contains($"{sites.Primary.Address}:8302", (await sites.Secondary.RunAsync("members", "-wan")).Output, StringComparison.Ordinal);
    }

    /// <summary>Only the acknowledgement of a datagram carries a coordinate.</summary>
    [Fact]
    public async Task Datagrams_reach_each_server_and_are_answered()
    {
        await sites.Secondary.UntilBodyAsync("/v1/coordinate/datacenters", "\"s2\"");
        await sites.Primary.UntilBodyAsync("/v1/coordinate/datacenters", "\"dc2\"");
    }

    [Fact]
    public Task The_key_ring_is_listed_across_gateways() => sites.Primary.UntilBodyAsync("/v1/operator/keyring", "\"NumNodes\":3");

    [Fact]
    public Task A_snapshot_streams_through_gateways() => UntilAsync("200", async () => $"{(await sites.Primary.GetAsync("/v1/snapshot?dc=dc2")).Status}");

    [Fact]
    public async Task Joining_the_wan_by_hand_is_refused() => Assert.Contains(
        "WAN join is disabled when wan federation via mesh gateways is enabled", (await sites.Secondary.RunAsync("join", "-wan", sites.Primary.Address)).Error, StringComparison.Ordinal);

    [Fact]
    public async Task A_mesh_gateway_leads_server_names_to_instances_and_to_other_datacenters_and_closes_unknown_ones_59()
    {
        using NamedApp near = NamedApp.Echoing("near"), far = NamedApp.Echoing("far");
        await sites.Primary.SidecarAsync("pay", 21059, near.Port);
        await sites.Secondary.SidecarAsync("pay", 21059, far.Port);
        string domain = await sites.Primary.TrustDomainAsync();
        async Task<string> CallAsync(string name) => await sites.Primary.CallAsync(GatewayPort, secure: await sites.Primary.TlsAsAsync("web", $"{name}.internal.{domain}"));

        await UntilAsync("200 near /", () => CallAsync("pay.default.dc1"));
        await UntilAsync("200 far /", () => CallAsync("pay.default.dc2"));
        Assert.Equal(Closed, await CallAsync("other.default.dc1"));
        Assert.Equal(Closed, await CallAsync("pay.default.dc3"));
    }

    [Theory]
    [InlineData("local", 9060)]
    [InlineData("remote", 9061)]
    public async Task A_caller_reaches_another_datacenter_through_gateways_only_60(string mode, int port)
    {
        using var app = NamedApp.Echoing("far");
        await sites.Secondary.RegisterAsync($"stock-{mode}-proxy", port,
            $"'Kind':'connect-proxy','TaggedAddresses':{{'wan':{{'Address':'{sites.Secondary.Address}','Port':1}}}},'Proxy':{{'DestinationServiceName':'stock-{mode}','LocalServicePort':{app.Port}}}");
        await sites.Primary.SidecarAsync(mode, port + 100, 1, $"'DestinationName':'stock-{mode}','Datacenter':'dc2','LocalBindPort':{port},'MeshGateway':{{'Mode':'{mode}'}}");

        await UntilAsync("200 far /", () => sites.Primary.CallAsync(port));
        string plan = (await sites.Primary.GetAsync($"/v1/internal/mesh/plan/{mode}-proxy")).Body;
        Assert.Equal(mode == "local", plan.Contains($"\"{sites.Primary.Address}\",\"Port\":{GatewayPort}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_secondary_reaches_the_primary_before_it_has_a_working_gateway_and_after_all_gateways_of_the_primary_have_moved()
    {
        await using var own = new GatedDatacenters();
        await own.StartWithoutSecondGatewayAsync(primaryServers: 1);
        Assert.Equal(500, (await own.Primary.GetAsync("/v1/kv/whole/s1?dc=dc2")).Status);
        await AddGatewayAsync(own.Secondary);
        await UntilReachesAsync(own.Primary, "dc2");

        await own.Primary.SendAsync("PUT", "/v1/agent/service/deregister/gate");
        await own.Secondary.UntilBodyAsync("/v1/kv/whole/s1?dc=dc1", "Remote DC has no server currently reachable");
        await AddGatewayAsync(own.Primary, "moved", GatewayPort + 1);

        await UntilReachesAsync(own.Secondary, "dc1");
        await UntilReachesAsync(own.Primary, "dc2");
    }
}
