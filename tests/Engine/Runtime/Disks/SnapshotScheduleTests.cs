using Praetor.Core.Consensus;
using Praetor.Runtime.Consensus;

namespace Praetor.Tests.Runtime.Disks;

/// <summary>When a snapshot is due.</summary>
public sealed class SnapshotScheduleTests
{
    private const long Hour = 3_600_000;

    private static readonly SnapshotSize s_small = new(Bytes: 1000, Weight: 1000);
    private static readonly SnapshotSize s_large = new(Bytes: 4L << 30, Weight: 4L << 30);

    private readonly SnapshotSchedule _schedule = new();

    private long EntriesUntilDue(SnapshotOptions options, SnapshotSize last, int entryBytes, long nowMs)
    {
        long entries = 0;
        for (; !_schedule.IsDue(options, last, last.Weight, nowMs); entries++)
            _schedule.Add(1, entryBytes);
        return entries;
    }

    [Fact]
    public void Few_large_entries_cause_a_snapshot_at_once() => Assert.Equal(34, EntriesUntilDue(new(), s_small, 500_000, nowMs: 0));

    [Fact]
    public void Many_tiny_entries_beside_a_small_state_cause_a_snapshot_at_the_usual_number() =>
        Assert.Equal(16_384, EntriesUntilDue(new(), s_small, 20, Hour));

    [Fact]
    public void Small_writes_beside_a_large_state_cost_five_bytes_of_snapshot_for_a_byte_of_log_if_all_of_them_add_to_it()
    {
        long logBytes = EntriesUntilDue(new(), s_large, 130, Hour) * (130 + LogMetadata.EntryHeaderBytes);
        Assert.InRange((double)(s_large.Bytes + logBytes) / logBytes, 4.99, 5);
    }

    [Fact]
    public void Deleting_much_of_a_large_state_causes_a_snapshot()
    {
        _schedule.Add(1, 20);
        Assert.False(_schedule.IsDue(new(), s_large, s_large.Weight / 10 * 9, Hour));
        Assert.True(_schedule.IsDue(new(), s_large, s_large.Weight / 2, Hour));
    }

    [Theory]
    [InlineData(20)]
    [InlineData(500_000_000)]
    public void A_threshold_that_is_set_counts_entries_of_any_size(int entryBytes) =>
        Assert.Equal(100, EntriesUntilDue(new(MinEntries: 100), s_large, entryBytes, Hour));

    [Fact]
    public void An_interval_that_is_set_holds_for_a_log_of_any_size()
    {
        _schedule.Add(100_000, 1L << 30);
        Assert.False(_schedule.IsDue(new(IntervalMs: Hour), s_small, s_small.Weight, Hour - 1));
        Assert.True(_schedule.IsDue(new(IntervalMs: Hour), s_small, s_small.Weight, Hour));
    }
}
