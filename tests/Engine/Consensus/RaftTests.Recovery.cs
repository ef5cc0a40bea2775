using System.Buffers;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;

namespace Praetor.Tests.Consensus;

/// <summary>Servers whose disks have less than they had.</summary>
public partial class RaftTests
{
    private static readonly HardState s_recovering = new(1, null) { IsRecovering = true };

    private RaftEffects Receive(Raft raft, RaftMessage message, long nowMs = 10_000) => Step(raft, RaftEvent.Received(nowMs, message));

    /// <summary>A leader whose entries 1 to 3 both followers have acknowledged, in its second heartbeat round.</summary>
    private Raft LeaderWithMatchedFollowers()
    {
        Raft raft = Elected(s_three, 1, 1);
        Persist(raft);
        Receive(raft, Reply(raft, "s2", 3) with { Round = 1 });
        Receive(raft, Reply(raft, "s3", 3) with { Round = 1 });
        Step(raft, RaftEvent.Tick(10_100));
        return raft;
    }

    private static ServerFaults FaultsOf(Raft leader, string id) => leader.Peers.Single(peer => peer.Id == id).Faults;

    [Fact]
    public void A_leader_sends_again_what_a_follower_had_acknowledged_and_lost()
    {
        Raft raft = LeaderWithMatchedFollowers();

        RaftEffects effects = Receive(raft, Reply(raft, "s2", 2) with { IsGranted = false, Round = 2 });

        Assert.Equal(new LostEntries("s2", Acknowledged: 3), effects.Loss);
        effects = Receive(raft, Reply(raft, "s2", 1) with { Round = 2 });
        Assert.Equal((1, 2, DiskVerdict.Lost), effects.Messages.Select(static sent => (sent.Index, sent.Count, sent.Verdict)).Single());
        Assert.Equal(ServerFaults.Recovering, FaultsOf(raft, "s2"));
    }

    [Fact]
    public void A_refusal_that_is_older_than_the_acknowledgement_is_no_loss()
    {
        Raft raft = LeaderWithMatchedFollowers();

        Assert.Null(Receive(raft, Reply(raft, "s2", 2) with { IsGranted = false, Round = 1 }).Loss);
    }

    [Fact]
    public void A_follower_that_is_told_of_its_loss_saves_that_before_the_entries()
    {
        Raft raft = Start(s_three, new HardState(1, null), 1);

        RaftEffects effects = Receive(raft, Append(1, 1, 1, 0, 1) with { Verdict = DiskVerdict.Lost });

        Assert.Equal(s_recovering, effects.Writes[0].HardState);
    }

    [Fact]
    public void The_vote_of_a_recovering_server_counts_only_with_those_of_all_others()
    {
        Raft raft = Start(s_three, new HardState(1, null), 1);
        Step(raft, RaftEvent.Tick(10_000));
        var vote = new RaftMessage(RaftMessageKind.PreVoteReply, "s2", "s1", 2) { IsGranted = true, Faults = ServerFaults.Recovering };

        Receive(raft, vote);
        Assert.Equal(RaftRole.PreCandidate, raft.Role);
        Receive(raft, vote with { From = "s3" });
        Assert.Equal(RaftRole.Candidate, raft.Role);
    }

    [Theory]
    [InlineData(RaftMessageKind.VoteReply, 2)]
    [InlineData(RaftMessageKind.PreVoteReply, 1)]
    public void An_older_candidate_reads_the_vote_of_a_recovering_server_as_a_refusal_in_its_term(RaftMessageKind kind, byte itsTerm)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var vote = new RaftMessage(kind, "s2", "s1", 2) { IsGranted = true, Faults = ServerFaults.Recovering };

        RaftMessageCodec.EncodeHead(bytes, vote, []);

        RaftMessage read = RaftMessageCodec.Decode(new Caller("s2", ""), "s1", bytes.WrittenMemory, new ReceivedEntries());
        Assert.Equal((0, itsTerm), (bytes.WrittenSpan[2] & 1, bytes.WrittenSpan[3]));
        Assert.Equal((true, 2, ServerFaults.Recovering), (read.IsGranted, read.Term, read.Faults));
    }

    [Fact]
    public void A_leader_does_not_leave_a_recovering_server_alone()
    {
        Raft raft = Elected(Voters("s1", "s2"), 1, 1);
        Persist(raft);
        Receive(raft, Reply(raft, "s2", 3) with { Round = 1, Faults = ServerFaults.Recovering });

        Assert.Contains("has lost data", Step(raft, RaftEvent.ChangeServers(10_000, Voters("s2"))).ChangeRefused);
    }

    [Fact]
    public void The_copy_of_a_recovering_follower_commits_nothing()
    {
        Raft raft = Elected(s_three, 1, 1);
        Persist(raft);

        Assert.Null(Receive(raft, Reply(raft, "s2", 3) with { Round = 1, Faults = ServerFaults.Recovering }).CommitIndex);
    }

    [Fact]
    public void A_recovery_ends_only_after_the_other_voters_have_confirmed_the_leader()
    {
        Raft raft = LeaderWithMatchedFollowers();
        RaftMessage recovering = Reply(raft, "s2", 3) with { Round = 2, Faults = ServerFaults.Recovering };
        DiskVerdict NextVerdict(long nowMs) => Step(raft, RaftEvent.Tick(nowMs)).Messages.Single(static sent => sent.To == "s2").Verdict;

        Receive(raft, recovering);
        NextVerdict(10_200);
        Receive(raft, recovering with { Round = 3 });
        Assert.Equal(DiskVerdict.None, NextVerdict(10_300));
        Receive(raft, Reply(raft, "s3", 3) with { Round = 4 });
        Assert.Equal(DiskVerdict.CaughtUp, NextVerdict(10_400));
    }

    [Theory]
    [InlineData(DiskVerdict.CaughtUp, 1, false)]
    [InlineData(DiskVerdict.None, 1, true)]
    [InlineData(DiskVerdict.Unknown, 1, false)]
    [InlineData(DiskVerdict.Unknown, 2, true)]
    public void A_follower_recovers_by_verdict_or_under_an_older_leader_by_its_commit(DiskVerdict verdict, long commit, bool isRecovering)
    {
        Raft raft = Start(s_three, s_recovering, 1);

        Receive(raft, Append(1, 1, 1, commit) with { Verdict = verdict });

        Assert.Equal(isRecovering, raft.IsRecovering);
    }

    [Fact]
    public void A_recovering_server_does_not_lead_by_an_old_configuration_in_which_it_was_alone()
    {
        Raft raft = Start(s_alone, s_recovering, 1);

        Assert.Empty(Step(raft, RaftEvent.Tick(10_000)).Writes);
    }

    [Fact]
    public void A_follower_that_answers_but_stores_nothing_is_not_advancing()
    {
        Raft raft = LeaderWithMatchedFollowers();
        Step(raft, RaftEvent.Propose(10_100, new[] { 1 }));
        Persist(raft);

        for (long nowMs = 10_200; nowMs <= 10_200 + Raft.NoProgressMs; nowMs += 100)
        {
            Step(raft, RaftEvent.Tick(nowMs));
            Receive(raft, Reply(raft, "s2", 3), nowMs);
            Receive(raft, Reply(raft, "s3", 4), nowMs);
        }

        Assert.Equal((ServerFaults.NotAdvancing, ServerFaults.None), (FaultsOf(raft, "s2"), FaultsOf(raft, "s3")));
    }

    [Fact]
    public void A_follower_reports_the_faults_of_its_shell()
    {
        Raft raft = Start(s_three, new HardState(1, null), 1);
        raft.ShellFaults = ServerFaults.SnapshotsFail;

        Assert.Equal(ServerFaults.SnapshotsFail, Receive(raft, Append(1, 1, 1, 1)).Messages.Single().Faults);
    }
}
