using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State;

/// <summary>Archives come from outside, and commands from other servers. Whatever they contain, they are refused as malformed or applied.</summary>
public class DamagedBytesTests
{
    [Slow]
    [Fact]
    public void A_damaged_snapshot_is_malformed_or_readable()
    {
        var state = new StateHarness();
        foreach ((_, byte[] command) in CommandExamples.All())
            state.Apply(BufferOf(command));
        byte[] snapshot = state.Snapshot();
        var random = new Random(1);
        int readable = 0;
        for (int round = 0; round < 3_000; round++)
        {
            byte[] damaged = Damaged(snapshot, random);
            try
            {
                StateRoot root = StateHarness.Restored(new MemoryStream(damaged), new MemoryRecordHeap()).Root;
                foreach (EntryRecord record in root.ConfigEntries.All())
                    _ = record.Entry?.Name + record.Hash;
                readable++;
            }
            catch (InvalidDataException)
            {
                // It is refused.
            }
        }

        Assert.InRange(readable, 1, 2_999);
    }

    [Fact]
    public void A_damaged_command_is_malformed_or_applied()
    {
        var random = new Random(1);
        (string Name, byte[] Command)[] examples = [.. CommandExamples.All()];
        int applied = 0;
        for (int round = 0; round < 100; round++)
        {
            var state = new StateHarness();
            foreach ((_, byte[] command) in examples)
            {
                try
                {
                    state.Apply(BufferOf(random.Next(3) == 0 ? Damaged(command, random) : command));
                    applied++;
                }
                catch (InvalidDataException)
                {
                    // The server stops, because its log is damaged.
                    state = new StateHarness();
                }
            }
        }

        Assert.InRange(applied, 1, (100 * examples.Length) - 1);
    }

    private static byte[] Damaged(byte[] bytes, Random random)
    {
        byte[] damaged = [.. bytes];
        for (int count = random.Next(1, 4); count > 0; count--)
            damaged[random.Next(damaged.Length)] ^= (byte)(1 << random.Next(8));
        return damaged;
    }

    private static CommandBuffer BufferOf(byte[] bytes)
    {
        var command = new CommandBuffer(bytes.Length);
        bytes.CopyTo(command.GetSpan(bytes.Length));
        command.Advance(bytes.Length);
        return command;
    }
}
