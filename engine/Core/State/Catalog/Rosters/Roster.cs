using System.Buffers.Binary;
using System.Text;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rosters;

/// <summary>
/// The instances of a service at one index, as small values. The next one is made by the difference, and shares the rest. It holds no row
/// and no root, so it may be kept. Immutable.
/// </summary>
public sealed class Roster
{
    /// <summary>Memory of a roster without entries, with its keeper.</summary>
    private const int EmptyBytes = 700;

    /// <summary>Begins the keys of computed instances. No name has this byte, so they come last.</summary>
    private const byte ComputedMark = 0xFF;

    private readonly Totals _totals;

    private Roster(OrderedIndex<RosterEntry> entries, string name, Totals totals, DerivedAnswers carried) =>
        (Entries, UsualName, _totals, Carried) = (entries, name, totals, carried);

    /// <summary>No instances. All services without any share it, so keep nothing with it.</summary>
    public static Roster Empty { get; } = new(OrderedIndex<RosterEntry>.Empty, "", default, new());

    /// <summary>By (lower-case node, lower-case service id). Computed instances follow, in their given order.</summary>
    public OrderedIndex<RosterEntry> Entries { get; }

    /// <summary>Number of instances.</summary>
    public int Count => Entries.Count;

    /// <summary>Estimated memory. A cache that holds a roster counts it too, because it may become the last holder.</summary>
    public long Bytes => EmptyBytes + _totals.Bytes;

    /// <summary>The same entries without <see cref="Derived"/>. A cache holds this one, or it would keep outdated answers alive.</summary>
    public Roster Bare => field ??= new(Entries, UsualName, _totals, Carried);

    /// <summary>Answers derived only from these instances.</summary>
    public DerivedAnswers Derived { get; } = new();

    /// <summary>
    /// What readers keep from one roster of the service for the next, such as rendered pieces. The next that they get may be an older one.
    /// </summary>
    public DerivedAnswers Carried { get; }

    /// <summary>The service name of the instances without <see cref="InstanceFacts.OtherName"/>. Proxies have their own.</summary>
    internal string UsualName { get; }

    /// <summary>True if all instances have that name, so that one decision of the rights counts for all.</summary>
    internal bool HasOneName => _totals.OtherNames == 0;

    /// <summary>Result of <see cref="CatalogTables.InstancesOwnAllChecks"/>; null until it is asked.</summary>
    internal bool? OwnsAllChecks { get; set; }

    /// <summary>Returns the entries that differ from another roster, at the cost of the changes between them.</summary>
    public IEnumerable<IndexDifference<RosterEntry>> ChangesSince(Roster other) => OrderedIndexDifference.Between(other.Entries, Entries);

    /// <summary>Returns the entries that may be on a node, in order: those with its name in any case, and all computed ones.</summary>
    public IEnumerable<RosterEntry> CandidatesOn(string node)
    {
        foreach ((_, RosterEntry entry) in Entries.Scan(CatalogKey.Below(node)))
            yield return entry;
        foreach ((_, RosterEntry entry) in Entries.Scan([ComputedMark]))
            yield return entry;
    }

    /// <summary>Returns a roster with further instances at its end.</summary>
    internal Roster Append(IEnumerable<ServiceInstance> computed)
    {
        var next = new Builder(this);
        Span<byte> key = [ComputedMark, 0, 0, 0, 0];
        int number = 0;
        foreach (ServiceInstance instance in computed)
        {
            BinaryPrimitives.WriteInt32BigEndian(key[1..], number++);
            next.Set(key, new RosterEntry(instance));
        }

        return next.Finish(UsualName, Count > 0 ? Carried : new());
    }

    /// <summary>Returns a roster in which computed instances are set, or for null removed.</summary>
    /// <param name="names">Their lasting names, in ordinal order. That is also their order in the roster.</param>
    /// <param name="find">Returns the instance of a name.</param>
    internal Roster With(IEnumerable<string> names, Func<string, ServiceInstance?> find)
    {
        var next = new Builder(this);
        foreach (string name in names)
            next.Set([ComputedMark, .. Encoding.BigEndianUnicode.GetBytes(name)], find(name) is { } instance ? new(instance) : default);
        return next.Finish(UsualName, Count > 0 ? Carried : new());
    }

    private readonly record struct Totals(long Bytes, int OtherNames)
    {
        /// <summary>An entry with its share of the tree, the head of its array, and the changes that may be noted for it.</summary>
        private const int EntryBytes = 88;

        public Totals Plus(int sign, int keyBytes, RosterEntry entry) => !entry.Exists ? this : new(
            Bytes + (sign * (EntryBytes + keyBytes + (sizeof(long) * entry.CheckVersions.Length))),
            OtherNames + (entry.Has(InstanceFacts.OtherName) ? sign : 0));
    }

    /// <summary>Makes a roster from another. If that is empty, the keys must be set in order.</summary>
    internal sealed class Builder(Roster before)
    {
        private readonly OrderedIndexBatch<RosterEntry> _batch = before.Entries.Begin();

        // A batch would copy a leaf's keys for each new one.
        private readonly OrderedIndexLoader<RosterEntry>? _loader = before.Count == 0 ? new() : null;
        private Totals _totals = before._totals;

        /// <summary>Returns an entry, or the default.</summary>
        public RosterEntry Find(ReadOnlySpan<byte> key) => _batch.TryGet(key, out RosterEntry entry) ? entry : default;

        /// <summary>Sets an entry. The default removes it.</summary>
        public void Set(ReadOnlySpan<byte> key, RosterEntry entry)
        {
            RosterEntry old = Find(key);
            if (old == entry)
                return;
            _totals = _totals.Plus(-1, key.Length, old).Plus(1, key.Length, entry);
            if (!entry.Exists)
                _batch.Remove(key);
            else if (_loader is null)
                _batch.Set(key, entry);
            else if (!_loader.TryAdd(key, entry))
                throw new InvalidOperationException("the keys of a new roster must come in order");
        }

        public Roster Finish(string name, DerivedAnswers carried) => new(_loader?.Finish() ?? _batch.Commit(), name, _totals, carried);
    }
}
