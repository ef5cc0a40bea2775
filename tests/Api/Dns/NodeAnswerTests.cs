using Praetor.Api.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns;

/// <summary><c>.node</c> names (dns 3).</summary>
public class NodeAnswerTests
{
    private const string Id = "5fbcf7e1-aaaa-bbbb-cccc-000000000001";

    private readonly DnsWorld _world = new DnsWorld(new DnsOptions { NodeTtl = TimeSpan.FromSeconds(12.9) })
        .Node("n1", "10.0.0.1", Id, meta: [("rack", "r1"), ("zone", "z")])
        .Node("n6", "2001:db8::1")
        .Node("Foo.Bar", "10.0.0.2")
        .Node("ext", "www.example.com")
        .Node("both", "10.0.0.3", tagged: [("lan_ipv4", "10.0.0.33"), ("lan_ipv6", "2001:db8::33")]);

    [Fact]
    public void An_address_answer_has_the_metadata_as_additional_records()
    {
        DnsMessage reply = _world.Ask("n1.node.consul");
        Assert.Equal(["n1.node.consul. 12 A 10.0.0.1"], reply.Answers.Select(r => r.ToString()));
        Assert.Equal(["n1.node.consul. 12 TXT \"rack=r1\"", "n1.node.consul. 12 TXT \"zone=z\""], reply.Additional.Select(r => r.ToString()));
        Assert.Empty(reply.Authority);
    }

    [Theory]
    [InlineData("ext", "ext.node.consul. 12 CNAME www.example.com.")]
    [InlineData("n1", null)]
    public void The_type_CNAME_finds_the_alias_of_a_node(string node, string? alias)
    {
        DnsMessage reply = _world.Ask($"{node}.node.consul", "CNAME");

        Assert.Equal(("NOERROR", alias), (reply.Code, reply.Answers.SingleOrDefault()?.ToString()));
    }

    [Theory]
    [InlineData(0x00)]
    [InlineData(0x80)]
    public void A_reply_repeats_the_DO_bit(byte flags)
    {
        // The flags of OPT stand before the length of its data, which ends the message.
        byte[] query = new DnsQuery("n1.node.consul") { EdnsSize = 1232 }.ToBytes();
        query[^4] = flags;

        Assert.Equal(flags, _world.AskRaw(query)[^4]);
    }

    [Fact]
    public void A_responder_keeps_no_record_in_memory()
    {
        const int Large = 1_000_000;
        _world.Node("large", "10.0.0.9", meta: [("text", new string('a', Large))]).Service("large", "web");
        _world.Ask("web.service.consul");
        _world.Ask("n1.node.consul");

        Assert.InRange(ReachableBytes.Of(_world.Responder), 0, Large);
        Assert.Equal(["10.0.0.9"], _world.Ask("web.service.consul").AnswerData);
    }

    [Fact]
    public void ANY_has_address_and_metadata_as_answers()
    {
        DnsMessage reply = _world.Ask(new DnsQuery("n1.node.consul", "ANY") { EdnsSize = 1232 });
        Assert.Equal(["10.0.0.1", "\"rack=r1\"", "\"zone=z\""], reply.AnswerData);
        Assert.Empty(reply.Additional);
    }

    [Fact]
    public void TXT_has_metadata_alone()
    {
        DnsMessage reply = _world.Ask("n1.node.consul", "TXT");
        Assert.Equal(["\"rack=r1\"", "\"zone=z\""], reply.AnswerData);
        Assert.Empty(reply.Additional);
    }

    [Fact]
    public void Metadata_beside_addresses_can_be_switched_off_while_TXT_and_ANY_still_have_it()
    {
        DnsWorld world = new DnsWorld(new DnsOptions { EnableAdditionalNodeMetaTxt = false }).Node("n1", "10.0.0.1", meta: [("a", "b")]);
        Assert.Empty(world.Ask("n1.node.consul").Additional);
        Assert.Equal(["\"a=b\""], world.Ask("n1.node.consul", "TXT").AnswerData);
        Assert.Equal(2, world.Ask("n1.node.consul", "ANY").Answers.Count);
    }

    [Fact]
    public void An_address_of_the_other_family_gives_an_empty_answer_with_metadata_and_SOA()
    {
        DnsMessage reply = _world.Ask("n1.node.consul", "AAAA");
        Assert.Equal("NOERROR", reply.Code);
        Assert.Empty(reply.Answers);
        Assert.Equal("SOA", Assert.Single(reply.Authority).Type);
        Assert.Equal(2, reply.Additional.Count);
        Assert.Equal(["2001:db8::1"], _world.Ask("n6.node.consul", "AAAA").AnswerData);
        Assert.Empty(_world.Ask("n6.node.consul", "A").Answers);
    }

    [Theory]
    [InlineData("n1.node.consul", "SRV")]
    [InlineData("n1.node.consul", "MX")]
    [InlineData("n1.node.consul", "HTTPS")]
    [InlineData("n1.node.consul", "DS")]
    [InlineData("n1.node.consul", "IXFR")]
    [InlineData("nosuch.node.consul", "SRV")]
    [InlineData("nosuch.node.consul", "PTR")]
    public void Other_types_are_NODATA_whether_the_node_exists_or_not(string name, string type)
    {
        DnsMessage reply = _world.Ask(name, type);
        Assert.Equal("NOERROR", reply.Code);
        Assert.Equal((0, 1, 0), (reply.Answers.Count, reply.Authority.Count, reply.Additional.Count));
    }

    [Theory]
    [InlineData("A")]
    [InlineData("AAAA")]
    [InlineData("ANY")]
    [InlineData("TXT")]
    public void An_unknown_node_is_NXDOMAIN_with_SOA(string type)
    {
        DnsMessage reply = _world.Ask("nosuch.node.consul", type);
        Assert.Equal("NXDOMAIN", reply.Code);
        Assert.Equal("SOA", Assert.Single(reply.Authority).Type);
    }

    [Theory]
    [InlineData("FOO.bar.Node.Consul")]
    [InlineData("foo.bar.node.dc1.consul")]
    [InlineData("foo.bar.node.DC1.dc.consul")]
    public void Dots_and_case_do_not_matter_and_the_owner_keeps_its_spelling(string name)
    {
        DnsMessage reply = _world.Ask(name);
        Assert.Equal([$"{name}. 12 A 10.0.0.2"], reply.Answers.Select(r => r.ToString()));
    }

    [Theory]
    [InlineData("5fbcf7e1.node.consul")]
    [InlineData("5fbcf7e1-aaaa-bbbb-cccc-000000000001.node.consul")]
    [InlineData("5f.node.consul")]
    public void A_node_is_found_by_a_unique_id_prefix(string name) => Assert.Equal(["10.0.0.1"], _world.Ask(name).AnswerData);

    [Theory]
    [InlineData("n1.node.dc2.consul")]
    [InlineData("n1.node.p1.peer.consul")]
    [InlineData("n1.node.dc1.extra.consul")]
    public void Nodes_of_other_datacenters_are_NXDOMAIN(string name)
    {
        DnsMessage reply = _world.Ask(name);
        Assert.Equal("NXDOMAIN", reply.Code);
        Assert.Equal("SOA", Assert.Single(reply.Authority).Type);
        Assert.Empty(reply.Additional);
    }

    [Theory]
    [InlineData("A", "10.0.0.33")]
    [InlineData("AAAA", "2001:db8::33")]
    [InlineData("ANY", "2001:db8::33")]
    public void Tagged_addresses_are_chosen_by_family(string type, string expected) =>
        Assert.Equal([expected], _world.Ask("both.node.consul", type).AnswerData);

    [Theory]
    [InlineData("A")]
    [InlineData("AAAA")]
    [InlineData("ANY")]
    public void A_host_name_is_a_CNAME_for_any_address_type(string type) =>
        Assert.Equal(["ext.node.consul. 12 CNAME www.example.com."], _world.Ask("ext.node.consul", type).Answers.Select(r => r.ToString()));

    [Theory]
    [InlineData("A", "10.0.0.33")]
    [InlineData("AAAA", "2001:db8::33")]
    public void A_host_name_in_the_domain_is_followed_with_the_type_of_the_question(string type, string address) => Assert.Equal(
        ["alias.node.consul. 12 CNAME Both.node.consul.", $"Both.node.consul. 12 {type} {address}"],
        _world.Node("alias", "Both.node.consul").Ask("alias.node.consul", type).Answers.Select(r => r.ToString()));

    [Fact]
    public void Circular_aliases_end()
    {
        _world.Node("x", "y.node.consul").Node("y", "x.node.consul");
        DnsMessage reply = _world.Ask(new DnsQuery("x.node.consul") { EdnsSize = 4096 });
        Assert.Equal(["y.node.consul.", "x.node.consul.", "y.node.consul.", "x.node.consul."], reply.AnswerData);
    }

    [Fact]
    public void A_change_is_visible_at_once()
    {
        Assert.Equal(["10.0.0.1"], _world.Ask("n1.node.consul").AnswerData);
        _world.Node("n1", "10.0.0.99", Id);
        Assert.Equal(["10.0.0.99"], _world.Ask("n1.node.consul").AnswerData);
        _world.Remove("n1");
        Assert.Equal("NXDOMAIN", _world.Ask("n1.node.consul").Code);
    }

    [Fact]
    public void A_name_with_a_space_cannot_be_found()
    {
        _world.Node("a b", "10.0.0.9");
        Assert.Equal("NXDOMAIN", _world.Ask(@"a\032b.node.consul").Code);
    }
}
