using System.Diagnostics.CodeAnalysis;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog;

/// <summary>Service instances grouped by a name: that of their service, or of the service they are mesh endpoints of. Immutable.</summary>
/// <param name="Members">Key: (name, node, service id).</param>
/// <param name="Groups">Maps a name to the data about its instances.</param>
internal sealed record InstanceGroups(OrderedIndex<ServiceRecord> Members, OrderedIndex<ServiceGroup> Groups)
{
    public static readonly InstanceGroups Empty = new(OrderedIndex<ServiceRecord>.Empty, OrderedIndex<ServiceGroup>.Empty);

    /// <summary>Returns the instances of a lower-case UTF-8 name. Allocates only when the view is first built.</summary>
    public bool TryGetView(ReadOnlySpan<byte> lowerName, CatalogTables tables, [MaybeNullWhen(false)] out ServiceView view)
    {
        view = Groups.TryGet(lowerName, out ServiceGroup? group) ? group.View(tables, this) : null;
        return view is not null;
    }
}

/// <summary>The changes of one apply batch to the groups.</summary>
/// <param name="table">The groups before the batch.</param>
/// <param name="changes">Receives the changes.</param>
/// <param name="kind">Kind of the watches on such a name.</param>
/// <param name="kindWithoutChecks">As above, for watches that ignore checks.</param>
internal sealed class InstanceGroupsBatch(InstanceGroups table, ChangeSet changes, WatchKind kind, WatchKind kindWithoutChecks)
{
    private readonly OrderedIndexBatch<ServiceRecord> _members = table.Members.Begin();
    private readonly OrderedIndexBatch<ServiceGroup> _groups = table.Groups.Begin();

    public InstanceGroups Commit()
    {
        OrderedIndex<ServiceRecord> members = _members.Commit();
        OrderedIndex<ServiceGroup> groups = _groups.Commit();
        return ReferenceEquals(groups, table.Groups) && ReferenceEquals(members, table.Members) ? table : new InstanceGroups(members, groups);
    }

    /// <summary>Returns the instances of a name.</summary>
    public List<ServiceRecord> MembersOf(string name)
    {
        var found = new List<ServiceRecord>();
        foreach (KeyValuePair<ReadOnlyMemory<byte>, ServiceRecord> pair in _members.Scan(CatalogKey.Below(name)))
            found.Add(pair.Value);
        return found;
    }

    /// <summary>Adds or replaces an instance.</summary>
    public void Put(long index, string name, ServiceRecord member)
    {
        _members.Set(CatalogKey.Of(name, member.Node, member.Id), member);
        byte[] key = CatalogKey.Of(name);
        _groups.Set(key, new ServiceGroup(_groups.TryGet(key, out ServiceGroup? group) ? group.Name : name, index, index));
        Changed(name, checksOnly: false);
    }

    /// <summary>Removes an instance; false if it was the last one of this name.</summary>
    public bool Remove(long index, string name, ServiceRecord member)
    {
        _members.Remove(CatalogKey.Of(name, member.Node, member.Id));
        using OrderedIndexScan<ServiceRecord>.Enumerator rest = _members.Scan(CatalogKey.Below(name)).GetEnumerator();
        if (rest.MoveNext())
        {
            Touch(index, name);
            return true;
        }

        _groups.Remove(CatalogKey.Of(name));
        Changed(name, checksOnly: false);
        return false;
    }

    /// <summary>Records a change of a name's instances, their nodes or their checks. False if it has no instance.</summary>
    public bool Touch(long index, string name, bool checksOnly = false)
    {
        byte[] key = CatalogKey.Of(name);
        if (!_groups.TryGet(key, out ServiceGroup? group))
            return false;
        _groups.Set(key, new ServiceGroup(group.Name, index, checksOnly ? group.IndexWithoutChecks : index));
        Changed(name, checksOnly);
        return true;
    }

    /// <summary>Restores an instance from a snapshot.</summary>
    public void RestoreMember(string name, ServiceRecord member) => _members.Set(CatalogKey.Of(name, member.Node, member.Id), member);

    /// <summary>
    /// Restores a name from a snapshot. Snapshots do not distinguish changes of checks. The index without checks may therefore be too high,
    /// which wakes a watch once without need.
    /// </summary>
    public void RestoreGroup(string name, long lastChange, long? withoutChecks = null) =>
        _groups.Set(CatalogKey.Of(name), new ServiceGroup(name, lastChange, withoutChecks ?? lastChange));

    private void Changed(string name, bool checksOnly)
    {
        string lowerName = CatalogKey.Lower(name);
        changes.NameChanged(kind, lowerName);
        if (!checksOnly)
            changes.NameChanged(kindWithoutChecks, lowerName);
    }
}
