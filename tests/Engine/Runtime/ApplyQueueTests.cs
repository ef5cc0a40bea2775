using Praetor.Core.Ports;
using Praetor.Runtime.Consensus;

namespace Praetor.Tests.Runtime;

/// <summary>The result of a write whose log entry was replaced by a later leader (Raft figure 8).</summary>
public sealed class ApplyQueueTests
{
    private const string Writer = "writer";

    private readonly ApplyQueue<string> _queue = new(commitIndex: 0);
    private readonly string?[] _answered = new string?[4];
    private readonly List<string> _unknown = [];
    private readonly List<string> _lost = [];

    public ApplyQueueTests()
    {
        Stage(index: 1, term: 1);
        Stage(index: 2, term: 1, Writer);
        _queue.Unstage(2);
        Stage(index: 2, term: 2);
    }

    [Fact]
    public void The_write_may_be_repeated_only_when_a_later_term_is_committed()
    {
        Commit(applied: 0, through: 1);
        Assert.Empty(_lost);

        Commit(applied: 1, through: 2);
        Assert.Equal([Writer], _lost);
    }

    [Fact]
    public void The_writer_gets_its_result_if_a_third_leader_brings_the_entry_back()
    {
        _queue.Unstage(2);
        Stage(index: 2, term: 1);
        Stage(index: 3, term: 3);

        Commit(applied: 0, through: 3);

        Assert.Equal(Writer, _answered[1]);
        Assert.Empty(_lost);
    }

    [Fact]
    public void The_result_is_unknown_after_a_snapshot()
    {
        _queue.Restore(9);

        Commit(applied: 0, through: 9);

        Assert.Equal([Writer], _unknown);
    }

    [Fact]
    public void A_writer_that_was_given_up_is_not_answered_again()
    {
        _queue.TakeOwners(_unknown);

        Commit(applied: 0, through: 2);

        Assert.Equal([Writer], _unknown);
        Assert.Empty(_lost);
    }

    [Fact]
    public void A_hold_begins_behind_the_entries_that_were_taken_and_lets_no_further_one_pass()
    {
        Commit(applied: 0, through: 1);

        long heldAt = _queue.HoldAt(0);
        _queue.Commit(2);

        Assert.Equal((1, false), (heldAt, _queue.IsAheadOf(1)));
    }

    private void Stage(long index, long term, string? owner = null) => _queue.Stage(new LogEntry(index, term, LogEntryKind.Command, default), owner);

    private void Commit(long applied, long through)
    {
        _queue.Commit(through);
        _queue.Take(applied, new LogEntry[_answered.Length], _answered, _unknown, _lost, out _);
    }
}
