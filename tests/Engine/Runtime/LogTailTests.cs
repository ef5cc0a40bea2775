using Praetor.Core.Ports;
using Praetor.Runtime.Consensus;
using Praetor.Storage.Log;

namespace Praetor.Tests.Runtime;

public sealed class LogTailTests
{
    /// <summary>The copies on disk have no payload, which shows where an entry was read.</summary>
    [Theory]
    [InlineData(100, 0, 1 << 20, 100)]
    [InlineData(100, 70, 1 << 20, 30)]
    [InlineData(100, 100, 1 << 20, 1)]
    [InlineData(40, 70, 1 << 20, 60)]
    [InlineData(100, 0, 1300, 10)]
    [InlineData(40, 0, 1300, 60)]
    public void Memory_keeps_what_is_not_durable_and_within_its_budget_what_is_not_replicated(
        int durable, int replicated, int budget, int kept)
    {
        using var log = new MemoryLog();
        var tail = new LogTail(log, budget);
        for (int index = 1; index <= 100; index++)
        {
            tail.Append(new LogEntry(index, 1, LogEntryKind.Command, new byte[1]));
            if (index <= durable)
                log.Append([new LogEntry(index, 1, LogEntryKind.Command, default)]);
        }

        tail.Trim(durable, replicated);

        List<LogEntry> read = [];
        Assert.True(tail.TryRead(1, 100, read));
        Assert.Equal(Enumerable.Range(1, 100), read.Select(static entry => (int)entry.Index));
        Assert.Equal(kept, read.Sum(static entry => entry.Payload.Length));
    }
}
