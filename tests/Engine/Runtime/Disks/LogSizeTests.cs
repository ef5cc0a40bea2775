using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Agent;

namespace Praetor.Tests.Runtime.Disks;

/// <summary>What a server keeps follows the size of its state, not the number of writes.</summary>
public sealed class LogSizeTests
{
    private static readonly ServerOptions s_options = new() { ServerId = "s1", RpcAddress = "a:1", Bootstrap = true };

    private readonly MemoryLog _log = new();
    private readonly MemorySnapshotStore _snapshots = new();

    [Fact]
    public async Task One_large_key_that_is_overwritten_keeps_the_log_and_the_heap_small()
    {
        await using ServerRuntime server = Start(s_options);

        for (int i = 0; i < 200; i++)
            await PutAsync(server, 500_000);

        await AgentHarness.UntilAsync(() => _log.SizeBytes < 25 << 20, "the log stays long");
        await AgentHarness.UntilAsync(() => server.Heap.LiveBytes < 20 << 20, "old values stay");
    }

    [Fact]
    public async Task After_a_restart_the_size_of_the_last_snapshot_still_counts()
    {
        ServerOptions options = s_options with { Snapshots = new SnapshotOptions(MinLogBytes: 1000) };
        long first;
        await using (ServerRuntime before = Start(options))
        {
            first = (await PutAsync(before, 400_000)).Index;
            await AgentHarness.UntilAsync(() => before.Status.LastSnapshotIndex == first, "no snapshot");
        }

        await using ServerRuntime server = Start(options);
        for (int i = 0; i < 4; i++)
            await PutAsync(server, 30_000, "small");

        await AgentHarness.UntilAsync(() => server.Status.LastSnapshotIndex > first, "no second snapshot");
        Assert.Equal(server.Root.Index, server.Status.LastSnapshotIndex);
    }

    [Fact]
    public void Entries_beyond_the_budget_of_the_apply_queue_are_read_from_the_log_if_they_are_durable()
    {
        var queue = new ApplyQueue<string>(commitIndex: 0);
        for (int index = 1; index <= 10; index++)
            queue.Stage(new LogEntry(index, 1, LogEntryKind.Command, new byte[1000]), owner: null);
        queue.Commit(10);

        queue.Trim(durableIndex: 6, budgetBytes: 2500);

        Assert.Equal((ApplyStep.Replay, 6), (queue.Take(0, new LogEntry[10], new string?[10], [], [], out long count), count));
        Assert.Equal((ApplyStep.Apply, 4), (queue.Take(6, new LogEntry[10], new string?[10], [], [], out count), count));
    }

    private ServerRuntime Start(ServerOptions options) =>
        ServerRuntime.Start(options, new ServerStores(_log, new MemoryRecordHeap(), _snapshots), TimeProvider.System, NullLogger.Instance);

    private static async Task<CommandResult> PutAsync(ServerRuntime server, int bytes, string key = "large")
    {
        CommandBuffer command = new SetKey(System.Text.Encoding.UTF8.GetBytes(key), 0, null).Encode(bytes);
        command.GetSpan(bytes)[..bytes].Clear();
        command.Advance(bytes);
        return await server.ProposeAsync(command, CancellationToken.None);
    }
}
