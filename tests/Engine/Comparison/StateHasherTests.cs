using Praetor.Core.Comparison;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Comparison;
using Praetor.Tests.State;

namespace Praetor.Tests.Comparison;

public sealed class StateHasherTests
{
    [Fact]
    public void Each_table_that_a_command_changes_is_named_and_no_other()
    {
        var state = new StateHarness();
        HashSet<string> named = [];
        foreach ((_, byte[] command) in CommandExamples.All())
        {
            StateDigest before = DigestOf(state);
            Dictionary<string, byte[]> tables = TablesOf(state);
            state.Apply(Buffered(command));

            string[] changed = [.. TablesOf(state).Where(each => !each.Value.SequenceEqual(tables[each.Key])).Select(each => each.Key)];
            Assert.Equal(changed, DigestOf(state).DifferencesFrom(before));
            named.UnionWith(changed);
        }

        Assert.Equal(StateRegistry.Tables.Select(static table => table.Name).Append("header").Order(), named.Order());
    }

    [Fact]
    public void A_state_that_was_loaded_from_a_snapshot_has_the_digest_of_the_one_that_applied_the_log()
    {
        var state = new StateHarness();
        foreach ((_, byte[] command) in CommandExamples.All())
        {
            state.Apply(Buffered(command));

            StateHarness loaded = StateHarness.Restored(new MemoryStream(state.Snapshot()), new());

            Assert.Empty(DigestOf(loaded).DifferencesFrom(DigestOf(state)));
        }
    }

    [Fact]
    public void The_words_of_a_kept_refusal_are_not_compared()
    {
        StateDigest DigestWith(string refusal)
        {
            var state = new StateHarness();
            var batch = new StateBatch(state.Root, state.Heap, new VersionIds(), new ChangeSet());
            batch.Forwarded.Keep(new byte[DeduplicationTable.OriginBytes], 1, 0, new CommandResult(1, CommandOutcome.Refused, refusal));
            return StateHasher.DigestOf(batch.Commit(1), state.Heap, default);
        }

        Assert.True(DigestWith("old words").AgreesWith(DigestWith("new words")));
    }

    [Fact]
    public void A_marker_ends_its_batch_also_if_it_was_forwarded()
    {
        using CommandBuffer marker = SetFeatureLevel.Marker.Encode();
        using CommandBuffer forwarded = new ForwardedCommand(new byte[DeduplicationTable.OriginBytes], 1, 0, marker.Span).Encode();
        using CommandBuffer write = new SetKey("a"u8, 0, null, "v"u8).Encode();
        LogEntry[] entries = [.. new[] { write, forwarded, write }.Select(
            static (command, place) => new LogEntry(place + 1, 1, LogEntryKind.Command, command.Memory))];
        var state = new StateHarness();

        int applied = state.Machine.Apply(entries, new CommandResult[3], state.Changes, mayEndEarly: true);

        Assert.Equal((2, true), (applied, state.Changes.HasMarker));
    }

    private static StateDigest DigestOf(StateHarness state) => StateHasher.DigestOf(state.Root, state.Heap, default);

    private static Dictionary<string, byte[]> TablesOf(StateHarness state)
    {
        Dictionary<string, byte[]> tables = [];
        using var bytes = new MemoryStream();
        StateMachine.WriteCompared(state.Root, state.Heap, bytes, table =>
        {
            tables[table] = bytes.ToArray();
            bytes.SetLength(0);
        });
        return tables;
    }

    private static CommandBuffer Buffered(byte[] command)
    {
        var buffer = new CommandBuffer(command.Length);
        command.CopyTo(buffer.GetSpan(command.Length));
        buffer.Advance(command.Length);
        return buffer;
    }
}
