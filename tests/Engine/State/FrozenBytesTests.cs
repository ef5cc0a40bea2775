using System.Buffers.Binary;
using Praetor.Core.State;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.State;

/// <summary>
/// Data on disk outlives the build that wrote it, and servers of two releases read each other's log: <c>Reference/state-bytes.txt</c> holds every command and every snapshot
/// record as the first release that had it wrote it. Lines are only ever added.
/// </summary>
public class FrozenBytesTests
{
    private static readonly string[] s_frozen = File.ReadAllLines(PathOf("state-bytes.txt"));

    [Fact]
    public void The_encoding_of_commands_is_frozen() => AssertFrozen(
        s_frozen.Where(static line => !line.StartsWith("snapshot.", StringComparison.Ordinal)),
        CommandExamples.All().Select(static example => Line($"{(CommandKind)example.Command[0]}.{example.Name}", example.Command)));

    [Fact]
    public void Every_command_kind_has_an_example() =>
        Assert.Empty(Enum.GetValues<CommandKind>().Except(CommandExamples.All().Select(static example => (CommandKind)example.Command[0])));

    [Fact]
    public void The_encoding_of_snapshot_records_is_frozen() => AssertFrozen(
        s_frozen.Where(static line => line.StartsWith("snapshot.", StringComparison.Ordinal)),
        Records(Snapshot(CommandExamples.WithoutHistory())).Concat(Records(Snapshot()).Where(static record => (SnapshotTag)record[0] is >= SnapshotTag.KvSignedEntry and < SnapshotTag.End))
            .Select(static record => Line($"snapshot.{(SnapshotTag)record[0]}", record)));

    [Fact]
    public void Every_snapshot_tag_has_an_example() =>
        Assert.Empty(Enum.GetValues<SnapshotTag>().Except(Records(Snapshot()).Select(static record => (SnapshotTag)record[0])));

    [Fact]
    public void The_frozen_snapshot_is_read_without_a_loss()
    {
        // The lines behind the end are single records of later releases.
        int first = Array.FindIndex(s_frozen, static line => line.StartsWith("snapshot.Header ", StringComparison.Ordinal));
        int last = Array.FindIndex(s_frozen, static line => line.StartsWith("snapshot.End ", StringComparison.Ordinal));
        AssertReadWithoutLoss([.. s_frozen[first..(last + 1)].Select(static line => Convert.FromHexString(line.Split(' ')[1]))
            .SelectMany(static record => BitConverter.GetBytes(record.Length).Concat(record))]);
    }

    [Fact]
    public void A_snapshot_with_every_kind_of_record_is_read_without_a_loss() => AssertReadWithoutLoss(Snapshot());

    private static void AssertReadWithoutLoss(byte[] snapshot) =>
        Assert.Equal(snapshot, StateHarness.Restored(new MemoryStream(snapshot), new MemoryRecordHeap()).Snapshot());

    /// <summary>The state after all examples.</summary>
    private static byte[] Snapshot() => Snapshot(CommandExamples.All());

    private static byte[] Snapshot(IEnumerable<(string Name, byte[] Command)> examples)
    {
        var state = new StateHarness();
        foreach ((_, byte[] bytes) in examples)
        {
            var command = new CommandBuffer(bytes.Length);
            bytes.CopyTo(command.GetSpan(bytes.Length));
            command.Advance(bytes.Length);
            state.Apply(command);
        }

        // The index of the first examples: further ones leave the header as it is.
        return state.Snapshot(state.Root with { Index = 49 });
    }

    private static List<byte[]> Records(byte[] snapshot)
    {
        var records = new List<byte[]>();
        for (int at = 0; at < snapshot.Length; at += 4 + records[^1].Length)
            records.Add(snapshot.AsSpan(at + 4, BinaryPrimitives.ReadInt32LittleEndian(snapshot.AsSpan(at))).ToArray());
        return records;
    }

    private static string Line(string name, byte[] bytes) => $"{name} {Convert.ToHexStringLower(bytes)}";

    /// <summary>Names the lines that are new or differ: those of a new kind belong into the file.</summary>
    private static void AssertFrozen(IEnumerable<string> frozen, IEnumerable<string> written) =>
        Assert.True(frozen.SequenceEqual(written), $"not in this order in state-bytes.txt:\n{string.Join('\n', written.Except(frozen))}");

    private static string PathOf(string file) => Repository.PathOf($"tests/Reference/{file}");
}
