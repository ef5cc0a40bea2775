using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Wire;
using Praetor.Core.State.PreparedQueries;

namespace Praetor.Tests.Dns.Draws;

/// <summary>Drawn answers are those of the plain way: order all instances, drop duplicates, cut the list (dns 5).</summary>
public sealed class DistributionTests
{
    private const int Rounds = 3000;

    private static readonly Dictionary<string, Drawn[]> s_services = new()
    {
        ["even"] = [.. DrawWorld.Many(6)],
        ["weighted"] = [new(0, 0), new(1, 1, 3), new(2, 2, 4), new(3, 3, 9), new(4, 4, 50, "warning"), new(5, 5, 50, "critical")],
        ["skewed"] = [new(0, 0, 65_535), new(1, 1), new(2, 2, 2), new(3, 3, 5), new(4, 4, Tag: "b")],
        ["shared"] = [new(0, 0), new(7, 0, 3), new(14, 0), new(1, 0), new(2, 1), new(3, 2, 2), new(4, 3), new(5, 4, Address: "10.0.0.1")],
        ["mixed"] =
            [new(0, 0), new(1, 1, 3), new(2, 2, 9, Address: "a.example"), new(3, 3, 5, Address: "fd::1"), new(4, 4, 1, Address: "fd::2")],
        ["hosts"] = [new(0, 0, 1, Address: "a.example"), new(1, 1, 5, Address: "b.example"), new(2, 2, 3, Address: "c.example")],
    };

    [Slow]
    [Theory]
    [InlineData("even", "A")]
    [InlineData("weighted", "A")]
    [InlineData("weighted", "A", 0, true)]
    [InlineData("weighted", "SRV")]
    [InlineData("skewed", "A")]
    [InlineData("shared", "A")]
    [InlineData("shared", "A", 3)]
    [InlineData("shared", "SRV", 1)]
    [InlineData("mixed", "A", 1)]
    [InlineData("mixed", "AAAA")]
    [InlineData("mixed", "ANY")]
    [InlineData("hosts", "A")]
    public void Each_answer_is_as_likely_as_in_the_plain_way(string service, string type, int limit = 0, bool onlyPassing = false)
    {
        var options = new DnsOptions { ARecordLimit = limit, OnlyPassing = onlyPassing };
        var random = new Random(1);
        string[] plain = Sample(() => Plain(s_services[service], type, options, random).Take(options.UdpAnswerLimit));
        byte[] query = new DnsQuery("a.web.service.consul", type).ToBytes(), reply = new byte[DnsLimits.MessageBytes];
        foreach (long budget in (long[])[DrawWorld.Roomy, DrawWorld.Tiny])
        {
            Responder responder = DrawWorld.Of(s_services[service], options, budget).Responder;
            int Ask() => responder.Answer(query, new DnsClientInfo(DnsTransport.Udp, []), reply);
            AssertAlike(plain, Sample(() => DnsMessage.Parse(reply.AsSpan(0, Ask())).AnswerData));
        }
    }

    [Theory]
    [InlineData("A")]
    [InlineData("!b")]
    public void Weights_count_in_a_prepared_query(string tag)
    {
        DnsWorld world = DrawWorld.Of(s_services["weighted"])
            .Query(new PreparedQuery { Name = "q", Service = new QueriedService { Name = "Web", Tags = [tag] } });
        var random = new Random(1);

        AssertAlike(
            Sample(() => Plain(s_services["weighted"], "A", new DnsOptions(), random).Take(3)),
            Sample(() => world.Ask("q.query.consul").AnswerData));
    }

    [Theory]
    [InlineData(1, 20, 0)]
    [InlineData(2, 300, 0)]
    [InlineData(3, 300, 1000)]
    public void After_any_changes_a_whole_answer_has_the_plain_records(int seed, int most, int limit)
    {
        var random = new Random(seed);
        var options = new DnsOptions { ARecordLimit = limit };
        Dictionary<int, Drawn> all = [];
        DnsWorld world = DrawWorld.Of([], options);
        for (int step = 0; step < 1500; step++)
        {
            int id = random.Next(most), node = id * 2 / 3;
            string status = random.GetItems(["passing", "passing", "warning", "critical"], 1)[0];
            if (random.Next(10) < (step < 900 ? 1 : 9) && all.Remove(id))
                world.Remove($"n{node:D4}", $"i{id}");
            else if (all.TryGetValue(id, out Drawn? known) && random.Next(2) == 0)
                world.Put(all[id] = known with { Status = status });
            else if (step < 900)
                world.Put(all[id] = new(id, node, random.Next(1, 4), status, id % 5 == 0 ? "10.9.9.9" : "", step % 9 == 0 ? "b" : "a"));
            if (random.Next(8) > 0)
                continue;
            Assert.Equal(Plain(all.Values, "A", options, random).Order(), Whole("A"));
            Assert.Equal(Plain(all.Values, "SRV", options, random).Order(), Whole("SRV"));
        }

        IEnumerable<string> Whole(string type) => world.Ask("a.web.service.consul", type, DnsTransport.Tcp).AnswerData.Order();
    }

    [Fact]
    public void A_rare_target_for_recursors_is_resolved_whatever_the_first_draw_has()
    {
        DnsWorld world = DrawWorld.Of([.. DrawWorld.Many(100), new(100, 100, Address: "a.example")], new DnsOptions { Recurses = true });
        byte[] query = new DnsQuery("web.service.consul", "SRV").ToBytes(), reply = new byte[DnsLimits.MessageBytes];

        for (int i = 0; i < 10; i++)
            Assert.Equal(Responder.NeedsHosts, world.Responder.Answer(query, new DnsClientInfo(DnsTransport.Udp, []), reply));
    }

    /// <summary>The records for the tag "a", before the reply is cut.</summary>
    private static IEnumerable<string> Plain(IEnumerable<Drawn> all, string type, DnsOptions options, Random random)
    {
        Drawn[] ordered = [.. all
            .Where(each => each.Tag == "a" && (options.OnlyPassing ? each.Status == "passing" : each.Status != "critical"))
            .OrderBy(each => -Math.Log(1 - random.NextDouble()) / (type == "SRV" ? 1 : each.PresentWeight))];
        if (type == "SRV")
            return ordered.DistinctBy(static each => (each.Node, each.Address, each.Port)).Select(SrvOf);
        string[] addresses = [.. ordered.Select(static each => each.Shown)
            .Where(address => type == "ANY" ? TypeOf(address) != "CNAME" : TypeOf(address) == type)
            .Take(options.ARecordLimit > 0 ? options.ARecordLimit : int.MaxValue).Distinct()];
        return addresses.Length > 0
            ? addresses
            : ordered.Where(static each => TypeOf(each.Shown) == "CNAME").Take(1).Select(static each => $"{each.Shown}.");
    }

    private static string TypeOf(string address) => address[0] switch { '1' => "A", 'f' => "AAAA", _ => "CNAME" };

    private static string SrvOf(Drawn each)
    {
        string target = each.Address.Length == 0
            ? $"n{each.Node:D4}.node"
            : $"{Convert.ToHexStringLower(Array.ConvertAll(each.Address.Split('.'), byte.Parse))}.addr";
        return $"1 {each.PresentWeight} {each.Port} {target}.dc1.consul.";
    }

    private static string[] Sample(Func<IEnumerable<string>> answer) =>
        [.. Enumerable.Range(0, Rounds).Select(_ => string.Join(',', answer()))];

    /// <summary>A chi-squared test of two samples: of whole answers, and of their first records, where a small bias shows sooner.</summary>
    private static void AssertAlike(string[] expected, string[] actual)
    {
        Compare(static answer => answer);
        Compare(static answer => answer.Split(',')[0]);

        void Compare(Func<string, string> keyOf)
        {
            Dictionary<string, int> one = new(expected.CountBy(keyOf)), other = new(actual.CountBy(keyOf));
            double[] terms = [.. one.Keys.Union(other.Keys).Select(key => Term(one.GetValueOrDefault(key), other.GetValueOrDefault(key)))];
            Assert.InRange(terms.Sum(), 0, terms.Length + (5 * Math.Sqrt(2 * terms.Length)));
        }

        static double Term(double one, double other) => (one - other) * (one - other) / (one + other);
    }
}
