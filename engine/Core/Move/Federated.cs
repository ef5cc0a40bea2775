using Praetor.Core.State.Move;

namespace Praetor.Core.Move;

/// <summary>
/// The datacenters of a federation switch in one commit, by two phases (README.md). Each runs its own attempt up to
/// <see cref="MovePhase.Ready"/>, and the commit of the decider is that of all. Pure.
/// </summary>
public static class Federated
{
    /// <summary>Returns the first revision of a datacenter's part in an attempt that another one decides.</summary>
    public static MoveState Join(MoveState move, string survivor, string decider, long decidersAttempt) =>
        Switcher.Begin(move, survivor) with { Decider = decider, DecidersAttempt = decidersAttempt };

    /// <summary>Returns the revision that follows from the decider's move; null while that has no outcome.</summary>
    /// <param name="own">The move of a datacenter that has joined.</param>
    /// <param name="decider">A committed revision of the decider's move, of any age.</param>
    public static MoveState? Outcome(MoveState own, MoveState decider)
    {
        if (!own.IsSwitching || decider.Attempt < own.DecidersAttempt)
            return null;
        if (decider.Attempt > own.DecidersAttempt || decider.Phase == MovePhase.Copying)
            return Switcher.Abort(own, $"the datacenter {own.Decider} has aborted the attempt");
        return !decider.IsCopy && own.Phase == MovePhase.Ready ? Switcher.Commit(own) : null;
    }

    /// <summary>True if the decider lets a datacenter that has joined leave its phase: it has left that phase itself.</summary>
    public static bool MayGoOn(MoveState own, MoveState decider) => decider.Attempt == own.DecidersAttempt && decider.Phase > own.Phase;

    /// <summary>True if another datacenter has completed the decider's phase of this attempt.</summary>
    /// <param name="decider">The decider's move.</param>
    /// <param name="name">The decider's name.</param>
    /// <param name="other">A committed revision of the other's move.</param>
    /// <param name="isComplete">The other's <see cref="Switcher.IsComplete"/> for that revision.</param>
    public static bool IsLevel(MoveState decider, string name, MoveState other, bool isComplete) =>
        IsPartOf(decider, name, other) && other.Phase == decider.Phase && isComplete;

    /// <summary>True if another datacenter has joined this attempt, and has given it up.</summary>
    public static bool HasAborted(MoveState decider, string name, MoveState other) =>
        IsPartOf(decider, name, other) && other.Phase == MovePhase.Copying;

    private static bool IsPartOf(MoveState decider, string name, MoveState other) =>
        other.Decider == name && other.DecidersAttempt == decider.Attempt;
}
