using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation;

/// <summary>The faults of a run, drawn once. Some runs have a single kind of fault and others all of them.</summary>
internal sealed record FaultPlan
{
    public int Voters { get; private init; }

    public int Spares { get; private init; }

    public double Loss { get; private init; }

    public double Duplication { get; private init; }

    public int MaxDelayMs { get; private init; }

    public double Crash { get; private init; }

    public double Cut { get; private init; }

    public bool Transfers { get; private init; }

    public bool Pauses { get; private init; }

    /// <summary>Longest pause of a server, in milliseconds.</summary>
    public int MaxPauseMs { get; private init; } = 1500;

    /// <summary>Servers have different timeouts and change them while running.</summary>
    public bool MixedOptions { get; private init; }

    /// <summary>The applied state lags behind the committed index, on each server differently.</summary>
    public bool SlowStates { get; private init; }

    /// <summary>Raft turns pause between two of their steps.</summary>
    public bool TornTurns { get; private init; }

    /// <summary>The leader is isolated repeatedly, for longer than its lease.</summary>
    public bool Isolations { get; private init; }

    /// <summary>Disks lose data. The cluster then keeps three voters, because two tolerate no failure.</summary>
    public bool DiskFaults { get; init; }

    public static FaultPlan Draw(Random random) => new()
    {
        Voters = random.Next(3) == 0 ? 5 : 3,
        Spares = random.Next(2) == 0 ? 2 : 0,
        Loss = random.Next(2) == 0 ? 0 : random.NextDouble() * 0.3,
        Duplication = random.Next(2) == 0 ? 0 : 0.2,
        MaxDelayMs = random.Next(2) == 0 ? 5 : 60,
        Crash = random.Next(2) == 0 ? 0 : 0.002,
        Cut = random.Next(2) == 0 ? 0 : 0.003,
        Transfers = random.Next(2) == 0,
        Pauses = random.Next(3) == 0,
        MixedOptions = random.Next(3) == 0,
        SlowStates = random.Next(2) == 0,
        TornTurns = random.Next(2) == 0,
    };

    /// <summary>Adds the faults that reveal a sabotage, because some need a rare coincidence.</summary>
    public FaultPlan Tempting(Sabotage sabotage) => sabotage switch
    {
        Sabotage.VoteNotPersisted => this with { Loss = 0.1, Cut = 0.01, MaxDelayMs = 250, TornTurns = false, Pauses = false, Transfers = true, Voters = 3, Spares = 0 },
        Sabotage.RecoveringServerVotes or Sabotage.CaughtUpTooEarly or Sabotage.DamageTakenForCrash =>
            this with { Voters = 3, Spares = 0, Cut = 0.005, Crash = 0.001, Loss = 0, MaxDelayMs = 5 },
        Sabotage.ClocksBeyondBound => this with { Cut = 0, Crash = 0, Loss = 0, MaxDelayMs = 5, Isolations = true },
        Sabotage.OwnLeaseTrusted => this with { Cut = 0, Crash = 0, Loss = 0, MaxDelayMs = 2, Isolations = true, MixedOptions = true, SlowStates = false, TornTurns = false, Pauses = false },
        Sabotage.RenewedByDeposed => this with { Crash = 0, Loss = 0, MaxDelayMs = 5, Pauses = true, MaxPauseMs = 3000 },
        Sabotage.LeaseTooLong or Sabotage.ReadWithoutQuorum => this with { Cut = 0, Crash = 0, Loss = 0, MaxDelayMs = 5, Isolations = true },
        Sabotage.CoveredTakenForDropped => this with { Crash = 0, Loss = 0, MaxDelayMs = 5, Isolations = true },
        Sabotage.ToldBeforePublished => this with { TornTurns = true, SlowStates = false, Crash = 0, Loss = 0, MaxDelayMs = 5 },
        _ => this,
    };

    /// <summary>A plan for a cluster of one, three or five servers without membership changes.</summary>
    public FaultPlan OfAnySize(Random random) => this with { Voters = 1 + (2 * random.Next(3)), Spares = 0 };

    /// <summary>A configuration one step from the current one: a server is added, promoted or removed.</summary>
    public ClusterConfiguration NextServers(Random random, ClusterConfiguration now, List<SimulatedServer> all)
    {
        string pick = all[random.Next(all.Count)].Id;
        if (!now.Contains(pick))
            return now.With(new ServerMember(pick, "", IsVoter: random.Next(2) == 0));
        if (!now.IsVoter(pick))
            return now.With(new ServerMember(pick, "", IsVoter: true));
        return now.VoterCount > (DiskFaults ? 3 : 2) ? now.Without(pick) : now;
    }
}

/// <summary>Crashes with lost writes, pauses and partitions.</summary>
internal sealed partial class SimulatedCluster
{
    private void Heal()
    {
        _cut.Clear();
        foreach (SimulatedServer server in _servers)
        {
            server.PausedUntilMs = server.TurnHeldUntilMs = 0;
            if (!server.IsUp)
                Start(server);
        }
    }

    private void MaybeFail(SimulatedServer server)
    {
        if (_plan.Crash > 0 && _random.NextDouble() < _plan.Crash)
            Crash(server);
        else if (_plan.Pauses && _random.NextDouble() < 0.001)
            server.PausedUntilMs = _nowMs + _random.Next(10, _plan.MaxPauseMs);
        if (_plan.MixedOptions && server.IsUp && _random.NextDouble() < 0.002)
            server.Core.Tune(DrawOptions());
        if (_plan.DiskFaults && server.IsUp)
            MaybeHarmDisk(server);
    }

    private void Crash(SimulatedServer server)
    {
        Stop(server);
        Later(_random.Next(1, _sabotage == Sabotage.VoteNotPersisted ? 3 : 600), () =>
        {
            if (!server.IsUp && HasFaults)
                Start(server);
        });
    }

    /// <summary>Kills a server. Any prefix of its unsynced writes may survive.</summary>
    private void Stop(SimulatedServer server)
    {
        Trace($"{server.Id} crashes");
        int survive = _random.Next(server.Unsynced.Count + 1);
        while (survive-- > 0 && server.Unsynced.TryDequeue(out (LogWrite Write, List<SimulatedEntry> Entries) write))
            server.Sync(write);
        if (_sabotage == Sabotage.SyncedEntryLost && server.Disk.Log.Count > 0)
            server.Disk.Log.RemoveAt(server.Disk.Log.Count - 1);
        server.IsUp = false;
        _reads.Crashed(server);
        foreach (SimulatedServer other in _servers)
        {
            if (other.IsUp && _random.Next(2) == 0)
                Step(other, RaftEvent.PeerUnreachable(other.ClockOf(_nowMs), server.Id));
        }
    }

    private void MaybeCut()
    {
        if (_plan.Isolations && _nowMs % 700 == 0 && _servers.Find(static server => server.Leads) is { } leader)
        {
            foreach (SimulatedServer other in _servers.Where(each => each != leader))
            {
                _cut.Add((leader.Id, other.Id));
                _cut.Add((other.Id, leader.Id));
            }
        }
        else if (_plan.Isolations && _nowMs % 700 == 450)
        {
            _cut.Clear();
        }

        if (_plan.Cut > 0 && _random.NextDouble() < _plan.Cut)
        {
            _cut.Clear();
            foreach (SimulatedServer from in _servers)
            {
                foreach (SimulatedServer to in _servers)
                {
                    if (from == to || _random.Next(4) != 0)
                        continue;
                    _cut.Add((from.Id, to.Id));
                    if (_random.Next(2) == 0)
                        _cut.Add((to.Id, from.Id));
                }
            }
        }

        if (_plan.Cut > 0 && _random.NextDouble() < _plan.Cut)
            _cut.Clear();
    }
}
