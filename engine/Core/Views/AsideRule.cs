using Praetor.Core.Codec;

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
    public static bool KeepsUp(LeaderAnswer? other) => other?.Contact is { IsKnown: true, AgeMs: < LaggingMs };

    /// <summary>True if a server that <see cref="IsBehind"/> stands aside.</summary>
    /// <param name="own">Its own contact.</param>
    /// <param name="isAside">True if it does already. An election then does not bring it back.</param>
    /// <param name="hasBacklog">True if it has committed entries that it has not applied.</param>
    /// <param name="others">The answers of the other living servers; null for one that gave none.</param>
    public static bool StandsAside(LeaderContact own, bool isAside, bool hasBacklog, IReadOnlyList<LeaderAnswer?> others)
    {
        bool Counts(LeaderAnswer? other) => KeepsUp(other) || (isAside && other?.Contact.AgeMs < LaggingMs);
        // A burst of writes gives all servers a backlog. So the others must prove that they have none: silence may be overload.
        if (hasBacklog)
            return 2 * others.Count(Counts) > others.Count;
        // It lacks entries that a majority has stored. If it hears a leader and gets no answer at all, its own link is the cause.
        int answering = others.Count(static other => other is not null);
        return answering == 0 ? own.IsKnown && others.Count > 0 : 2 * others.Count(Counts) > answering;
    }
}

/// <summary>A server's answer to a question about its leader. Wire format.</summary>
/// <param name="Contact">What it knows of the leader.</param>
public readonly record struct LeaderAnswer(LeaderContact Contact)
{
    /// <summary>Reads the contact that <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static LeaderAnswer Read(ref FieldReader reader) => new(LeaderContact.Read(ref reader));

    /// <summary>Writes it. The flag tells a server of 0.6.0 that the age counts from what was applied.</summary>
    public void Write(FieldWriter writer)
    {
        Contact.Write(writer);
        writer.Bool(true);
    }
}
