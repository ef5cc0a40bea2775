using Praetor.Core.State.Move;

namespace Praetor.Core.Move;

/// <summary>What a leader knows of another datacenter of its attempt.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Move">A committed revision of its move, of any age; null before the first answer.</param>
/// <param name="IsComplete">Its <see cref="Switcher.IsComplete"/> for that revision.</param>
/// <param name="Refusal">Why it has not joined; null unless it has refused.</param>
public sealed record OtherMove(string Name, MoveState? Move = null, bool IsComplete = false, string? Refusal = null);

/// <summary>
/// The datacenters of a federation switch in one commit, by two phases (README.md). Each runs its own attempt up to
/// <see cref="MovePhase.Ready"/>, and the commit of the decider is that of all. Pure.
/// </summary>
public static class Federated
{
    /// <summary>Returns the first revision of a datacenter's part in an attempt that another one decides.</summary>
    public static MoveState Join(MoveState move, string survivor, string decider, long decidersAttempt) =>
        Switcher.Begin(move, survivor) with { Decider = decider, DecidersAttempt = decidersAttempt };

    /// <summary>Returns the next step of a leader, as <see cref="Switcher.Step"/> does for a datacenter that is alone.</summary>
    /// <param name="move">The move in its state.</param>
    /// <param name="attempt">What it remembers.</param>
    /// <param name="facts">What it sees in its datacenter.</param>
    /// <param name="name">The name of that datacenter.</param>
    /// <param name="others">For the decider all other datacenters, and for those the decider.</param>
    public static SwitchStep Step(MoveState move, SwitchAttempt? attempt, SwitchFacts facts, string name, OtherMove[] others)
    {
        if (move.Decider.Length > 0)
        {
            MoveState? decider = Array.Find(others, each => each.Name == move.Decider)?.Move;
            bool isAhead = decider?.Attempt == move.DecidersAttempt && decider.Phase > move.Phase;
            return decider is not null && Outcome(move, decider) is { } outcome
                ? new SwitchStep(SwitchAction.Write, outcome)
                : Switcher.Step(move, attempt, facts with { AreOthersLevel = isAhead });
        }

        bool IsIn(OtherMove other, MovePhase phase) =>
            other.Move is { } joined && joined.Decider == name && joined.DecidersAttempt == move.Attempt && joined.Phase == phase;
        OtherMove? failed = Array.Find(others, each => each.Refusal is not null || IsIn(each, MovePhase.Copying));
        return Switcher.Step(move, attempt, facts with
        {
            AreOthersLevel = Array.TrueForAll(others, each => each.IsComplete && IsIn(each, move.Phase)),
            Objection = failed is null ? facts.Objection : $"{failed.Name}: {failed.Refusal ?? failed.Move!.Abort}",
        });
    }

    /// <summary>Returns the revision that follows from the decider's move; null while that has no outcome.</summary>
    private static MoveState? Outcome(MoveState own, MoveState decider)
    {
        if (!own.IsSwitching || decider.Attempt < own.DecidersAttempt)
            return null;
        if (decider.Attempt > own.DecidersAttempt || decider.Phase == MovePhase.Copying)
            return Switcher.Abort(own, $"the datacenter {own.Decider} has aborted the attempt");
        return !decider.IsCopy && own.Phase == MovePhase.Ready ? Switcher.Commit(own) : null;
    }
}
