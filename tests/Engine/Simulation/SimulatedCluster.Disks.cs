using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation;

/// <summary>
/// Disks that come back with less than they had, one at a time. Losses that a server notices happen among all other faults. Those that
/// only a leader can notice happen while it stays leader, because no protocol survives them otherwise.
/// </summary>
internal sealed partial class SimulatedCluster
{
    private const int PatienceMs = 3000;

    private readonly Dictionary<string, SimulatedDisk> _copies = [];
    private SimulatedServer? _damaged;

    /// <summary>Runs a cluster with disk faults, and returns their number. It must lose nothing, and must keep committing.</summary>
    /// <exception cref="SimulationException">It did not.</exception>
    public static int RunWithDiskFaults(int seed, Sabotage sabotage = Sabotage.None, Action<string>? trace = null)
    {
        var cluster = new SimulatedCluster(seed, sabotage, trace, hasDiskFaults: true) { Applied = static (_, _) => { } };
        try
        {
            cluster.RunWithDiskFaults();
            return cluster.DiskFaults;
        }
        catch (Exception found)
        {
            cluster.TraceServers();
            throw new SimulationException($"disks {seed}, {cluster._nowMs} ms: {found.Message}\nsee it again: PRAETOR_SIM_FROM={seed} "
                + "PRAETOR_SIM_SEEDS=1 PRAETOR_SIM_TRACE=1 "
                + "dotnet test tests/Engine -c Release --filter FullyQualifiedName~DiskSimulation", found);
        }
    }

    private int DiskFaults { get; set; }

    private SimulatedServer? ReadyLeader => _servers.Where(static each => each.ReadyTerm is not null).MaxBy(static each => each.Core.Term);

    private void RunWithDiskFaults()
    {
        _proposalsEndMs = long.MaxValue;
        BeginDurably();
        PassFor(FaultsEndMs);
        DemandCommit("all servers run");
        DemandWholeServers();

        SimulatedServer leader = ReadyLeader!;
        List<SimulatedServer> voters = _servers.FindAll(server => leader.Core.Servers.IsVoter(server.Id));
        SimulatedServer victim = voters.Where(server => server != leader).ElementAt(_random.Next(voters.Count - 1));
        Stop(victim);
        LoseSilently(victim);
        PassFor(_random.Next(1, 200));
        Start(victim);
        PassFor(100);
        DemandWholeServers();

        voters.Remove(victim);
        for (int spare = voters.Count / 2; spare > 0; spare--)
            Stop(voters.Where(static server => server.IsUp).ElementAt(_random.Next(voters.Count(static server => server.IsUp))));
        PassFor(20);
        DemandCommit("a majority with whole disks is connected");
        Heal();
        DemandWholeServers();
        _proposalsEndMs = _nowMs;
        PassFor(300);
        End();
    }

    private void TraceServers()
    {
        foreach (SimulatedServer server in _servers)
        {
            Raft core = server.Core;
            string voters = string.Join(' ', core.Servers.Servers.Where(static each => each.IsVoter).Select(static each => each.Id));
            Trace($"{server.Id}: up {server.IsUp}, {core.Role} in term {core.Term}, last entry {core.LastIndex} of term {core.LastTerm}, "
                + $"committed {core.CommitIndex}, faults {core.Faults}, voters {voters} since {core.ServersIndex}");
        }
    }

    private void PassFor(long ms)
    {
        for (long end = _nowMs + ms; _nowMs < end;)
            Pass(_nowMs + 1);
    }

    private void PassUntil(Func<bool> holds, string failure)
    {
        for (long end = _nowMs + PatienceMs; !holds(); Pass(_nowMs + 1))
        {
            if (_nowMs >= end)
                throw new InvalidOperationException($"progress: {failure}");
        }
    }

    private void DemandCommit(string situation)
    {
        long longest = _servers.Max(static server => server.Core.LastIndex);
        PassUntil(() => _invariants.Committed > longest, $"nothing commits although {situation}");
    }

    /// <summary>Demands that each member applies what is committed now, and that none is recovering for 100 ms.</summary>
    private void DemandWholeServers()
    {
        long committed = _invariants.Committed, wholeSinceMs = _nowMs;
        PassUntil(() =>
        {
            if (ReadyLeader is not { } leader || _servers.Exists(server =>
                leader.Core.Servers.Contains(server.Id) && (server.Applied < committed || server.Core.IsRecovering)))
            {
                wholeSinceMs = _nowMs;
            }

            return _nowMs - wholeSinceMs >= 100;
        }, "a server does not catch up");
    }

    /// <summary>True if no disk lacks what it has promised, or has a damaged snapshot.</summary>
    private bool AreDisksWhole() =>
        _damaged?.Disk is null or { HardState: { Term: > 0, IsRecovering: false }, HasLostWrites: false, IsSnapshotDamaged: false }
        && _damaged is null or { IsUp: true, Core.IsRecovering: false };

    private void MaybeHarmDisk(SimulatedServer server)
    {
        if (_random.Next(1500) == 0 && !server.Disk.IsSnapshotDamaged)
            _copies[server.Id] = server.Disk.Copy();
        if (_random.Next(600) != 0 || !AreDisksWhole() || server.Disk.LastIndex == 0 || server.Committed.IsRestoreDue(server.Applied))
            return;
        (_damaged, DiskFaults) = (server, DiskFaults + 1);
        int kind = _random.Next(4);
        Trace($"{server.Id} gets disk fault {kind}");
        if (kind == 0)
        {
            server.Disk.IsSnapshotDamaged = server.Disk.SnapshotIndex > 0;
            return;
        }

        Crash(server);
        if (kind == 1)
            server.Disk = new SimulatedDisk();
        else if (kind == 2)
            server.Disk.HardState = default;
        else
            server.Disk.HasLostWrites = LoseTail(server.Disk) && _sabotage != Sabotage.DamageTakenForCrash;
    }

    private void LoseSilently(SimulatedServer server)
    {
        DiskFaults++;
        Trace($"{server.Id} loses data silently");
        if (_random.Next(2) == 0 && _copies.TryGetValue(server.Id, out SimulatedDisk? earlier))
            server.Disk = earlier;
        else
            LoseTail(server.Disk);
    }

    private bool LoseTail(SimulatedDisk disk)
    {
        // The first entry stays: a server without any is an emptied one.
        int count = (int)Math.Min(_random.Next(1, 12), Math.Min(disk.Log.Count, disk.LastIndex - 1));
        disk.Log.RemoveRange(disk.Log.Count - count, count);
        return count > 0;
    }

    /// <summary>A message as it would be without one of the repairs.</summary>
    private RaftMessage WithoutRepair(RaftMessage message) => (_sabotage, message) switch
    {
        (Sabotage.LostEntriesIgnored, { Kind: RaftMessageKind.AppendReply, IsGranted: false }) => message with { Round = 0 },
        (Sabotage.RecoveringServerVotes, { Kind: RaftMessageKind.PreVoteReply or RaftMessageKind.VoteReply }) =>
            message with { Faults = ServerFaults.None },
        (Sabotage.CaughtUpTooEarly, { Kind: RaftMessageKind.Append, Verdict: DiskVerdict.None }) =>
            message with { Verdict = DiskVerdict.CaughtUp },
        _ => message,
    };
}
