using System.Buffers;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;

namespace Praetor.Tests.State;

public class DeduplicationTableTests
{
    private readonly StateHarness _state = new();

    private CommandResult Forward(long number, long settled, string key = "k", byte origin = 1) => _state.Apply(StateHarness.Forwarded(origin, number, settled, key));

    [Fact]
    public void A_retried_write_gets_the_first_result_and_is_not_applied_again()
    {
        CommandResult first = Forward(1, 1);
        _state.Delete("k");
        Assert.Equal(first, Forward(1, 1));
        Assert.Null(_state.Get("k"));
    }

    [Fact]
    public void Request_ids_of_different_origins_are_independent()
    {
        Forward(1, 1, "a");
        Forward(1, 1, "b", origin: 2);
        Assert.Equal(["a", "b"], _state.Keys(""));
    }

    [Fact]
    public void Refusals_and_failed_conditions_are_stored_too()
    {
        using CommandBuffer cas = new SetKey("k"u8, 0, 99).Encode(1);
        cas.Write("v"u8);
        CommandResult first = _state.Apply(new ForwardedCommand(new byte[16], 1, 1, cas.Span).Encode());
        Assert.Equal(CommandOutcome.NotApplied, first.Outcome);
        Assert.Equal(first, _state.Apply(new ForwardedCommand(new byte[16], 1, 1, cas.Span).Encode()));
    }

    [Fact]
    public void Results_that_the_origin_has_received_are_removed_sixteen_at_a_time()
    {
        for (int i = 1; i <= 98; i++)
            Forward(i, Math.Max(1, i - 3), $"k{i}");
        Assert.Equal(98 - 79, _state.Root.Forwarded.Results.Count);
        Forward(99, 96, "k99");
        Assert.Equal(4, _state.Root.Forwarded.Results.Count);
    }

    [Fact]
    public void An_origin_without_writes_for_a_million_entries_is_removed_when_another_appears()
    {
        var batch = new ForwardedBatch(DeduplicationTable.Empty);
        batch.Keep(Origin(1), 1, 1, Applied(10));
        batch.Keep(Origin(1), 2, 1, Applied(11));
        batch.Keep(Origin(2), 1, 1, Applied(12));
        batch.Keep(Origin(3), 1, 1, Applied(12 + ForwardedBatch.IdleEntries));
        DeduplicationTable left = batch.Commit();
        Assert.Equal((2, 2), (left.Origins.Count, left.Results.Count));
        Assert.False(left.Origins.TryGet(Origin(1), out _));

        static byte[] Origin(byte id) => [.. Enumerable.Repeat(id, DeduplicationTable.OriginBytes)];
        static CommandResult Applied(long index) => new(index, CommandOutcome.Applied);
    }

    [Fact]
    public void A_delayed_duplicate_of_an_answered_write_changes_nothing()
    {
        Forward(1, 1);
        Forward(2, 2, "other");
        _state.Delete("k");
        Assert.Equal(CommandOutcome.Refused, Forward(1, 1).Outcome);
        Assert.Null(_state.Get("k"));
    }

    [Fact]
    public void A_retry_is_recognised_after_a_snapshot()
    {
        CommandResult first = Forward(5, 5);
        var snapshot = new MemoryStream();
        StateMachine.WriteSnapshot(_state.Root, _state.Heap, snapshot);
        snapshot.Position = 0;
        var restored = new StateHarness();
        restored.Machine.Restore(snapshot, new ChangeSet());
        Assert.True(restored.Root.Forwarded.Results.TryGet(DeduplicationTable.ResultKey([.. Enumerable.Repeat((byte)1, 16)], 5, stackalloc byte[DeduplicationTable.KeyBytes]), out CommandResult kept));
        Assert.Equal(first, kept);
    }

    [Fact]
    public void Only_well_formed_commands_enter_the_log()
    {
        using CommandBuffer good = StateHarness.Forwarded(1, 1, 1, "k");
        Assert.True(CommandTable.IsWellFormed(good.Span));
        Assert.True(CommandTable.IsWellFormed(StateHarness.Node("n").Encode().Span));
        Assert.False(CommandTable.IsWellFormed([]));
        Assert.False(CommandTable.IsWellFormed([200]));
        Assert.False(CommandTable.IsWellFormed([(byte)CommandKind.KvDeleteTree, .. new byte[CommandEncoding.MaxBytes]]));
        Assert.False(CommandTable.IsWellFormed(good.Span[..17]));
        Assert.False(CommandTable.IsWellFormed(new ForwardedCommand(new byte[16], 1, 1, good.Span).Encode().Span));
        Assert.False(CommandTable.IsWellFormed(StateHarness.Node("n").Encode().Span[..^1]));
        Assert.False(CommandTable.IsWellFormed([.. StateHarness.Node("n").Encode().Span, 0]));
    }

    [Fact]
    public void Every_accepted_command_can_be_applied()
    {
        var random = new Random(3);
        byte[][] good =
        [
            StateHarness.Forwarded(1, 1, 1, "k").Span.ToArray(), (StateHarness.Node("n") with { Service = StateHarness.Service("s") }).Encode().Span.ToArray(),
            new DeleteKey("k"u8, 4).Encode().Span.ToArray(), new DeregisterRequest("n", "s", "").Encode().Span.ToArray(),
        ];
        int[] accepted = new int[good.Length];
        for (int i = 0; i < 20_000; i++)
        {
            byte[] bytes = [.. good[i % good.Length]];
            for (int flips = random.Next(1, 4); flips > 0; flips--)
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            if (!CommandTable.IsWellFormed(bytes))
                continue;
            var command = new CommandBuffer(bytes.Length);
            command.Write(bytes);
            _state.Apply(command);
            accepted[i % good.Length]++;
        }

        // Each kind is changed 5,000 times, in harmless and in harmful places.
        Assert.All(accepted, static count => Assert.InRange(count, 100, 4900));
        Assert.Equal(accepted.Sum(), _state.Root.Index);
    }
}
