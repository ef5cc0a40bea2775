using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;

namespace Praetor.Tests.Simulation.Views;

/// <summary>One seeded run: three servers and four agents with faults, then without, then with an election and a cut server.</summary>
internal sealed class ViewScenario
{
    private const int FaultsMs = 5000;
    private const int StepMs = 20;
    private const int TickMs = 200;
    private const int LongDeliveryMs = 900_000;

    /// <summary>Longer than a call without an answer lasts, and the pause after it.</summary>
    private const int CalmMs = 3 * Publisher.PulseMs;

    /// <summary>So long after a server has lost its leader, its agents must have current answers from another.</summary>
    private const int OldAnswerMs = 3000;

    private readonly PriorityQueue<Action, (long AtMs, long Number)> _events = new();
    private readonly Dictionary<string, int> _counts;
    private readonly List<FollowingAgent> _agents = [];
    private readonly int _seed;
    private long _scheduled;

    /// <summary>Creates a run. It adds what it has come across to <paramref name="counts"/>.</summary>
    public ViewScenario(int seed, ViewSabotage sabotage, Dictionary<string, int> counts)
    {
        (_seed, Sabotage, _counts, Random) = (seed, sabotage, counts, new Random(seed));
        Log = new RandomLog(Random);
        foreach (int lagMs in (int[])[5, 60, 600])
            Servers.Add(new PublishingServer(this, lagMs) { IsOlder = Random.Next(4) == 0 });
        foreach (int maxBytes in (int[])[12_000, 40_000, 1 << 20, 64 << 20])
            _agents.Add(new FollowingAgent(this, $"agent-{_agents.Count}", maxBytes));
    }

    public Random Random { get; }

    public ViewSabotage Sabotage { get; }

    /// <summary>In every third run, all but the shortest views travel in pieces.</summary>
    public int? PieceBytes => _seed % 3 == 2 ? 200 : null;

    public RandomLog Log { get; }

    public PublishedStates States { get; } = new();

    public List<PublishingServer> Servers { get; } = [];

    public long NowMs { get; private set; }

    public bool HasFaults => NowMs < FaultsMs;

    /// <summary>Every fourth run begins so. Other faults end most streams before their credit runs out.</summary>
    public bool HasOnlySlowGrants => _seed % 4 == 0 && NowMs < FaultsMs / 2;

    private bool WritesMuch => _seed % 8 == 0;

    public void After(long delayMs, Action action) => _events.Enqueue(action, (NowMs + delayMs, _scheduled++));

    public void Count(string what) => _counts[what] = _counts.GetValueOrDefault(what) + 1;

    /// <summary>True now and then in a run with this sabotage.</summary>
    public bool Strikes(ViewSabotage sabotage) => Sabotage == sabotage && Random.Next(10) == 0;

    /// <exception cref="SimulationException">An invariant is violated, or the product has thrown.</exception>
    public void Run()
    {
        try
        {
            After(TickMs, Tick);
            while (HasFaults)
            {
                Act();
                if (!HasOnlySlowGrants)
                    Disturb();
                Pass(StepMs);
            }

            Servers.ForEach(static server => server.OnCommit());
            Pass(CalmMs);
            Converge("no convergence");
            Elect();
            CutServer();
            KeepWriting();
            End();
        }
        catch (Exception failure)
        {
            throw new SimulationException($"seed {_seed} at {NowMs} ms: {failure.Message}", failure);
        }
    }

    /// <summary>The last writes must arrive long before a pulse.</summary>
    private void Converge(string violation)
    {
        for (int i = 0; i < 10; i++)
            Log.Write();
        Servers.ForEach(static server => server.OnCommit());
        // Each piece takes a round trip.
        Pass(PieceBytes is null ? TickMs / 2 : 5 * TickMs);
        _agents.ForEach(agent => agent.CheckConvergence(violation));
    }

    /// <summary>The leader dies, and the servers have had their last contact at different times. No agent has a reason to move.</summary>
    private void Elect()
    {
        int moves = _agents.Sum(static agent => agent.Moves);
        long untilMs = NowMs + Random.Next(4000);
        foreach (PublishingServer server in Servers)
            After(Random.Next(TickMs * 2), () => server.Cut(untilMs));
        Pass((int)Math.Max(untilMs - NowMs - 1, 0));
        if (_agents.Sum(static agent => agent.Moves) != moves)
            throw new InvalidOperationException("an agent has moved in an election");
        Pass(Publisher.PulseMs);
    }

    /// <summary>One server is cut from the others, but not from its agents.</summary>
    private void CutServer()
    {
        AnyOf(Servers).Cut(long.MaxValue);
        for (long endMs = NowMs + OldAnswerMs - (TickMs / 2); NowMs < endMs; Pass(TickMs / 2))
        {
            if (Random.Next(4) == 0)
                Log.Write();
            Servers.ForEach(static server => server.OnCommit());
            AnyOf(_agents).Read();
        }

        Converge("old answer while a leader is in reach");
    }

    /// <summary>More deliveries than one window of credit allows, so that the last ones depend on grants.</summary>
    private void KeepWriting()
    {
        for (int step = 0; step < 2 * Credit.Window; step++)
        {
            Log.Write();
            Log.Write();
            Servers.ForEach(static server => server.OnCommit());
            Pass(StepMs);
        }

        Converge("no convergence after many deliveries");
    }

    /// <summary>Nothing may stay at the servers after the agents have gone.</summary>
    private void End()
    {
        // Subscriptions may be in a pause.
        Pass(5 * TickMs);
        _agents.ForEach(static agent => agent.Stop());
        // A server waits longer after a long delivery.
        Pass(Publisher.SilenceMs + (2 * TickMs) + (WritesMuch ? LongDeliveryMs : 0));
        if (Servers.Exists(static server => server.Publisher is not { Agents: 0, Views: 0, Feeds: 0 }))
            throw new InvalidOperationException("a server keeps views of agents that have gone");
    }

    private void Act()
    {
        for (int writes = Random.Next(30) == 0 ? 12 : Random.Next(2); writes > 0; writes--)
            Log.Write();
        if (Random.Next(25) == 0)
            Log.ChangeRights();
        if (Random.Next(400) == 0 && Sabotage is ViewSabotage.None or ViewSabotage.RestoreUnnoticed)
            Log.Restore();
        if (NowMs == FaultsMs - 1000 && WritesMuch)
            Log.WriteMuch();
        Servers.ForEach(static server => server.OnCommit());
        if (Random.Next(2) == 0)
            AnyOf(_agents).Follow();
        if (Random.Next(3) == 0)
            AnyOf(_agents).Read();
    }

    private void Disturb()
    {
        switch (Random.Next(100))
        {
            case 0:
                AnyOf(Servers).Restart();
                break;
            case 1 or 2:
                AnyOf(Servers).Reload();
                break;
            case 3 or 4:
                AnyOf(Servers).Cut(Math.Min(NowMs + Random.Next(Random.Next(4) == 0 ? 3000 : 1000), FaultsMs));
                break;
            case 5 or 6:
                AnyOf(_agents).CutUntilMs = NowMs + Random.Next(800);
                break;
        }
    }

    private void Tick()
    {
        Servers.ForEach(static server => server.Tick());
        After(TickMs, Tick);
    }

    private void Pass(int ms)
    {
        long end = NowMs + ms;
        while (_events.TryPeek(out _, out (long AtMs, long Number) next) && next.AtMs <= end)
        {
            NowMs = next.AtMs;
            _events.Dequeue()();
        }

        NowMs = end;
    }

    private T AnyOf<T>(List<T> all) => all[Random.Next(all.Count)];
}
