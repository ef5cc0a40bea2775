using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Tests.Simulation;

/// <summary>
/// Servers around the real Raft core on virtual time, from a seed: four simulated seconds with faults, then two without, in which all
/// servers must converge. The shell uses the product's own parts (<see cref="TurnOrder"/>, <see cref="ApplyQueue{TOwner}"/>,
/// <see cref="ReadGate"/>). The work of its threads is simulated step by step, in an order that depends on the seed.
/// </summary>
internal sealed partial class SimulatedCluster
{
    public const int EntryBytes = 8;

    public const int FaultsEndMs = 4000;
    public const int EndMs = 6000;

    private static readonly RaftOptions s_options =
        new(ElectionTimeoutMs: 150, LeaseMs: 120, HeartbeatMs: 25, TrailingEntries: 5, MaxAppendBytes: 40, MaxInFlight: 3, DiskStallMs: 400, LongestLeaseMs: 120);

    /// <summary>Options of a small performance.raft_multiplier.</summary>
    private static readonly RaftOptions s_hastyOptions = s_options with { ElectionTimeoutMs = 60, LeaseMs = 40, HeartbeatMs = 15 };

    private readonly int _seed;
    private readonly Sabotage _sabotage;
    private readonly Action<string>? _trace;
    private readonly Random _random;
    private readonly FaultPlan _plan;
    private readonly List<SimulatedServer> _servers = [];
    private readonly ClusterConfiguration _first;
    private readonly List<SimulatedEntry> _entries = [];
    private readonly ClusterInvariants _invariants = new();
    private readonly ClientHistory _history = new(SimulatedClients.Keys);
    private readonly SimulatedClients _clients;
    private readonly SimulatedReads _reads;
    private readonly SimulatedLocks _locks;
    private readonly SimulatedRights _rights;
    private long _nowMs;
    private long _proposalsEndMs = 5200;

    /// <param name="seed">Determines the whole run.</param>
    /// <param name="sabotage">A deliberate fault.</param>
    /// <param name="trace">Receives a line for each event.</param>
    /// <param name="meets">Name of this cluster if two clusters meet; prefix of its servers' names.</param>
    /// <param name="hasDiskFaults">Disks lose data.</param>
    public SimulatedCluster(
        int seed, Sabotage sabotage = Sabotage.None, Action<string>? trace = null, string? meets = null, bool hasDiskFaults = false)
    {
        _seed = seed;
        _sabotage = sabotage;
        _trace = trace;
        _random = new Random(seed);
        _plan = FaultPlan.Draw(_random).Tempting(sabotage) with { DiskFaults = hasDiskFaults };
        if (meets is not null)
            _plan = _plan.OfAnySize(_random);
        double drift = sabotage == Sabotage.ClocksBeyondBound ? 1.2 : 0.08;
        for (int i = 0; i < _plan.Voters + _plan.Spares; i++)
            _servers.Add(new SimulatedServer($"{meets ?? "n"}{i}", 1 + ((_random.NextDouble() - 0.5) * drift), sabotage));
        _first = new ClusterConfiguration([.. _servers.Take(_plan.Voters).Select(static server => new ServerMember(server.Id, "", IsVoter: true))]) { ClusterId = sabotage == Sabotage.IdentityIgnored ? "same" : meets ?? "own" };
        _clients = new SimulatedClients(_random, _history);
        _reads = new SimulatedReads(_random, sabotage, _history);
        _locks = new SimulatedLocks(_random, sabotage);
        _rights = new SimulatedRights(_random, sabotage);
    }

    public IReadOnlyList<SimulatedServer> Servers => _servers;

    /// <summary>Set in a datacenter of a federation, which has the product's state to itself: called when a server has applied a command.</summary>
    public Action<SimulatedServer, SimulatedCommand>? Applied { get; init; }

    private bool HasFaults => _nowMs < FaultsEndMs;

    /// <summary>Runs the simulation.</summary>
    /// <exception cref="SimulationException">An invariant was violated. The message says which, when, and how to repeat the
    /// run.</exception>
    public SimulationTally Run()
    {
        try
        {
            Begin();
            while (_nowMs < EndMs - 1)
                Pass(_nowMs + 1);
            return End();
        }
        catch (Exception found) when (found is not SimulationException)
        {
            throw new SimulationException($"seed {_seed}, {_nowMs} ms: {found.Message}\nsee it again: PRAETOR_SIM_FROM={_seed} PRAETOR_SIM_SEEDS=1 PRAETOR_SIM_TRACE=1 "
                + "dotnet test tests/Engine -c Release --filter FullyQualifiedName~ClusterSimulationTests.No_seed", found);
        }
    }

    private void Begin()
    {
        foreach (SimulatedServer server in _servers)
            Start(server);
        foreach (SimulatedServer server in _servers.Take(_plan.Voters))
            Step(server, RaftEvent.Bootstrap(server.ClockOf(_nowMs), _first));
    }

    public SimulationTally End()
    {
        CheckEnd();
        _clients.GiveUpAll();
        _history.Check();
        _rights.CheckDenials();
        return new SimulationTally(_invariants.Committed, _history.Count, _invariants.Elections, _locks.Acquired, _rights.Allowed, _rights.Denied);
    }

    private void Trace(string line) => _trace?.Invoke($"{_nowMs,5} {line}");

    /// <summary>Simulates one millisecond.</summary>
    public void Pass(long nowMs)
    {
        _nowMs = nowMs;
        if (_nowMs == FaultsEndMs)
            Heal();
        // Before the servers check their clocks: a server may receive a read before it has noticed its own pause.
        _reads.Pass(_nowMs, _servers, DrawDelay);
        if (_nowMs < _proposalsEndMs)
        {
            _clients.Act(_nowMs, _servers, Propose);
            _reads.Act(_nowMs, _servers);
        }

        if (_nowMs < _proposalsEndMs && Applied is null)
        {
            _locks.Act(_nowMs, _servers, Propose);
            _rights.Act(_nowMs, _servers, Propose);
        }

        Deliver();
        foreach (SimulatedServer server in _servers)
        {
            if (!server.IsUp || server.PausedUntilMs > _nowMs)
                continue;
            if (!HasFaults || !_plan.SlowStates || _random.Next(8) == 0)
                ApplyNext(server);
            if (!IsBusy(server))
                Turn(server);
            if (HasFaults)
                MaybeFail(server);
        }

        if (HasFaults)
            MaybeCut();
    }

    /// <summary>True if the process or the Raft thread is paused.</summary>
    private bool IsBusy(SimulatedServer server) => server.PausedUntilMs > _nowMs || server.TurnHeldUntilMs > _nowMs;

    private void Turn(SimulatedServer server)
    {
        if (server.Unsynced.Count > 0 && _random.Next(HasFaults ? 8 : 2) == 0)
            Sync(server, _random.Next(1, server.Unsynced.Count + 1));
        Tick(server);
        if (server.Confirmations.TakeWaiting() is { } token)
            Step(server, RaftEvent.ConfirmRead(server.ClockOf(_nowMs), token));
        if (_nowMs < _proposalsEndMs)
            _locks.Look(server, _nowMs, Propose);
        if (server.Leads)
            Lead(server);
        MaybeSnapshot(server);
    }

    private void Start(SimulatedServer server)
    {
        RaftStart start = server.Recover();
        server.Core = new Raft(start, DrawOptions(), new Random(_random.Next()), server.ClockOf(_nowMs));
        server.IsUp = true;
        Trace($"{server.Id} starts, log {server.MemoryBase}..{server.MemoryBase + server.Memory.Count}, {start.HardState}");
        CarryOut(server);
    }

    private RaftOptions DrawOptions() => Sized(_plan.MixedOptions && _random.Next(2) == 0 ? s_hastyOptions : s_options);

    private void Tick(SimulatedServer server)
    {
        CarryOut(server, mayStandStill: false);
        server.Core.Flush(server.Effects);
        long? due = server.Effects.NextTickMs;
        Gather(server, null, 0, null);
        CarryOut(server);
        if (due is { } at && server.ClockOf(_nowMs) >= at)
            Step(server, RaftEvent.Tick(server.ClockOf(_nowMs)));
    }

    private void Step(SimulatedServer server, RaftEvent happened, IReadOnlyList<SimulatedEntry>? received = null, long firstReceived = 0, IReadOnlyList<SimulatedCommand>? proposed = null)
    {
        // Finish the previous turn first.
        CarryOut(server, mayStandStill: false);
        server.Core.Step(happened, server.Effects);
        Gather(server, received, firstReceived, proposed);
        server.Core.Flush(server.Effects);
        Gather(server, received, firstReceived, proposed);
        CarryOut(server);
    }

    /// <summary>Adds the payloads to new entries, from the proposals or from the message.</summary>
    private void Gather(SimulatedServer server, IReadOnlyList<SimulatedEntry>? received, long firstReceived, IReadOnlyList<SimulatedCommand>? proposed)
    {
        int taken = 0;
        for (int i = server.New.Count; i < server.Effects.Entries.Count; i++)
        {
            NewEntry entry = server.Effects.Entries[i];
            SimulatedCommand? command = entry.IsProposed ? proposed![taken++] : received is { Count: > 0 } ? received[(int)(entry.Index - firstReceived)].Command : null;
            server.New.Add(new SimulatedEntry(entry.Shape.Term, entry.Shape.Kind, command, entry.Shape.Servers, entry.IsProposed));
        }
    }

    private void CarryOut(SimulatedServer server)
    {
        foreach (TurnPart part in TurnOrder.Parts)
            server.TurnLeft.Enqueue(part);
        if (_sabotage == Sabotage.ToldBeforePublished)
            TellFirst(server.TurnLeft);
        CarryOut(server, mayStandStill: HasFaults && _plan.TornTurns && _random.Next(50) == 0);
        if (_sabotage == Sabotage.AckedBeforeSync && server.Unsynced.Count > 0 && server.Unsynced.Last().Write.Number is var newest && newest > server.ReportedEarly)
        {
            server.ReportedEarly = newest;
            Step(server, RaftEvent.Persisted(server.ClockOf(_nowMs), newest));
        }
    }

    /// <summary>Executes the rest of a turn, or a part of it.</summary>
    private void CarryOut(SimulatedServer server, bool mayStandStill)
    {
        while (server.TurnLeft.TryDequeue(out TurnPart part))
        {
            CarryOut(server, part);
            if (server.TurnLeft.Count == 0)
                server.Effects.Clear();
            else if (mayStandStill && _random.Next(3) == 0)
            {
                server.TurnHeldUntilMs = _nowMs + _random.Next(1, 30);
                return;
            }
        }
    }

    private void CarryOut(SimulatedServer server, TurnPart part)
    {
        RaftEffects effects = server.Effects;
        switch (part)
        {
            case TurnPart.Restore when effects.RestoreThrough is { } restore:
                server.Committed.Restore(restore);
                break;
            case TurnPart.Write:
                QueueWrites(server);
                break;
            case TurnPart.Role:
                _invariants.Sees(server);
                if (effects.Violation is { } violation)
                    throw new InvalidOperationException($"{server.Id} saw a violation: {violation}");
                break;
            case TurnPart.Commit:
                if (effects.CommitIndex is { } commit)
                    Commit(server, commit);
                if (_sabotage == Sabotage.AppliedBeforeCommit)
                    server.Committed.Commit(server.Core.DurableIndex);
                break;
            case TurnPart.Publish:
                server.Reads.Publish(FactsOf(server.Core));
                break;
            case TurnPart.Reads:
                server.Confirmations.Answer(effects);
                break;
            case TurnPart.Send:
                foreach (RaftMessage message in effects.Messages)
                    Send(server, message);
                foreach (string to in effects.Snapshots)
                    SendSnapshot(server, to);
                break;
            case TurnPart.Compact when effects.CompactThrough is { } through:
                server.Memory.RemoveRange(0, (int)(through - server.MemoryBase));
                server.MemoryBase = server.CompactThrough = through;
                break;
        }
    }

    private static void TellFirst(Queue<TurnPart> parts)
    {
        TurnPart[] right = [.. parts];
        parts.Clear();
        foreach (TurnPart part in right.Where(static part => part != TurnPart.Publish).Append(TurnPart.Publish))
            parts.Enqueue(part);
    }

    private ReadFacts FactsOf(Raft core)
    {
        ReadFacts facts = ReadFacts.Of(core);
        return _sabotage switch
        {
            Sabotage.ReadWithoutQuorum when core.Role == RaftRole.Leader => facts with { LeaseUntilMs = long.MaxValue },
            Sabotage.LeaseTooLong when core.LeaseUntilMs is > 0 and < long.MaxValue => facts with { LeaseUntilMs = core.LeaseUntilMs + 2000 },
            Sabotage.TermStartIgnored => facts with { TermStartIndex = 0 },
            _ => facts,
        };
    }

    private void QueueWrites(SimulatedServer server)
    {
        int next = 0;
        foreach (LogWrite write in server.Effects.Writes)
        {
            if (write.ResetTo is { } reset)
            {
                server.Memory.Clear();
                server.MemoryBase = reset;
                server.Committed.Unstage(reset + 1);
            }

            if (write.TruncateFrom is { } from)
            {
                server.Memory.RemoveRange((int)(from - server.MemoryBase - 1), (int)(server.MemoryBase + server.Memory.Count - from + 1));
                server.Committed.Unstage(from);
            }

            List<SimulatedEntry> entries = server.New.GetRange(next, write.EntryCount);
            next += write.EntryCount;
            foreach (SimulatedEntry entry in entries)
            {
                server.Memory.Add(entry);
                server.Committed.Stage(LogEntryOf(server.MemoryBase + server.Memory.Count, entry), entry.IsProposed ? entry.Command : null);
            }

            server.Unsynced.Enqueue((write, entries));
        }

        Assert.Equal(server.New.Count, next);
        server.New.Clear();
        Assert.Equal(server.Core.LastIndex, server.MemoryBase + server.Memory.Count);
    }

    private void Sync(SimulatedServer server, int count)
    {
        long last = 0;
        while (count-- > 0 && server.Unsynced.TryDequeue(out (LogWrite Write, List<SimulatedEntry> Entries) write))
        {
            server.Sync(write);
            last = write.Write.Number;
        }

        // The log is compacted only after the writes requested earlier.
        long through = server.Unsynced.Count == 0 ? server.CompactThrough : 0;
        if (through > server.Disk.Base && through <= server.Disk.LastIndex && _random.Next(3) == 0)
            server.Disk.DropPrefix(through);
        if (_sabotage != Sabotage.AckedBeforeSync)
            Step(server, RaftEvent.Persisted(server.ClockOf(_nowMs), last));
    }

    private void Commit(SimulatedServer server, long through)
    {
        for (long index = Math.Max(server.Seen, server.MemoryBase) + 1; index <= through; index++)
            _invariants.Commits(server, index, server.At(index), server.Core.Term);
        server.Seen = Math.Max(server.Seen, through);
        server.Committed.Commit(through);
    }

    /// <summary>Executes the state's next step: applies some entries or loads a snapshot.</summary>
    private void ApplyNext(SimulatedServer server)
    {
        var entries = new LogEntry[_random.Next(1, 20)];
        var owners = new SimulatedCommand?[entries.Length];
        List<SimulatedCommand> covered = [], dropped = [];
        ApplyStep step = server.Committed.Take(server.Applied, entries, owners, _sabotage == Sabotage.CoveredTakenForDropped ? dropped : covered, dropped, out long count);
        foreach (SimulatedCommand command in dropped)
            _clients.Dropped(server, command);
        foreach (SimulatedCommand command in covered)
            _clients.Covered(server, command);
        switch (step)
        {
            case ApplyStep.Restore when !IsLoading(server):
                (server.State, server.Applied) = (server.Disk.SnapshotState.Copy(), server.Disk.SnapshotIndex);
                break;
            case ApplyStep.Apply:
                for (int i = 0; i < count; i++)
                    Apply(server, entries[i].Index, _entries[(int)BitConverter.ToInt64(entries[i].Payload.Span)], owners[i]);
                break;
            case ApplyStep.Replay:
                for (long last = server.Applied + Math.Min(count, entries.Length); server.Applied < last;)
                    Apply(server, server.Applied + 1, server.Disk.At(server.Applied + 1), owner: null);
                break;
        }
    }

    private void Apply(SimulatedServer server, long index, SimulatedEntry entry, SimulatedCommand? owner)
    {
        Assert.Equal(server.Applied + 1, index);
        _invariants.Commits(server, index, entry, server.Core.Term);
        server.Applied = index;
        server.Schedule.Add(1, entry.Bytes);
        if (entry.Command is not { } command)
            return;
        _locks.Applying(server, command, _nowMs);
        bool succeeds = server.State.Apply(command, index, recognisesRetries: _sabotage != Sabotage.AppliedTwice);
        if (owner is not null)
            _clients.Applied(server, command, index, succeeds);
        _locks.Applied(server, command, succeeds, _nowMs);
        _rights.Applied(server, command, succeeds);
        Applied?.Invoke(server, command);
    }

    /// <summary>The product's form of an entry; its payload identifies it.</summary>
    private LogEntry LogEntryOf(long index, SimulatedEntry entry)
    {
        _entries.Add(entry);
        byte[] payload = new byte[entry.Bytes];
        BitConverter.TryWriteBytes(payload, _entries.Count - 1L);
        return new LogEntry(index, entry.Term, entry.Kind, payload);
    }

    private void Lead(SimulatedServer server)
    {
        if (!HasFaults)
            return;
        if (_plan.Transfers && _random.Next(400) == 0)
            Step(server, RaftEvent.Transfer(server.ClockOf(_nowMs), null));
        if (_plan.Transfers && _random.Next(1000) == 0)
            Step(server, RaftEvent.GiveWay(server.ClockOf(_nowMs), "for no reason"));
        AddStranger(server);
        if (_plan.Spares > 0 && _random.Next(150) == 0)
            Step(server, RaftEvent.ChangeServers(server.ClockOf(_nowMs), _plan.NextServers(_random, server.Core.Servers, _servers)));
    }

    public void Propose(SimulatedServer server, SimulatedCommand command) =>
        Step(server, RaftEvent.Propose(server.ClockOf(_nowMs), new[] { command.Bytes }), proposed: [command]);

    /// <summary>
    /// Takes a snapshot slowly. In the meantime the server may receive a newer one from its leader, which stays the newest.
    /// </summary>
    private void MaybeSnapshot(SimulatedServer server)
    {
        // After the faults, a cluster with a damaged snapshot writes too little for a regular one.
        bool isQuiet = server.Disk.IsSnapshotDamaged && !HasFaults;
        bool isDue = !server.IsTakingSnapshot && !isQuiet && IsSnapshotDue(server);
        if (!isDue && (server.IsTakingSnapshot || !server.MustReplaceSnapshot))
            return;
        (server.IsTakingSnapshot, server.MustReplaceSnapshot) = (true, false);
        server.Schedule.Restart(_nowMs);
        Raft taker = server.Core;
        long index = server.Applied;
        SimulatedState state = _sabotage == Sabotage.SnapshotTooOld ? _invariants.StateBefore(index) : server.State.Copy();
        Later(_random.Next(HasFaults ? 60 : 3), () =>
        {
            if (!server.IsUp || server.Core != taker)
                return;
            server.IsTakingSnapshot = false;
            server.Disk.Store(index, _invariants.TermOf(index), _invariants.ServersAt(index) ?? _first, state);
            Step(server, RaftEvent.SnapshotPersisted(server.ClockOf(_nowMs), index, _sizes?.StateBytes ?? 0));
        });
    }

    private void CheckEnd()
    {
        foreach (SimulatedServer server in _servers)
        {
            while (server.Committed.IsAheadOf(server.Applied))
                ApplyNext(server);
        }

        SimulatedServer leader = _servers.Where(static server => server.Leads).MaxBy(static server => server.Core.Term) ?? throw new InvalidOperationException("nobody leads at the end");
        if (leader.Core.CommitIndex < leader.Core.TermStartIndex)
            throw new InvalidOperationException($"{leader.Id} leads and commits nothing at the end");
        foreach (ServerMember member in leader.Core.Servers.Servers)
        {
            if (_servers.Find(each => each.Id == member.Id) is not { } server)
                continue;
            if (server.Applied < leader.Applied)
                throw new InvalidOperationException($"{server.Id} has applied {server.Applied} at the end, the leader {leader.Applied}");
            if (server.Applied == leader.Applied && !server.State.Same(leader.State))
                throw new InvalidOperationException($"{server.Id} has another state than the leader");
        }
    }
}

/// <summary>Totals of a run.</summary>
internal readonly record struct SimulationTally(long Committed, long Operations, long Elections, long Locks, long Allowed, long Denied);
