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

    /// <summary>Each change of rights ends the wait.</summary>
    WakesForAllRights,

    /// <summary>None does.</summary>
    IgnoresRights,

    /// <summary>The index of the rights lasts for one answer.</summary>
    ForgetsIndexOfRights,
}

/// <summary>
/// One watcher goes from server to view at random, while they apply the same log at their own pace. Its result has three values, so it
/// often changes back. Restores take results back. Its rights change while it waits, and may hide the value.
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
        Demand(_answer.Value == _log[^1].Seen, "asleep: the watcher has an old answer");
        if (_random.Next(2) == 0)
            ChangeRightsAtRest();
        // The wait may still show the index of a restore or of earlier rights. The next one lets the index fall, once.
        for (int wait = 0; wait < 2; wait++)
        {
            TimeOut();
            Settle();
        }

        long index = _answer.Index;
        int answers = _answers;
        for (int round = 1; round <= 5; round++)
        {
            TimeOut();
            Settle();
            Demand(_answer.Index == index && _answers == answers + round, "restless: the index moves, or a wait ends early");
        }
    }

    /// <summary>The watcher must hear of a change of what it sees, and keep the index that it gets for that.</summary>
    private void ChangeRightsAtRest()
    {
        int answers = _answers;
        int before = _log[^1].Seen;
        ChangeRights();
        Settle();
        Demand(_answer.Value == _log[^1].Seen, "asleep: the watcher has the answer of its old rights");
        Demand(_answers == answers || before != _log[^1].Seen, "needless: rights that show the same end a wait");
        long index = _answer.Index;
        TimeOut();
        Demand(_answer.Index == index || before == _log[^1].Seen, "restless: the index falls after a change of rights");
        Settle();
    }

    private void ChangeRights()
    {
        State last = _log[^1];
        long next = last.Sight.StateIndex + 1;
        _log.Add(last with { Sight = last.Sight with { StateIndex = next, RightsIndex = next }, Hidden = _random.Next(-1, 3) });
    }

    private void Step(bool isWritten)
    {
        State last = _log[^1];
        long next = last.Sight.StateIndex + 1;
        int drawn = _random.Next(100);
        if (drawn < 20 && isWritten)
            _log.Add(last with { Sight = last.Sight with { ResultIndex = next, StateIndex = next }, Value = _random.Next(3) });
        else if (drawn < 28)
            _log.Add(last with { Sight = last.Sight with { StateIndex = next } });
        else if (drawn < 30 && _log[_random.Next(_log.Count)] is var archive)
            _log.Add(archive with { Sight = archive.Sight with { StateIndex = next, RestoredAt = next }, Hidden = last.Hidden });
        else if (drawn < 34)
            ChangeRightsOfWaiter();
        else if (drawn < 60)
            Apply(_random.Next(Replicas), _random.Next(1, 4));
        else if (drawn < 65)
            TimeOut();
        else if (_waiting is null)
            Ask();
    }

    /// <summary>A change between two queries ends no wait. So rights change only under a waiting query, everywhere at once.</summary>
    private void ChangeRightsOfWaiter()
    {
        ApplyAll();
        if (_waiting is null)
            return;
        ChangeRights();
        ApplyAll();
    }

    private void ApplyAll()
    {
        for (int replica = 0; replica < Replicas; replica++)
            Apply(replica, _log.Count);
    }

    /// <summary>All catch up, and the watcher asks until it waits for good. No time-out helps it.</summary>
    private void Settle()
    {
        ApplyAll();
        for (int asked = 0; _waiting is not { TakenBackAt: null }; asked++)
        {
            Demand(asked < 5, "restless: the watcher is answered again and again");
            TimeOut();
            Ask();
        }
    }

    private void Apply(int replica, int entries)
    {
        State earlier = StateAt(replica);
        QuerySight before = earlier.Sight;
        _applied[replica] = Math.Min(_applied[replica] + entries, _log.Count - 1);
        QuerySight now = StateAt(replica).Sight;
        if (_waiting?.Replica != replica)
            return;
        if (now.RestoredAt != before.RestoredAt)
            TimeOut();
        else if (now.RightsIndex != before.RightsIndex)
            LookWithOtherRights(earlier.Hidden);
        else if (now.ResultIndex != before.ResultIndex)
            Look();
    }

    private void LookWithOtherRights(int wasHidden)
    {
        State state = StateAt(_waiting!.Replica);
        ulong? before = sabotage switch
        {
            WaitSabotage.WakesForAllRights => null,
            WaitSabotage.IgnoresRights => (ulong)state.Seen,
            _ => (ulong)(state with { Hidden = wasHidden }).Seen,
        };
        // A view takes the index at which it has got the new rights.
        if (_waiting.Wait.AfterRights(_log[_applied[_waiting.Replica]].Sight, before, (ulong)state.Seen) is not { } least)
        {
            Look();
            return;
        }

        _waiting = _waiting with { LeastIndex = Math.Max(least, _waiting.LeastIndex) };
        TimeOut();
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
        long? takenBackAt = looksTakenBack ? state.Sight.RestoredAt : wait.TakenBackAt(state.Sight);
        long least = takenBackAt ?? (sabotage == WaitSabotage.ForgetsIndexOfRights ? 1 : wait.LeastIndex(state.Sight));
        _waiting = new Waiting(replica, wait, takenBackAt, least);
        Look();
    }

    private void Look()
    {
        (int replica, QueryWait wait, _, _) = _waiting!;
        (QuerySight sight, int value, _) = StateAt(replica);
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
        State state = StateAt(_waiting.Replica);
        long index = Math.Max(state.Sight.Shown, _waiting.LeastIndex);
        if (index != _answer.Index)
            _answer = (index, state.Seen);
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

    /// <summary>The rights hide one value, or none.</summary>
    private sealed record State(QuerySight Sight, int Value, int Hidden = -1)
    {
        public int Seen => Value == Hidden ? 9 : Value;
    }

    private sealed record Waiting(int Replica, QueryWait Wait, long? TakenBackAt, long LeastIndex);
}
