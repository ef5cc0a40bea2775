using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Caching;

namespace Praetor.Core.State.Catalog.Rosters;

/// <summary>The instances of a service that some rights show. It follows the whole roster by its difference. Thread-safe.</summary>
internal sealed class VisibleRoster(Authorizer rights) : ReadCache
{
    // Compiled rules may be large, and have a cache of their own.
    private readonly WeakReference<Authorizer> _rights = new(rights);
    private readonly Lock _building = new();
    private readonly DerivedAnswers _carried = new();
    private volatile Selected? _last;

    /// <summary>True if the next part is made from a difference.</summary>
    public bool HasBegun => _last is not null;

    public bool IsFor(Authorizer other) => _rights.TryGetTarget(out Authorizer? own) && ReferenceEquals(own, other);

    /// <summary>Returns the visible part. If nothing is hidden, that is the roster itself, so that its answers stay shared.</summary>
    public Roster PartOf(Roster whole, CatalogTables tables, Authorizer reader)
    {
        NoteUse();
        if (_last is { } known && known.Whole == whole)
            return known.Part;
        lock (_building)
        {
            Selected last = _last ?? new(Roster.Empty, Roster.Empty);
            if (last.Whole == whole)
                return last.Part;
            bool seesName = reader.ServiceRead(whole.UsualName);
            var next = new Roster.Builder(last.Part);
            foreach ((ReadOnlyMemory<byte> key, _, RosterEntry entry) in whole.ChangesSince(last.Whole))
                next.Set(key.Span, entry.Exists && Sees(key.Span, entry, seesName, tables, reader) ? entry : default);
            Roster part = next.Finish(whole.UsualName, _carried) is var made && made.Count < whole.Count ? made : whole;
            last.OwnAnswers?.Release();
            _last = new(whole, part);
            tables.Budget.TryKeep(this, whole.Bytes + (part == whole ? 0 : part.Bytes));
            return part;
        }
    }

    protected override void Drop()
    {
        Interlocked.Exchange(ref _last, null)?.OwnAnswers?.Evict();
        _carried.Evict();
    }

    private static bool Sees(ReadOnlySpan<byte> key, RosterEntry entry, bool seesName, CatalogTables tables, Authorizer reader)
    {
        if (!entry.Has(InstanceFacts.OtherNodeSpelling | InstanceFacts.OtherName))
            return seesName && reader.NodeRead(Encoding.UTF8.GetString(CatalogKey.FirstNameOf(key)));
        (string node, string service) = tables.Rows.NamesOfInstance(entry.ServiceVersion);
        return reader.NodeRead(node) && reader.ServiceRead(service);
    }

    private sealed record Selected(Roster Whole, Roster Part)
    {
        public DerivedAnswers? OwnAnswers => Part == Whole ? null : Part.Derived;
    }
}
