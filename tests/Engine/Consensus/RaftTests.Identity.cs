using Praetor.Core.Consensus;
using Praetor.Core.Ports;

namespace Praetor.Tests.Consensus;

/// <summary>Cluster ids: servers of two clusters never form one group, whatever their terms and logs.</summary>
public partial class RaftTests
{
    private static ClusterConfiguration OfClusterA => s_three with { ClusterId = "a" };

    private Raft Follower(ClusterConfiguration servers) => Start(servers, new HardState(3, null), 1, 2, 3);

    private static RaftMessage From(string server, string cluster, RaftMessageKind kind, long term) => new(kind, server, "s1", term) { ClusterId = cluster, IsGranted = true, Index = 9, LogTerm = term };

    [Theory]
    [InlineData(RaftMessageKind.PreVote)]
    [InlineData(RaftMessageKind.PreVoteReply)]
    [InlineData(RaftMessageKind.Vote)]
    [InlineData(RaftMessageKind.VoteReply)]
    [InlineData(RaftMessageKind.Append)]
    [InlineData(RaftMessageKind.AppendReply)]
    [InlineData(RaftMessageKind.TimeoutNow)]
    public void A_message_from_another_cluster_is_ignored_whatever_its_term(RaftMessageKind kind)
    {
        Raft raft = Follower(OfClusterA);
        RaftEffects effects = Step(raft, RaftEvent.Received(10_000, From("s2", "b", kind, term: 50)));
        Assert.Equal((3, RaftRole.Follower, null), (raft.Term, raft.Role, raft.LeaderId));
        Assert.Empty(effects.Messages);
        Assert.Empty(effects.Writes);
        Assert.Equal("s2", effects.ForeignServer);
    }

    [Fact]
    public void A_leader_of_the_same_cluster_is_followed_even_if_the_local_configuration_lacks_it()
    {
        Raft raft = Follower(OfClusterA);
        Step(raft, RaftEvent.Received(10_000, From("s9", "a", RaftMessageKind.Append, term: 5)));
        Assert.Equal((5, "s9"), (raft.Term, raft.LeaderId));
    }

    [Fact]
    public void An_empty_server_follows_the_leader_of_any_cluster_and_adopts_its_id()
    {
        Raft raft = Start(ClusterConfiguration.Empty);
        RaftMessage first = Append(2, 0, 0, 1, 1) with { ClusterId = "a", Entries = new[] { new EntryShape(1, LogEntryKind.Configuration, 10, OfClusterA) } };
        Step(raft, RaftEvent.Received(10_000, first));
        Assert.Equal("a", raft.Servers.ClusterId);
        Step(raft, RaftEvent.Received(10_000, From("s7", "b", RaftMessageKind.Append, term: 50)));
        Assert.Equal((2, "s2"), (raft.Term, raft.LeaderId));
    }

    [Theory]
    [InlineData("s2", true)]
    [InlineData("s9", false)]
    public void Without_a_cluster_id_a_server_with_data_follows_only_leaders_in_its_configuration(string leader, bool isFollowed)
    {
        Raft raft = Follower(s_three);
        Step(raft, RaftEvent.Received(10_000, From(leader, "b", RaftMessageKind.Append, term: 5)));
        Assert.Equal(isFollowed ? leader : null, raft.LeaderId);
    }

    [Theory]
    [InlineData(RaftMessageKind.PreVoteReply)]
    [InlineData(RaftMessageKind.VoteReply)]
    [InlineData(RaftMessageKind.AppendReply)]
    public void A_reply_counts_only_from_a_server_of_the_configuration(RaftMessageKind kind)
    {
        Raft raft = Follower(OfClusterA);
        Step(raft, RaftEvent.Received(10_000, From("s9", "a", kind, term: 50) with { IsGranted = false }));
        Assert.Equal(3, raft.Term);
        Step(raft, RaftEvent.Received(10_000, From("s2", "a", kind, term: 50) with { IsGranted = false }));
        Assert.Equal(50, raft.Term);
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(1L << 40)]
    public void A_message_with_an_impossibly_high_term_is_dropped(long term)
    {
        Raft raft = Follower(OfClusterA);
        Assert.Contains("out of range", Step(raft, RaftEvent.Received(10_000, From("s2", "a", RaftMessageKind.AppendReply, term))).Violation, StringComparison.Ordinal);
        Assert.Equal(3, raft.Term);
    }

    [Theory]
    [InlineData(false, "new")]
    [InlineData(true, "a")]
    public void A_leader_gives_its_cluster_an_id_and_prefers_one_that_another_server_knows(bool isKnown, string expected)
    {
        var log = new LogMetadata();
        var raft = new Raft(new RaftStart("s1", s_three, [], default, log, SnapshotIndex: 0) { NewClusterId = "new" }, new RaftOptions(), new Random(1), nowMs: 1000);
        Step(raft, RaftEvent.Tick(10_000));
        Step(raft, RaftEvent.Received(10_000, new RaftMessage(RaftMessageKind.PreVoteReply, "s2", "s1", 1) { IsGranted = true, ClusterId = isKnown ? "a" : "" }));
        Persist(raft);
        Step(raft, RaftEvent.Received(10_000, new RaftMessage(RaftMessageKind.VoteReply, "s2", "s1", 1) { IsGranted = true }));
        Persist(raft);
        Assert.Equal("", raft.Servers.ClusterId);
        RaftEffects effects = Step(raft, RaftEvent.Received(10_000, Reply(raft, "s2", match: 1)));
        Assert.Equal(expected, raft.Servers.ClusterId);
        Assert.Equal(expected, effects.Entries.Single().Shape.Servers!.ClusterId);
    }

    [Fact]
    public void A_configuration_written_by_an_older_release_keeps_the_cluster_id()
    {
        Raft raft = Follower(OfClusterA);
        RaftMessage change = Append(3, 3, 3, 3, 3) with { ClusterId = "a", Entries = new[] { new EntryShape(3, LogEntryKind.Configuration, 10, Voters("s1", "s2")) } };
        Step(raft, RaftEvent.Received(10_000, change));
        Assert.Equal((2, "a"), (raft.Servers.VoterCount, raft.Servers.ClusterId));
        Step(raft, RaftEvent.SnapshotReceived(10_000, 100, 4, s_three));
        Assert.Equal((3, "a"), (raft.Servers.VoterCount, raft.Servers.ClusterId));
    }

    [Fact]
    public void Configurations_with_and_without_a_cluster_id_are_readable_by_both_releases()
    {
        byte[] withIdentity = OfClusterA.Encode();
        byte[] without = s_three.Encode();
        // Only the cluster id follows the servers, so older releases still read the same servers.
        Assert.Equal(without, withIdentity[..without.Length]);
        Assert.Equal("a", ClusterConfiguration.Decode(withIdentity).ClusterId);
        Assert.Equal("", ClusterConfiguration.Decode(without).ClusterId);
    }
}
