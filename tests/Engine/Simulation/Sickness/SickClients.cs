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

    public void Start()
    {
        world.Repeat(Search);
        world.Repeat(Shuffle);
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

/// <summary>A program that writes one value after the other at the leader, and tries again after each error.</summary>
internal sealed class PatientWriter(SickWorld world)
{
    private const int RetryMs = 25;

    private (SickServer At, long Index, long Term)? _proposed;
    private int _bytes = 100;

    /// <summary>When its current write began.</summary>
    public long WritingSinceMs { get; private set; } = world.NowMs;

    /// <summary>One of the writers sends values of any allowed length.</summary>
    public bool SendsLargeValues { get; init; }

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
        if (!isUnderWay && world.Leader is { IsReadyLeader: true } leader)
        {
            long before = leader.Core.LastIndex;
            leader.Step(RaftEvent.Propose(world.NowMs, new[] { _bytes }));
            _proposed = leader.Core.LastIndex > before ? (leader, before + 1, leader.Core.Term) : null;
        }

        return RetryMs;
    }
}
