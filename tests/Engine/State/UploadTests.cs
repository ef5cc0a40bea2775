using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Txn;
using Praetor.Core.State.Uploads;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State;

/// <summary>Values and commands that arrive in pieces (http-core 5.4).</summary>
public sealed class UploadTests
{
    private StateHarness _state = new();

    public UploadTests() => _state.Apply(new SetFeatureLevel(FeatureLevel.Floor).Encode());

    [Fact]
    public void An_upload_continues_after_a_snapshot_and_becomes_the_value_without_a_copy()
    {
        Piece(0, "first "u8);
        StateRoot early = _state.Root;
        Piece(6, "unsaved"u8);
        byte[] snapshot = _state.Snapshot(early);
        Assert.Equal(snapshot.Length, StateMachine.MeasureSnapshot(early));
        _state = StateHarness.Restored(new MemoryStream(snapshot), new MemoryRecordHeap());
        Piece(6, "second"u8);
        Commit(12);

        Assert.Equal(("first second", 1, 0), (_state.Value("k"), _state.Heap.Count, _state.Root.Uploads.Length));
    }

    [Fact]
    public void An_upload_of_the_current_value_changes_nothing()
    {
        long index = _state.Put("k", "the same value").Index;
        Piece(0, "the"u8);
        Piece(3, " same value"u8);
        long version = _state.Root.Uploads[0].Version;

        Assert.True(Commit(14).IsApplied);
        Assert.Equal((index, version), (_state.Get("k")!.ModifyIndex, Assert.Single(_state.Changes.Superseded)));
    }

    [Fact]
    public void A_gap_is_refused()
    {
        Piece(0, "ab"u8);
        Assert.Equal((CommandOutcome.Refused, CommandOutcome.Refused), (Piece(3, "d"u8).Outcome, Commit(4).Outcome));
        Assert.Null(_state.Get("k"));
    }

    [Theory]
    [InlineData(new byte[] { (byte)CommandKind.Txn, 9 })]
    [InlineData(new byte[] { (byte)CommandKind.KvSet })]
    [InlineData(new byte[] { (byte)CommandKind.KvDeleteTree })]
    [InlineData(new byte[] { (byte)CommandKind.UploadCommit, 0, 0, 0 })]
    [InlineData(new byte[] { 250 })]
    public void A_malformed_or_unexpected_inner_command_is_refused_and_its_pieces_are_freed(byte[] command)
    {
        foreach (byte[] write in new[] { command, [] })
        {
            Piece(0, command);
            Assert.Equal("this command cannot be written in pieces", _state.Apply(new CommitUpload("u", command.Length, write).Encode()).Refusal);
            Assert.Single(_state.Changes.Superseded);
        }
    }

    [Fact]
    public void The_number_of_unfinished_uploads_is_limited()
    {
        for (int i = 0; i <= UploadLimits.MaxUploads; i++)
            Assert.Equal(i < UploadLimits.MaxUploads, _state.Apply(new UploadPiece($"u{i}", 0, "x"u8).Encode()).IsApplied);
    }

    [Fact]
    public void The_upload_that_exceeds_the_common_limit_is_dropped()
    {
        var state = new StateBatch(new StateRoot { Uploads = [new("other", 1, UploadLimits.MaxTotalBytes - 1), new("u", 2, 1)] }, _state.Heap, new VersionIds(), _state.Changes);

        Assert.Equal(CommandOutcome.NotApplied, new UploadPiece("u", 1, "x"u8).Apply(1, state).Outcome);
        Assert.Equal(("other", 2), (Assert.Single(state.Root.Uploads).Id, Assert.Single(_state.Changes.Superseded)));
    }

    [Fact]
    public void A_restore_drops_unfinished_uploads()
    {
        Piece(0, "ab"u8);
        _state.Apply(new BeginRestore("r", 1).Encode());
        _state.Apply(new CommitRestore("r", 0).Encode());

        Assert.Single(_state.Changes.Superseded);
        Assert.Equal(CommandOutcome.Refused, Commit(2).Outcome);
    }

    [Fact]
    public void A_large_value_does_not_drive_other_keys_out_of_the_history()
    {
        _state.Apply(new LimitHistory(1 << 20).Encode());
        foreach ((string key, int length) in new[] { ("small", 1), ("small", 2), ("k", 1), ("k", 1 << 20), ("k", 2) })
            _state.Put(key, new string('x', length));

        Assert.Single(_state.Root.History.OfKey("small"u8.ToArray()));
        Assert.Empty(_state.Root.History.OfKey("k"u8.ToArray()));
    }

    [Fact]
    public void A_transaction_cannot_read_without_limit()
    {
        _state.Put("k", new string('x', 1 << 20));
        CommandResult result = _state.Apply(new RunTxn([.. Enumerable.Repeat(new TxnOp { Verb = TxnVerb.KvGet, Key = "k"u8.ToArray() }, 200)]).Encode());

        Assert.Equal((127, "the transaction reads more than 134217728 bytes"), Assert.Single(TxnOutcome.Of(result).Errors));
    }

    [Theory]
    [InlineData(TxnVerb.NodeGet)]
    [InlineData(TxnVerb.NodeSet)]
    [InlineData(TxnVerb.ServiceGet)]
    [InlineData(TxnVerb.CheckGet)]
    public void Catalog_results_and_errors_count_as_read_bytes(TxnVerb verb)
    {
        string text = new('x', 1 << 20);
        ServiceRecord service = StateHarness.Service("s") with { Node = "n" };
        CheckRecord check = StateHarness.Check("serfHealth", "passing") with { Node = "n" };
        _state.Register(StateHarness.Node("n", text, "owner") with { Service = service with { Tags = [text] }, Checks = [check with { Notes = text }] });
        TxnOp op = verb switch
        {
            TxnVerb.ServiceGet => new() { Verb = verb, Service = service },
            TxnVerb.CheckGet => new() { Verb = verb, Check = check },
            _ => new() { Verb = verb, Node = new NodeRecord { Name = "n", Id = verb == TxnVerb.NodeSet ? "rival" : "" } },
        };

        TxnOutcome outcome = TxnOutcome.Decode(_state.Apply(new RunTxn([.. Enumerable.Repeat(op, 130)]).Encode()).Payload);
        Assert.StartsWith("the transaction reads more", Assert.Single(outcome.Errors).What, StringComparison.Ordinal);
    }

    private CommandResult Piece(int offset, ReadOnlySpan<byte> bytes) => _state.Apply(new UploadPiece("u", offset, bytes).Encode());

    private CommandResult Commit(int length) => _state.Apply(new CommitUpload("u", length, new SetKey("k"u8, 0, null).Encode().Span).Encode());
}
