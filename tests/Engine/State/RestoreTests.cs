using System.Buffers.Binary;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Uploads;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;
using static Praetor.Tests.State.RestoreSteps;

namespace Praetor.Tests.State;

/// <summary>Restores through the log (http-core 8.4): all at once, on every server alike, whatever comes between the pieces.</summary>
public sealed class RestoreTests
{
    private readonly StateHarness _state = new();
    private readonly StateHarness _other = new();

    public RestoreTests()
    {
        for (int i = 0; i < 50; i++)
            _other.Put($"new/{i}", new string('n', 200), flags: (ulong)i);
        _other.Register(StateHarness.Node("restored") with { Service = StateHarness.Service("web") });
        _other.Put("both", "theirs");
        _state.Put("old", "x");
        _state.Put("both", "ours");
        _state.Register(StateHarness.Node("old"));
    }

    [Fact]
    public void A_restore_replaces_the_state_in_a_single_entry()
    {
        List<byte[]> pieces = Pieces(_other);
        _state.Apply(new BeginRestore("r", HighestIndex(_other)).Encode());
        foreach ((int i, byte[] piece) in pieces.Index())
        {
            Assert.True(_state.Apply(Piece("r", i, piece)).IsApplied);
            Assert.Equal(("x", "ours", null), (_state.Value("old"), _state.Value("both"), _state.Value("new/1")));
        }

        Assert.True(pieces.Count > 3);
        Assert.True(_state.Apply(new CommitRestore("r", pieces.Count).Encode()).IsApplied);

        Assert.True(_state.Changes.Everything);
        Assert.Equal((null, "theirs", new string('n', 200)), (_state.Value("old"), _state.Value("both"), _state.Value("new/1")));
        Assert.Equal(["restored"], _state.Catalog.Nodes().Select(static node => node.Name));
        Assert.Equal(_other.Get("both")!.ModifyIndex, _state.Get("both")!.ModifyIndex);
        Assert.Null(_state.Root.Staged);
    }

    [Fact]
    public void Writes_after_a_restore_have_higher_indexes_than_all_earlier_ones()
    {
        for (int i = 0; i < 100; i++)
            _other.Put("both", $"{i}");
        long highest = HighestIndex(_other);
        Assert.True(highest > _state.Index + 100);

        Restore(_state, _other);
        _state.Put("after", "1");

        Assert.Equal(highest + 1, _state.Get("after")!.ModifyIndex);
        Assert.Equal(_state.Index, _state.Root.Index);
        Assert.Equal(highest + 1, _state.Root.ClientIndex);
    }

    [Fact]
    public void Indexes_do_not_fall_behind_those_of_the_log()
    {
        for (int i = 0; i < 200; i++)
            _state.Put("old", $"{i}");

        Restore(_state, _other);
        CommandResult after = _state.Put("after", "1");

        Assert.Equal((_state.Index, 0), (after.Index, _state.Root.IndexOffset));
    }

    [Fact]
    public void An_index_beyond_the_range_of_clients_is_refused()
    {
        Assert.Equal(CommandOutcome.Refused, _state.Apply(new BeginRestore("r", long.MaxValue).Encode()).Outcome);
        StateHarness ahead = _other.AheadBy(1L << 53);
        ahead.Put("far", "ahead");
        _state.Apply(new BeginRestore("r", 1).Encode());

        Assert.Contains(Pieces(ahead.AheadBy(0)).Index(), piece => _state.Apply(Piece("r", piece.Index, piece.Item)) is { Outcome: CommandOutcome.Refused, Refusal: var refusal } && refusal!.EndsWith("is out of range", StringComparison.Ordinal));
        Assert.Null(_state.Root.Staged);
    }

    [Fact]
    public void Restoring_a_valid_archive_brings_indexes_back_into_the_range_of_clients()
    {
        StateHarness lost = _state.AheadBy(long.MaxValue - 1);

        Restore(lost, _other);
        lost.Put("after", "1");

        Assert.InRange(lost.Get("after")!.ModifyIndex, HighestIndex(_other), HighestIndex(_other) + 100);
    }

    [Fact]
    public void A_restarted_server_continues_a_running_restore()
    {
        List<byte[]> pieces = Pieces(_other);
        _state.Apply(new BeginRestore("r", HighestIndex(_other)).Encode());
        for (int i = 0; i < pieces.Count / 2; i++)
            _state.Apply(Piece("r", i, pieces[i]));
        StateHarness restarted = Again(_state);

        for (int i = pieces.Count / 2; i < pieces.Count; i++)
        {
            _state.Apply(Piece("r", i, pieces[i]));
            restarted.Apply(Piece("r", i, pieces[i]));
        }

        Assert.True(restarted.Apply(new CommitRestore("r", pieces.Count).Encode()).IsApplied);
        _state.Apply(new CommitRestore("r", pieces.Count).Encode());

        Assert.Equal(Save(_state), Save(restarted));
        Assert.Equal("theirs", restarted.Value("both"));
    }

    [Fact]
    public void The_offset_of_indexes_survives_a_snapshot()
    {
        for (int i = 0; i < 100; i++)
            _other.Put("both", $"{i}");
        Restore(_state, _other);

        StateHarness again = Again(_state);

        Assert.Equal(_state.Put("a", "1").Index, again.Put("a", "1").Index);
        Assert.Equal(Save(_state), Save(again));
    }

    [Fact]
    public void Every_command_of_a_restore_can_be_retried()
    {
        List<byte[]> pieces = Pieces(_other);
        _state.Apply(new BeginRestore("r", 1).Encode());
        foreach ((int i, byte[] piece) in pieces.Index())
        {
            Assert.True(_state.Apply(Piece("r", i, piece)).IsApplied);
            Assert.True(_state.Apply(Piece("r", i, piece)).IsApplied);
        }

        Assert.True(_state.Apply(new CommitRestore("r", pieces.Count).Encode()).IsApplied);
        _state.Put("after", "1");
        StateHarness again = Again(_state);

        Assert.True(_state.Apply(new CommitRestore("r", pieces.Count).Encode()).IsApplied);
        Assert.True(again.Apply(new CommitRestore("r", pieces.Count).Encode()).IsApplied);
        Assert.Equal(("1", "1"), (_state.Value("after"), again.Value("after")));
    }

    [Fact]
    public void A_restore_is_refused_after_another_one_has_begun()
    {
        List<byte[]> pieces = Pieces(_other);
        _state.Apply(new BeginRestore("first", 1).Encode());
        _state.Apply(Piece("first", 0, pieces[0]));
        _state.Apply(new BeginRestore("second", 1).Encode());

        CommandResult late = _state.Apply(Piece("first", 1, pieces[1]));
        CommandResult commit = _state.Apply(new CommitRestore("first", 2).Encode());

        Assert.Equal((CommandOutcome.Refused, "another restore has begun"), (late.Outcome, late.Refusal));
        Assert.Equal(CommandOutcome.Refused, commit.Outcome);
        Assert.Equal("ours", _state.Value("both"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(99)]
    public void A_restore_without_all_its_parts_cannot_be_committed(int claimed)
    {
        List<byte[]> pieces = Pieces(_other);
        _state.Apply(new BeginRestore("r", 1).Encode());
        foreach ((int i, byte[] piece) in pieces.Index())
            _state.Apply(Piece("r", i, piece));

        Assert.False(_state.Apply(new CommitRestore("r", claimed).Encode()).IsApplied);
        Assert.Equal("ours", _state.Value("both"));
    }

    [Fact]
    public void An_unreadable_part_aborts_only_the_restore()
    {
        _state.Apply(new BeginRestore("r", 1).Encode());
        _state.Apply(Piece("r", 0, Pieces(_other)[0]));
        long records = _state.Heap.Count;

        CommandResult result = _state.Apply(Piece("r", 1, [1, 2, 3]));

        Assert.Equal(CommandOutcome.Refused, result.Outcome);
        Assert.Null(_state.Root.Staged);
        Assert.Equal("ours", _state.Value("both"));
        Assert.Equal(records, _state.Heap.Count);
        Assert.NotEmpty(_state.Changes.Superseded);
    }

    [Fact]
    public void Aborted_and_replaced_restores_leave_no_records_in_the_heap()
    {
        _state.Apply(new BeginRestore("r", 1).Encode());
        _state.Apply(Piece("r", 0, Pieces(_other)[0]));
        Free();

        Assert.True(_state.Apply(new AbandonRestore("r").Encode()).IsApplied);
        Free();
        Assert.Equal(2, _state.Heap.Count);
        Assert.False(_state.Apply(new AbandonRestore("r").Encode()).IsApplied);

        Restore(_state, _other);
        Free();
        Assert.Equal(_other.Heap.Count, _state.Heap.Count);
    }

    [Fact]
    public void A_restore_keeps_the_current_results_of_forwarded_writes()
    {
        _state.Apply(StateHarness.Forwarded(origin: 7, number: 3, settled: 2, "fwd"));
        Restore(_state, _other);

        CommandResult again = _state.Apply(StateHarness.Forwarded(origin: 7, number: 3, settled: 2, "fwd"));

        Assert.True(again.IsApplied);
        Assert.Null(_state.Value("fwd"));
    }

    [Fact]
    public void A_truncated_snapshot_is_refused_before_any_part_is_sent()
    {
        byte[] whole = Save(_other);
        for (int length = 0; length < whole.Length; length += 7)
        {
            Assert.Throws<InvalidDataException>(() =>
            {
                using var pieces = new SnapshotPieces(new MemoryStream(whole, 0, length), 1000);
                pieces.Check();
            });
        }

        using var all = new SnapshotPieces(new MemoryStream([.. whole, 0]), 1000);
        Assert.Throws<InvalidDataException>(() => all.Check());
    }

    [Fact]
    public void Many_records_of_indexes_are_applied_without_a_look_at_the_services_for_each()
    {
        for (int i = 0; i < 2000; i++)
            _other.Register(StateHarness.Node("restored") with { Service = StateHarness.Service($"s{i}") with { ConnectNative = true } });
        byte[] indexes = Pieces(_other).Select(IndexesIn).First(static record => record.Length > 0);
        byte[][] pieces = [.. Pieces(_other), [.. Enumerable.Repeat(indexes, 100_000).SelectMany(static record => record)]];
        _state.Apply(new BeginRestore("r", HighestIndex(_other)).Encode());

        long bytes = AllocatedBytes.Once(() => Assert.All(pieces, (piece, i) => Assert.True(_state.Apply(Piece("r", i, piece)).IsApplied)));

        // Collecting the services for each record would allocate at least a reference for each pair.
        Assert.InRange(bytes, 0, 2000L * 100_000 * IntPtr.Size);
    }

    [Fact]
    public void A_record_too_long_for_the_log_is_refused_before_any_part_is_sent()
    {
        _other.Put("large", new string('x', CommandEncoding.MaxBytes - 100));
        using var pieces = new SnapshotPieces(new MemoryStream(Save(_other)), pieceBytes: UploadLimits.MaxBytes - CommandEncoding.MaxBytes);

        Assert.Contains("too large for the log", Assert.Throws<InvalidDataException>(() => pieces.Check()).Message, StringComparison.Ordinal);
    }

    /// <summary>The record of the catalog's indexes with its length; empty if the piece has none.</summary>
    private static byte[] IndexesIn(byte[] piece)
    {
        for (int at = 0; at < piece.Length;)
        {
            int length = 4 + BinaryPrimitives.ReadInt32LittleEndian(piece.AsSpan(at));
            if ((SnapshotTag)piece[at + 4] == SnapshotTag.CatalogIndexes)
                return piece[at..(at + length)];
            at += length;
        }

        return [];
    }

    private static byte[] Save(StateHarness state)
    {
        var stream = new MemoryStream();
        StateMachine.WriteSnapshot(state.Root, state.Heap, stream);
        return stream.ToArray();
    }

    private static StateHarness Again(StateHarness state) => StateHarness.Restored(new MemoryStream(Save(state)), new MemoryRecordHeap());

    /// <summary>What the apply loop does once nobody can hold the old roots.</summary>
    private void Free()
    {
        foreach (long version in _state.Changes.Superseded)
            _state.Heap.Free(version);
    }
}
