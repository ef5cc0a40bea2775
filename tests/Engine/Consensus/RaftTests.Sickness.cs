using Praetor.Core.Consensus;
using Praetor.Core.Ports;

namespace Praetor.Tests.Consensus;

/// <summary>Slow disks, links that lose entries, and leaders that give way.</summary>
public partial class RaftTests
{
    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(0, int.MaxValue, false)]
    [InlineData(1900, 1900, false)]
    public void A_leader_with_a_stalled_disk_hands_over_only_to_a_quick_majority(int secondMs, int thirdMs, bool handsOver)
    {
        Raft raft = Elected(s_three);

        List<RaftMessage> sent = Lead(raft, 3000, (id, passedMs) => Reply(raft, id, passedMs > (id == "s2" ? secondMs : thirdMs) ? 1 : 0));

        Assert.Equal(handsOver, sent.Exists(static message => message.Kind == RaftMessageKind.TimeoutNow));
    }

    [Fact]
    public void A_probe_has_no_entries_so_that_its_answer_waits_for_no_disk()
    {
        Elected(s_three, 1, 1);

        Assert.Equal([("s2", 0), ("s3", 0)], _effects.Messages.Select(static message => (message.To, message.Count)));
    }

    [Fact]
    public void Long_entries_are_sent_once_however_late_a_probe_is_answered()
    {
        Raft raft = Elected(s_three);
        Step(raft, RaftEvent.Propose(10_000, Enumerable.Repeat(100_000, 3).ToArray()));
        int sent = 0;
        for (long now = 10_100; now <= 10_500; now += 100)
            sent += EntriesForS2(Step(raft, RaftEvent.Tick(now)));

        sent += EntriesForS2(Step(raft, RaftEvent.Received(10_500, Reply(raft, "s2", 0))));

        Assert.Equal(raft.LastIndex, sent);

        static int EntriesForS2(RaftEffects effects) =>
            effects.Messages.Where(static message => message.To == "s2").Sum(static message => message.Count);
    }

    [Fact]
    public void The_election_timeout_begins_when_the_vote_is_durable_and_allows_for_disks_as_slow()
    {
        Raft raft = Campaigning();
        Assert.Null(_effects.NextTickMs);

        RaftEffects effects = Step(raft, RaftEvent.Persisted(12_500, _effects.Writes[^1].Number));

        Assert.InRange(effects.NextTickMs!.Value, 12_500 + 5000 + 600, 12_500 + 5000 + 1200);
    }

    [Fact]
    public void A_disk_that_has_hung_for_an_hour_delays_the_next_election_only_by_seconds()
    {
        Raft raft = Campaigning();

        RaftEffects effects = Step(raft, RaftEvent.Persisted(3_610_000, _effects.Writes[^1].Number));

        Assert.InRange(effects.NextTickMs!.Value - 3_610_000, 0, 15_000);
    }

    [Fact]
    public void A_late_vote_still_elects_a_server_that_asks_for_the_next_election()
    {
        Raft raft = Campaigning();
        Persist(raft);
        Step(raft, RaftEvent.Tick(12_000));
        Assert.Equal(RaftRole.PreCandidate, raft.Role);

        Step(raft, RaftEvent.Received(12_500, new RaftMessage(RaftMessageKind.VoteReply, "s2", "s1", raft.Term) { IsGranted = true }));

        Assert.Equal(RaftRole.Leader, raft.Role);
    }

    [Fact]
    public void A_late_vote_does_not_elect_a_server_that_knows_the_winner()
    {
        Raft raft = Campaigning();
        Persist(raft);
        Step(raft, RaftEvent.Received(10_100, Append(raft.Term, 0, 0, 0)));

        Step(raft, RaftEvent.Received(10_200, new RaftMessage(RaftMessageKind.VoteReply, "s3", "s1", raft.Term) { IsGranted = true }));

        Assert.Equal(RaftRole.Follower, raft.Role);
    }

    [Fact]
    public void A_vote_in_a_new_term_takes_one_sync_and_no_pre_vote_is_granted_meanwhile()
    {
        Raft raft = Start(s_three);

        LogWrite write = Step(raft, RaftEvent.Received(10_000, new RaftMessage(RaftMessageKind.Vote, "s2", "s1", 5))).Writes.Single();
        Step(raft, RaftEvent.Received(11_000, new RaftMessage(RaftMessageKind.PreVote, "s3", "s1", 6)));
        RaftEffects effects = Step(raft, RaftEvent.Persisted(12_500, write.Number));

        Assert.Equal([("s2", true), ("s3", false)], effects.Messages.Select(static message => (message.To, message.IsGranted)));
    }

    [Theory]
    [InlineData(true, ServerFaults.None, RaftRole.Follower)]
    [InlineData(false, ServerFaults.None, RaftRole.Leader)]
    [InlineData(true, ServerFaults.NotAdvancing, RaftRole.Leader)]
    public void A_leader_gives_way_for_lost_entries_but_not_for_slow_links_or_disks(bool areLost, ServerFaults faults, RaftRole expected)
    {
        Raft raft = Elected(s_three);
        Persist(raft);
        foreach (string id in areLost ? ["s2", "s3"] : Array.Empty<string>())
            Step(raft, RaftEvent.PeerUnreachable(10_000, id));

        Lead(raft, 5200, (id, _) => Reply(raft, id, 0) with { Faults = faults });

        Assert.Equal(expected, raft.Role);
    }

    [Theory]
    [InlineData(false, RaftRole.Follower)]
    [InlineData(true, RaftRole.Leader)]
    public void A_blamed_leader_gives_way_if_the_others_can_elect_a_successor(bool isOneLeaving, RaftRole expected)
    {
        Raft raft = Elected(s_three);
        Persist(raft);

        Lead(raft, 200, (id, _) => Reply(raft, id, 1) with { BlamesLeader = id == "s2", IsLeaving = isOneLeaving && id == "s3" });

        Assert.Equal(expected, raft.Role);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(1, false)]
    public void A_follower_blames_only_the_leader_that_it_has_probed(long probedTerm, bool blames)
    {
        Raft raft = Start(s_three, new HardState(2, null), 1);
        Step(raft, RaftEvent.BlameLeader(1000, probedTerm));

        RaftEffects effects = Step(raft, RaftEvent.Received(1000, Append(2, 1, 1, 1)));

        Assert.Equal(blames, Assert.Single(effects.Messages).BlamesLeader);
    }

    [Fact]
    public void A_leader_that_gives_way_campaigns_after_the_timeouts_of_all_others()
    {
        Raft raft = Elected(s_three);

        RaftEffects effects = Step(raft, RaftEvent.GiveWay(10_000, "it is sick"));

        Assert.Equal(RaftRole.Follower, raft.Role);
        Assert.InRange(effects.NextTickMs!.Value, 10_000 + 1800, 10_000 + 2400);
    }

    [Fact]
    public void The_only_voter_does_not_give_way()
    {
        Raft raft = Elected(s_alone);

        Step(raft, RaftEvent.GiveWay(10_000, "it is sick"));

        Assert.Equal(RaftRole.Leader, raft.Role);
    }

    [Fact]
    public void A_follower_that_hears_heartbeats_is_as_old_as_the_last_one_that_it_has_applied()
    {
        Raft raft = Start(s_three, new HardState(1, null), 1, 1);
        var age = new CopyAge(1000);

        for (int commit = 1; commit <= 10; commit++)
        {
            Step(raft, RaftEvent.Received(commit * 1000, Append(1, 2, 1, commit)));
            age.Note(raft, applied: 2);
        }

        Assert.Equal((50, 8050), (age.SilenceMs(leads: false, 10_050), age.AgeMs(applied: 2, leads: false, 10_050)));
    }

    [Fact]
    public void A_follower_that_lags_steadily_has_its_lag_as_its_age()
    {
        Raft raft = Start(s_three, new HardState(1, null), 1);
        var age = new CopyAge(1000);

        for (int commit = 10; commit <= 10_000; commit++)
        {
            Step(raft, RaftEvent.Received(commit * 100, Append(1, 1, 1, commit)));
            age.Note(raft, applied: commit - 30);
        }

        Assert.Equal(3000, age.AgeMs(applied: 9970, leads: false, 1_000_000));
    }

    [Fact]
    public void A_delayed_heartbeat_with_an_older_commit_index_does_not_make_a_follower_current()
    {
        Raft raft = Start(s_three, new HardState(1, null), 1);
        var age = new CopyAge(1000);

        foreach ((long atMs, long commit) in new[] { (2000, 1), (3000, 9), (9000, 1) })
        {
            Step(raft, RaftEvent.Received(atMs, Append(1, 1, 1, commit)));
            age.Note(raft, applied: 1);
        }

        Assert.Equal(7000, age.AgeMs(applied: 1, leads: false, 9000));
    }

    [Fact]
    public void A_leader_ages_from_the_commit_that_it_does_not_apply()
    {
        Raft raft = Elected(s_alone);
        var age = new CopyAge(1000);

        Step(raft, RaftEvent.Persisted(60_000, _effects.Writes[^1].Number));
        age.Note(raft, applied: 0);

        Assert.Equal((6000, 0), (age.AgeMs(applied: 0, leads: true, 66_000), age.AgeMs(applied: 1, leads: true, 66_000)));
    }

    /// <summary>A candidate since 10 s, whose vote is not durable yet.</summary>
    private Raft Campaigning()
    {
        Raft raft = Start(s_three);
        Step(raft, RaftEvent.Tick(10_000));
        Step(raft, RaftEvent.Received(10_000, new RaftMessage(RaftMessageKind.PreVoteReply, "s2", "s1", 1) { IsGranted = true }));
        return raft;
    }

    /// <summary>Lets both followers answer each heartbeat for some time, and returns what the leader's ticks have sent.</summary>
    private List<RaftMessage> Lead(Raft raft, int durationMs, Func<string, int, RaftMessage> reply)
    {
        List<RaftMessage> sent = [];
        for (int passedMs = 100; passedMs <= durationMs; passedMs += 100)
        {
            Step(raft, RaftEvent.Received(10_000 + passedMs, reply("s2", passedMs)));
            Step(raft, RaftEvent.Received(10_000 + passedMs, reply("s3", passedMs)));
            sent.AddRange(Step(raft, RaftEvent.Tick(10_000 + passedMs)).Messages);
        }

        return sent;
    }
}
