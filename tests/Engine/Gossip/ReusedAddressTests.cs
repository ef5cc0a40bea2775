using Praetor.Core.Gossip;

namespace Praetor.Tests.Gossip;

/// <summary>A remembered address leads to the member that was meant, or to none (gossip-raft 3.2).</summary>
public class ReusedAddressTests
{
    private const string Reused = "10.9.9.9";

    private static readonly TimeSpan s_minute = TimeSpan.FromMinutes(1);

    private readonly VirtualPool _pool = new(seed: 1);

    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    public void A_client_agent_stays_out_of_a_cluster_that_takes_the_address_of_its_server(int pauseSeconds)
    {
        (VirtualMember shop, VirtualMember client) = Shop();
        shop.Kill();
        _pool.Run(TimeSpan.FromSeconds(pauseSeconds));

        VirtualMember bank = Server("bank", "b", Reused);
        _pool.Run(5 * s_minute);

        Assert.Equal(["client", "shop"], NamesSeenBy(client));
        Assert.Equal(["bank"], NamesSeenBy(bank));
    }

    [Fact]
    public void The_log_names_a_stranger_once()
    {
        (VirtualMember shop, VirtualMember client) = Shop();
        shop.Kill();

        Server("bank", "b", Reused);
        _pool.Run(5 * s_minute);

        GossipNote note = Assert.Single(client.Notes, static each => each.Kind == GossipNoteKind.Stranger);
        Assert.Equal(("shop", $"{Reused}:8301 now belongs to bank, which is not of this cluster"), (note.Name, note.Detail));
    }

    [Fact]
    public void A_client_agent_with_the_name_and_address_of_a_dead_one_does_not_keep_it_alive()
    {
        VirtualMember shop = Server("shop", "a");
        VirtualMember client = Client("web", "1", Reused);
        JoinAndSettle(client, shop);
        client.Kill();

        JoinAndSettle(Client("web", "2", Reused), Server("bank", "b"));
        _pool.Run(s_minute);

        Assert.Equal(MemberStatus.Failed, shop.StatusOf("web"));
    }

    [Theory]
    [InlineData(true, "2")]
    [InlineData(false, "1")]
    public void An_emptied_client_agent_is_taken_in_only_if_it_has_no_address_to_join(bool isBlank, string listedId)
    {
        VirtualMember shop = Server("shop", "a");
        VirtualMember client = Client("web", "1", Reused);
        JoinAndSettle(client, shop);
        client.Kill();

        Client("web", "2", Reused, isBlank);
        _pool.Run(s_minute);

        Assert.Equal(listedId, shop.Pool.Find("web")!.Id);
    }

    [Fact]
    public void A_rebuilt_server_gets_a_client_agent_back_with_its_next_probe()
    {
        (VirtualMember shop, VirtualMember client) = Shop();
        shop.Kill();
        _pool.Run(s_minute);

        VirtualMember rebuilt = Server("shop", "new", Reused);

        Assert.True(_pool.RunUntil(() => rebuilt.StatusOf("client") == MemberStatus.Alive, TimeSpan.FromSeconds(2)));
        Assert.Equal("new", client.Pool.Find("shop")!.Tags[PoolClusters.Tag]);
    }

    [Fact]
    public void A_server_of_the_same_cluster_with_another_name_gets_a_client_agent_back()
    {
        (VirtualMember shop, VirtualMember client) = Shop();
        shop.Kill();
        _pool.Run(s_minute);

        Server("successor", "a", Reused);

        Assert.True(_pool.RunUntil(() => client.StatusOf("successor") == MemberStatus.Alive, TimeSpan.FromSeconds(11)));
    }

    [Fact]
    public void After_a_restart_an_agent_does_not_follow_a_host_that_was_moved_to_another_cluster()
    {
        (VirtualMember shop, VirtualMember client) = Shop();
        VirtualMember moved = Client("moved", "m", "10.9.9.8");
        JoinAndSettle(moved, shop);
        Member[] remembered = [client.Pool.Find("moved")!, client.Pool.Find("shop")!];
        Array.ForEach([shop, client, moved], static each => each.Kill());
        JoinAndSettle(Client("moved", "m", "10.9.9.8"), Server("bank", "b"));

        VirtualMember restarted = Restart(client, remembered);

        Assert.Equal(["client"], NamesSeenBy(restarted));
    }

    [Theory]
    [InlineData("shop", 2)]
    [InlineData("bank", 1)]
    public void A_file_without_node_ids_leads_to_members_with_its_names(string answering, int members)
    {
        VirtualMember client = Client("client", "c");
        client.Kill();
        Server(answering, "a", Reused);

        VirtualMember restarted = Restart(client, [new Member { Name = "shop", Addr = Reused, Port = 8301 }]);

        Assert.Equal(members, restarted.Pool.UpCount);
    }

    [Theory]
    [InlineData("10.9.9.1", true)]
    [InlineData("10.9.9.1", false)]
    [InlineData("10.9.9.2", true)]
    public void A_client_agent_that_restarts_at_once_under_another_name_returns(string address, bool remembers)
    {
        (VirtualMember shop, VirtualMember client) = Shop();
        Member[] remembered = remembers ? [client.Pool.Find("shop")!] : [];
        client.Kill();

        VirtualMember renamed = Client("renamed", "c", address);
        renamed.Do((pool, _, effects) => pool.Recall(remembered, effects));

        Assert.True(_pool.RunUntil(() => shop.StatusOf("renamed") == MemberStatus.Alive, s_minute));
        Assert.DoesNotContain(shop.Notes, static note => note.Kind == GossipNoteKind.Stranger);
    }

    [Fact]
    public void A_client_agent_of_another_cluster_with_the_id_and_address_of_a_failed_one_stays_out()
    {
        (VirtualMember shop, VirtualMember client) = Shop();
        client.Kill();
        _pool.Run(s_minute);

        JoinAndSettle(Client("clone", "c"), Server("bank", "b"));
        _pool.Run(5 * s_minute);

        Assert.Equal(["client", "shop"], NamesSeenBy(shop));
    }

    [Fact]
    public void Packets_without_marks_are_answered()
    {
        _pool.Rewrite = VirtualPool.WithoutMarks;

        (VirtualMember shop, VirtualMember client) = Shop();
        _pool.Run(s_minute);

        Assert.Empty(shop.Notes.Concat(client.Notes));
    }

    private (VirtualMember Server, VirtualMember Client) Shop()
    {
        VirtualMember shop = Server("shop", "a", Reused);
        VirtualMember client = Client("client", "c");
        JoinAndSettle(client, shop);
        return (shop, client);
    }

    private VirtualMember Server(string name, string cluster, string? address = null) => _pool.Add(name, tags =>
    {
        tags["id"] = $"{name}-{cluster}";
        tags["role"] = "consul";
        tags[PoolClusters.Tag] = cluster;
    }, address, incarnation: _pool.NowUs);

    private VirtualMember Client(string name, string id, string address = "10.9.9.1", bool isBlank = false) => Start(new GossipIdentity
    {
        Pool = PoolKind.Lan,
        Name = name,
        EndPoint = System.Net.IPEndPoint.Parse($"{address}:8301"),
        Tags = new Dictionary<string, string> { ["dc"] = "dc1", ["id"] = id, ["role"] = "node" },
        IsBlank = isBlank,
    });

    private VirtualMember Start(GossipIdentity identity) =>
        _pool.Add(identity, random => new GossipPool(identity with { FirstIncarnation = _pool.NowUs }, _pool.Profile, random));

    private VirtualMember Restart(VirtualMember stopped, Member[] remembered)
    {
        VirtualMember restarted = Start(stopped.Identity);
        restarted.Do((pool, _, effects) => pool.Recall(remembered, effects));
        _pool.Run(s_minute);
        return restarted;
    }

    private void JoinAndSettle(VirtualMember member, VirtualMember seed)
    {
        member.Join(seed);
        _pool.Run(TimeSpan.FromSeconds(3));
    }

    private static string[] NamesSeenBy(VirtualMember member) =>
        [.. member.Pool.Members.Select(static each => each.Name).Order(StringComparer.Ordinal)];
}
