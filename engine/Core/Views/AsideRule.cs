namespace Praetor.Core.Views;

/// <summary>
/// Decides whether a server stands aside: its state is behind, and that of most others is not. Its agents then leave it, and it passes
/// its own requests on. Pure.
/// </summary>
public static class AsideRule
{
    /// <summary>The pause between two looks at the other servers, while this one is behind.</summary>
    public const int PeriodMs = 500;

    /// <summary>A leader gives way when it has stood aside for this long. It may only be the last to finish a large entry.</summary>
    public const int GiveWayMs = 3000;

    /// <summary>Another server counts as behind from this age on. In a burst of writes, servers reach the full age one by one.</summary>
    private const int LaggingMs = LeaderContact.BehindMs / 2;

    /// <summary>True if the other servers must be asked. One that stands aside goes on until it has caught up.</summary>
    public static bool IsBehind(LeaderContact own, bool isAside) => own.AgeMs >= (isAside ? LeaderContact.LostMs : LeaderContact.BehindMs);

    /// <summary>True if another server may get the requests of this one.</summary>
    public static bool KeepsUp(LeaderContact? other) => other is { AgeMs: < LaggingMs };

    /// <summary>True if a server that <see cref="IsBehind"/> stands aside.</summary>
    /// <param name="own">Its own contact.</param>
    /// <param name="others">The answers of the other servers; null for one that gave none.</param>
    public static bool StandsAside(LeaderContact own, IReadOnlyList<LeaderContact?> others)
    {
        int answering = others.Count(static other => other is not null);
        // If it hears a leader and gets no answer at all, its own link is the likely cause.
        if (answering == 0)
            return own.IsKnown && others.Count > 0;
        int keepingUp = others.Count(KeepsUp);
        return 2 * keepingUp >= answering + 1;
    }
}
