using System.Collections.Concurrent;
using Praetor.Core.State;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Sessions;
using Praetor.Runtime.Telemetry;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Sessions that expire together end in batches.</summary>
public sealed class SessionPaceTests
{
    private const int Sessions = 2000;

    private readonly ManualTime _time = new();
    private readonly HeldLeader _leader = new();

    public SessionPaceTests()
    {
        _leader.State.Register(StateHarness.Node("n"));
        for (int i = 0; i < Sessions; i++)
        {
            var session = new SessionRecord { Id = $"{i:x8}-0000-0000-0000-000000000000", Node = "n", TtlNs = 10_000_000_000 };
            _leader.State.Apply(new CreateSession(session).Encode());
        }
    }

    [Fact]
    public void No_further_write_begins_while_a_batch_is_under_way()
    {
        using var timers = new SessionTimers(_leader, _time);

        _time.Advance(TimeSpan.FromMinutes(5));

        Assert.InRange(_leader.Writes.Count, 1, 512);
    }

    [Fact]
    public async Task All_sessions_end_without_a_pause_between_the_batches()
    {
        using var timers = new SessionTimers(_leader, _time);
        _time.Advance(TimeSpan.FromSeconds(21));

        while (_leader.Root.Sessions.Count > 0)
        {
            if (_leader.Writes.TryDequeue(out (CommandBuffer Command, TaskCompletionSource<CommandResult?> Result) write))
                write.Result.SetResult(_leader.State.Apply(write.Command));
            else
                await Task.Yield();
        }

        Assert.Empty(_leader.Writes);
    }

    /// <summary>Its writes wait for the test.</summary>
    private sealed class HeldLeader : ILeadership
    {
        public StateHarness State { get; } = new();

        public ConcurrentQueue<(CommandBuffer, TaskCompletionSource<CommandResult?>)> Writes { get; } = [];

        public StateRoot Root => State.Root;

        public long? ReadyTerm => 1;

        public ServerMeters? Meters => null;

        public ValueTask<CommandResult?> TryProposeAsLeaderAsync(CommandBuffer command)
        {
            var result = new TaskCompletionSource<CommandResult?>();
            Writes.Enqueue((command, result));
            return new(result.Task);
        }
    }
}
