using Praetor.Core.Consensus;

namespace Praetor.Tests.Consensus;

/// <summary>The cluster id after a lost majority.</summary>
public sealed class ClusterConfigurationTests
{
    private static readonly ClusterConfiguration s_lost = new([Server("a"), Server("b"), Server("c")]) { ClusterId = "old" };

    [Fact]
    public void Survivors_keep_the_cluster_id_even_together_with_new_servers() =>
        Assert.Equal("old", s_lost.TakenOverBy([Server("b"), Server("new")]).ClusterId);

    [Fact]
    public void Servers_that_start_from_a_copy_of_the_data_agree_on_a_new_cluster_id()
    {
        string one = s_lost.TakenOverBy([Server("x"), Server("y")]).ClusterId;
        string other = s_lost.TakenOverBy([Server("y"), Server("x")]).ClusterId;
        Assert.True(Guid.TryParse(one, out _));
        Assert.Equal(one, other);
        Assert.NotEqual(one, s_lost.TakenOverBy([Server("x")]).ClusterId);
    }

    [Fact]
    public void A_cluster_without_an_id_gets_one_from_its_next_leader() =>
        Assert.Equal("", new ClusterConfiguration([Server("a")]).TakenOverBy([Server("x")]).ClusterId);

    private static ServerMember Server(string id) => new(id, $"{id}:8300", IsVoter: true);
}
