using Praetor.Core.State;

namespace Praetor.Tests.Simulation.Waits;

/// <summary>A repair that a run does without.</summary>
public enum WaitSabotage
{
    None,

    /// <summary>A server takes its own answer for the client's, also while it lags.</summary>
    TrustsLaggingState,

    /// <summary>The index 0 of an empty table is compared with the 1 that the client was shown.</summary>
    ComparesInnerIndex,
}

/// <summary>
/// One watcher goes from server to view at random, while they apply the same log at their own pace. Its result has three values, so it
/// often changes back. Restores take results back.
/// </summary>
internal sealed class WaitScenario(int seed, WaitSabotage sabotage = WaitSabotage.None)
{
    private const int Steps = 300, Replicas = 3;

    private readonly Random _random = new(seed);
    private readonly List<State> _log = [new(new QuerySight(0, 1, 0), Value: 0)];
    private readonly int[] _applied = new int[Replicas];
    private (long Index, int Value) _answer = (1, 0);
    private Waiting? _waiting;
    private int _answers;

    /// <exception cref="SimulationException">A demand was violated.</exception>
    public void Run()
    {
        // Some tables are never written.
        bool isWritten = _random.Next(5) > 0;
        for (int step = _random.Next(Steps); step > 0; step--)
            Step(isWritten);
        Settle();
        Demand(_answer.Value == _log[^1].Value, "asleep: the watcher has an old answer");
        // A restore may let the index fall once.
        TimeOut();
        Settle();
        long index = _answer.Index;
        int answers = _answers;
        for (int round = 1; round <= 5; round++)
        {
            TimeOut();
            Settle();
            Demand(_answer.Index == index && _answers == answers + round, "restless: the index moves, or a wait ends early");
        }
    }

    private void Step(bool isWritten)
    {
        State last = _log[^1];
        long next = last.Sight.StateIndex + 1;
        int drawn = _random.Next(100);
        if (drawn < 20 && isWritten)
            _log.Add(new(last.Sight with { ResultIndex = next, StateIndex = next }, _random.Next(3)));
        else if (drawn < 28)
            _log.Add(last with { Sight = last.Sight with { StateIndex = next } });
        else if (drawn < 30 && _log[_random.Next(_log.Count)] is var archive)
            _log.Add(archive with { Sight = archive.Sight with { StateIndex = next, RestoredAt = next } });
        else if (drawn < 60)
            Apply(_random.Next(Replicas), _random.Next(1, 4));
        else if (drawn < 65)
            TimeOut();
        else if (_waiting is null)
            Ask();
    }

    /// <summary>All catch up, and the watcher asks until it waits for good. No time-out helps it.</summary>
    private void Settle()
    {
        for (int replica = 0; replica < Replicas; replica++)
            Apply(replica, _log.Count);
        for (int asked = 0; _waiting is not { TakenBackAt: null }; asked++)
        {
            Demand(asked < 5, "restless: the watcher is answered again and again");
            TimeOut();
            Ask();
        }
    }

    private void Apply(int replica, int entries)
    {
        QuerySight before = StateAt(replica).Sight;
        _applied[replica] = Math.Min(_applied[replica] + entries, _log.Count - 1);
        QuerySight now = StateAt(replica).Sight;
        if (_waiting?.Replica != replica)
            return;
        if (now.RestoredAt != before.RestoredAt)
            TimeOut();
        else if (now.ResultIndex != before.ResultIndex)
            Look();
    }

    private void Ask()
    {
        int replica = _random.Next(Replicas);
        State state = StateAt(replica);
        var wait = new QueryWait(_answer.Index);
        if (sabotage == WaitSabotage.TrustsLaggingState && state.Sight.Shown <= wait.Asked)
            wait = wait with { Known = state.Value };
        bool looksTakenBack = sabotage == WaitSabotage.ComparesInnerIndex && state.Sight is { ResultIndex: 0, RestoredAt: > 0 }
            && wait.Asked < state.Sight.RestoredAt;
        _waiting = new Waiting(replica, wait, looksTakenBack ? state.Sight.RestoredAt : wait.TakenBackAt(state.Sight));
        Look();
    }

    private void Look()
    {
        (int replica, QueryWait wait, _) = _waiting!;
        (QuerySight sight, int value) = StateAt(replica);
        if (wait.After(sight, wait.NeedsContent(sight) ? value : null) is { } goesOn)
            _waiting = _waiting with { Wait = goesOn };
        else
            TimeOut();
    }

    /// <summary>Answers the waiting query. Like many clients, the watcher drops an answer with the index that it has sent.</summary>
    private void TimeOut()
    {
        if (_waiting is null)
            return;
        (QuerySight sight, int value) = StateAt(_waiting.Replica);
        long index = Math.Max(sight.Shown, _waiting.TakenBackAt ?? 0);
        if (index != _answer.Index)
            _answer = (index, value);
        _answers++;
        _waiting = null;
    }

    /// <summary>The first replica is a view, which does not know the index of the whole state.</summary>
    private State StateAt(int replica) =>
        _log[_applied[replica]] is var state && replica > 0 ? state : state with { Sight = state.Sight with { StateIndex = 0 } };

    private void Demand(bool holds, string violation)
    {
        if (!holds)
            throw new SimulationException($"waits, seed {seed}: {violation}", new InvalidOperationException(violation));
    }

    private sealed record State(QuerySight Sight, int Value);

    private sealed record Waiting(int Replica, QueryWait Wait, long? TakenBackAt);
}
