using Praetor.Core.State.Move;

namespace Praetor.Core.Move;

/// <summary>
/// What a host does for a revision of the move. It stores that revision first, and confirms it last. After a restart it follows the
/// stored one, so a fenced server starts Consul only after it has read the abort. Pure.
/// </summary>
/// <param name="RunsConsul">False if Consul must be dead, and stay so.</param>
/// <param name="Holds">True if requests that need Consul's leader wait.</param>
/// <param name="IsSwitched">True if Praetor answers.</param>
public readonly record struct HostDuty(bool RunsConsul, bool Holds, bool IsSwitched)
{
    /// <summary>A host that hears no more of an attempt ends its hold after this time. No safety rests on a hold.</summary>
    public const long HoldLimitMs = Switcher.DeadlineMs + 15_000;

    /// <summary>The holder of a lock learns of its loss only by a read. So that fails when it has had no news for this time.</summary>
    public const long RequestLimitMs = 5_000;

    /// <summary>A held blocking read of a lock is put to the survivor at this interval.</summary>
    public const long RecheckMs = 2_000;

    /// <summary>Returns how much longer a held request may wait.</summary>
    /// <param name="watchesLock">True if its caller may rely on a lock until it is answered.</param>
    /// <param name="uncheckedMs">The time since it was held, or since a question that the survivor has answered was sent.</param>
    /// <param name="silentMs">The time since the leader of the attempt was heard.</param>
    public static long PatienceMs(bool watchesLock, long uncheckedMs, long silentMs) =>
        RequestLimitMs - (watchesLock ? uncheckedMs : Math.Min(uncheckedMs, silentMs));

    /// <summary>
    /// True if a server with this revision may discard its copy. After the hold comes a fence, which another host may have stored
    /// already. A log that has lost it would give the abort the same revision, and that host would never take it.
    /// </summary>
    public static bool MayDiscardCopy(MoveState? known) => known is null or { Phase: < MovePhase.Holding };

    /// <summary>Returns the duty of a host.</summary>
    /// <param name="known">The highest revision that it has stored; null before the first.</param>
    /// <param name="id">Its node id.</param>
    /// <param name="silentMs">The time since it has stored that revision, or has started.</param>
    public static HostDuty Of(MoveState? known, string id, long silentMs)
    {
        if (known is { IsCopy: false })
            return new HostDuty(RunsConsul: false, Holds: false, IsSwitched: true);
        bool isFenced = known is not null && known.Fenced.Contains(id);
        return new HostDuty(!isFenced, Holds: isFenced || (known?.Phase >= MovePhase.Holding && silentMs < HoldLimitMs), IsSwitched: false);
    }
}
