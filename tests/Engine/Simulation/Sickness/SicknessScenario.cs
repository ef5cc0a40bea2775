using Praetor.Core.Consensus;
using Praetor.Core.Views;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>A healthy cluster falls sick for a long time, and heals. Ten times a second the run demands progress.</summary>
internal sealed class SicknessScenario
{
    private const int WatchMs = 10_000;
    private const int WriteMs = 15_000;

    /// <summary>Heartbeats can wait this long behind the entries on a slow link, without one that overtakes.</summary>
    private const int HeartbeatDelayMs = 2000;

    private readonly SickWorld _world;
    private readonly MarkingLeaders _marks;
    private readonly List<WatchingAgent> _agents = [];
    private readonly List<PatientWriter> _writers = [];
    private int _leadersBefore;
    private long? _killedMs;

    private SicknessScenario(SickWorld world)
    {
        _world = world;
        _marks = new MarkingLeaders(world);
    }

    private Sickness Sickness => _world.Sickness;

    private int Elections => _world.Leaders.Count - _leadersBefore;

    /// <summary>Runs one seed, and returns what it has drawn.</summary>
    /// <exception cref="SimulationException">A demand was not met.</exception>
    public static Sickness Run(int seed, MissingRepair missing = MissingRepair.None, Action<string>? trace = null)
    {
        var world = new SickWorld(seed, missing, trace);
        try
        {
            new SicknessScenario(world).Run();
            return world.Sickness;
        }
        catch (InvalidOperationException found)
        {
            throw new SimulationException($"sickness {seed}, {world.NowMs} ms: {found.Message}\n{world.Sickness}\nsee it again: "
                + $"PRAETOR_SIM_FROM={seed} PRAETOR_SIM_SEEDS=1 PRAETOR_SIM_TRACE=1 "
                + "dotnet test tests/Engine -c Release --filter FullyQualifiedName~SicknessSimulationTests.No_seed", found);
        }
    }

    private static void Demand(bool holds, string otherwise)
    {
        if (!holds)
            throw new InvalidOperationException(otherwise);
    }

    private void Run()
    {
        Begin();
        FallSick();
        Judge(Sickness.LastsMs);
        Demand(_marks.HasMarkedDead, "members: a dead host is not marked");
        _world.Trace("all heal");
        _world.Servers.ForEach(static server => server.Suffer(Ailment.None));
        _world.Pass(_world.Network.BusyMs + WriteMs);
        foreach (SickServer server in _world.Servers.Where(static server => server.IsUp))
            Demand(!server.IsAside && _world.LagOf(server) < LeaderContact.LostMs, $"healing: {server.Id} has not caught up");
        Demand(_writers.TrueForAll(writer => _world.NowMs - writer.WritingSinceMs < 1000), "healing: writes still wait");
    }

    private void Begin()
    {
        string[] ids = [.. Enumerable.Range(0, Sickness.Servers).Select(static number => $"s{number}")];
        var voters = new ClusterConfiguration([.. ids.Select(static id => new ServerMember(id, "", IsVoter: true))]);
        _world.Servers.AddRange(ids.Select(id => new SickServer(_world, id, voters)));
        _world.Servers.ForEach(static server => server.Start());
        _world.Servers.ForEach(_marks.Start);
        while (_world.Leader is not { IsReadyLeader: true })
            _world.Pass(500);
        for (int i = 0; i < 4; i++)
        {
            _agents.Add(new WatchingAgent(_world) { Left = JudgeMove, Shuffles = true });
            _agents[i].Start();
            WatchingAgent? ofWriter = Sickness.WritesAtAgents ? new WatchingAgent(_world) { Left = JudgeMove } : null;
            ofWriter?.Start();
            _writers.Add(new PatientWriter(_world) { SendsLargeValues = i == 0, Agent = ofWriter });
            _world.Repeat(_writers[i].Step);
        }

        _world.Pass(_world.Random.Next(2000, 4000));
        _leadersBefore = _world.Leaders.Count;
    }

    private void FallSick()
    {
        SickServer leader = _world.Leader!;
        IEnumerable<SickServer> victims = _world.Servers.OrderBy(server => (server == leader) != Sickness.StrikesLeader);
        foreach (SickServer victim in victims.Take(Sickness.Victims))
        {
            _world.Trace($"{victim.Id} gets {Sickness}");
            victim.Suffer(Sickness.Ailment);
        }

        _marks.LosesHealthyAtMs = _world.NowMs + _world.Random.Next(4000, 25_000);
        _marks.KnowsDeadAtMs = _world.NowMs + _world.Random.Next(1000, 20_000);
        // Only a burst puts apply loops behind that are equally slow: the writers wait for the leader's.
        if (Sickness is { IsShared: true, Ailment: Ailment.SlowApply })
            leader.Step(RaftEvent.Propose(_world.NowMs, Enumerable.Repeat(20, 1200).ToArray()));
        if (Sickness.KillsLeader)
            _world.After(_world.Random.Next(8000), () => Kill(leader));
    }

    private void Kill(SickServer leader)
    {
        _world.Trace($"{leader.Id} is killed");
        leader.IsUp = false;
        _killedMs = _world.NowMs;
        foreach (SickServer other in _world.Servers)
            _world.After(4, () => other.Step(RaftEvent.PeerUnreachable(_world.NowMs, leader.Id)));
    }

    private void Judge(int durationMs)
    {
        for (int passedMs = 0; passedMs < durationMs; passedMs += 100)
        {
            _world.Pass(100);
            JudgeAges();
            JudgeMembers();
            if (Sickness.IsShared)
                JudgeEquals();
            else
                JudgeMajority();
        }
    }

    /// <summary>A new leader learns only with its first commit what its predecessor has committed last.</summary>
    private void JudgeAges()
    {
        if (_world.Leader is not { IsReadyLeader: true })
            return;
        foreach (SickServer server in _world.Servers.Where(static server => server.IsUp))
        {
            if (server.Contact.AgeMs < _world.LagOf(server) - HeartbeatDelayMs)
                Demand(false, $"age: {server.Id} claims {server.Contact.AgeMs} ms, and has lacked an entry for {_world.LagOf(server)} ms");
        }
    }

    private void JudgeMembers()
    {
        Demand(Sickness.IsShared || !_marks.HasMarkedHealthy, "members: a healthy host is marked as failed");
        bool hasWellLeader = Elections == 0 && _world.Leader is { IsReadyLeader: true, Ailment: Ailment.None };
        bool isOverdue = hasWellLeader && _world.NowMs - 500 > _marks.KnowsDeadAtMs;
        Demand(_marks.HasMarkedDead || !isOverdue, "members: a healthy leader is slow to mark a dead host");
    }

    /// <summary>A majority is well and connected.</summary>
    private void JudgeMajority()
    {
        bool IsCurrent(SickServer? server) => server is not null && _world.LagOf(server) <= WatchMs;
        Demand(_agents.TrueForAll(agent => IsCurrent(agent.Server)), "watch: the watchers of an agent sleep through a change");
        // A server that has lost its leader, or finds no stand-in, ends its waits with an error.
        bool Serves(SickServer server) => server.IsAside ? server.StandIn is null || IsCurrent(server.StandIn) : IsCurrent(server);
        Demand(_world.Servers.TrueForAll(server => Serves(server) || (server.Contact.IsLost && !server.IsAside)),
            "watch: the watchers at a server sleep through a change");
        // A second sick server may be elected after the first.
        int patienceMs = Sickness.Victims * WriteMs;
        Demand(_writers.TrueForAll(writer => _world.NowMs - writer.WritingSinceMs <= patienceMs), "write: a write waits too long");
        Demand(Elections <= 2 * Sickness.Victims + 1, "election: leadership circles");
        Demand(Sickness.StrikesLeader || Elections == 0, "election: a sick follower has cost the leader its place");
    }

    /// <summary>All servers are equally slow.</summary>
    private void JudgeEquals()
    {
        if (Sickness.Ailment == Ailment.NoGossip)
        {
            Demand(Elections <= Sickness.Servers, "election: leadership circles");
        }
        else if (_killedMs is { } killedMs)
        {
            // One split vote may precede the election: two syncs for each, the wait between them, and the first commit.
            long limitMs = 3000 + (Sickness.Ailment == Ailment.SlowDisk ? 11L * Sickness.SyncMs : 0);
            bool isElected = _world.Leader is { IsReadyLeader: true };
            Demand(isElected || _world.NowMs - killedMs <= limitMs, "election: no leader is elected");
        }
        else
        {
            bool answersReads = Elections == 0 && _world.Leader is { } leader && leader.Core.LeaseUntilMs > _world.NowMs;
            Demand(answersReads, "election: the leader has not stayed");
        }
    }

    private void JudgeMove(SickServer left)
    {
        _world.Trace($"an agent leaves {left.Id}");
        int behind = _world.Servers.Count(server => server.IsUp && _world.LagOf(server) >= LeaderContact.BehindMs);
        Demand(2 * behind <= _world.Servers.Count || !left.Contact.IsKnown, "move: an agent moves while most servers are behind");
    }
}
