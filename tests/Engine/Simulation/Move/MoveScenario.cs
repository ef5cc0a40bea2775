using Praetor.Core.Move;
using Praetor.Core.State.Move;

namespace Praetor.Tests.Simulation.Move;

/// <summary>What befalls a party.</summary>
internal enum MoveFault
{
    Kill,
    Cut,
    CutConsul,
    CutPraetor,
    KillConsul,
    StallConsul,
    StallFollowers,
    ElectInConsul,
    ElectInPraetor,
    CutDatacenter,
    ImportLate,
}

/// <summary>One run: faults strike at each step of attempts to switch. Then all must settle, and a further attempt succeed.</summary>
internal sealed class MoveScenario
{
    private static readonly int[] s_voters = [1, 2, 3, 3, 4, 5];
    private static readonly int[] s_faultMs = [100, 500, 500, 2_000, 2_000, 6_000];
    private static readonly MoveFault[] s_faults = Enum.GetValues<MoveFault>();

    private readonly int _seed;
    private readonly List<(long DueMs, ModelDatacenter To, SwitchRequest Request)> _requests = [];
    private readonly List<(ModelDatacenter In, ModelHost Of)> _elections = [];
    private readonly List<string> _trace = [];
    private MoveFault[] _faults = [];
    private int _odds;
    private long _faultsEndMs;
    private long _changedMs;

    public MoveScenario(int seed, MoveSabotage sabotage = MoveSabotage.None, MoveLayout? layout = null)
    {
        (_seed, Sabotage, Random) = (seed, sabotage, new Random(seed));
        int count = layout is null && seed % 2 == 1 ? Random.Next(2, 4) : 1;
        Datacenters = [.. Enumerable.Range(0, count).Select(number => new ModelDatacenter(
            this, number, layout ?? new MoveLayout(Pick(s_voters), OneIn(4) ? 1 : 0, 2, OneIn(2) ? 500 : 10_000, Random.Next(400))))];
    }

    public MoveSabotage Sabotage { get; }

    public Random Random { get; }

    public ModelDatacenter[] Datacenters { get; }

    public long NowMs { get; private set; }

    public long TickMs { get; init; } = 50;

    /// <summary>When gossip finds a server dead: after any lease, but in some runs so early that autopilot acts in attempts.</summary>
    public long DeadAfterMs => _faults.Length > 0 && _seed % 3 == 0 ? 300 : 15_000;

    /// <summary>True from the first commit in any datacenter.</summary>
    public bool HasSwitched { get; private set; }

    /// <summary>What has happened at least once.</summary>
    public HashSet<string> Events { get; } = [];

    public bool OneIn(int count) => Random.Next(count) == 0;

    public T Pick<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    public void Count(string what) => Events.Add(what);

    /// <summary>The time that a write or a request takes, beyond one tick.</summary>
    public long DelayMs() => _faults.Length > 0 && OneIn(8) ? Random.Next(Pick(s_faultMs)) : 0;

    public MoveScenario Run()
    {
        try
        {
            Settle();
            TryWithFaults();
            Settle();
            if (!HasSwitched)
                Switch();
            return this;
        }
        catch (InvalidOperationException found)
        {
            throw new SimulationException($"move {_seed}, {NowMs} ms: {found.Message}\n"
                + $"see it again: PRAETOR_SIM_FROM={_seed} PRAETOR_SIM_SEEDS=1\n" + string.Join('\n', _trace.TakeLast(40)), found);
        }
    }

    /// <summary>Runs until nothing is held and all datacenters agree.</summary>
    public void Settle()
    {
        long limitMs = Math.Max(NowMs, _faultsEndMs) + Switcher.DeadlineMs + 30_000;
        while (NowMs <= _faultsEndMs || _requests.Count > 0 || !Array.TrueForAll(Datacenters, static each => each.IsSettled))
        {
            if (NowMs > limitMs)
                throw new InvalidOperationException($"endless hold: {string.Join("; ", Datacenters.Select(static each => each.Move))}");
            Tick();
        }

        if (Datacenters.Any(each => each.Move.IsCopy == HasSwitched))
            throw new InvalidOperationException("two outcomes: not all datacenters have switched");
    }

    /// <summary>One attempt, which must succeed.</summary>
    public void Switch()
    {
        _changedMs = NowMs;
        Pick(Datacenters).Ask(new SwitchRequest());
        RunUntil(() => !Datacenters.Any(static each => each.Move.IsCopy), "no switch without faults");
        Settle();
    }

    public void RunUntil(Func<bool> isReached, string violation)
    {
        for (long limitMs = NowMs + 30_000; !isReached(); Tick())
        {
            if (NowMs > limitMs)
                throw new InvalidOperationException(violation);
        }
    }

    public void Send(ModelDatacenter from, ModelDatacenter to, SwitchRequest request)
    {
        if (from.Reaches(to))
            _requests.Add((NowMs + DelayMs(), to, request));
    }

    public void OnRevision(ModelDatacenter datacenter)
    {
        MoveState move = datacenter.Move;
        _trace.Add($"{NowMs} {datacenter.Name} {move}, survivor {move.Survivor}, fenced [{string.Join(' ', move.Fenced)}] {move.Abort}");
        (_changedMs, HasSwitched) = (NowMs, HasSwitched || !move.IsCopy);
        if (HasSwitched && Array.Find(Datacenters, static each => each.Move.Phase < MovePhase.Ready) is { } behind)
            throw new InvalidOperationException($"two outcomes: {behind.Name} is at {behind.Move}");
        if (!move.IsCopy)
            datacenter.Clients.CheckNothingIsLost(datacenter.State);
        OnStep(datacenter, move.Phase.ToString());
    }

    public void OnStep(ModelDatacenter datacenter, string step)
    {
        Count(step);
        while (_faults.Length > 0 && OneIn(_odds))
            Count($"{Strike(datacenter)} at {step}");
    }

    /// <summary>A run has a few kinds of faults only, so that their combinations are frequent.</summary>
    private void TryWithFaults()
    {
        _faults = Random.GetItems(s_faults, Random.Next(1, 6));
        _odds = Random.Next(2, 8) * Datacenters.Length;
        for (long endMs = NowMs + 20_000; NowMs < endMs && !(HasSwitched && NowMs > _changedMs + 2_000); Tick())
        {
            if (OneIn(60))
                Strike(Pick(Datacenters));
            if (OneIn(Datacenters.Any(static each => each.Move.IsSwitching) ? 100 : 10))
                Pick(Datacenters).Ask(new SwitchRequest());
        }

        // A host that has just started takes some time to find its leader.
        (_faults, _faultsEndMs) = ([], _faultsEndMs + 2_000);
    }

    private MoveFault Strike(ModelDatacenter datacenter)
    {
        MoveFault fault = Pick(_faults);
        ModelHost server = OneIn(3) && datacenter.Leader is { } leader ? leader.Host : Pick(datacenter.Servers);
        ModelHost host = OneIn(4) ? Pick(datacenter.Hosts) : server;
        long untilMs = NowMs + TickMs + 1 + Random.Next(OneIn(100) ? 200_000 : Pick(s_faultMs));
        _faultsEndMs = Math.Max(_faultsEndMs, untilMs);
        _trace.Add($"{NowMs} {fault} until {untilMs}: host {host.Id}, server {server.Id}");
        switch (fault)
        {
            case MoveFault.Kill:
                host.DownUntilMs = untilMs;
                break;
            case MoveFault.Cut:
                host.CutUntilMs = host.ConsulCutUntilMs = untilMs;
                break;
            case MoveFault.CutConsul:
                server.ConsulCutUntilMs = untilMs;
                break;
            case MoveFault.CutPraetor:
                host.CutUntilMs = untilMs;
                break;
            case MoveFault.KillConsul:
                server.ConsulDownUntilMs = untilMs;
                break;
            case MoveFault.StallConsul:
                server.Consul!.StalledUntilMs = untilMs;
                break;
            case MoveFault.StallFollowers:
                foreach (ModelHost follower in datacenter.Servers.Where(static each => !each.Consul!.IsLeader))
                    follower.Consul!.StalledUntilMs = untilMs;
                break;
            case MoveFault.ElectInConsul:
                server.Consul!.Campaign(isHandedOver: true);
                break;
            case MoveFault.ElectInPraetor:
                _elections.Add((datacenter, server));
                break;
            case MoveFault.CutDatacenter:
                datacenter.WanCutUntilMs = untilMs;
                break;
            case MoveFault.ImportLate when datacenter.Leader is { Move.Phase: MovePhase.Copying } sender:
                datacenter.Propose(sender, sender.Move.Next(MovePhase.Copying), sender.Host.Consul!.Applied, untilMs - NowMs);
                break;
        }

        return fault;
    }

    /// <summary>Ticks are longer while nothing changes, so that long faults are cheap.</summary>
    private void Tick()
    {
        NowMs += _faults.Length == 0 && NowMs - _changedMs > 8_000 ? 500 : TickMs;
        _elections.ForEach(static election => election.In.Elect(election.Of));
        _elections.Clear();
        for (int i = _requests.Count - 1; i >= 0; i--)
        {
            if (NowMs < _requests[i].DueMs)
                continue;
            _requests[i].To.Ask(_requests[i].Request);
            _requests.RemoveAt(i);
        }

        foreach (ModelDatacenter datacenter in Datacenters)
            datacenter.Tick();
    }
}
