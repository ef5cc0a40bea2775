using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>The first requests of a leader whose duties are not done. The clock of set-up and duties stands still.</summary>
public sealed class ServerSetUpTests : IAsyncLifetime
{
    private static readonly ServerOptions s_options = new() { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true };

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _mayRun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ServerRuntime _server = ServerRuntime.Start(
        s_options, new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore()), TimeProvider.System,
        NullLogger.Instance);

    public async ValueTask InitializeAsync() => await AgentHarness.UntilAsync(() => _server.IsReadyLeader, "no leader");

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _server.DisposeAsync();
        _end.Dispose();
    }

    [Theory]
    [InlineData(ReadConsistency.Stale)]
    [InlineData(ReadConsistency.Default)]
    [InlineData(ReadConsistency.Consistent)]
    public async Task A_read_waits_for_the_management_token(ReadConsistency consistency)
    {
        StartDuty();
        ValueTask<StateRoot> read = _server.ReadAsync(consistency, CancellationToken.None);

        _mayRun.SetResult();

        Assert.NotNull((await read).Acl.FindSecret("root"));
    }

    [Fact]
    public async Task A_write_comes_after_the_management_token()
    {
        StartDuty();
        ValueTask<CommandResult> write = WriteAsync();

        _mayRun.SetResult();

        Assert.True((await write).Index > _server.Root.Acl.FindSecret("root")!.CreateIndex);
    }

    [Fact]
    public async Task A_held_write_is_among_the_recent_changes()
    {
        var changes = new RecentChanges(_server, _time);
        StartDuty().Completed += changes.BeginWith;
        ValueTask<CommandResult> write = WriteAsync();

        _mayRun.SetResult();
        await write;

        // The list's own start loses the race against the write.
        changes.BeginWith(_server.Root);
        changes.Follow(_server.Root);
        Assert.Equal("k", Assert.Single(changes.After(0)).Change.Name);
    }

    [Fact]
    public async Task A_set_up_that_does_not_end_holds_requests_once_for_the_hold_time()
    {
        StartDuty();
        ValueTask<CommandResult> write = WriteAsync();
        Assert.False(_server.IsFresh);

        _time.Advance(s_options.RpcHoldTime);

        Assert.True((await write).IsApplied);
        Assert.True((await WriteAsync()).IsApplied);
    }

    [Fact]
    public async Task A_deleted_management_token_stays_away_under_the_same_leader()
    {
        StartDuty();
        _mayRun.SetResult();
        StateRoot root = await _server.ReadAsync(ReadConsistency.Default, CancellationToken.None);

        string[] deleted = [root.Acl.FindSecret("root")!.AccessorId];
        await _server.ProposeAsync(new DeleteTokens(deleted).Encode(), CancellationToken.None);
        DateTimeOffset past = _time.GetUtcNow().AddDays(-1);
        var expired = new AclToken { AccessorId = Guid.NewGuid().ToString(), SecretId = "old", ExpirationTime = past };
        await _server.ProposeAsync(new SetToken(expired, AclWrite.Put).Encode(), CancellationToken.None);

        await AgentHarness.UntilAsync(() => _server.Root.Acl.FindSecret("old") is null, "the duty has not run");
        Assert.Null(_server.Root.Acl.FindSecret("root"));
    }

    private ServerSetUp StartDuty()
    {
        var setUp = new ServerSetUp(_server, _time);
        setUp.Hold();
        var duty = new AclDuty(_server, static () => "root", _time, NullLogger.Instance) { Finished = setUp.AddStep() };
        setUp.Exempt(() => _ = Task.WhenAll(RunLaterAsync(duty), setUp.RunAsync(_end.Token)));
        return setUp;
    }

    private async Task RunLaterAsync(AclDuty duty)
    {
        await _mayRun.Task.WaitAsync(_end.Token);
        await duty.RunAsync(_end.Token);
    }

    private ValueTask<CommandResult> WriteAsync() => _server.ProposeAsync(new SetKey("k"u8, 0, null, [1]).Encode(), CancellationToken.None);
}
