using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;

namespace Praetor.Core.Views.Topics;

/// <summary>A kind of view whose rows are keys with their values. A part is a key.</summary>
internal abstract class KvTopic : TableTopic
{
    /// <summary>The name in the head of an unused prefix whose index is that of a recursive delete of a shorter one.</summary>
    protected const string DeletedAbove = "above";

    /// <summary>True if answers have the index of the table. That of the head then only wakes the view.</summary>
    public static bool IsUnused(ViewHead head) => head.Index == 0 || head.Name == DeletedAbove;

    /// <summary>The renewal of a lease makes a new entry, but changes no answer.</summary>
    public override bool IsSame(object before, object after) => (before, after) is (KvEntry one, KvEntry other)
        && (one.ModifyIndex, one.Lease.TtlMs) == (other.ModifyIndex, other.Lease.TtlMs);

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        var entry = (KvEntry)row;
        if (entry.IsLarge)
            return ViewEnd.TooLarge;
        var value = new ValueCopy();
        // Waiting for the disk would delay the changes of all agents.
        if (entry.ValueLength > 0 && values.TryRead(entry.Version, ref value) != RecordRead.Found)
            return ViewEnd.Unsupported;
        writer.Int(entry.CreateIndex);
        writer.Int(entry.ModifyIndex);
        writer.Int(entry.LockIndex);
        writer.UInt(entry.Flags);
        writer.OptionalText(entry.Session);
        writer.Int(entry.Lease.TtlMs);
        writer.Bytes(value.Bytes);
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) => new KvEntry
    {
        CreateIndex = reader.Index(),
        ModifyIndex = reader.Index(),
        LockIndex = reader.Int(),
        Flags = reader.UInt(),
        Session = reader.OptionalText(),
    }.WithCopy(new Lease(reader.Int32(), 0), reader.Bytes().ToArray());

    /// <summary>The deletions that count for the index of a prefix stay on the server. One at the prefix itself stands for all.</summary>
    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows)
    {
        OrderedIndexBatch<KvEntry> entries = OrderedIndex<KvEntry>.Empty.Begin();
        foreach ((string key, object entry) in rows)
            entries.Set(BytesOf(key), (KvEntry)entry);
        OrderedIndexBatch<long> deleted = OrderedIndex<long>.Empty.Begin();
        deleted.Set(BytesOf(name), IsUnused(head) ? 0 : head.Index);
        return StateRoot.Empty with { Kv = TableOf(entries.Commit(), deleted.Commit(), default) };
    }

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) =>
        built with { Kv = TableOf(built.Kv.Entries, built.Kv.Tombstones, tables.Kv) };

    protected static byte[] BytesOf(string key) => Encoding.Latin1.GetBytes(key);

    protected static string TextOf(ReadOnlyMemory<byte> key) => Encoding.Latin1.GetString(key.Span);

    private static KvTable TableOf(OrderedIndex<KvEntry> entries, OrderedIndex<long> deleted, KvIndexes indexes) =>
        new(entries, deleted, OrderedIndex<long>.Empty, OrderedIndex<byte>.Empty, indexes);

    private struct ValueCopy : IRecordReader
    {
        public byte[]? Bytes;

        public void OnRecord(ReadOnlySpan<byte> record) => Bytes = record.ToArray();
    }
}

/// <summary>One key.</summary>
internal sealed class KeyTopic : KvTopic
{
    public static readonly KeyTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        rights.Caller.Authorizer.KeyRead(BytesOf(name)) ? Authorizer.Everything : null;

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        foreach (IndexDifference<KvEntry> entry in OrderedIndexDifference.Between(before.Kv.Entries, after.Kv.Entries))
            changed.AddRows(TextOf(entry.Key), null);
    }

    public override ViewHead HeadOf(StateRoot root, string name) =>
        new(root.Kv.TryGet(BytesOf(name), out KvEntry? entry) ? entry.ModifyIndex : 0);

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        if (root.Kv.TryGet(BytesOf(name), out KvEntry? entry))
            rows.Add(name, entry);
    }

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.KvKey(BytesOf(name))];
}

/// <summary>All keys with a prefix.</summary>
internal sealed class PrefixTopic : KvTopic
{
    public static readonly PrefixTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights)
    {
        Authorizer may = rights.Caller.Authorizer;
        return rights.NeedsListRight && may.MissingKey(AclLevel.List, BytesOf(name)) is not null ? null
            : may.KeyReadTree(BytesOf(name)) ? Authorizer.Everything
            : may;
    }

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        (KvTable was, KvTable now) = (before.Kv, after.Kv);
        foreach (IndexDifference<KvEntry> entry in OrderedIndexDifference.Between(was.Entries, now.Entries))
        {
            string key = TextOf(entry.Key);
            foreach (string prefix in changed.PrefixesOf(key))
                changed.AddRows(prefix, key);
        }

        // A key that was written and deleted between the two states has left only its tombstone.
        foreach (IndexDifference<long> deleted in OrderedIndexDifference.Between(was.Tombstones, now.Tombstones))
            AddHeadsAbove(TextOf(deleted.Key));
        foreach (IndexDifference<long> deleted in OrderedIndexDifference.Between(was.TreeTombstones, now.TreeTombstones))
        {
            string tree = TextOf(deleted.Key);
            AddHeadsAbove(tree);
            foreach (string prefix in changed.Names.Where(name => name.StartsWith(tree, StringComparison.Ordinal)))
                changed.AddHead(prefix);
        }

        void AddHeadsAbove(string key)
        {
            foreach (string prefix in changed.PrefixesOf(key))
                changed.AddHead(prefix);
        }
    }

    public override ViewHead HeadOf(StateRoot root, string name)
    {
        if (name.Length == 0)
            return new(root.Kv.TableIndex);
        long index = root.Kv.LastChangeBelow(BytesOf(name), out bool isUnused);
        return new(index, Name: isUnused && index > 0 ? DeletedAbove : "");
    }

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Scan(BytesOf(part ?? name)))
        {
            if (rows.Refusal != ViewEnd.None || key.Length > part?.Length)
                break;
            if (rows.Shows(rows.Viewer.Rights.KeyRead(key.Span)))
                rows.Add(TextOf(key), entry);
        }
    }

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.KvPrefix(BytesOf(name))];
}
