using Praetor.Core.Consensus;
using Praetor.Core.Views.Following;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>A client agent with watchers. It chooses its server with the product's <see cref="LeaderSearch"/>.</summary>
internal sealed class WatchingAgent(SickWorld world)
{
    private readonly List<SickServer> _order = [.. world.Servers.OrderBy(_ => world.Random.Next())];
    private LeaderSearch _search = new();

    public SickServer Server => _order[0];

    /// <summary>Called when it leaves a living server.</summary>
    public required Action<SickServer> Left { get; init; }

    public bool Shuffles { get; init; }

    public void Start()
    {
        world.Repeat(Search);
        if (Shuffles)
            world.Repeat(Shuffle);
    }

    /// <summary>As the router does after a failed call, puts that server last.</summary>
    public void Failed(SickServer server)
    {
        if (_order.Remove(server))
            _order.Add(server);
        _search = new LeaderSearch();
    }

    private long Search()
    {
        if (_order.RemoveAll(static server => !server.IsUp) > 0)
            _search = new LeaderSearch();
        SickServer asked = _order[_search.Place];
        if (!_search.OnAnswer(asked.Reported, _order.Count))
            return _search.PauseMs + 2;
        Left(Server);
        _order.Add(Server);
        _order.RemoveAt(0);
        Use(asked);
        return 2;
    }

    /// <summary>Far more often than the product, so that it meets servers in each state.</summary>
    private long Shuffle()
    {
        SickServer proposed = _order[world.Random.Next(_order.Count)];
        if (proposed is { IsUp: true, Reported.IsRecent: true })
            Use(proposed);
        return world.Random.Next(5_000, 30_000);
    }

    private void Use(SickServer server)
    {
        _order.Remove(server);
        _order.Insert(0, server);
        _search = new LeaderSearch();
    }
}

/// <summary>A program that writes one value after the other, and tries again after each error.</summary>
internal sealed class PatientWriter(SickWorld world)
{
    private const int RetryMs = 25;

    private (SickServer At, long Index, long Term)? _proposed;
    private HungCall? _hung;
    private int _bytes = 100;

    /// <summary>When its current write began.</summary>
    public long WritingSinceMs { get; private set; } = world.NowMs;

    /// <summary>One of the writers sends values of any allowed length.</summary>
    public bool SendsLargeValues { get; init; }

    /// <summary>Its client agent; null on the leader's host.</summary>
    public WatchingAgent? Agent { get; init; }

    public long Step()
    {
        if (_proposed is var (at, index, term) && at.HasApplied(index, term))
        {
            _proposed = null;
            _bytes = SendsLargeValues && world.Random.Next(10) == 0 ? world.Random.Next(2000, 512 * 1024) : world.Random.Next(10, 200);
            long pauseMs = world.Random.Next(50, 600);
            WritingSinceMs = world.NowMs + pauseMs;
            return pauseMs;
        }

        bool isUnderWay = _proposed is { At.Leads: true } waiting && waiting.At.Core.Term == waiting.Term;
        if (!isUnderWay && ReachLeader() is { IsReadyLeader: true } leader)
        {
            long before = leader.Core.LastIndex;
            leader.Step(RaftEvent.Propose(world.NowMs, new[] { _bytes }));
            _proposed = leader.Core.LastIndex > before ? (leader, before + 1, leader.Core.Term) : null;
        }

        return RetryMs;
    }

    /// <summary>Returns the leader if the write gets there now. A call that hangs ends with its connection, or with that leader.</summary>
    private SickServer? ReachLeader()
    {
        if (Agent is null)
            return world.Leader;
        if (_hung is { } hung && world.NowMs < hung.BreaksMs && (hung.Caller is null || hung.Caller.Core.LeaderId == hung.Called.Id))
            return null;
        _hung = null;
        SickServer server = Agent.Server;
        if (!Call(caller: null, server, Agent.Failed) || server.IsAside || server.Core.LeaderId is not { } id)
            return null;
        SickServer leader = world.Find(id);
        return leader == server || Call(server, leader, server.Calls.OnLost) ? leader : null;
    }

    private bool Call(SickServer? caller, SickServer called, Action<SickServer> broken)
    {
        if (world.Network.Carries(caller, called, _bytes))
            return true;
        _hung = new HungCall(caller, called, world.NowMs + SickNetwork.BreaksAfterMs);
        world.After(SickNetwork.BreaksAfterMs, () => broken(called));
        return false;
    }

    private sealed record HungCall(SickServer? Caller, SickServer Called, long BreaksMs);
}
