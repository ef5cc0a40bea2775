using Praetor.Api.Dns;
using Praetor.Core.State.Peering;
using Praetor.Core.State.PreparedQueries;
using Praetor.Tests.Support;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Dns;

/// <summary>Names of what a peer exports, beside a local node and service of the same names (dns 2, 5).</summary>
public sealed class PeerAnswerTests
{
    private readonly DnsWorld _world = new DnsWorld(callers: TestPeer.Callers()) { Token = "all" }
        .Node("n1", "10.0.0.1").Service("n1", "web").Service("n1", "web-proxy", proxyFor: "web")
        .Apply(TestPeer.Create()).Apply(TestPeer.Import(Service("web") with { Tags = ["v1"] })).Apply(TestPeer.Import(TestPeer.Proxy("web")))
        .Query(new PreparedQuery { Name = "q", Service = new QueriedService { Name = "web", Tags = ["v1"], FailoverTargets = [new("north", ""), new("east", "")] } });

    [Theory]
    [InlineData("web.service.EAST.peer.consul", "A", "10.9.0.1")]
    [InlineData("v1.web.service.east.peer.consul", "A", "10.9.0.1")]
    [InlineData("v2.web.service.east.peer.consul", "A", "")]
    [InlineData("n1.node.east.peer.consul", "A", "10.9.0.1")]
    [InlineData("web.virtual.east.consul", "A", "240.0.0.2")]
    [InlineData("web.virtual.east.peer.consul", "A", "240.0.0.2")]
    [InlineData("web.service.east.peer.consul", "SRV", "1 1 80 n1.node.east.peer.consul.")]
    [InlineData("web-sidecar-proxy.service.east.peer.consul", "SRV", "1 1 443 c6336402.addr.consul.")]
    [InlineData("q.query.consul", "SRV", "1 1 80 n1.node.east.peer.consul.")]
    public void A_name_in_a_peer_is_answered_for_tokens_that_may_read_imports_20(string name, string type, string data)
    {
        foreach ((string token, string expected) in new[] { ("all", data), ("named", ""), ("proxy", data) })
        {
            _world.Token = token;
            Assert.Equal(expected, string.Join(' ', _world.Ask(name, type).AnswerData));
        }
    }

    [Theory]
    [InlineData("web.service.east.peer.consul", "198.51.100.1")]
    [InlineData("n1.node.east.peer.consul", "198.51.100.1")]
    public void An_agent_that_translates_addresses_does_so_for_peers(string name, string address) => Assert.Equal(
        [address], new DnsWorld(new DnsOptions { WanAddressesOutside = "dc1" }).Apply(TestPeer.Create()).Apply(TestPeer.Import(Service("web"))).Ask(name).AnswerData);

    [Theory]
    [InlineData("east.consul")]
    [InlineData("virtual.east.consul")]
    [InlineData("east.peer.consul")]
    [InlineData("service.east.peer.consul")]
    public void The_names_above_those_of_a_peer_exist_for_tokens_that_may_read_imports(string name)
    {
        Assert.Equal("NOERROR", _world.Ask(name).Code);
        _world.Token = "named";
        Assert.Equal("NXDOMAIN", _world.Ask(name).Code);
    }

    [Fact]
    public void Health_in_the_peer_changes_its_answers_and_no_local_one()
    {
        Assert.Single(_world.Ask("web.service.east.peer.consul").Answers);
        _world.Apply(TestPeer.Import(Service("web"), SharedHealth.Maintenance));

        Assert.Equal("NXDOMAIN", _world.Ask("web.service.east.peer.consul").Code);
        Assert.Equal(["10.0.0.1"], _world.Ask("web.service.consul").AnswerData);
    }

    [Fact]
    public void A_host_name_from_a_peer_is_not_looked_up_in_the_local_catalog()
    {
        _world.Apply(TestPeer.Import(Service("web") with { Address = "n1.node.consul" }));

        Assert.Equal(["n1.node.consul."], _world.Ask("web.service.east.peer.consul").AnswerData);
    }
}
