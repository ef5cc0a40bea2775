using System.Net;
using Praetor.Tests.Dns;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>DNS with <c>dns_config.failover</c> and <c>translate_wan_addrs</c> (datacenters 2.7, 11.2).</summary>
public sealed class RemoteNameTests(RemoteNameTests.Sites sites) : IClassFixture<RemoteNameTests.Sites>
{
    [Theory]
    [InlineData("far.service", "A", "10.2.0.5", "192.0.2.5")]
    [InlineData("blue.far.service", "A", "10.2.0.5", "192.0.2.5")]
    [InlineData("far.connect", "A", "10.2.0.5", "192.0.2.5")]
    [InlineData("sick.service", "A", "10.2.0.5", "192.0.2.5")]
    [InlineData("_far._tcp.service", "SRV", "80 0a020005.addr.dc2.consul.", "8080 c0000205.addr.dc2.consul.")]
    [InlineData("both.service", "A", "10.1.0.5", "10.1.0.5")]
    [InlineData("both.service.dc2", "A", "10.2.0.5", "192.0.2.5")]
    [InlineData("host.node.dc2", "A", "10.2.0.1", "192.0.2.1")]
    [InlineData("host.node", "A", "10.1.0.1", "10.1.0.1")]
    public async Task The_agent_that_is_asked_decides_on_failover_and_addresses(string name, string type, string plain, string translated)
    {
        Assert.EndsWith(" " + plain, Assert.Single((await AskAsync(sites.Server, name, type)).Answers).ToString(), StringComparison.Ordinal);
        Assert.EndsWith(" " + translated, Assert.Single((await AskAsync(sites.Translating, name, type)).Answers).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("far.service.dc1")]
    [InlineData("red.far.service")]
    [InlineData("!red.far.service")]
    [InlineData("none.service")]
    public async Task A_named_datacenter_and_a_tag_still_count(string name) => Assert.Equal("NXDOMAIN", (await AskAsync(sites.Server, name, "A")).Code);

    private static Task<DnsMessage> AskAsync(HostedAgent agent, string name, string type) =>
        DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(agent.Address), 8600), new DnsQuery(name + ".consul", type), "udp");

    /// <summary>dc1 has a server that asks the nearest datacenter, and a client agent that has a list and translates addresses.</summary>
    public sealed class Sites : IAsyncLifetime
    {
        private readonly AgentCluster _near = AgentCluster.Empty();
        private readonly AgentCluster _far = AgentCluster.Empty();

        internal HostedAgent Server => _near.Agents[0];

        internal HostedAgent Translating => _near.Agents[1];

        public async ValueTask InitializeAsync()
        {
            await _near.AddAsync(isServer: true, expect: 1, "dns_config { failover { nearest_n = 1 } }");
            await _near.AddAsync(isServer: false, settings: """{"translate_wan_addrs": true, "dns_config": {"failover": {"datacenters": ["dc9", "DC2"]}}}""");
            await _far.AddAsync(isServer: true, expect: 1, $$"""{"datacenter": "dc2", "retry_join_wan": ["{{Server.Address}}"]}""");
            foreach ((int site, string name, string status) in new[] { (1, "both", "passing"), (1, "sick", "critical"), (2, "both", "passing"), (2, "sick", "passing"), (2, "far", "passing") })
            {
                await Server.UntilAsync(async () => (await Translating.SendAsync("PUT", "/v1/catalog/register", $$"""
                    {"Datacenter": "dc{{site}}", "Node": "host", "Address": "10.{{site}}.0.1", "TaggedAddresses": {"wan": "192.0.2.1"}, "Check": {"Name": "{{name}}", "ServiceID": "{{name}}", "Status": "{{status}}"},
                     "Service": {"Service": "{{name}}", "Tags": ["blue"], "Port": 80, "Address": "10.{{site}}.0.5", "Connect": {"Native": true}, "TaggedAddresses": {"wan": {"Address": "192.0.2.5", "Port": 8080} } } }
                    """)).Status == 200, "registration");
            }
        }

        public async ValueTask DisposeAsync()
        {
            await _near.DisposeAsync();
            await _far.DisposeAsync();
        }
    }
}
