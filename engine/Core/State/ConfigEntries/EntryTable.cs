using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.State.ConfigEntries;

/// <summary>The config entries of one root. Names ignore case. Immutable.</summary>
public sealed class EntryTable : IConfigEntries
{
    /// <summary>No entries.</summary>
    public static readonly EntryTable Empty = new();

    /// <summary>Identifies these entries. What is computed from them keeps this object and not the table, so that old tables can be collected.</summary>
    internal object Version { get; } = new();

    /// <summary>Key: (kind, name).</summary>
    internal OrderedIndex<EntryRecord> ByKey { get; init; } = OrderedIndex<EntryRecord>.Empty;

    /// <summary>Log index of the last change to any entry of a kind.</summary>
    internal OrderedIndex<long> KindIndexes { get; init; } = OrderedIndex<long>.Empty;

    /// <summary>Log index of the last change to any entry.</summary>
    public long Index { get; init; }

    internal IntentionSources Sources { get; init; } = IntentionSources.Empty;

    internal ChainCache Chains { get; init; } = new();

    internal GatewayLinks TerminatingGateways => field ??= GatewayLinks.OfTerminating(this);

    internal GatewayLinks IngressGateways => field ??= GatewayLinks.OfIngress(this);

    /// <summary>Log index of the last change to any entry of a kind; 0 if there was none.</summary>
    public long IndexOf(string kind) => KindIndexes.TryGet(CatalogKey.Of(kind), out long index) ? index : 0;

    /// <summary>True for the kinds whose entries also wake the <see cref="WatchKind.Upstream"/> topic of their name.</summary>
    internal static bool WakesCallers(string kind) =>
        kind is "service-defaults" or "service-router" or "service-splitter" or "service-resolver";

    /// <summary>Finds a stored entry, or null.</summary>
    public EntryRecord? Find(string kind, string name) => ByKey.TryGet(CatalogKey.Of(kind, name), out EntryRecord? found) ? found : null;

    /// <summary>Returns the stored entries of a kind, sorted by name.</summary>
    public IEnumerable<EntryRecord> All(string kind) => ByKey.Scan(CatalogKey.Below(kind)).Select(static pair => pair.Value);

    /// <summary>Returns all stored entries, sorted by kind and name.</summary>
    public IEnumerable<EntryRecord> All() => ByKey.Scan([]).Select(static pair => pair.Value);

    /// <summary>Compiles the discovery chain of a service. Results are kept.</summary>
    public CompiledChain Compile(ChainRequest request) => Chains.Get(this, Version, request);

    /// <inheritdoc/>
    public ConfigEntry? FindAny(EntryKind kind, string name) => Find(kind.Name, name)?.Entry;

    /// <inheritdoc/>
    public IEnumerable<ConfigEntry> AllOf(EntryKind kind) => All(kind.Name).Select(static record => record.Entry).OfType<ConfigEntry>();
}

/// <summary>The changes of one apply batch to the config entries.</summary>
internal sealed class EntryBatch(EntryTable table, ChangeSet changes)
{
    private readonly OrderedIndexBatch<EntryRecord> _byKey = table.ByKey.Begin();
    private readonly OrderedIndexBatch<long> _kindIndexes = table.KindIndexes.Begin();
    private readonly OrderedIndexBatch<string> _sources = table.Sources.Destinations.Begin();
    private long _index = table.Index;

    public EntryTable Commit() => new()
    {
        ByKey = _byKey.Commit(),
        KindIndexes = _kindIndexes.Commit(),
        Sources = new IntentionSources(_sources.Commit()),
        Index = _index,
        // The empty table is shared by all states of the process.
        Chains = ReferenceEquals(table, EntryTable.Empty) ? new ChainCache() : table.Chains,
    };

    /// <summary>Creates or replaces an entry, if no entry has changed since <paramref name="checkedAt"/>.</summary>
    public CommandResult Set(long index, EntryRecord record, long checkedAt, out bool isNew)
    {
        isNew = false;
        if (checkedAt != _index)
            return new CommandResult(index, CommandOutcome.NotApplied);
        byte[] key = CatalogKey.Of(record.Kind, record.Name);
        isNew = !_byKey.TryGet(key, out EntryRecord? existing);
        long created = existing?.CreateIndex ?? index;
        record = record with { CreateIndex = created, ModifyIndex = index };
        _byKey.Set(key, record);
        FollowContent(record.Kind, existing, record);
        return Changed(index, record.Kind, record.Name);
    }

    /// <summary>Deletes an entry, if no entry has changed since <paramref name="checkedAt"/>.</summary>
    public CommandResult Delete(long index, string kind, string name, long checkedAt, out bool isRemoved)
    {
        isRemoved = false;
        if (checkedAt != _index)
            return new CommandResult(index, CommandOutcome.NotApplied);
        byte[] key = CatalogKey.Of(kind, name);
        if (_byKey.TryGet(key, out EntryRecord? existing))
            FollowContent(existing.Kind, existing, null);
        isRemoved = _byKey.Remove(key);
        return isRemoved ? Changed(index, kind, name) : new CommandResult(index, CommandOutcome.Applied);
    }

    public void Restore(EntryRecord record)
    {
        _byKey.Set(CatalogKey.Of(record.Kind, record.Name), record);
        // A copy is read, so that entries which no client asks for stay small.
        if (record.Kind == ServiceIntentions.Description.Name)
            IntentionSources.Replace(_sources, null, (record with { }).Entry as ServiceIntentions, changes: null);
    }

    public void RestoreIndex(string kind, long index)
    {
        _kindIndexes.Set(CatalogKey.Of(kind), index);
        _index = Math.Max(_index, index);
    }

    /// <summary>Updates what depends on the content of an entry. None of it is stored, or decides a result.</summary>
    private void FollowContent(string kind, EntryRecord? before, EntryRecord? after)
    {
        if (kind == ServiceIntentions.Description.Name)
            IntentionSources.Replace(_sources, before?.Entry as ServiceIntentions, after?.Entry as ServiceIntentions, changes);
        if (kind != ServiceKinds.TerminatingGateway)
            return;
        HashSet<string> relinked = [.. LinksOf(before)];
        relinked.SymmetricExceptWith(LinksOf(after));
        foreach (string service in relinked)
            changes.NameChanged(WatchKind.Upstream, service);
    }

    private static IEnumerable<string> LinksOf(EntryRecord? gateway) =>
        ((gateway?.Entry as TerminatingGateway)?.Services ?? []).Select(static service => CatalogKey.Lower(service.Name));

    private CommandResult Changed(long index, string kind, string name)
    {
        _index = index;
        _kindIndexes.Set(CatalogKey.Of(kind), index);
        changes.TableChanged(WatchTable.ConfigEntries);
        changes.NameChanged(WatchKind.ConfigEntryKind, CatalogKey.Lower(kind));
        changes.NameChanged(WatchKind.ConfigEntry, CatalogKey.Lower($"{kind}/{name}"));
        if (EntryTable.WakesCallers(CatalogKey.Lower(kind)))
            changes.NameChanged(WatchKind.Upstream, CatalogKey.Lower(name));
        return new CommandResult(index, CommandOutcome.Applied);
    }
}
