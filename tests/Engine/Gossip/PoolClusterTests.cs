using Praetor.Core.Gossip;

namespace Praetor.Tests.Gossip;

/// <summary>Pools of two clusters stay apart, however they are joined.</summary>
public class PoolClusterTests
{
    private readonly VirtualPool _pool = new(seed: 1);

    private VirtualMember Server(string name, string cluster, string? address = null) => _pool.Add(name, tags =>
    {
        tags["role"] = "consul";
        if (cluster.Length > 0)
            tags[PoolClusters.Tag] = cluster;
    }, address);

    /// <summary>Joins one member to another and returns the error, or null.</summary>
    private string? Join(VirtualMember member, VirtualMember seed)
    {
        int before = member.Joins.Count;
        member.Join(seed);
        _pool.Run(TimeSpan.FromSeconds(5));
        return Assert.Single(member.Joins.Skip(before)).Error;
    }

    private static string[] NamesSeenBy(VirtualMember member) => [.. member.Pool.Members.Select(static each => each.Name).Order(StringComparer.Ordinal)];

    [Fact]
    public void Servers_of_two_clusters_cannot_join_and_the_error_says_what_to_do()
    {
        VirtualMember prod = Server("prod", "a");
        VirtualMember test = Server("test", "b");
        string? error = Join(test, prod);
        Assert.Equal("Member 'test' and member 'prod' are servers of different clusters, which are never merged. To move a server, "
            + "stop it, move its data directory away (it may be the last copy of its cluster), and start it without bootstrap", error);
        Assert.Equal(["prod"], NamesSeenBy(prod));
        Assert.Equal(["test"], NamesSeenBy(test));
    }

    [Fact]
    public void Client_agents_of_two_clusters_cannot_join()
    {
        VirtualMember prod = Server("prod", "a");
        VirtualMember test = Server("test", "b");
        VirtualMember ofProd = _pool.Add("client-p");
        VirtualMember ofTest = _pool.Add("client-t");
        Assert.Null(Join(ofProd, prod));
        Assert.Null(Join(ofTest, test));
        Assert.NotNull(Join(ofProd, ofTest));
        Assert.NotNull(Join(prod, ofTest));
        _pool.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(["client-p", "prod"], NamesSeenBy(ofProd));
        Assert.Equal(["client-t", "test"], NamesSeenBy(ofTest));
    }

    [Fact]
    public void A_client_agent_in_both_clusters_does_not_connect_their_servers()
    {
        VirtualMember prod = Server("prod", "a");
        VirtualMember test = Server("test", "b");
        VirtualMember client = _pool.Add("client");
        // Both answer before it knows either.
        client.Join(prod);
        client.Join(test);
        _pool.Run(TimeSpan.FromMinutes(2));
        Assert.DoesNotContain("test", NamesSeenBy(prod));
        Assert.DoesNotContain("prod", NamesSeenBy(test));
    }

    [Theory]
    [InlineData("dc1", "Member 'test.dc1' is a server of another cluster whose datacenter is also called 'dc1'")]
    [InlineData("dc2", null)]
    public void Two_clusters_can_only_be_federated_if_their_datacenters_have_different_names(string datacenter, string? error)
    {
        VirtualMember prod = _pool.Add("prod.dc1", static tags => (tags["role"], tags[PoolClusters.Tag]) = ("consul", "a"), kind: PoolKind.Wan);
        VirtualMember test = _pool.Add($"test.{datacenter}", tags => (tags["role"], tags["dc"], tags[PoolClusters.Tag]) = ("consul", datacenter, "b"), kind: PoolKind.Wan);

        Assert.Equal(error, Join(test, prod));
        Assert.Equal(error is null ? 2 : 1, NamesSeenBy(prod).Length);
    }

    [Theory]
    [InlineData("10.9.9", true)]
    [InlineData("10.9.8", false)]
    public void A_rebuilt_datacenter_joins_at_once_if_it_has_the_old_addresses(string network, bool isAdmitted)
    {
        VirtualMember primary = WanServer("s1", "dc1", "a", "10.9.1.1");
        VirtualMember[] old = Datacenter("b", "10.9.9");
        Assert.Null(Join(old[0], primary));
        Array.ForEach(isAdmitted ? old : [], static server => server.Kill());

        string? error = Join(Datacenter("c", network)[0], primary);

        Assert.Equal(isAdmitted, error is null);
        Assert.All(primary.Pool.Members.Where(static each => each.Name != "s1.dc1"),
            each => Assert.Equal(isAdmitted ? "c" : "b", each.Tags[PoolClusters.Tag]));
    }

    private VirtualMember WanServer(string name, string datacenter, string cluster, string address) =>
        _pool.Add($"{name}.{datacenter}", tags =>
        {
            tags["role"] = "consul";
            tags["dc"] = datacenter;
            tags[PoolClusters.Tag] = cluster;
        }, address, kind: PoolKind.Wan, incarnation: cluster[0]);

    /// <summary>Three servers of dc2 that know each other.</summary>
    private VirtualMember[] Datacenter(string cluster, string network)
    {
        VirtualMember[] servers = [.. Enumerable.Range(1, 3).Select(each => WanServer($"s{each}", "dc2", cluster, $"{network}.{each}"))];
        servers[0].Join(servers[1]);
        servers[0].Join(servers[2]);
        _pool.Run(TimeSpan.FromSeconds(1));
        return servers;
    }

    [Fact]
    public void A_server_without_a_cluster_can_join_any()
    {
        VirtualMember prod = Server("prod", "a");
        Assert.Null(Join(Server("new", ""), prod));
        Assert.Equal(["new", "prod"], NamesSeenBy(prod));
    }

    [Fact]
    public void Client_agents_accept_the_new_cluster_of_servers_with_emptied_disks()
    {
        VirtualMember old = Server("s1", "a", "10.9.9.9");
        VirtualMember client = _pool.Add("client");
        Assert.Null(Join(client, old));
        old.Kill();
        VirtualMember reborn = Server("s1", "b", "10.9.9.9");
        Assert.Null(Join(client, reborn));
        Assert.Equal("b", client.Pool.Members.Single(static each => each.Name == "s1").Tags[PoolClusters.Tag]);
    }

    [Fact]
    public void A_client_agent_that_has_found_a_new_cluster_does_not_return_to_its_old_servers_after_a_cut()
    {
        VirtualMember old = Server("old", "a");
        VirtualMember client = _pool.Add("client");
        Assert.Null(Join(client, old));
        _pool.Passes = (from, to) => from != old && to != old;
        Assert.True(_pool.RunUntil(() => client.StatusOf("old") == MemberStatus.Failed, TimeSpan.FromMinutes(1)));
        Assert.Null(Join(client, Server("new", "b")));

        _pool.Passes = static (_, _) => true;

        Assert.False(_pool.RunUntil(() => client.StatusOf("old") == MemberStatus.Alive, TimeSpan.FromMinutes(2)));
    }

    [Fact]
    public void A_client_agent_that_hears_of_a_new_cluster_before_it_misses_its_old_servers_does_not_return_to_them()
    {
        (VirtualMember old, VirtualMember early, VirtualMember late) = (Server("old", "a"), _pool.Add("early"), _pool.Add("late"));
        Assert.Null(Join(early, old));
        Assert.Null(Join(late, old));
        _pool.Run(TimeSpan.FromSeconds(5));
        _pool.Passes = (from, to) => from != old && to != old;
        VirtualMember next = Server("new", "");
        Assert.Null(Join(early, next));
        var tags = new SortedList<string, string>(next.Identity.Tags.ToDictionary()) { [PoolClusters.Tag] = "b" };
        next.Do((pool, nowUs, effects) => pool.SetTags(nowUs, tags, effects));
        Assert.True(_pool.RunUntil(() => late.StatusOf("old") == MemberStatus.Failed, TimeSpan.FromMinutes(1)));

        _pool.Passes = static (_, _) => true;

        Assert.False(_pool.RunUntil(() => late.StatusOf("old") == MemberStatus.Alive, TimeSpan.FromMinutes(2)));
    }

    [Fact]
    public void A_client_agent_in_both_clusters_takes_its_servers_back_after_a_cut()
    {
        (VirtualMember prod, VirtualMember test, VirtualMember client) = (Server("prod", "a"), Server("test", ""), _pool.Add("client"));
        Assert.Null(Join(client, prod));
        Assert.Null(Join(client, test));
        var tags = new SortedList<string, string>(test.Identity.Tags.ToDictionary()) { [PoolClusters.Tag] = "b" };
        test.Do((pool, nowUs, effects) => pool.SetTags(nowUs, tags, effects));
        _pool.Run(TimeSpan.FromSeconds(5));
        _pool.Passes = (from, to) => from != prod && to != prod;
        Assert.True(_pool.RunUntil(() => client.StatusOf("prod") == MemberStatus.Failed, TimeSpan.FromMinutes(1)));

        _pool.Passes = static (_, _) => true;

        Assert.True(_pool.RunUntil(() => client.StatusOf("prod") == MemberStatus.Alive, TimeSpan.FromMinutes(2)));
    }

    [Fact]
    public void A_forged_member_does_not_prevent_others_from_joining()
    {
        VirtualMember prod = Server("prod", "a");
        VirtualMember forged = Server("forged", "");
        VirtualMember second = Server("second", "a");
        Assert.Null(Join(forged, prod));
        var tags = new SortedList<string, string>(forged.Identity.Tags.ToDictionary()) { [PoolClusters.Tag] = "x" };
        forged.Do((pool, nowUs, effects) => pool.SetTags(nowUs, tags, effects));
        _pool.Run(TimeSpan.FromSeconds(5));
        Assert.Null(Join(second, prod));
    }
}
