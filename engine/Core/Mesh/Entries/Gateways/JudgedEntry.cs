using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>An API gateway or a route: an entry with a status, which only servers set.</summary>
public abstract class JudgedEntry(EntryKind kind) : ConfigEntry(kind), IDocument
{
    /// <summary>
    /// Set by the servers. It tells whether the entry is valid, and whether routes and listeners are attached to each other. A value that
    /// you write is ignored.
    /// </summary>
    [Field(FieldStyle.Shown | FieldStyle.Status | FieldStyle.Last)] public EntryStatus? Status { get; internal set; }

    /// <summary>Gives a client's entry, before it is shared, the stored status. It counts until the leader has seen the change.</summary>
    public void KeepStatusOf(ConfigEntry? stored) => Status = (stored as JudgedEntry)?.Status;

    /// <summary>True if it has exactly these conditions, whatever their times.</summary>
    internal bool Has(IReadOnlyList<EntryCondition> conditions) =>
        Status?.Conditions is { } known && known.Count == conditions.Count && !known.Where((each, i) => !IsSame(each, conditions[i])).Any();

    /// <summary>Returns a copy with other conditions. Those that were already there keep their time.</summary>
    internal JudgedEntry With(IReadOnlyList<EntryCondition> conditions)
    {
        foreach (EntryCondition condition in conditions)
        {
            if (Status?.Conditions?.FirstOrDefault(known => IsSame(known, condition)) is { } known)
                condition.LastTransitionTime = known.LastTransitionTime;
        }

        var copy = (JudgedEntry)MemberwiseClone();
        copy.Status = new EntryStatus { Conditions = conditions };
        return copy;
    }

    private static bool IsSame(EntryCondition one, EntryCondition other) =>
        (one.Type, one.Status, one.Reason, one.Message, one.Resource?.Kind, one.Resource?.Name, one.Resource?.SectionName)
        == (other.Type, other.Status, other.Reason, other.Message, other.Resource?.Kind, other.Resource?.Name, other.Resource?.SectionName);
}
