using Praetor.Core.Chunks;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog;

/// <summary>Service instances grouped by a name: that of their service, or of the service they are mesh endpoints of. Immutable.</summary>
/// <param name="Members">Version ids by (name, node, service id).</param>
/// <param name="Groups">Maps a name to the data about its instances.</param>
internal sealed record InstanceGroups(OrderedIndex<long> Members, OrderedIndex<ServiceGroup> Groups)
{
    public static readonly InstanceGroups Empty = new(OrderedIndex<long>.Empty, OrderedIndex<ServiceGroup>.Empty);
}

/// <summary>The changes of one apply batch to the groups.</summary>
/// <param name="table">The groups before the batch.</param>
/// <param name="rows">The rows of the batch.</param>
/// <param name="changes">Receives the changes.</param>
/// <param name="kind">Kind of the watches on such a name.</param>
/// <param name="kindWithoutChecks">As above, for watches that ignore checks.</param>
internal sealed class InstanceGroupsBatch(
    InstanceGroups table, RowBatch rows, ChangeSet changes, WatchKind kind, WatchKind kindWithoutChecks)
{
    private readonly OrderedIndexBatch<ServiceGroup> _groups = table.Groups.Begin();
    private OrderedIndexBatch<long> _members = table.Members.Begin();

    public InstanceGroups Commit()
    {
        OrderedIndex<long> members = _members.Commit();
        OrderedIndex<ServiceGroup> groups = _groups.Commit();
        return ReferenceEquals(groups, table.Groups) && ReferenceEquals(members, table.Members) ? table : new InstanceGroups(members, groups);
    }

    /// <summary>Returns the instances of a name.</summary>
    public RowCursor<ServiceRecord> MembersOf(string name) => new(rows, _members.Scan(CatalogKey.Below(name)).CopyValues());

    /// <summary>Adds or replaces an instance.</summary>
    public void Put(long index, string name, ServiceRecord member, long version)
    {
        RestoreMember(name, member, version);
        if (Touch(index, name, member.Node, member.Id))
            return;
        _groups.Set(CatalogKey.Of(name), new ServiceGroup(name, index, index));
        Changed(name, checksOnly: false);
    }

    /// <summary>Removes an instance; false if it was the last one of this name.</summary>
    public bool Remove(long index, string name, ServiceRecord member)
    {
        ForgetMember(name, member);
        if (_members.Scan(CatalogKey.Below(name)).Any())
        {
            Touch(index, name, member.Node, member.Id);
            return true;
        }

        _groups.Remove(CatalogKey.Of(name));
        Changed(name, checksOnly: false);
        return false;
    }

    /// <summary>
    /// Records a change of an instance, its node or their checks. An empty id is all on the node. False if the name has no instance.
    /// </summary>
    public bool Touch(long index, string name, string node, string serviceId, bool checksOnly = false)
    {
        byte[] key = CatalogKey.Of(name);
        if (!_groups.TryGet(key, out ServiceGroup? group))
            return false;
        _groups.Set(key, group.After(index, node, serviceId, checksOnly));
        Changed(name, checksOnly);
        return true;
    }

    /// <summary>Restores an instance from a snapshot.</summary>
    public void RestoreMember(string name, ServiceRecord member, long version) =>
        _members.Set(CatalogKey.Of(name, member.Node, member.Id), version);

    /// <summary>Undoes that.</summary>
    public void ForgetMember(string name, ServiceRecord member) => _members.Remove(CatalogKey.Of(name, member.Node, member.Id));

    /// <summary>Restores all instances at once.</summary>
    public void RestoreMembers(OrderedIndex<long> members) => _members = members.Begin();

    /// <summary>Returns the last instance of each name.</summary>
    public RowCursor<ServiceRecord> LastMembers()
    {
        ChunkedList<long> last = [];
        ReadOnlySpan<byte> name = [];
        foreach ((ReadOnlyMemory<byte> key, long version) in _members.Scan([]))
        {
            if (name.IsEmpty || !key.Span.StartsWith(name))
                last.Add(0);
            name = CatalogKey.FirstOf(key.Span);
            last[^1] = version;
        }

        return new(rows, last);
    }

    /// <summary>
    /// Restores a name from a snapshot. Snapshots do not distinguish changes of checks. The index without checks may therefore be too high,
    /// which wakes a watch once without need.
    /// </summary>
    public void RestoreGroup(string name, long lastChange, long? withoutChecks = null)
    {
        byte[] key = CatalogKey.Of(name);
        _groups.Set(key, _groups.TryGet(key, out ServiceGroup? group) && group.Name == name
            ? group.At(lastChange, withoutChecks ?? lastChange)
            : new ServiceGroup(name, lastChange, withoutChecks ?? lastChange));
    }

    private void Changed(string name, bool checksOnly)
    {
        string lowerName = CatalogKey.Lower(name);
        changes.NameChanged(kind, lowerName);
        if (!checksOnly)
            changes.NameChanged(kindWithoutChecks, lowerName);
    }
}
