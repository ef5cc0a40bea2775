using Praetor.Core.Consensus;

namespace Praetor.Tests.Consensus;

/// <summary>What the log keeps behind a snapshot.</summary>
public partial class RaftTests
{
    private const int Megabyte = (1 << 20) - LogMetadata.EntryHeaderBytes;

    /// <summary>A leader with a snapshot at 100, which it has begun to send to s2.</summary>
    private Raft SendingSnapshot()
    {
        Raft raft = ElectedWithCompactedLog();
        Step(raft, RaftEvent.Received(10_000, new RaftMessage(RaftMessageKind.AppendReply, "s2", "s1", raft.Term) { Index = 3 }));
        return raft;
    }

    /// <summary>Commits entries of a megabyte with s3, and takes a snapshot of them.</summary>
    private RaftEffects WriteAndSnapshot(Raft raft, int megabytes, long nowMs = 10_000, long snapshotBytes = 0)
    {
        Step(raft, RaftEvent.Propose(nowMs, Enumerable.Repeat(Megabyte, megabytes).ToArray()));
        Persist(raft);
        Step(raft, RaftEvent.Received(nowMs, Reply(raft, "s3", raft.LastIndex)));
        return Step(raft, RaftEvent.SnapshotPersisted(nowMs, raft.LastIndex, snapshotBytes));
    }

    [Fact]
    public void The_trailing_entries_are_bounded_in_bytes()
    {
        Raft raft = Elected(s_three);
        Assert.Equal(21 - 8, WriteAndSnapshot(raft, 20, nowMs: 20_000).CompactThrough);
    }

    [Fact]
    public void A_follower_continues_after_its_snapshot_although_the_leader_has_taken_newer_ones()
    {
        Raft raft = SendingSnapshot();
        Assert.Null(WriteAndSnapshot(raft, 200, nowMs: 100_000, snapshotBytes: 150 << 20).CompactThrough);

        RaftEffects effects = Step(raft, RaftEvent.SnapshotSent(100_000, "s2", 100, isOk: true));

        Assert.Empty(effects.Snapshots);
        Assert.Equal(100, Assert.Single(effects.Messages).Index);
    }

    [Fact]
    public void A_follower_that_is_silent_while_it_loads_its_snapshot_keeps_its_entries()
    {
        Raft raft = SendingSnapshot();
        Step(raft, RaftEvent.SnapshotSent(10_000, "s2", 100, isOk: true));
        Assert.Null(WriteAndSnapshot(raft, 20, nowMs: 40_000).CompactThrough);
    }

    [Fact]
    public void The_kept_entries_go_as_soon_as_the_follower_has_them()
    {
        Raft raft = SendingSnapshot();
        WriteAndSnapshot(raft, 20);
        Step(raft, RaftEvent.SnapshotSent(10_000, "s2", 100, isOk: true));
        Assert.Equal(121 - 8, Step(raft, RaftEvent.Received(10_000, Reply(raft, "s2", 121))).CompactThrough);
    }

    [Fact]
    public void A_follower_that_answers_keeps_its_entries_without_a_snapshot()
    {
        Raft raft = Elected(s_three);
        Step(raft, RaftEvent.Received(10_000, Reply(raft, "s2", 1)));
        Assert.Equal(1, WriteAndSnapshot(raft, 20).CompactThrough);
    }

    [Fact]
    public void Beyond_the_bound_the_entries_go_and_the_transfer_is_reported_as_in_vain()
    {
        Raft raft = SendingSnapshot();
        Assert.Equal(201 - 8, WriteAndSnapshot(raft, 100, snapshotBytes: 30 << 20).CompactThrough);
        Assert.Equal(["s2"], Step(raft, RaftEvent.SnapshotSent(10_000, "s2", 100, isOk: true)).VainSnapshots);
    }

    [Fact]
    public void The_answer_to_a_heartbeat_from_before_the_snapshot_causes_no_second_one()
    {
        Raft raft = SendingSnapshot();
        Step(raft, RaftEvent.SnapshotSent(10_000, "s2", 100, isOk: true));

        RaftEffects effects = Step(raft, RaftEvent.Received(10_300, Reply(raft, "s2", 0)));

        Assert.Empty(effects.Snapshots);
        Assert.Equal(100, Assert.Single(effects.Messages).Index);
    }

    [Fact]
    public void A_follower_that_advances_more_slowly_than_the_log_is_far_behind_until_it_has_caught_up()
    {
        Raft raft = Elected(s_three);
        void Pass(long nowMs, long match)
        {
            Step(raft, RaftEvent.Received(nowMs, Reply(raft, "s2", match)));
            Step(raft, RaftEvent.Received(nowMs, Reply(raft, "s3", raft.LastIndex)));
            Step(raft, RaftEvent.Tick(nowMs));
        }

        for (int round = 1; round <= 300; round++)
        {
            Step(raft, RaftEvent.Propose(10_000 + (round * 100), Enumerable.Repeat(10, 4).ToArray()));
            Persist(raft);
            Pass(10_000 + (round * 100), match: round);
        }

        Assert.Equal((ServerFaults.FarBehind, ServerFaults.None), (FaultsOf(raft, "s2"), FaultsOf(raft, "s3")));
        Pass(40_100, raft.LastIndex);
        Assert.Equal(ServerFaults.None, FaultsOf(raft, "s2"));
    }
}
