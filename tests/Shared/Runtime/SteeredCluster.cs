using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Agent;

namespace Praetor.Tests.Runtime;

/// <summary>
/// Three servers that hold an election only when a test moves their clocks. A leader that is cut off believes that it leads until it is
/// connected again, like one that wakes from a freeze.
/// </summary>
internal sealed class SteeredCluster : IAsyncDisposable
{
    private const int ElectionMs = 36_000_000;

    private static readonly string[] s_ids = ["s1", "s2", "s3"];

    private readonly Clock[] _clocks = [new(), new(), new()];
    private readonly ServerRuntime[] _servers;
    private readonly Func<CommandKind, int> _levelOf;

    /// <summary>Creates the servers. The function gives the admission of the server at a place, with its clock.</summary>
    public SteeredCluster(Func<int, TimeProvider, WriteAdmission>? admissionOf = null, Func<CommandKind, int>? levelOf = null)
    {
        _levelOf = levelOf ?? CommandTable.LevelOf;
        _servers = [.. s_ids.Select((id, place) => Start(id, place, admissionOf?.Invoke(place, _clocks[place])))];
    }

    public MemoryNetwork Network { get; } = new();

    /// <summary>The first leader, s1.</summary>
    public ServerRuntime Old => _servers[0];

    /// <summary>Its successor, s2.</summary>
    public ServerRuntime Next => _servers[1];

    /// <summary>True once a request on the first leader has paused before another attempt.</summary>
    public bool HasPaused => _clocks[0].HasPaused;

    public async Task StartAsync(int featureLevel = FeatureLevel.Supported)
    {
        // A server that has just started does not vote.
        await SkipAsync(2, ElectionMs);
        foreach (ServerRuntime server in _servers)
            await server.BootstrapAsync(new ClusterConfiguration([.. s_ids.Select(static id => new ServerMember(id, $"{id}:8300", IsVoter: true))]));
        await SkipAsync(0, ElectionMs);
        await AgentHarness.UntilAsync(() => Old.IsReadyLeader, "no leader");
        await Old.ProposeAsync(new SetFeatureLevel(featureLevel).Encode(), default);
    }

    /// <summary>Cuts the first leader off, once all servers have its log.</summary>
    public async Task CutAsync()
    {
        await AgentHarness.UntilAsync(() => _servers.All(server => server.Root.Index == Old.Status.LastLogIndex), "the followers are behind");
        Network.Isolate("s1");
        // The last heartbeat must be sent and handled before a clock moves.
        for (int server = 0; server < _servers.Length; server++)
            await SkipAsync(server, 0);
    }

    /// <summary>The third server votes: its promise to the leader is over, but its election is not due.</summary>
    public async Task ElectNextAsync()
    {
        await SkipAsync(2, ElectionMs);
        await SkipAsync(1, 3 * ElectionMs);
        // After a late tick, a follower waits for up to a quarter of the timeout.
        await SkipAsync(1, ElectionMs / 2);
        await AgentHarness.UntilAsync(() => Next.IsReadyLeader, "no successor");
    }

    /// <summary>Connects the first leader again, and waits for what it sends to its successor.</summary>
    public async Task HealAsync()
    {
        Network.Heal();
        await AgentHarness.UntilAsync(() => Old.LeaderId == "s2", "the first leader does not follow");
        for (int round = 0; round < 3; round++)
        {
            await Task.Delay(LeaderClient.RetryPause);
            await Old.ProposeAsync(new SetKey("later"u8, 0, null).Encode(), default);
        }
    }

    /// <summary>Moves the clock of a server, and lets its Raft loop notice.</summary>
    public async Task SkipAsync(int server, int milliseconds)
    {
        _clocks[server].Skip(milliseconds);
        // The first answer may come from a turn that began earlier.
        for (int turn = 0; turn < 2; turn++)
            await _servers[server].ConfigurationAsync(isStale: true, default);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ServerRuntime server in _servers)
            await server.DisposeAsync();
    }

    private ServerRuntime Start(string id, int place, WriteAdmission? admission)
    {
        var options = new ServerOptions
        {
            ServerId = id,
            RpcAddress = $"{id}:8300",
            Raft = new RaftOptions(ElectionMs, LeaseMs: ElectionMs / 2, HeartbeatMs: 10, DiskStallMs: int.MaxValue),
            RpcHoldTime = TimeSpan.FromDays(10),
            Admission = admission,
            LevelOf = _levelOf,
        };
        var server = ServerRuntime.Start(options, new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore()), _clocks[place], NullLogger.Instance, Network.Of(id));
        Network.Join(id, server);
        return server;
    }

    private sealed class Clock : TimeProvider
    {
        private long _skipped;

        public bool HasPaused { get; private set; }

        public void Skip(int milliseconds) => Interlocked.Add(ref _skipped, TimestampFrequency / 1000 * milliseconds);

        public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref _skipped);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => base.CreateTimer(given =>
        {
            if (dueTime == LeaderClient.RetryPause)
                HasPaused = true;
            callback(given);
        }, state, dueTime, period);
    }
}
