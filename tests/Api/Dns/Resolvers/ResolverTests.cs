using System.Net;
using Praetor.Tests.Host;

namespace Praetor.Tests.Dns.Resolvers;

/// <summary>Real resolvers judge the answers of a client agent (dns 3). Skipped where they are not installed.</summary>
[Slow]
public sealed class ResolverTests
{
    private static readonly string[] s_types = ["SRV", "SOA", "NS", "TXT", "MX", "CAA", "HTTPS", "DS", "PTR", "AAAA", "A", "CNAME"];

    private static readonly string[] s_names =
    [
        "", "service.", "dc1.", "_tcp.service.", "ns.", "no.such.kind.", "web.service.nodc.", "web.service.east.peer.",
        "n4.node.", "n6.node.dc1.", "large.node.", "outside.node.", "inside.node.", "nosuch.node.",
        "web.service.", "v1.web.service.dc1.dc.", "_web._tcp.service.", "_web._tcp.", "six.service.", "many.service.", "nosuch.service.",
        "far.service.", "near.service.", "self.service.", "dangling.service.", "web.service.admin.port.",
        "web.connect.", "web.ingress.", "web.api-gateway.", "web.virtual.", "nosuch.virtual.", "web.query.", "far.query.", "nosuch.query.",
        "0a000001.addr.dc1.", "20010db8000000000000000000000006.addr.", "xyz.addr.",
    ];

    private static readonly string[] s_reverse =
    [
        "1.0.0.10.in-addr.arpa", "9.9.9.10.IN-ADDR.arpa", "0.10.in-addr.arpa", "10.in-addr.arpa", "x.10.in-addr.arpa",
        "6.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa",
    ];

    [Theory]
    [InlineData("named")]
    [InlineData("unbound")]
    public async Task A_resolver_accepts_the_answer_for_every_kind_of_name_and_every_type(string program)
    {
        Assert.SkipUnless(File.Exists(RealResolver.PathOf(program)), $"needs {program}: apt-get install -y bind9 unbound");
        await using var outside = new Upstream(AnswerOutside);
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 0, """
            {"alt_domain": "corp.example", "connect": {"enabled": true}, "dns_config": {"enable_truncate": true}}
            """);
        HostedAgent plain = await cluster.AddAsync(isServer: false);
        HostedAgent recursing = await cluster.AddAsync(isServer: false, settings: $$"""{"recursors": ["{{outside.Address}}"]}""");
        await cluster.WaitUntilWholeAsync();
        await FillAsync(plain);
        string[] domains = ["consul", "corp.example"];
        string[] names = [.. domains.SelectMany(static domain => s_names.Select(name => name + domain))];

        // An agent with recursors leaves unknown addresses to them.
        await JudgeAsync(program, plain, s_reverse);
        await JudgeAsync(program, recursing, [.. names, s_reverse[0]]);
        await JudgeAsync(program, recursing, [.. names.Select(MixedCase)]);
    }

    private static async Task JudgeAsync(string program, HostedAgent agent, string[] names)
    {
        await JudgeAsync(program, agent, names, s_types, leastTtl: 0);
        // BIND answers ANY from its cache, and fails if a record with a TTL of 0 has arrived just before the next second.
        await JudgeAsync(program, agent, names, ["ANY"], leastTtl: 90);
    }

    /// <summary>Each call has a resolver of its own, whose cache is empty.</summary>
    private static async Task JudgeAsync(string program, HostedAgent agent, string[] names, string[] types, int leastTtl)
    {
        var dns = new IPEndPoint(IPAddress.Parse(agent.Address), 8600);
        await using var resolver = new RealResolver(program, dns, ["consul", "corp.example", "10.in-addr.arpa", "ip6.arpa"], leastTtl);
        await resolver.Ready;
        List<string> wrong = [];
        foreach (DnsQuery query in names.SelectMany(name => types.Select(type => new DnsQuery(name, type))))
        {
            // The parent of a forwarded zone is not the agent's.
            if (query is { Type: "DS", Name: "10.in-addr.arpa" })
                continue;
            DnsMessage resolved = await AskAsync(resolver.EndPoint, query);
            if (resolved.Code is not ("NOERROR" or "NXDOMAIN")
                || (query.Type is "A" or "AAAA" && !Data(await AskAsync(dns, query), query).SequenceEqual(Data(resolved, query))))
                wrong.Add($"{query.Name} {query.Type}: {resolved.Code} {string.Join(' ', resolved.AnswerData.Take(3))}");
        }

        Assert.True(wrong.Count == 0, $"{wrong.Count} wrong:\n{string.Join('\n', wrong)}\n{resolver.Log}");
    }

    private static async Task<DnsMessage> AskAsync(IPEndPoint server, DnsQuery query) =>
        await DnsClient.AskAsync(server, query) is { TC: false } whole ? whole : await DnsClient.AskAsync(server, query, "tcp");

    private static IEnumerable<string> Data(DnsMessage reply, DnsQuery query) =>
        reply.Answers.Where(record => record.Type == query.Type).Select(static record => record.Data).Order(StringComparer.Ordinal);

    private static string MixedCase(string name) =>
        string.Concat(name.Select(static (letter, at) => at % 2 == 0 ? char.ToUpperInvariant(letter) : letter));

    /// <summary>Every host has one address of each family, and no other record.</summary>
    private static byte[] AnswerOutside(byte[] request) => request[Array.IndexOf(request, (byte)0, 12) + 2] switch
    {
        1 when request[Array.IndexOf(request, (byte)0, 12) + 1] == 0 => Upstream.Reply(request, 0, (null, 1, [192, 0, 2, 7])),
        28 => Upstream.Reply(request, 0, (null, 28, IPAddress.Parse("2001:db8::7").GetAddressBytes())),
        _ => Upstream.Reply(request, 0),
    };

    private static async Task FillAsync(HostedAgent agent)
    {
        async Task WriteAsync(string method, string path, string body) =>
            Assert.Equal(200, (await agent.SendAsync(method, path, body)).Status);
        Task NodeAsync(string name, string address, string more = "") =>
            WriteAsync("PUT", "/v1/catalog/register", $$"""{"Node": "{{name}}", "Address": "{{address}}"{{more}} }""");
        Task ServiceAsync(string name, string address, string more = "") => NodeAsync("n4", "10.0.0.1",
            $$""", "SkipNodeUpdate": true, "Service": {"Service": "{{name}}", "Address": "{{address}}", "Port": 80{{more}} }""");

        const string Meta = """, "NodeMeta": {"rack": "r1"}""";
        string large = string.Join(',', Enumerable.Range(0, 20).Select(static i => $"\"k{i}\": \"{new string('x', 500)}\""));
        await NodeAsync("n4", "10.0.0.1", Meta);
        await NodeAsync("n6", "2001:db8::6");
        await NodeAsync("large", "10.0.0.2", $", \"NodeMeta\": {{{large}}}");
        await NodeAsync("outside", "host.example.com", Meta);
        await NodeAsync("inside", "n4.node.consul");
        await ServiceAsync("web", "", """, "Tags": ["v1"]""");
        await ServiceAsync("web-proxy", "", """, "Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "web"}""");
        await ServiceAsync("six", "2001:db8::6");
        await ServiceAsync("far", "svc.example.com");
        await ServiceAsync("near", "web.service.consul");
        await ServiceAsync("self", "self.service.consul");
        await ServiceAsync("dangling", "nosuch.service.consul");
        await Task.WhenAll(Enumerable.Range(1, 90).Select(i => ServiceAsync("many", $"10.0.1.{i}", $", \"ID\": \"many{i}\"")));
        foreach (string name in (string[])["web", "far"])
            await WriteAsync("POST", "/v1/query", $$"""{"Name": "{{name}}", "Service": {"Service": "{{name}}"} }""");
    }
}
