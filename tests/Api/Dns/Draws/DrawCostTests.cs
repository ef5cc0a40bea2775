using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Draws;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Wire;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns.Draws;

/// <summary>What DNS decodes and keeps.</summary>
public sealed class DrawCostTests
{
    private const string Web = "web.service.consul";

    private static readonly string s_output = new('x', 4096);

    [Fact]
    public void A_change_of_another_service_decodes_nothing_although_the_decoded_catalog_would_not_fit()
    {
        DnsWorld world = DrawWorld.Of(InServices(20, 20), budget: 1 << 20);
        int AskAll() => Enumerable.Range(0, 20).Sum(i => world.RowsOf($"s{i}.service.consul"));
        Assert.Equal(2 * 400, AskAll());

        world.Put(new Drawn(1000, 0) { Service = "other" });

        Assert.Equal(0, AskAll());
    }

    [Fact]
    public void Questions_for_all_services_keep_no_more_than_the_budget()
    {
        const int Budget = 100_000;
        DnsWorld world = DrawWorld.Of(InServices(30, 10), budget: Budget);
        long Kept() => ReachableBytes.Of(new object[] { world.Responder, world.Root().Catalog.ByName.Groups });
        long before = Kept();

        for (int i = 0; i < 30; i++)
            Assert.Equal(3, world.Ask($"s{i}.service.consul").Answers.Count);

        Assert.InRange(Kept() - before, Budget / 4, Budget * 5 / 4);
    }

    [Fact]
    public void A_service_is_counted_with_about_its_memory_which_has_no_check_output()
    {
        DnsWorld world = DrawWorld.Of(InServices(1, 200));
        world.Ask("s0.service.consul");
        world.Ask("s0.service.consul", "SRV");
        var kept = ServiceAnswers.Of(world.Root().Catalog.Service("s0").Roster, world.Backend.Zone);

        Assert.InRange(ReachableBytes.Of(kept), kept.KeptBytes * 3 / 4, kept.KeptBytes * 9 / 8);
        Assert.InRange(kept.KeptBytes, 0, 200 * 900);
    }

    [Theory]
    [InlineData("critical", 1, 0)]
    [InlineData("warning", 1, 0)]
    [InlineData("passing", 5, 2)]
    public void A_flipped_check_decodes_nothing_and_a_changed_instance_itself(string status, int weight, int rows)
    {
        DnsWorld world = DrawWorld.Of(DrawWorld.Many(200));
        world.Ask(Web);

        world.Put(new Drawn(7, 7, weight, status));

        Assert.Equal(rows, world.RowsOf(Web) + world.RowsOf($"a.{Web}", "SRV"));
    }

    [Fact]
    public void A_plain_prepared_query_decodes_nothing()
    {
        DnsWorld world = DrawWorld.Of(DrawWorld.Many(20))
            .Query(new PreparedQuery { Name = "q", Service = new QueriedService { Name = "web" } });
        world.Ask(Web);

        Assert.Equal(0, world.RowsOf("q.query.consul"));
    }

    [Theory]
    [InlineData("made-up", 0)]
    [InlineData("t", InstanceTable.MaxPools)]
    public void Tags_take_bounded_memory(string prefix, int untilFull)
    {
        DnsWorld world = DrawWorld.Of(DrawWorld.Many(200).Select(static each => each with { Tag = $"t{each.Id:D3}" }));
        world.Ask(Web);
        long AskFor(int tags)
        {
            for (int i = 0; i < tags; i++)
                Assert.Equal(prefix == "t" ? 1 : 0, world.Ask($"{prefix}{i:D3}.{Web}").Answers.Count);
            return world.Budget.KeptBytes;
        }

        Assert.Equal(AskFor(untilFull), AskFor(200));
    }

    [Fact]
    public void A_service_that_is_too_large_to_keep_decodes_only_its_answer()
    {
        DnsWorld world = DrawWorld.Of(DrawWorld.Many(500), budget: 300_000);
        world.Ask(Web);

        world.Put(new Drawn(7, 7, Status: "critical"));

        Assert.InRange(world.RowsOf(Web), 6, 40);
    }

    [Fact]
    public async Task A_service_that_is_too_large_to_keep_is_answered_apart_from_the_builds()
    {
        var pool = new ResponderPool(DrawWorld.Of(DrawWorld.Many(500), budget: 300_000).Backend, seed: 1);
        (byte[] query, LateAsker asker) = (new DnsQuery(Web).ToBytes(), new LateAsker(DnsTransport.Udp, []));

        for (int i = 0; i < 2; i++)
        {
            PooledReply reply = await pool.AnswerAsync(query, asker, null, 0, TestContext.Current.CancellationToken);
            Assert.Equal(3, DnsMessage.Parse(reply.Array.AsSpan(0, reply.Length)).Answers.Count);
            Assert.Equal(Responder.NeedsWalk, pool.Answer(query, asker, new(null, null, IsInHurry: true), 0).Length);
        }
    }

    [Fact]
    public async Task A_loop_leaves_a_long_build_to_the_thread_pool_where_askers_share_it()
    {
        DnsWorld world = DrawWorld.Of(DrawWorld.Many(300));
        byte[] query = new DnsQuery(Web).ToBytes(), reply = new byte[DnsLimits.MessageBytes];
        int OnLoop() => world.Responder.Answer(query, new DnsClientInfo(DnsTransport.Udp, []), reply, new(null, null, IsInHurry: true));
        var pool = new ResponderPool(world.Backend, seed: 1);
        int before = world.Decoded;
        Assert.Equal((Responder.NeedsBuild, before), (OnLoop(), world.Decoded));

        PooledReply[] replies = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ =>
            pool.AnswerAsync(query, new LateAsker(DnsTransport.Udp, []), null, 0, TestContext.Current.CancellationToken).AsTask()));

        Assert.All(replies, static each => Assert.Equal(3, DnsMessage.Parse(each.Array.AsSpan(0, each.Length)).Answers.Count));
        Assert.Equal((replies[0].Length, before + (2 * 300)), (OnLoop(), world.Decoded));
    }

    [Fact]
    public void Instances_that_were_prepared_apart_share_the_address_record_of_their_node()
    {
        DnsWorld world = DrawWorld.Of([]);
        for (int i = 0; i < 5; i++)
        {
            world.Put(new Drawn(i, 0));
            world.Ask(Web, "SRV");
        }

        Assert.Single(world.Ask(Web, "SRV").Additional);
    }

    [Fact]
    public void A_passing_check_of_maintenance_takes_the_weight()
    {
        DnsWorld world = DrawWorld.Of(DrawWorld.Many(2));
        world.Ask(Web);

        world.Node("n0000", "10.0.0.0", checks: [(CheckRecord.NodeMaintenance, "passing")]);

        for (int i = 0; i < 20; i++)
            Assert.Equal(["10.0.0.1", "10.0.0.0"], world.Ask(Web).AnswerData);
    }

    private static IEnumerable<Drawn> InServices(int services, int instances) =>
        DrawWorld.Many(services * instances).Select(each => each with { Service = $"s{each.Id % services}", Output = s_output });
}
