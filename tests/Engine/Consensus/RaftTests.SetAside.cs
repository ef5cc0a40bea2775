using Praetor.Core.Consensus;

namespace Praetor.Tests.Consensus;

/// <summary>A server whose state differs from that of the majority.</summary>
public partial class RaftTests
{
    [Fact]
    public void A_leader_that_is_set_aside_takes_no_proposal()
    {
        Raft raft = Elected(s_three);
        raft.IsSetAside = true;

        Assert.NotEqual(ProposalRefusal.None, Step(raft, RaftEvent.Propose(10_000, new int[1])).Refused);
    }

    [Fact]
    public void A_leader_that_is_set_aside_hands_over_to_one_that_is_not()
    {
        Raft raft = Elected(s_three);
        raft.IsSetAside = true;

        List<RaftMessage> sent = Lead(raft, 200, (id, _) => Reply(raft, id, 1) with { Faults = id == "s2" ? ServerFaults.SetAside : 0 });

        Assert.Equal("s3", Assert.Single(sent, static message => message.Kind == RaftMessageKind.TimeoutNow).To);
    }

    [Fact]
    public void A_leader_that_is_set_aside_sends_no_snapshot()
    {
        Raft raft = ElectedWithCompactedLog();
        raft.IsSetAside = true;

        Step(raft, RaftEvent.Received(10_000, new RaftMessage(RaftMessageKind.AppendReply, "s2", "s1", raft.Term) { Index = 3 }));

        Assert.Empty(_effects.Snapshots);
    }

    [Fact]
    public void A_server_that_is_set_aside_keeps_its_log_for_a_follower_that_lags()
    {
        Raft raft = Elected(s_three);
        WriteAndSnapshot(raft, 5, nowMs: 20_000);
        Step(raft, RaftEvent.Propose(20_000, Enumerable.Repeat(Megabyte, 20).ToArray()));
        raft.IsSetAside = true;

        Assert.Null(Step(raft, RaftEvent.SnapshotPersisted(20_000, raft.LastIndex, 0)).CompactThrough);
    }

    [Fact]
    public void A_server_that_is_set_aside_ignores_the_handover_of_a_leader_of_an_older_release()
    {
        Raft raft = Start(s_three);
        raft.IsSetAside = true;
        Step(raft, RaftEvent.Received(1000, Append(1, 0, 0, 0)));

        Step(raft, RaftEvent.Received(1000, new RaftMessage(RaftMessageKind.TimeoutNow, "s2", "s1", 1)));

        Assert.Equal(RaftRole.Follower, raft.Role);
    }
}
