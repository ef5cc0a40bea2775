using Praetor.Core.Consensus;
using Praetor.Core.Ports;

namespace Praetor.Tests.Consensus;

/// <summary>Leadership over time: quorum checks, vote promises and leases, and the reads that depend on them.</summary>
public partial class RaftTests
{
    [Fact]
    public void A_leader_without_contact_to_a_majority_steps_down()
    {
        Raft raft = Elected(s_three);
        Assert.Null(Step(raft, RaftEvent.Tick(10_500)).SteppedDown);
        Assert.NotNull(Step(raft, RaftEvent.Tick(10_700)).SteppedDown);
        Assert.Equal(RaftRole.Follower, raft.Role);
    }

    [Fact]
    public void A_long_entry_on_a_slow_network_does_not_cost_the_leader_its_followers()
    {
        var servers = new Dictionary<string, Raft>();
        foreach (string id in new[] { "s1", "s2", "s3" })
            servers[id] = new Raft(new RaftStart(id, s_three, [], default, new LogMetadata(), SnapshotIndex: 0), new RaftOptions(), new Random(1), nowMs: id == "s1" ? 1000 : 9000);
        // Messages take 1 ms. The entry takes 5 s, and so does everything behind it on the same connection.
        List<(long AtMs, RaftMessage Message, EntryShape[] Entries)> onTheWay = [];
        List<EntryShape> log = [];
        long now = 1000, busyUntil = 0;
        void Run(Raft raft, RaftEvent happened)
        {
            var effects = new RaftEffects();
            raft.Step(happened, effects);
            raft.Flush(effects);
            if (raft.Role == RaftRole.Leader)
                log.AddRange(effects.Entries.Select(static entry => entry.Shape));
            foreach (RaftMessage message in effects.Messages)
            {
                EntryShape[] entries = [.. log.Skip((int)message.Index).Take(message.Count)];
                if (entries.Any(static entry => entry.Kind == LogEntryKind.Command))
                    busyUntil = now + 5000;
                bool isAhead = message is { Kind: RaftMessageKind.Append, Index: 0, Count: 0 };
                onTheWay.Add((message.From == "s1" && !isAhead ? Math.Max(busyUntil, now + 1) : now + 1, message, entries));
            }

            foreach (LogWrite write in effects.Writes)
                Run(raft, RaftEvent.Persisted(now, write.Number));
        }

        void Pass(int ms)
        {
            for (long end = now + ms; now < end; now++)
            {
                foreach ((long AtMs, RaftMessage Message, EntryShape[] Entries) each in onTheWay.Where(each => each.AtMs <= now).ToArray())
                {
                    onTheWay.Remove(each);
                    Run(servers[each.Message.To], RaftEvent.Received(now, each.Message with { Entries = each.Entries }));
                }

                foreach (Raft raft in now % 10 == 0 ? servers.Values : Enumerable.Empty<Raft>())
                    Run(raft, RaftEvent.Tick(now));
            }
        }

        now = 9000;
        Run(servers["s1"], RaftEvent.Tick(now));
        Pass(1000);
        Assert.Equal((RaftRole.Leader, 1L), (servers["s1"].Role, servers["s1"].CommitIndex));

        Run(servers["s1"], RaftEvent.Propose(now, new[] { 8 << 20 }));
        Pass(4900);
        Assert.Equal((1L, 1L), (servers["s1"].CommitIndex, servers["s2"].Term));
        Pass(1000);

        Assert.Equal((RaftRole.Leader, 1L, 2L), (servers["s1"].Role, servers["s1"].Term, servers["s1"].CommitIndex));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_that_was_paused_allows_one_more_heartbeat_round(bool isAnswered)
    {
        Raft raft = Elected(s_three);
        Persist(raft);
        Step(raft, RaftEvent.Tick(10_100));
        Step(raft, RaftEvent.Received(10_110, Reply(raft, "s2", 0)));

        RaftEffects awake = Step(raft, RaftEvent.Tick(12_000));

        Assert.Null(awake.SteppedDown);
        Assert.Equal(["s2", "s3"], awake.Messages.Select(static message => message.To).Distinct());
        Assert.True(raft.LeaseUntilMs < 12_000);
        if (isAnswered)
            Step(raft, RaftEvent.Received(12_010, Reply(raft, "s2", 0)));
        Assert.Equal(isAnswered, Step(raft, RaftEvent.Tick(12_100)).SteppedDown is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_follower_that_was_paused_waits_for_one_more_heartbeat_round(bool isHeard)
    {
        Raft raft = Start(s_three);
        Step(raft, RaftEvent.Received(5000, Append(1, 0, 0, 0)));

        RaftEffects awake = Step(raft, RaftEvent.Tick(9000));

        Assert.Empty(awake.Messages);
        Assert.Equal((RaftRole.Follower, "s2"), (raft.Role, raft.LeaderId));
        Assert.InRange(awake.NextTickMs!.Value, 9100, 9250);
        if (isHeard)
            Step(raft, RaftEvent.Received(9050, Append(1, 0, 0, 0)));
        Step(raft, RaftEvent.Tick(9250));
        Assert.Equal(isHeard ? RaftRole.Follower : RaftRole.PreCandidate, raft.Role);
    }

    [Fact]
    public void A_follower_that_is_paused_repeatedly_waits_only_once()
    {
        Raft raft = Start(s_three);
        Step(raft, RaftEvent.Received(5000, Append(1, 0, 0, 0)));
        Step(raft, RaftEvent.Tick(9000));
        Step(raft, RaftEvent.Tick(19_000));
        Assert.Equal(RaftRole.PreCandidate, raft.Role);
    }

    [Fact]
    public void Steady_reads_do_not_keep_an_isolated_leader_from_stepping_down()
    {
        Raft raft = Elected(s_three);
        for (long now = 10_000; now < 11_000; now += 10)
        {
            RaftEffects effects = Step(raft, RaftEvent.ConfirmRead(now, now));
            if (now >= effects.NextTickMs)
                Step(raft, RaftEvent.Tick(now));
        }

        Assert.NotEqual(RaftRole.Leader, raft.Role);
    }

    [Fact]
    public void The_lease_starts_when_the_answered_heartbeat_round_was_sent()
    {
        Raft raft = Elected(s_three);
        Assert.Equal(0, raft.LeaseUntilMs);
        Step(raft, RaftEvent.Received(10_040, Reply(raft, "s2", 1) with { Round = 1 }));
        Assert.Equal(10_450, raft.LeaseUntilMs);
    }

    [Theory]
    [InlineData(100, 10_090)]
    [InlineData(0, 10_000)]
    [InlineData(5000, 10_450)]
    public void A_lease_is_limited_by_the_promises_and_by_the_leaders_own_setting(int promiseMs, long untilMs)
    {
        Raft raft = Elected(s_three);
        Step(raft, RaftEvent.Received(10_040, Reply(raft, "s2", 1) with { Round = 1, PromiseMs = promiseMs }));
        Assert.Equal(untilMs, raft.LeaseUntilMs);
    }

    [Fact]
    public void The_shortest_promise_of_all_answers_counts()
    {
        Raft raft = Elected(s_three);
        Step(raft, RaftEvent.Received(10_040, Reply(raft, "s2", 1) with { Round = 1 }));
        Step(raft, RaftEvent.ConfirmRead(10_050, token: 5));
        Step(raft, RaftEvent.Received(10_060, Reply(raft, "s3", 1) with { Round = 2, PromiseMs = 100 }));
        Assert.Equal(10_140, raft.LeaseUntilMs);
    }

    [Fact]
    public void A_promise_stays_valid_after_the_lease_time_is_reduced()
    {
        Raft raft = Start(s_three, new HardState(1, null));
        Assert.Equal(500, Step(raft, RaftEvent.Received(5000, Append(1, 0, 0, 0))).Messages[0].PromiseMs);
        Step(raft, RaftEvent.PeerUnreachable(5001, "s2"));
        raft.Tune(new RaftOptions(ElectionTimeoutMs: 60, LeaseMs: 50));
        Assert.False(AskedForVote(raft, 5499));
        Assert.True(AskedForVote(raft, 5500));
    }

    [Fact]
    public void A_restarted_server_waits_out_the_longest_possible_promise()
    {
        var raft = new Raft(new RaftStart("s1", s_three, [], new HardState(1, null), new LogMetadata(), SnapshotIndex: 0), new RaftOptions(LeaseMs: 50, LongestLeaseMs: 1000), new Random(1), nowMs: 1000);
        Assert.False(AskedForVote(raft, 1999));
        Assert.True(AskedForVote(raft, 2000));
    }

    private bool AskedForVote(Raft raft, long nowMs) =>
        Step(raft, RaftEvent.Received(nowMs, new RaftMessage(RaftMessageKind.PreVote, "s3", "s1", raft.Term + 1))).Messages.Last(static message => message.To == "s3").IsGranted;

    [Fact]
    public void A_read_is_confirmed_by_a_round_that_began_after_it()
    {
        Raft raft = Elected(s_three);
        Persist(raft);
        Step(raft, RaftEvent.Received(10_010, Reply(raft, "s2", 1) with { Round = 1 }));
        RaftEffects effects = Step(raft, RaftEvent.ConfirmRead(10_020, token: 5));
        Assert.Equal([2L, 2], effects.Messages.Select(message => message.Round));
        Assert.Empty(Step(raft, RaftEvent.Received(10_030, Reply(raft, "s3", 1) with { Round = 1 })).Reads);
        Assert.Equal([new ReadyRead(5, 1)], Step(raft, RaftEvent.Received(10_040, Reply(raft, "s3", 1) with { Round = 2 })).Reads);
    }

    [Fact]
    public void Waiting_reads_fail_when_leadership_is_lost()
    {
        Raft raft = Elected(s_three);
        Step(raft, RaftEvent.ConfirmRead(10_020, token: 5));
        Assert.True(Step(raft, RaftEvent.Received(10_030, new RaftMessage(RaftMessageKind.AppendReply, "s2", "s1", raft.Term + 1))).ReadsLost);
    }

    [Fact]
    public void A_leader_that_has_sent_TimeoutNow_has_no_lease()
    {
        Raft raft = Elected(s_three);
        Step(raft, RaftEvent.Received(10_040, Reply(raft, "s2", 1) with { Round = 1 }));
        RaftEffects effects = Step(raft, RaftEvent.Transfer(10_050, "s2"));
        Assert.Equal(RaftMessageKind.TimeoutNow, effects.Messages[0].Kind);
        Assert.Equal(0, raft.LeaseUntilMs);
        Assert.Equal(ProposalRefusal.Transferring, Step(raft, RaftEvent.Propose(10_060, new[] { 1 })).Refused);
    }
}
