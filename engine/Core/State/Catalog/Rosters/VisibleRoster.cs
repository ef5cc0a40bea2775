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

    /// <summary>True if the part of this roster is made.</summary>
    public bool IsAt(Roster whole) => _last?.Whole == whole.Bare;

    public bool IsFor(Authorizer other) => _rights.TryGetTarget(out Authorizer? own) && ReferenceEquals(own, other);

    /// <summary>Returns the visible part. If nothing is hidden, that is the roster itself, so that its answers stay shared.</summary>
    public Roster PartOf(Roster whole, CatalogTables tables, Authorizer reader)
    {
        NoteUse();
        if (_last is { } known && known.Whole == whole.Bare)
            return known.Part ?? whole;
        lock (_building)
        {
            Selected last = _last ?? new(Roster.Empty, null);
            if (last.Whole == whole.Bare)
                return last.Part ?? whole;
            bool seesName = reader.ServiceRead(whole.UsualName);
            var next = new Roster.Builder(last.Part ?? last.Whole);
            foreach ((ReadOnlyMemory<byte> key, _, RosterEntry entry) in whole.ChangesSince(last.Whole))
                next.Set(key.Span, entry.Exists && Sees(key.Span, entry, seesName, tables, reader) ? entry : default);
            Roster? part = next.Finish(whole.UsualName, _carried) is var made && made.Count < whole.Count ? made : null;
            last.Part?.Derived.Release();
            _last = new(whole.Bare, part);
            tables.Budget.Keep(this, whole.Bytes + (part?.Bytes ?? 0));
            return part ?? whole;
        }
    }

    protected override void Drop()
    {
        Interlocked.Exchange(ref _last, null)?.Part?.Derived.Evict();
        _carried.Evict();
    }

    private static bool Sees(ReadOnlySpan<byte> key, RosterEntry entry, bool seesName, CatalogTables tables, Authorizer reader)
    {
        if (!entry.Has(InstanceFacts.OtherNodeSpelling | InstanceFacts.OtherName))
            return seesName && reader.NodeRead(Encoding.UTF8.GetString(CatalogKey.FirstNameOf(key)));
        (string node, string service) = tables.Rows.NamesOfInstance(entry.ServiceVersion);
        return reader.NodeRead(node) && reader.ServiceRead(service);
    }

    /// <summary>The part is null if nothing is hidden.</summary>
    private sealed record Selected(Roster Whole, Roster? Part);
}
