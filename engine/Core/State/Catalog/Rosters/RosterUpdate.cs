using System.Runtime.InteropServices;
using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog.Rosters;

/// <summary>
/// Makes a roster equal to a catalog. It compares version ids, and looks at the bytes of only those instances that differ. Use once.
/// </summary>
/// <param name="tables">The catalog.</param>
/// <param name="members">Its index of the instances of all groups.</param>
/// <param name="name">The name of the group.</param>
/// <param name="before">Any other roster of this group.</param>
internal sealed class RosterUpdate(CatalogTables tables, OrderedIndex<long> members, string name, Roster before)
{
    private readonly byte[] _below = CatalogKey.Below(name);
    private readonly Roster.Builder _next = new(before);
    private readonly List<long> _checks = [];
    private string? _usualName = before.Count > 0 ? before.UsualName : null;

    /// <summary>Returns the roster. Without <paramref name="changes"/>, it compares all instances.</summary>
    public Roster Run(List<InstanceChange>? changes, DerivedAnswers carried)
    {
        if (changes is null || before.Count == 0)
            CompareAll([]);
        else
            changes.ForEach(Compare);
        return _next.Finish(_usualName ?? "", carried);
    }

    private void Compare(InstanceChange change)
    {
        if (change.IsWholeNode)
            CompareAll(change.Key);
        else
            _next.Set(change.Key, members.TryGet([.. _below, .. change.Key], out long version) ? EntryOf(change.Key, version) : default);
    }

    private void CompareAll(byte[] prefix)
    {
        foreach ((ReadOnlyMemory<byte> key, _) in before.Entries.Scan(prefix))
        {
            if (!members.TryGet([.. _below, .. key.Span], out _))
                _next.Set(key.Span, default);
        }

        foreach ((ReadOnlyMemory<byte> whole, long version) in members.Scan([.. _below, .. prefix]))
        {
            ReadOnlySpan<byte> key = whole.Span[_below.Length..];
            _next.Set(key, EntryOf(key, version));
        }
    }

    private RosterEntry EntryOf(ReadOnlySpan<byte> key, long version)
    {
        ReadOnlySpan<byte> nodeKey = CatalogKey.FirstNameOf(key);
        if (!tables.NodesByName.TryGet(nodeKey, out NodeEntry node))
            return default;
        _checks.Clear();
        ReadOnlySpan<byte> onNode = CatalogKey.FirstOf(key);
        AddChecks(onNode);
        if (key.Length > onNode.Length)
            AddChecks(key);

        RosterEntry old = _next.Find(key);
        bool isSame = old.ServiceVersion == version && old.NodeVersion == node.Version && !old.Has(InstanceFacts.LooseChecks)
            && old.CheckVersions.SequenceEqual(CollectionsMarshal.AsSpan(_checks));
        if (isSame)
            return old;
        _usualName ??= tables.Rows.NamesOfInstance(version).Service;
        InstanceFacts facts = FactsFromBytes(nodeKey, version) ?? FactsFromRecords(nodeKey, version);
        return new RosterEntry(node.Version, version, _checks.ToArray(), facts);
    }

    private void AddChecks(ReadOnlySpan<byte> instanceKey)
    {
        foreach ((_, long version) in tables.CheckTable.ByInstance.Scan(CatalogKey.Below(instanceKey)))
            _checks.Add(version);
    }

    /// <summary>Null if the rows are objects, or an id is not ASCII: then keys alone do not tell whose a check is.</summary>
    private InstanceFacts? FactsFromBytes(ReadOnlySpan<byte> nodeKey, long version)
    {
        if (tables.Rows is not HeapRows rows)
            return null;
        var service = new ServiceRow(rows.BytesOf(version));
        if (!Ascii.IsValid(service.Id))
            return null;
        InstanceFacts facts = SpellingOf(Encoding.UTF8.GetString(service.Name) == _usualName, service.Node.SequenceEqual(nodeKey));
        foreach (long each in _checks)
        {
            var check = new CheckRow(rows.BytesOf(each));
            if (!Ascii.IsValid(check.ServiceId))
                return null;
            if (!Ascii.Equals(check.Status, CheckStatus.Passing))
                facts |= RosterEntry.FactsOf(Encoding.UTF8.GetString(check.Status));
        }

        return facts;
    }

    /// <summary>It also finds the checks anew.</summary>
    private InstanceFacts FactsFromRecords(ReadOnlySpan<byte> nodeKey, long version)
    {
        var service = (ServiceRecord)tables.Rows.Read(version, keep: false);
        InstanceFacts facts = SpellingOf(service.Name == _usualName, Ascii.Equals(nodeKey, service.Node));
        _checks.Clear();
        _checks.AddRange(tables.CheckVersionsOf(service));
        foreach (long check in _checks)
            facts |= RosterEntry.FactsOf(((CheckRecord)tables.Rows.Read(check, keep: false)).Status);
        return Ascii.IsValid(service.Id) ? facts : facts | InstanceFacts.LooseChecks;
    }

    private static InstanceFacts SpellingOf(bool isSameService, bool isSameNode) =>
        (isSameService ? 0 : InstanceFacts.OtherName) | (isSameNode ? 0 : InstanceFacts.OtherNodeSpelling);
}
