using Praetor.Core.Consensus;
using Praetor.Core.Memory;
using Praetor.Runtime.Consensus;

namespace Praetor.Tests.Simulation;

/// <summary>
/// A state that is large for the network and the memory, and writes that never stop, some of them large. One server is behind a slow link,
/// and is down during most of the faults. Every server must catch up, within its memory and with a bounded log.
/// </summary>
internal sealed partial class SimulatedCluster
{
    private const int LargeEntryBytes = 1000;
    private const int BacklogBytes = 8000;
    private const int CatchUpMs = 7000;

    private Sizes? _sizes;
    private SimulatedServer? _slow;
    private long _linkFreeMs;

    /// <param name="StateBytes">Size of a snapshot.</param>
    /// <param name="LinkBytesPerMs">Speed of the slow link.</param>
    /// <param name="WriteEveryMs">Time between two large entries.</param>
    /// <param name="LoadMs">Time to load a snapshot.</param>
    /// <param name="LimitBytes">Memory of a server.</param>
    private sealed record Sizes(int StateBytes, int LinkBytesPerMs, int WriteEveryMs, int LoadMs, long LimitBytes)
    {
        /// <summary>Memory of one state.</summary>
        public long MemoryBytes => 2L * StateBytes;

        /// <summary>The writes take 20 to 40 % of the link. Half of the clusters have no room for two states.</summary>
        public static Sizes Draw(Random random)
        {
            int link = random.Next(150, 300), state = link * random.Next(400, 800);
            int everyMs = LargeEntryBytes * 100 / (link * random.Next(20, 40));
            return new(state, link, everyMs, random.Next(20, 1000), random.Next(2) == 0 ? state * 5L / 2 : state * 50L);
        }
    }

    /// <summary>Runs a cluster with sizes, and returns how often a server released its state.</summary>
    /// <exception cref="SimulationException">An invariant was violated.</exception>
    public static int RunWithSizes(int seed, Sabotage sabotage = Sabotage.None, Action<string>? trace = null)
    {
        var cluster = new SimulatedCluster(seed, sabotage, trace) { Applied = static (_, _) => { } };
        try
        {
            cluster.RunWithSizes();
            return cluster.Releases;
        }
        catch (Exception found)
        {
            cluster.TraceServers();
            throw new SimulationException($"sizes {seed}, {cluster._nowMs} ms: {found.Message}\nsee it again: PRAETOR_SIM_FROM={seed} "
                + "PRAETOR_SIM_SEEDS=1 PRAETOR_SIM_TRACE=1 "
                + "dotnet test tests/Engine -c Release --filter FullyQualifiedName~SizeSimulation", found);
        }
    }

    private int Releases { get; set; }

    private void RunWithSizes()
    {
        Sizes sizes = _sizes = Sizes.Draw(_random);
        SimulatedServer slow = _slow = _servers[0];
        _proposalsEndMs = long.MaxValue;
        Begin();
        while (_nowMs < FaultsEndMs)
        {
            if (_nowMs is > 1000 and < FaultsEndMs - 1 && slow.IsUp)
                Stop(slow);
            PassWithWrites(sizes);
        }

        // A server that repeats its snapshot is ahead of any fixed index in the end, so the goal moves on.
        for (bool areAllClose = false; !areAllClose;)
        {
            if (_nowMs > FaultsEndMs + CatchUpMs)
                throw new InvalidOperationException("progress: a server does not catch up while the writes go on");
            long committed = _invariants.Committed;
            for (int ms = 0; ms < 100; ms++)
                PassWithWrites(sizes);
            areAllClose = ReadyLeader is { } leader && _invariants.Committed > committed
                && _servers.TrueForAll(server => !leader.Core.Servers.Contains(server.Id) || server.Applied >= committed);
        }

        _proposalsEndMs = _nowMs;
        PassFor(300);
        PassUntil(() => !_servers.Exists(static server => server.LoadsUntilMs is not null), "a snapshot is not loaded");
        End();
        CheckLog(ReadyLeader!, sizes.StateBytes);
    }

    private void PassWithWrites(Sizes sizes)
    {
        Pass(_nowMs + 1);
        if (_nowMs % sizes.WriteEveryMs == 0 && ReadyLeader is { } leader && !IsBusy(leader))
            Propose(leader, new SimulatedCommand(Id: -_nowMs, Key: -1, Value: _nowMs, Expected: null) { Bytes = LargeEntryBytes });
        foreach (SimulatedServer server in _servers)
        {
            if (!server.IsUp)
                continue;
            if (server.TurnLeft.Count == 0 && server.Core.Role != RaftRole.Leader && _sabotage != Sabotage.BacklogKept)
                server.Committed.Trim(server.Core.DurableIndex, BacklogBytes);
            long used = (sizes.MemoryBytes * (server.KeepsOldState ? 2 : 1)) + server.Committed.Bytes;
            if (server.LoadsUntilMs is not null && !HasFaults && _nowMs > FaultsEndMs + 100 && used > sizes.LimitBytes)
                throw new InvalidOperationException($"memory: {server.Id} needs {used} of {sizes.LimitBytes} bytes to load a snapshot");
            if (_nowMs % 500 == 0)
                CheckLog(server, 3 * sizes.StateBytes);
        }
    }

    private static void CheckLog(SimulatedServer server, long maxBytes)
    {
        long bytes = server.Memory.Take((int)(server.Applied - server.MemoryBase)).Sum(static entry => (long)entry.Bytes);
        if (bytes > maxBytes)
            throw new InvalidOperationException($"disk: {server.Id} keeps {bytes} bytes of applied entries, {maxBytes} are allowed");
    }

    private RaftOptions Sized(RaftOptions options) => _sizes is null ? options : options with
    {
        MaxAppendBytes = 2 * LargeEntryBytes,
        MaxInFlight = 4,
        TrailingEntries = 1000,
        TrailingBytes = 4 * LargeEntryBytes,
        CatchUpBytes = _sabotage == Sabotage.CompactedBehindSnapshot ? -_sizes.StateBytes : 4 * LargeEntryBytes,
    };

    private bool IsSnapshotDue(SimulatedServer server)
    {
        if (_sizes is null)
            return server.Applied - server.Disk.SnapshotIndex > 15 && _random.Next(20) == 0;
        var options = new SnapshotOptions(_sabotage == Sabotage.SnapshotsByCount ? SnapshotOptions.UsualEntries : null, MinLogBytes: 8000);
        return server.Schedule.IsDue(options, new SnapshotSize(_sizes.StateBytes, Weight: 0), weight: 0, _nowMs);
    }

    /// <summary>True while a leader's snapshot is being loaded. Raft goes on meanwhile.</summary>
    private bool IsLoading(SimulatedServer server)
    {
        if (_sizes is null)
            return false;
        if (server.LoadsUntilMs is null)
        {
            server.LoadsUntilMs = _nowMs + _sizes.LoadMs;
            server.KeepsOldState = _sabotage == Sabotage.OldStateKept
                || new MemoryMarks(_sizes.LimitBytes, Percent: 75).FitsSecondState(_sizes.StateBytes, _sizes.MemoryBytes);
            Releases += server.KeepsOldState ? 0 : 1;
        }

        if (_nowMs < server.LoadsUntilMs)
            return true;
        (server.LoadsUntilMs, server.KeepsOldState) = (null, false);
        server.Schedule.Restart(_nowMs);
        return false;
    }

    private int TransferMsTo(SimulatedServer to) => to == _slow && to.IsUp ? _sizes!.StateBytes / _sizes.LinkBytesPerMs : 0;

    /// <summary>On the slow link, entries wait for those before them. Only a heartbeat that matches every log overtakes them.</summary>
    private long ArrivalOf(in RaftMessage message, List<SimulatedEntry>? entries, int delayMs)
    {
        if (message.To != _slow?.Id || !_slow.IsUp || message is not { Kind: RaftMessageKind.Append } or { Index: 0, Count: 0 })
            return _nowMs + delayMs;
        long bytes = entries?.Sum(static entry => entry.Bytes) ?? 0;
        return _linkFreeMs = Math.Max(_linkFreeMs + 1, _nowMs + delayMs) + (bytes / _sizes!.LinkBytesPerMs);
    }
}
