using Praetor.Core.Codec;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>A record that an <see cref="AclTable{T}"/> can contain.</summary>
public interface IAclRecord<TSelf> where TSelf : class, IAclRecord<TSelf>
{
    /// <summary>The table for watches.</summary>
    static abstract WatchTable Table { get; }

    /// <summary>Unique key.</summary>
    byte[] IdKey { get; }

    /// <summary>Second unique key, which defines the order of lists (acl 5). Equal to <see cref="IdKey"/> for records without a name.</summary>
    byte[] NameKey { get; }

    /// <summary>Log index of creation.</summary>
    long CreateIndex { get; }

    /// <summary>Returns a copy with these indexes.</summary>
    TSelf Stamped(long createIndex, long modifyIndex);

    /// <summary>Returns a copy with its current hash, for types that have one.</summary>
    TSelf Hashed() => (TSelf)this;

    /// <summary>Encodes the record for the log, snapshots and other nodes.</summary>
    void Write(FieldWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    static abstract TSelf Read(ref FieldReader reader);
}

/// <summary>All records of one type in one root. Immutable.</summary>
public sealed class AclTable<T> where T : class, IAclRecord<T>
{
    /// <summary>No records.</summary>
    internal static readonly AclTable<T> Empty = new();

    /// <summary>The records by id.</summary>
    public OrderedIndex<T> ById { get; internal init; } = OrderedIndex<T>.Empty;

    internal OrderedIndex<T> ByName { get; init; } = OrderedIndex<T>.Empty;

    /// <summary>Log index of the last change.</summary>
    public long Index { get; init; }

    /// <summary>Number of records.</summary>
    public int Count => ById.Count;

    /// <summary>Returns all records in the order of lists (acl 5): tokens by secret, binding rules by id, all others by name.</summary>
    public IEnumerable<T> All() => ByName.Scan([]).Values();

    /// <summary>Returns the records by id, beginning behind an id that may no longer exist. An empty one returns all.</summary>
    public IEnumerable<T> Behind(string id)
    {
        byte[] last = CatalogKey.Of(id);
        return ById.ScanFrom([], last).Where(pair => !pair.Key.Span.SequenceEqual(last)).Select(static pair => pair.Value);
    }
}

/// <summary>The changes of one apply batch to a table.</summary>
internal sealed class AclTableBatch<T>(AclTable<T> table, ChangeSet changes) where T : class, IAclRecord<T>
{
    private readonly OrderedIndexBatch<T> _byId = table.ById.Begin();
    private readonly OrderedIndexBatch<T> _byName = table.ByName.Begin();
    private long _index = table.Index;

    public AclTable<T> Commit() => new() { ById = _byId.Commit(), ByName = _byName.Commit(), Index = _index };

    public T? Find(byte[] idKey) => _byId.TryGet(idKey, out T? found) ? found : null;

    public T? FindByName(byte[] nameKey) => _byName.TryGet(nameKey, out T? found) ? found : null;

    public IEnumerable<T> All() => _byId.Scan([]).Values();

    /// <summary>Creates or replaces a record. Returns the stored form.</summary>
    public T Set(long index, T record)
    {
        T? existing = Find(record.IdKey);
        if (existing is not null)
            _byName.Remove(existing.NameKey);
        Changed(index);
        return Restore(record.Stamped(existing?.CreateIndex ?? index, index));
    }

    /// <summary>Removes an existing record.</summary>
    public void Remove(long index, T existing)
    {
        _byId.Remove(existing.IdKey);
        _byName.Remove(existing.NameKey);
        Changed(index);
    }

    /// <summary>Adds a record and keeps its indexes. Returns it with its hash.</summary>
    public T Restore(T record)
    {
        T stored = record.Hashed();
        _byId.Set(stored.IdKey, stored);
        _byName.Set(stored.NameKey, stored);
        return stored;
    }

    public void RestoreIndex(long index) => _index = index;

    private void Changed(long index)
    {
        _index = index;
        changes.TableChanged(T.Table);
    }
}

/// <summary>Decodes the results of commands.</summary>
public static class AclRecord
{
    /// <summary>Returns the record that an applied command has stored.</summary>
    public static T Read<T>(CommandResult result) where T : class, IAclRecord<T>
    {
        var reader = new FieldReader(result.Payload);
        return T.Read(ref reader).Hashed();
    }
}
