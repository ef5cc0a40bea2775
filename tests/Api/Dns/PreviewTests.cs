using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns;

/// <summary>The explanation of an answer: the records as text, and who was left out (ui 2.2).</summary>
public sealed class PreviewTests
{
    private const string Everything = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""";

    private static readonly Dictionary<string, string> s_tokens = new()
    {
        ["all"] = Everything,
        ["web"] = """node_prefix "" { policy = "read" } service_prefix "web" { policy = "read" }""",
        ["n1"] = """node "n1" { policy = "read" } service_prefix "" { policy = "read" }""",
        ["none"] = "",
    };

    private static DnsWorld World(DnsOptions? options = null, RuledCallers? callers = null) => new DnsWorld(options, callers: callers)
        .Node("n1", "10.0.0.1", meta: [("rack", "a \"b\"")]).Node("n2", "10.0.0.2").Node("n3", "2001:db8::3")
        .Service("n1", "web", tags: ["v1"], status: "passing").Service("n2", "web", tags: ["v2"], status: "warning").Service("n3", "web", tags: ["V1"], status: "critical")
        .Service("n2", "db", address: "db.example.com");

    private static async Task<AnswerPreview> AskAsync(DnsWorld world, string name, string type, string reader = "")
    {
        var recursors = new Recursors(() => world.Backend.Settings.Options, world.Time, NullLogger.Instance);
        return await new DeferredAnswers(new ResponderPool(world.Backend, 1), recursors).PreviewAsync(AnswerPreview.Ask(name, type)!, reader, CancellationToken.None);
    }

    private static string TextOf(AnswerNotes notes) => string.Join(", ", notes.Omitted.Select(static each => $"{each.Node} {each.Reason} {each.Check}".Trim()));

    [Theory]
    [InlineData("n1.node.consul", "A", "n1.node.consul. 9 IN A 10.0.0.1", "n1.node.consul. 9 IN TXT \"rack=a \\\"b\\\"\"")]
    [InlineData("N3.node.consul.", "aaaa", "N3.node.consul. 9 IN AAAA 2001:db8::3", "")]
    [InlineData("v1.web.service.consul", "SRV", "v1.web.service.consul. 0 IN SRV 1 1 8080 n1.node.dc1.consul.", "n1.node.dc1.consul. 0 IN A 10.0.0.1|n1.node.dc1.consul. 0 IN TXT \"rack=a \\\"b\\\"\"")]
    [InlineData("1.0.0.10.in-addr.arpa", "PTR", "1.0.0.10.in-addr.arpa. 0 IN PTR n1.node.dc1.consul.", "")]
    [InlineData("db.service.consul", "A", "db.service.consul. 0 IN CNAME db.example.com.", "")]
    public async Task Records_are_lines_as_dig_prints_them(string name, string type, string answer, string additional)
    {
        AnswerPreview found = await AskAsync(World(new DnsOptions { NodeTtl = TimeSpan.FromSeconds(9) }), name, type);

        Assert.Equal(("NOERROR", answer, additional), (found.Code, string.Join('|', found.Answers), string.Join('|', found.Additional)));
        Assert.Equal(["aa"], found.Flags);
    }

    [Fact]
    public async Task A_name_that_is_not_there_has_the_record_that_says_for_how_long()
    {
        DnsWorld world = World(new DnsOptions { Soa = new SoaOptions { RefreshS = 1, RetryS = 2, ExpireS = 3, MinTtlS = 4 } });

        AnswerPreview found = await AskAsync(world, "none.service.consul", "A");

        Assert.Equal("NXDOMAIN", found.Code);
        Assert.Equal([$"consul. 4 IN SOA ns.consul. hostmaster.consul. {world.Time.GetUtcNow().ToUnixTimeSeconds()} 1 2 3 4"], found.Authority);
    }

    [Theory]
    [InlineData("web.service.consul", false, 2, "n3 Critical check")]
    [InlineData("web.service.consul", true, 1, "n2 Warning check, n3 Critical check")]
    [InlineData("v2.web.service.consul", false, 1, "n1 Tag, n3 Tag")]
    [InlineData("_web._v1.service.consul", true, 1, "n2 Tag, n3 Critical check")]
    [InlineData("web.service.dc2.consul", false, 0, "")]
    [InlineData("n1.node.consul", false, 1, "")]
    public async Task Each_instance_that_is_left_out_has_its_reason(string name, bool onlyPassing, int answers, string omitted)
    {
        AnswerPreview found = await AskAsync(World(new DnsOptions { OnlyPassing = onlyPassing }), name, "ANY");

        Assert.Equal((answers, omitted), (found.Answers.Count(static line => !line.Contains("TXT", StringComparison.Ordinal)), TextOf(found.Notes)));
    }

    [Theory]
    // The agent's token, that of the reader, records of web, and what is left out.
    [InlineData("all", "all", "web.service.consul", 2, "n3 Critical check", false)]
    [InlineData("n1", "all", "web.service.consul", 1, "n2 Hidden, n3 Hidden", true)]
    [InlineData("none", "all", "web.service.consul", 0, "n1 Hidden, n2 Hidden, n3 Hidden", true)]
    [InlineData("all", "n1", "web.service.consul", 1, "", true)]
    [InlineData("all", "none", "web.service.consul", 0, "", true)]
    [InlineData("all", "no such token", "web.service.consul", 0, "", true)]
    [InlineData("all", "web", "db.service.consul", 0, "", true)]
    [InlineData("all", "n1", "n2.node.consul", 0, "", true)]
    [InlineData("all", "web", "db.connect.consul", 0, "", true)]
    [InlineData("all", "web", "db.virtual.consul", 0, "", true)]
    [InlineData("all", "all", "db.virtual.consul", 1, "", false)]
    [InlineData("no such token", "all", "web.service.consul", 0, "", true)]
    public async Task A_reader_learns_only_what_its_token_may_read(string agent, string reader, string name, int answers, string omitted, bool hasHidden)
    {
        DnsWorld world = World(callers: new RuledCallers(s_tokens)).Service("n1", "db-proxy", proxyFor: "db");
        world.Token = agent;

        AnswerPreview found = await AskAsync(world, name, "A", reader);

        Assert.Equal((answers, omitted, hasHidden), (found.Answers.Count, TextOf(found.Notes), found.Notes.HasHidden));
    }

    [Fact]
    public async Task Recursors_are_never_asked()
    {
        await using var upstream = Upstream.Knowing(192, 0, 2, 7);
        DnsWorld world = World(new DnsOptions { Recursors = [upstream.Address], Recurses = true });

        Assert.True((await AskAsync(world, "example.com", "A")).IsForRecursors);
        Assert.True((await AskAsync(world, "9.9.9.9.in-addr.arpa", "PTR")).IsForRecursors);
        AnswerPreview found = await AskAsync(world, "db.service.consul", "A");

        Assert.Equal(["db.service.consul. 0 IN CNAME db.example.com."], found.Answers);
        Assert.Equal(["db.example.com."], found.Hosts);
        Assert.Empty(upstream.Requests);
    }

    [Fact]
    public async Task A_hundred_instances_are_named_and_all_are_counted()
    {
        var world = new DnsWorld().Node("n1", "10.0.0.1");
        for (int i = 0; i < 120; i++)
            world.Service("n1", "web", id: $"web-{i}", status: "critical");

        AnswerNotes notes = (await AskAsync(world, "web.service.consul", "A")).Notes;

        Assert.Equal((100, 120), (notes.Omitted.Count, notes.OmittedCount));
    }

    [Theory]
    [InlineData("", "A")]
    [InlineData("a..b", "A")]
    [InlineData("web.service.consul", "nonsense")]
    [InlineData("web.service.consul", "None")]
    [InlineData("web.service.consul", "3")]
    public void What_is_no_question_is_not_asked(string name, string type) => Assert.Null(AnswerPreview.Ask(name, type));

    [Fact]
    public async Task A_server_tells_a_client_agent_the_same()
    {
        DnsWorld world = World(callers: new RuledCallers(s_tokens));
        var server = new ForwardedDns("dc1", world.State(), seed: 1, world.Time, NullLogger.Instance);
        byte[] settings = DnsQueryCodec.EncodeSettings("consul.", "", new DnsOptions { OnlyPassing = true });
        byte[] query = DnsQueryCodec.EncodeQuery(settings, new DnsClientInfo(DnsTransport.Tcp, [], "c1", "n1", reader: "all"), AnswerPreview.Ask("web.service.consul", "A"), null);

        PooledReply reply = DnsQueryCodec.DecodeAnswer((await server.AnswerAsync(query, CancellationToken.None)).Span, IDnsAnswers.LengthBytes);

        Assert.Equal(["10.0.0.1"], DnsMessage.Parse(reply.Array.AsSpan(IDnsAnswers.LengthBytes, reply.Length)).AnswerData);
        Assert.Equal(("n2 Hidden, n3 Hidden", 2, true), (TextOf(reply.Notes!), reply.Notes!.OmittedCount, reply.Notes.HasHidden));
    }
}
