using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Which checks a write must pass, by its origin.</summary>
public sealed class WriteOriginTests
{
    private static readonly ServerOptions s_options = new() { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true };

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(WriteOrigin.Client, CommandOutcome.Refused)]
    [InlineData(WriteOrigin.Duty, CommandOutcome.Applied)]
    [InlineData(WriteOrigin.Replication, CommandOutcome.Applied)]
    [InlineData(WriteOrigin.Import, CommandOutcome.Applied)]
    public async Task A_full_heap_refuses_only_clients(WriteOrigin origin, CommandOutcome outcome)
    {
        WriteAdmission admission = TestMemory.AdmissionOf(new FullHeap(), _time);

        Assert.Equal(outcome, await OutcomeAsync(s_options with { Admission = admission }, origin));
    }

    [Theory]
    [InlineData(WriteOrigin.Client, CommandOutcome.Refused)]
    [InlineData(WriteOrigin.Duty, CommandOutcome.Refused)]
    [InlineData(WriteOrigin.Replication, CommandOutcome.Refused)]
    [InlineData(WriteOrigin.Import, CommandOutcome.Applied)]
    public async Task A_copy_of_Consul_takes_only_the_import(WriteOrigin origin, CommandOutcome outcome) =>
        Assert.Equal(outcome, await OutcomeAsync(s_options with { BeginsAsCopy = true }, origin));

    private async Task<CommandOutcome> OutcomeAsync(ServerOptions options, WriteOrigin origin)
    {
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        await using ServerRuntime server = ServerRuntime.Start(options, stores, _time, NullLogger.Instance);
        await AgentHarness.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(1));
            return server.IsReadyLeader;
        }, "no leader");
        return (await server.ProposeAsLeaderAsync(new SetKey("a"u8, 0, null).Encode(), origin)).Outcome;
    }

    private sealed class FullHeap : IManagedHeap
    {
        public long LimitBytes => 100 << 20;

        public long UsedBytes => 95 << 20;

        public Task<long> CollectAsync() => Task.FromResult(UsedBytes);
    }
}
