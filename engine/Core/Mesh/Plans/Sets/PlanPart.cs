using System.Runtime.CompilerServices;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>
/// An endpoint set with what it was made from. Plans share a part, and the work of finding the next one. A plan takes the part of
/// another only if its own state gives all the same answers, so it sees nothing that its caller may not read. Thread-safe.
/// </summary>
internal sealed class PlanPart
{
    private readonly EndpointSource? _source;

    // The newest part of this source. A link from each part to the next would let one old plan keep all later parts.
    private readonly StrongBox<PlanPart> _newest;

    /// <summary>The version of the config entries that the answers are from.</summary>
    private object? _entries;

    /// <summary>Makes a part without a source: it follows from the answers of the layout.</summary>
    public PlanPart(EndpointSet set)
        : this(null, [], set, new())
    {
    }

    private PlanPart(EndpointSource? source, PlanAnswer[] answers, EndpointSet set, StrongBox<PlanPart> newest) =>
        (_source, Answers, Set, _newest) = (source, answers, set, newest);

    public PlanAnswer[] Answers { get; }

    public EndpointSet Set { get; }

    private WatchTopic[] Topics => field ??= [.. PlanAnswer.TopicsOf(Answers)];

    public static PlanPart Of(EndpointSource source, StateRoot root) => Find(source, root, null);

    /// <summary>Returns the part for another state: this object, or a newer one whose answers hold.</summary>
    public PlanPart At(StateRoot root, bool hasSameEntries) =>
        PlanAnswer.Hold(Answers, root, hasSameEntries) ? this : NewerAt(root) ?? (_newest.Value = Find(_source!, root, _newest));

    public bool HasTopicsOf(PlanPart other) => Topics.AsSpan().SequenceEqual(other.Topics);

    private PlanPart? NewerAt(StateRoot root) => _newest.Value is { } newest && newest != this && newest.HoldsAt(root) ? newest : null;

    private bool HoldsAt(StateRoot root) => PlanAnswer.Hold(Answers, root, ReferenceEquals(_entries, root.ConfigEntries.Version));

    private static PlanPart Find(EndpointSource source, StateRoot root, StrongBox<PlanPart>? newest)
    {
        var reads = new PlanReads(root);
        EndpointSet set = source.Find(reads);
        if (set.Part is { } known && known._source == source && known.HoldsAt(root))
            return known;
        var made = new PlanPart(source, reads.Answers, set, newest ?? new()) { _entries = root.ConfigEntries.Version };
        // All sources without instances have the one empty set.
        if (set.Count > 0)
            set.Part = made;
        return made;
    }
}
