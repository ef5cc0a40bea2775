using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Graph;
using Praetor.Core.Mesh.Intentions;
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
    public OrderedIndex<EntryRecord> ByKey { get; internal init; } = OrderedIndex<EntryRecord>.Empty;

    /// <summary>Log index of the last change to any entry of a kind.</summary>
    internal OrderedIndex<long> KindIndexes { get; init; } = OrderedIndex<long>.Empty;

    /// <summary>Log index of the last change to any entry.</summary>
    public long Index { get; init; }

    internal IntentionSources Sources { get; init; } = IntentionSources.Empty;

    internal ChainCache Chains { get; init; } = new();

    internal GatewayLinks TerminatingGateways { get; init; } = GatewayLinks.Empty;

    internal GatewayLinks IngressGateways { get; init; } = GatewayLinks.Empty;

    /// <summary>Which services lead to which others.</summary>
    public ServiceLinks Links { get; internal init; } = ServiceLinks.Empty;

    /// <summary>Log index of the last change to any entry of a kind; 0 if there was none.</summary>
    public long IndexOf(string kind) => KindIndexes.TryGet(CatalogKey.Of(kind), out long index) ? index : 0;

    /// <summary>True for the kinds whose entries also wake the <see cref="WatchKind.Upstream"/> topic of their name.</summary>
    internal static bool WakesCallers(string kind) =>
        kind is "service-defaults" or "service-router" or "service-splitter" or "service-resolver";

    /// <summary>Finds a stored entry, or null.</summary>
    public EntryRecord? Find(string kind, string name) => ByKey.TryGet(CatalogKey.Of(kind, name), out EntryRecord? found) ? found : null;

    /// <summary>Returns the stored entries of a kind, sorted by name.</summary>
    public IEnumerable<EntryRecord> All(string kind) => ByKey.Scan(CatalogKey.Below(kind)).Values();

    /// <summary>Returns all stored entries, sorted by kind and name.</summary>
    public IEnumerable<EntryRecord> All() => ByKey.Scan([]).Values();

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
    private readonly IntentionSourcesBatch _sources = new(table.Sources);
    private readonly OrderedIndexBatch<string> _links = table.Links.ByTarget.Begin();
    private readonly OrderedIndexBatch<GatewayLink[]> _terminating = table.TerminatingGateways.ByService.Begin();
    private readonly OrderedIndexBatch<GatewayLink[]> _ingress = table.IngressGateways.ByService.Begin();
    private long _index = table.Index;

    public EntryTable Commit() => new()
    {
        ByKey = _byKey.Commit(),
        KindIndexes = _kindIndexes.Commit(),
        Sources = _sources.Commit(),
        Links = new ServiceLinks(_links.Commit()),
        TerminatingGateways = new GatewayLinks(_terminating.Commit(), IndexOf(TerminatingGateway.Description)),
        IngressGateways = new GatewayLinks(_ingress.Commit(), IndexOf(IngressGateway.Description)),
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
        FollowContent(existing, record, changes);
        return Changed(index, record.Kind, record.Name);
    }

    /// <summary>Changes one source of an entry, under the same condition.</summary>
    public CommandResult Set(long index, SetIntention change)
    {
        if (change.CheckedAt != _index)
            return new CommandResult(index, CommandOutcome.NotApplied);
        byte[] key = CatalogKey.Of(ServiceIntentions.Description.Name, change.Destination);
        if (!_byKey.TryGet(key, out EntryRecord? existing) || existing.With(change, index) is not { } record)
            return new CommandResult(index, CommandOutcome.Refused) { Refusal = "the intention does not fit the stored entry" };
        _byKey.Set(key, record);
        _sources.Replace(record.Entry!.Name, Edited(existing), Edited(record), changes);
        return Changed(index, record.Kind, record.Name);

        IntentionSource[] Edited(EntryRecord of) =>
            IntentionMatches.SourceOf(of.Entry as ServiceIntentions, change.Source) is { } source ? [source] : [];
    }

    /// <summary>Deletes an entry, if no entry has changed since <paramref name="checkedAt"/>.</summary>
    public CommandResult Delete(long index, string kind, string name, long checkedAt, out bool isRemoved)
    {
        isRemoved = false;
        if (checkedAt != _index)
            return new CommandResult(index, CommandOutcome.NotApplied);
        byte[] key = CatalogKey.Of(kind, name);
        if (_byKey.TryGet(key, out EntryRecord? existing))
            FollowContent(existing, null, changes);
        isRemoved = _byKey.Remove(key);
        return isRemoved ? Changed(index, kind, name) : new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Reports the changes of the writes that would lead to another table. Do not commit the batch afterwards.</summary>
    public void ReportChangesTo(EntryTable after)
    {
        foreach ((_, EntryRecord? old, EntryRecord? record) in OrderedIndexDifference.Between(table.ByKey, after.ByKey))
        {
            FollowContent(old, record, changes);
            Changed(after.Index, (record ?? old)!.Kind, (record ?? old)!.Name);
        }
    }

    public void Restore(EntryRecord record)
    {
        _byKey.Set(CatalogKey.Of(record.Kind, record.Name), record);
        // A copy is read, so that entries which no client asks for stay small.
        FollowContent(null, record with { }, wakes: null);
    }

    public void RestoreIndex(string kind, long index)
    {
        _kindIndexes.Set(CatalogKey.Of(kind), index);
        _index = Math.Max(_index, index);
    }

    /// <summary>Updates what depends on the content of an entry. None of it is stored, or decides a result.</summary>
    private void FollowContent(EntryRecord? before, EntryRecord? after, ChangeSet? wakes)
    {
        EntryRecord record = (after ?? before)!;
        if (record.Kind == ServiceIntentions.Description.Name)
            _sources.Replace(record.Name, SourcesOf(before), SourcesOf(after), wakes);
        else if (record.Kind == TerminatingGateway.Description.Name)
            GatewayLinks.Replace(_terminating, record.Name, before?.Entry, after?.Entry, wakes);
        else if (record.Kind == IngressGateway.Description.Name)
            GatewayLinks.Replace(_ingress, record.Name, before?.Entry, after?.Entry, changes: null);
        else if (ServiceLinks.HasLinks(record.Kind))
            ServiceLinks.Replace(_links, before?.Entry, after?.Entry, wakes);
        else if (record.Kind == ExportedServices.Description.Name && wakes is not null)
            WakeExported(before?.Entry as ExportedServices ?? new(), after?.Entry as ExportedServices ?? new(), wakes);
    }

    private static IReadOnlyList<IntentionSource> SourcesOf(EntryRecord? record) => (record?.Entry as ServiceIntentions)?.Sources ?? [];

    private static void WakeExported(ExportedServices before, ExportedServices after, ChangeSet wakes)
    {
        foreach (string name in before.Consumers.Concat(after.Consumers).Select(static consumers => consumers.Key))
        {
            if (!before.PeersOf(name).SequenceEqual(after.PeersOf(name)))
                wakes.NameChanged(WatchKind.Links, name);
        }
    }

    private long IndexOf(EntryKind kind) => _kindIndexes.TryGet(CatalogKey.Of(kind.Name), out long index) ? index : 0;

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
