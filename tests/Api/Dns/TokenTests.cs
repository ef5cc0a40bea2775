using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Wire;
using Praetor.Core.State.PreparedQueries;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns;

/// <summary>What the DNS token may look up (dns 12).</summary>
public sealed class TokenTests
{
    private const string Servers = """node_prefix "" { policy = "read" } service "consul" { policy = "read" }""";

    private static readonly Dictionary<string, string> s_tokens = new()
    {
        ["all"] = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""",
        ["web"] = """node_prefix "" { policy = "read" } service "web" { policy = "read" }""",
        ["n1"] = """node "n1" { policy = "read" } service_prefix "" { policy = "read" }""",
        ["nodes"] = """node_prefix "" { policy = "read" }""",
        ["servers"] = Servers,
        ["letters"] = """node_prefix "" { policy = "read" } service "Shop" { policy = "read" } service "Shop-proxy" { policy = "read" }""",
    };

    private readonly DnsWorld _world = new DnsWorld(callers: new RuledCallers(s_tokens))
        .Node("n1", "10.0.0.1").Node("n2", "10.0.0.2")
        .Service("n1", "web").Service("n2", "web").Service("n2", "db").Service("n2", "consul")
        .Service("n1", "web-proxy", id: "p1", proxyFor: "web").Service("n2", "db-proxy", id: "p2", proxyFor: "db")
        .Query(new PreparedQuery { Name = "own", Service = new QueriedService { Name = "db" } })
        .Query(new PreparedQuery { Name = "captured", Token = "all", Service = new QueriedService { Name = "db" } })
        .Query(new PreparedQuery { Name = "limited", Token = "web", Service = new QueriedService { Name = "db" } })
        .Query(new PreparedQuery { Name = "lost", Token = "no such token", Service = new QueriedService { Name = "db" } });

    [Theory]
    [InlineData("all", "n2.node.consul", "NOERROR", "10.0.0.2")]
    [InlineData("n1", "n1.node.consul", "NOERROR", "10.0.0.1")]
    [InlineData("n1", "n2.node.consul", "NXDOMAIN", "")]
    [InlineData("", "n1.node.consul", "NXDOMAIN", "")]
    [InlineData("all", "web.service.consul", "NOERROR", "10.0.0.1 10.0.0.2")]
    [InlineData("web", "web.service.consul", "NOERROR", "10.0.0.1 10.0.0.2")]
    [InlineData("n1", "web.service.consul", "NOERROR", "10.0.0.1")]
    [InlineData("web", "db.service.consul", "NXDOMAIN", "")]
    [InlineData("n1", "db.service.consul", "NXDOMAIN", "")]
    [InlineData("", "web.service.consul", "NXDOMAIN", "")]
    [InlineData("all", "db.connect.consul", "NOERROR", "10.0.0.2")]
    [InlineData("n1", "db.connect.consul", "NXDOMAIN", "")]
    [InlineData("web", "db.connect.consul", "SERVFAIL", "")]
    [InlineData("web", "db.ingress.consul", "SERVFAIL", "")]
    [InlineData("web", "db.virtual.consul", "SERVFAIL", "")]
    [InlineData("all", "db.virtual.consul", "NOERROR", "240.0.0.2")]
    [InlineData("all", "own.query.consul", "NOERROR", "10.0.0.2")]
    [InlineData("web", "own.query.consul", "NXDOMAIN", "")]
    [InlineData("web", "captured.query.consul", "NOERROR", "10.0.0.2")]
    [InlineData("", "captured.query.consul", "NOERROR", "10.0.0.2")]
    [InlineData("all", "limited.query.consul", "NXDOMAIN", "")]
    [InlineData("all", "lost.query.consul", "SERVFAIL", "")]
    [InlineData("", "0a000001.addr.consul", "NOERROR", "10.0.0.1")]
    [InlineData("no such token", "0a000001.addr.consul", "NOERROR", "10.0.0.1")]
    [InlineData("no such token", "n1.node.consul", "SERVFAIL", "")]
    [InlineData("no such token", "web.service.consul", "SERVFAIL", "")]
    [InlineData("no such token", "none.service.consul", "SERVFAIL", "")]
    public void An_address_is_found_if_the_token_may_read_it(string token, string name, string code, string addresses)
    {
        _world.Token = token;

        // The second answer comes from the caches.
        for (int i = 0; i < 2; i++)
        {
            DnsMessage answer = _world.Ask(name);
            Assert.Equal((code, addresses), (answer.Code, string.Join(' ', answer.AnswerData.Order())));
        }
    }

    [Theory]
    [InlineData("shop.service.consul", "10.0.0.1")]
    [InlineData("SHOP.service.consul", "10.0.0.1")]
    [InlineData("shop.connect.consul", "10.0.0.2")]
    [InlineData("shop.virtual.consul", "240.0.0.3")]
    public void A_rule_applies_to_the_name_as_it_is_registered(string name, string address)
    {
        _world.Service("n1", "Shop").Service("n2", "Shop-proxy", id: "p3", proxyFor: "Shop").Token = "letters";

        DnsMessage answer = _world.Ask(name);

        Assert.Equal(("NOERROR", address), (answer.Code, string.Join(' ', answer.AnswerData)));
    }

    [Theory]
    [InlineData("all", "NS", 1)]
    [InlineData("servers", "NS", 1)]
    [InlineData("web", "NS", 0)]
    [InlineData("", "NS", 0)]
    [InlineData("", "SOA", 1)]
    [InlineData("no such token", "SOA", 1)]
    public void Name_servers_are_those_that_the_token_may_read(string token, string type, int answers)
    {
        _world.Token = token;

        Assert.Equal(answers, _world.Ask("consul", type).Answers.Count);
    }

    [Theory]
    [InlineData("n1", "1.0.0.10.in-addr.arpa", "NOERROR")]
    [InlineData("n1", "2.0.0.10.in-addr.arpa", "NXDOMAIN")]
    [InlineData("no such token", "1.0.0.10.in-addr.arpa", "NXDOMAIN")]
    public void An_address_has_the_name_of_a_node_that_the_token_may_read(string token, string name, string code)
    {
        _world.Token = token;

        Assert.Equal(code, _world.Ask(name, "PTR").Code);
    }

    [Fact]
    public void Another_token_and_another_state_are_seen_with_the_next_query()
    {
        (_world.Token, string[] expected) = ("n1", ["10.0.0.1"]);
        Assert.Equal(expected, _world.Ask("web.service.consul").AnswerData);
        _world.Node("n1", "10.0.0.9");
        Assert.Equal(["10.0.0.9"], _world.Ask("web.service.consul").AnswerData);
        _world.Token = "web";

        Assert.Equal(2, _world.Ask("web.service.consul").AnswerData.Count());
    }

    [Theory]
    [InlineData("web", 2)]
    [InlineData("n1", 1)]
    [InlineData("", 0)]
    public async Task A_client_agent_sends_its_own_token(string token, int addresses)
    {
        _world.Token = "all";
        var server = new ForwardedDns("dc1", _world.State(), seed: 1, _world.Time, NullLogger.Instance);
        byte[] settings = DnsQueryCodec.EncodeSettings("consul.", "", new DnsOptions());
        byte[] query = DnsQueryCodec.EncodeQuery(settings, new DnsClientInfo(DnsTransport.Udp, [], "c1", token), new DnsQuery("web.service.consul", "A").ToBytes(), null);

        PooledReply reply = DnsQueryCodec.DecodeAnswer((await server.AnswerAsync(query, CancellationToken.None)).Span, offset: 0);

        Assert.Equal(addresses, DnsMessage.Parse(reply.Array.AsSpan(0, reply.Length)).Answers.Count);
    }

    [Fact]
    public void The_visible_state_is_made_once_for_a_state_and_a_token()
    {
        _world.Token = "n1";
        _world.Ask("web.service.consul");
        byte[] query = new DnsQuery("web.service.consul", "A").ToBytes();
        byte[] reply = _world.AskRaw(query);

        // The reply's own buffer and the handle of the service are all that is allocated.
        Assert.InRange(AllocatedBytes.InSteadyState(() => _world.AskRaw(query)), 0, DnsLimits.MessageBytes + reply.Length + 256);
    }
}
