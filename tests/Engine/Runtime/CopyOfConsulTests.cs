using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Move;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Sessions;
using Praetor.Runtime;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Agent;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>A server whose state is a copy of Consul's, until the switch (move 4, 6).</summary>
public sealed class CopyOfConsulTests : IAsyncLifetime
{
    private const string Id = "aaaaaaaa-0000-0000-0000-000000000000";

    private readonly ManualTime _time = new();
    private ServerRuntime _server = null!;

    private bool HasSession => _server.Root.Sessions.Find(Id) is not null;

    public async ValueTask InitializeAsync()
    {
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true, BeginsAsCopy = true };
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        _server = ServerRuntime.Start(options, stores, _time, NullLogger.Instance);
        await AgentHarness.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(1));
            return _server.IsReadyLeader;
        }, "no leader");
        await ApplyAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode());
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [InlineData(MovePhase.Copying)]
    [InlineData(MovePhase.Fencing)]
    public async Task A_copy_takes_no_write(MovePhase? phase)
    {
        if (phase is not null)
            await EnterAsync(phase.Value);

        CommandResult result = await PutAsync();

        Assert.Equal((CommandOutcome.Refused, false), (result.Outcome, _server.Root.Kv.TryGet("a"u8, out _)));
        Assert.Contains("praetor move switch", result.Refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(MovePhase.Switched, CommandOutcome.Applied)]
    [InlineData(MovePhase.Copying, CommandOutcome.Refused)]
    public async Task A_write_at_a_ready_copy_waits_for_the_outcome(MovePhase outcome, CommandOutcome result)
    {
        await EnterAsync(MovePhase.Ready);
        Task<CommandResult> written = PutAsync();

        await EnterAsync(outcome);

        Assert.Equal(result, (await written).Outcome);
    }

    [Fact]
    public async Task A_session_outlasts_the_copy_and_has_its_full_time_from_the_switch()
    {
        var consul = new StateHarness();
        consul.Register(StateHarness.Node("n1"));
        consul.Apply(new CreateSession(new SessionRecord { Id = Id, Node = "n1", TtlNs = 10_000_000_000 }).Encode());
        using var pieces = new SnapshotPieces(new MemoryStream(consul.Snapshot()), 100_000);
        await ApplyAsync(new BeginRestore("r", pieces.HighestIndex).Encode());
        await ApplyAsync(new RestorePiece("r", 0, pieces.Next().Span).Encode());
        await EnterAsync(MovePhase.Copying, new CommitRestore("r", 1));

        _time.Advance(TimeSpan.FromSeconds(65));
        await EnterAsync(MovePhase.Switched);
        Assert.True(HasSession);
        _time.Advance(TimeSpan.FromSeconds(19.9));
        // The end of a session would be applied before this write.
        Assert.True((await PutAsync()).IsApplied);
        Assert.True(HasSession);

        _time.Advance(TimeSpan.FromSeconds(0.4));
        await AgentHarness.UntilAsync(() => !HasSession, "the session does not end");
    }

    private Task<CommandResult> PutAsync() =>
        _server.ProposeAsync(new SetKey("a"u8, 0, null).Encode(), default).AsTask().WaitAsync(TimeSpan.FromMinutes(1));

    private Task EnterAsync(MovePhase phase, CommitRestore? import = null) =>
        ApplyAsync(new SetMove((_server.Root.Move ?? new MoveState()).Next(phase), import).Encode());

    private async Task ApplyAsync(CommandBuffer command) => Assert.True((await _server.ProposeAsLeaderAsync(command)).IsApplied);
}
