using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;

namespace Praetor.Core.Views.Topics;

/// <summary>A kind of view whose rows are config entries of one kind, by their names in lower case.</summary>
internal abstract class ConfigTopic : TableTopic
{
    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        (EntryTable was, EntryTable now) = (before.ConfigEntries, after.ConfigEntries);
        foreach ((_, EntryRecord? old, EntryRecord? record) in OrderedIndexDifference.Between(was.ByKey, now.ByKey))
            AddChange(CatalogKey.Lower((record ?? old)!.Kind), CatalogKey.Lower((record ?? old)!.Name), changed);
    }

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        ((EntryRecord)row).Write(writer);
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) => EntryRecord.Read(ref reader);

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows)
    {
        string kind = name.Split('/')[0];
        OrderedIndexBatch<EntryRecord> records = OrderedIndex<EntryRecord>.Empty.Begin();
        foreach ((string key, object record) in rows)
            records.Set(CatalogKey.Of(kind, key), (EntryRecord)record);
        OrderedIndexBatch<long> indexes = OrderedIndex<long>.Empty.Begin();
        indexes.Set(CatalogKey.Of(kind), head.Index);
        return StateRoot.Empty with { ConfigEntries = new EntryTable { ByKey = records.Commit(), KindIndexes = indexes.Commit() } };
    }

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) => built;

    /// <summary>Finds a kind that views may have, or null. Entries with private keys are not kept on agents.</summary>
    protected static EntryKind? KindOf(string name) => name == InlineCertificate.Description.Name ? null : EntryKinds.Find(name);

    /// <summary>Reports that an entry has changed.</summary>
    protected abstract void AddChange(string kind, string name, IChangedTopics changed);
}

/// <summary>One config entry that exists. The name is <c>kind/name</c>.</summary>
internal sealed class EntryTopic : ConfigTopic
{
    public static readonly EntryTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        KindOf(name.Split('/')[0]) is not null && Allows(name, rights) ? Authorizer.Everything : null;

    public override bool Allows(string name, ViewRights rights) =>
        name.Split('/', 2) is [var kind, var entry] && EntryAccess.MissingRead(rights.Caller.Authorizer, kind, entry) is null;

    public override ViewHead HeadOf(StateRoot root, string name) => new(Find(root, name)?.ModifyIndex ?? 0);

    /// <summary>A missing entry has the index of its kind. Following it would send every write of that kind to the agent.</summary>
    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        if (Find(root, name) is { } record)
            rows.Add(CatalogKey.Lower(record.Name), record);
        else
            rows.Refusal = ViewEnd.Unknown;
    }

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Named(WatchKind.ConfigEntry, name)];

    protected override void AddChange(string kind, string name, IChangedTopics changed) => changed.AddRows($"{kind}/{name}", null);

    private static EntryRecord? Find(StateRoot root, string name) =>
        name.Split('/', 2) is [var kind, var entry] ? root.ConfigEntries.Find(kind, entry) : null;
}

/// <summary>The config entries of a kind. A part is an entry.</summary>
internal sealed class EntryListTopic : ConfigTopic
{
    public static readonly EntryListTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) => KindOf(name)?.Rights switch
    {
        null => null,
        EntryRights.PublicMesh => Authorizer.Everything,
        EntryRights.Service or EntryRights.Gateway when rights.Caller.Authorizer.ServiceReadAll => Authorizer.Everything,
        _ => rights.Caller.Authorizer,
    };

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        if (before.ConfigEntries.Index == after.ConfigEntries.Index)
            return;
        base.FindChanges(before, after, changed);
        // An entry that was written and deleted between the two states has left only the index of its kind.
        foreach (string kind in changed.Names)
            changed.AddHead(kind);
    }

    public override ViewHead HeadOf(StateRoot root, string name) => new(root.ConfigEntries.IndexOf(name));

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        EntryTable entries = root.ConfigEntries;
        IEnumerable<EntryRecord> records = part is null ? entries.All(name) : entries.Find(name, part) is { } one ? [one] : [];
        foreach (EntryRecord record in records)
        {
            if (rows.Shows(rows.Viewer.Sees(record)))
                rows.Add(CatalogKey.Lower(record.Name), record);
        }
    }

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Named(WatchKind.ConfigEntryKind, name)];

    protected override void AddChange(string kind, string name, IChangedTopics changed) => changed.AddRows(kind, name);
}
