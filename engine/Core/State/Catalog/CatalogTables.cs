using Praetor.Core.Caching;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog.Rosters;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// Nodes, service instances and checks of one root. Names ignore case. Immutable. The indexes hold the version ids of rows, so two
/// reads of one row may give two objects.
/// </summary>
public sealed class CatalogTables
{
    /// <summary>An empty catalog.</summary>
    public static readonly CatalogTables Empty = new();

    // Set in the tables that a caller with limited rights sees. Views are built and kept once for all callers, from the tables without a viewer.
    private Visibility? _viewer;
    private CatalogTables? _complete;

    internal OrderedIndex<NodeEntry> NodesByName { get; init; } = OrderedIndex<NodeEntry>.Empty;

    /// <summary>Maps a lower-case UUID to a node name.</summary>
    internal OrderedIndex<string> NodesById { get; init; } = OrderedIndex<string>.Empty;

    /// <summary>Key: (address, node).</summary>
    internal OrderedIndex<long> NodesByAddressIndex { get; init; } = OrderedIndex<long>.Empty;

    internal ServiceTable ServiceTable { get; init; } = ServiceTable.Empty;

    internal CheckTable CheckTable { get; init; } = CheckTable.Empty;

    /// <summary>The rows of all indexes.</summary>
    internal CatalogRows Rows { get; init; } = ObjectRows.Empty;

    /// <summary>Counts what readers keep of this catalog.</summary>
    public ReadBudget Budget => Rows.Budget;

    /// <summary>The limits of a caller; null without any.</summary>
    internal Visibility? Viewer => _viewer;

    /// <summary>Instances by service name.</summary>
    internal InstanceGroups ByName { get; init; } = InstanceGroups.Empty;

    /// <summary>Proxies and native instances, by the service they are mesh endpoints of.</summary>
    internal InstanceGroups Endpoints { get; init; } = InstanceGroups.Empty;

    /// <summary>Virtual addresses of services in the mesh.</summary>
    public VirtualIps VirtualIps { get; internal init; } = VirtualIps.Empty;

    internal CatalogIndexes Indexes { get; set; }

    /// <summary>Index of the nodes table; 0 before the first write, which HTTP shows as 1.</summary>
    public long NodesIndex => Indexes.Nodes;

    /// <summary>Index of the services table.</summary>
    public long ServicesIndex => Indexes.Services;

    /// <summary>Index of the checks table.</summary>
    public long ChecksIndex => Indexes.Checks;

    /// <summary>Answers derived from all nodes. Replaced when a node changes.</summary>
    public DerivedAnswers NodesDerived { get => _viewer is null ? field : new DerivedAnswers(); internal init; } = new();

    /// <summary>Answers derived from all services and their nodes. Replaced when one of them changes.</summary>
    public DerivedAnswers ServicesDerived { get => _viewer is null ? field : new DerivedAnswers(); internal init; } = new();

    /// <summary>Answers derived from all checks and their nodes. Replaced when one of them changes.</summary>
    public DerivedAnswers ChecksDerived { get => _viewer is null ? field : new DerivedAnswers(); internal init; } = new();

    /// <summary>Answers derived from all three tables. Null for a caller with limited rights, whose answers must not be shared.</summary>
    public DerivedAnswers? Derived { get => _viewer is null ? field : null; } = new();

    /// <summary>The tables without the limits of a caller.</summary>
    internal CatalogTables Complete => _complete ?? this;

    /// <summary>The same tables, whose methods give only what a caller may read.</summary>
    internal CatalogTables VisibleTo(Visibility viewer)
    {
        if (viewer.SeesCatalog)
            return this;
        var visible = (CatalogTables)MemberwiseClone();
        visible._viewer = viewer;
        visible._complete = this;
        return visible;
    }

    /// <summary>The same rows with other indexes of the tables.</summary>
    internal CatalogTables With(CatalogIndexes indexes)
    {
        var tables = (CatalogTables)MemberwiseClone();
        tables.Indexes = indexes;
        return tables;
    }

    /// <summary>Finds a node by name, or returns null.</summary>
    public NodeRecord? FindNode(string name) => NodesByName.TryGet(CatalogKey.Of(name), out NodeEntry entry)
        && (NodeRecord)Rows.Read(entry.Version, keep: true) is var node && _viewer?.Sees(node) != false ? node : null;

    /// <summary>Finds a node by its whole id, or returns null.</summary>
    public NodeRecord? FindNodeById(string id) => id.Length > 0 && NodesById.TryGet(CatalogKey.Of(id), out string? name) ? FindNode(name) : null;

    /// <summary>
    /// Finds a node by name, otherwise by a unique prefix of its UUID (at least 2 characters; an odd length is shortened by one). Null if
    /// there is none or several (http-agent 5.4).
    /// </summary>
    public NodeRecord? FindNodeByNameOrId(string nameOrIdPrefix)
    {
        if (FindNode(nameOrIdPrefix) is { } named)
            return named;
        string prefix = CatalogKey.Lower(nameOrIdPrefix);
        int digits = prefix.Count(static c => c != '-');
        if (digits < 2 || !prefix.All(static c => char.IsAsciiHexDigit(c) || c == '-'))
            return null;
        if (digits % 2 == 1)
            prefix = prefix[..^1];
        string? found = null;
        foreach (KeyValuePair<ReadOnlyMemory<byte>, string> pair in NodesById.Scan(CatalogKey.Of(prefix)))
        {
            if (found is not null)
                return null;
            found = pair.Value;
        }

        return found is null ? null : FindNode(found);
    }

    /// <summary>All nodes by lower-case name.</summary>
    public IEnumerable<NodeRecord> Nodes() => new CatalogScan(this, RowKind.Node).Records<NodeRecord>();

    /// <summary>Services of a node, sorted by lower-case id.</summary>
    public IEnumerable<ServiceRecord> ServicesOfNode(string node) =>
        new CatalogScan(this, RowKind.Service) { Node = node }.Records<ServiceRecord>();

    /// <summary>Checks of a node and of its services, sorted by lower-case check id.</summary>
    public IEnumerable<CheckRecord> ChecksOfNode(string node) =>
        new CatalogScan(this, RowKind.Check) { Node = node }.Records<CheckRecord>();

    /// <summary>
    /// Checks of one instance, or for an empty id the node's own checks, sorted by lower-case check id. Costs only its result.
    /// </summary>
    public IEnumerable<CheckRecord> ChecksOfInstance(string node, string serviceId)
    {
        var checks = new List<CheckRecord>();
        AddChecksOfInstance(node, serviceId, checks);
        return Visible(checks);
    }

    /// <summary>Adds the checks of an instance to a list.</summary>
    internal void AddChecksOfInstance(string node, string serviceId, List<CheckRecord> checks, bool keep = true)
    {
        foreach ((_, long version) in CheckTable.ByInstance.Scan(CatalogKey.BelowInstance(node, serviceId)))
        {
            if ((CheckRecord)Rows.Read(version, keep) is var check && CheckTable.IsOfInstance(check, serviceId))
                checks.Add(check);
        }
    }

    /// <summary>Returns the checks of an instance's node, then its own.</summary>
    internal List<long> CheckVersionsOf(ServiceRecord service)
    {
        List<long> versions = [];
        foreach ((_, long version) in CheckTable.ByInstance.Scan(CatalogKey.BelowInstance(service.Node, "")))
            versions.Add(version);
        if (service.Id.Length == 0)
            return versions;
        foreach ((_, long version) in CheckTable.ByInstance.Scan(CatalogKey.BelowInstance(service.Node, service.Id)))
        {
            if (CheckTable.IsOfInstance((CheckRecord)Rows.Read(version, keep: false), service.Id))
                versions.Add(version);
        }

        return versions;
    }

    /// <summary>Finds a service instance, or returns null.</summary>
    public ServiceRecord? FindService(string node, string serviceId) =>
        Find<ServiceRecord>(ServiceTable.ByNode, CatalogKey.Of(node, serviceId)) is { } row && _viewer?.Sees(row) != false ? row : null;

    /// <summary>Finds a check, or returns null.</summary>
    public CheckRecord? FindCheck(string node, string checkId) =>
        Find<CheckRecord>(CheckTable.ByNode, CatalogKey.Of(node, checkId)) is { } found && _viewer?.Sees(found) != false ? found : null;

    /// <summary>
    /// All service instances by (lower-case node, lower-case id). It decodes the table: <see cref="CatalogSummaries"/> may do.
    /// </summary>
    public IEnumerable<ServiceRecord> Services() => new CatalogScan(this, RowKind.Service).Records<ServiceRecord>();

    /// <summary>All checks by (lower-case node, lower-case check id). It decodes the table.</summary>
    public IEnumerable<CheckRecord> Checks() => new CatalogScan(this, RowKind.Check).Records<CheckRecord>();

    /// <summary>The checks whose status is not <c>passing</c>, in the same order. Costs only its result.</summary>
    public IEnumerable<CheckRecord> FailingChecks() =>
        IndexedRow.In(this, RowKind.Check, CheckTable.Failing, node: null, service: null, RowKeeping.Record)
            .Where(static row => row.IsVisible()).Select(static row => row.Decode<CheckRecord>());

    /// <summary>The checks with a status, whose case does not count, in the same order.</summary>
    public IEnumerable<CheckRecord> ChecksInState(string status) =>
        new CatalogScan(this, RowKind.Check) { State = status }.Records<CheckRecord>();

    /// <summary>Checks of one service name by (lower-case node, lower-case check id).</summary>
    public IEnumerable<CheckRecord> ChecksOfService(string service) =>
        new CatalogScan(this, RowKind.Check) { Service = service }.Records<CheckRecord>();

    /// <summary>The instances whose own Address equals the text, by (lower-case node, lower-case id) (reverse DNS).</summary>
    public IEnumerable<ServiceRecord> ServicesByAddress(string address) =>
        Visible(Read<ServiceRecord>(ServiceTable.ByAddress, CatalogKey.Below(address)).Where(service => service.Address == address));

    /// <summary>
    /// True if each check of this service belongs to one of its instances, and has the same service name and node name. Only then may a
    /// token that can read all instances also read all checks. Renaming an instance or a node does not rename its checks.
    /// </summary>
    public bool InstancesOwnAllChecks(string service)
    {
        ServiceView view = Complete.Service(service);
        // All names without instances share one roster.
        return view.Count == 0 ? Compare() : view.Roster.OwnsAllChecks ??= Compare();

        bool Compare()
        {
            int owned = 0;
            foreach ((_, RosterEntry entry) in view.Roster.Entries.Scan([]))
                owned += new InstanceRow(view, entry, RowKeeping.Nothing).CountOwnChecks();
            return owned == new CatalogScan(Complete, RowKind.Check) { Service = service, OnlyOfInstances = true }.Rows().Count();
        }
    }

    /// <summary>Number of nodes.</summary>
    public int NodeCount => NodesByName.Count;

    /// <summary>Number of service instances.</summary>
    public int ServiceCount => ServiceTable.ByNode.Count;

    /// <summary>Number of checks.</summary>
    public int CheckCount => CheckTable.ByNode.Count;

    /// <summary>Number of service names that have, or once had, an instance.</summary>
    public int ServiceNameCount => ByName.Groups.Count;

    /// <summary>Names of all services with at least one instance, as registered, in lower-case order.</summary>
    public IEnumerable<string> ServiceNames()
    {
        IEnumerable<string> names = Values(ByName.Groups.Scan([]), static group => group.Name);
        return _viewer is null ? names : names.Where(this.HasVisibleInstance);
    }

    /// <summary>Returns some services as <see cref="ServiceNames"/> spells and sorts them, each once.</summary>
    internal IEnumerable<string> NamesInOrder(IEnumerable<string> services)
    {
        OrderedIndexBatch<string> sorted = OrderedIndex<string>.Empty.Begin();
        foreach (string name in services.Select(NameOfService).OfType<string>())
            sorted.Set(CatalogKey.Of(name), name);
        return sorted.Scan([]).Values();
    }

    /// <summary>Returns the name of a service as it was first registered, or null if there is no instance.</summary>
    public string? NameOfService(string name) => ByName.Groups.TryGet(CatalogKey.Of(name), out ServiceGroup? group) ? group.Name : null;

    /// <summary>
    /// Returns the instances of a service. Without instances, the view is empty. Its index is then that of the last time any service lost
    /// its last instance, otherwise the highest index of the catalog tables (http-core 2.3).
    /// </summary>
    public ServiceView Service(string name) => Service(CatalogKey.Of(name, stackalloc byte[64]));

    /// <summary>The same by the lower-case UTF-8 name.</summary>
    public ServiceView Service(ReadOnlySpan<byte> lowerName) => ByName.Groups.TryGet(lowerName, out ServiceGroup? group)
        ? new ServiceView(this, group, isInMesh: false)
        : new ServiceView(IndexOfMissingService, IndexOfMissingService, []);

    internal long IndexOfMissingService =>
        Indexes.ServiceVanished > 0 ? Indexes.ServiceVanished : Math.Max(Indexes.Nodes, Math.Max(Indexes.Services, Indexes.Checks));

    /// <summary>
    /// Returns the mesh endpoints of a service: its proxies and native instances. Without any, the view is empty. Its index is then that of
    /// the last time any service lost its last endpoint.
    /// </summary>
    public ServiceView EndpointsOf(string service) => EndpointsOf(CatalogKey.Of(service));

    /// <summary>The same by the lower-case UTF-8 name.</summary>
    public ServiceView EndpointsOf(ReadOnlySpan<byte> lowerName) => Endpoints.Groups.TryGet(lowerName, out ServiceGroup? group)
        ? new ServiceView(this, group, isInMesh: true)
        : new ServiceView(Indexes.EndpointsVanished, Indexes.EndpointsVanished, []);

    /// <summary>Index of a node with its services and checks. For an unknown node: index of the last node removal, or 0.</summary>
    public long NodeIndex(string node) =>
        NodesByName.TryGet(CatalogKey.Of(node), out NodeEntry entry) ? entry.Index : Indexes.NodeRemoved;

    /// <summary>As above, but ignores changes of checks.</summary>
    public long NodeIndexWithoutChecks(string node) =>
        NodesByName.TryGet(CatalogKey.Of(node), out NodeEntry entry) ? entry.IndexWithoutChecks : Indexes.NodeRemoved;

    /// <summary>Nodes whose Address equals the text, sorted by name (reverse DNS).</summary>
    public IEnumerable<NodeRecord> NodesByAddress(string address) =>
        Visible(Read<NodeRecord>(NodesByAddressIndex, CatalogKey.Below(address)));

    /// <summary>Names of all services of which an instance, its node or a check differs from older tables.</summary>
    public IEnumerable<string> ServicesChangedSince(CatalogTables before) =>
        OrderedIndexDifference.Between(before.ByName.Groups, ByName.Groups).Select(static group => (group.After ?? group.Before)!.Name);

    /// <summary>Names of all nodes that differ from older tables, or on which a service or check does.</summary>
    public IEnumerable<string> NodesChangedSince(CatalogTables before) =>
        CatalogDifference.TouchedNodes(before, this);

    /// <summary>True if the request would change nothing. The caller then answers without a log entry.</summary>
    public bool IsUnchangedBy(RegisterRequest request)
    {
        var trial = new CatalogBatch(this, new ChangeSet());
        return trial.Register(long.MaxValue, request).IsApplied && !trial.HasChanged;
    }

    /// <summary>True if there is nothing to remove.</summary>
    public bool IsUnchangedBy(DeregisterRequest request) =>
        request.ServiceId.Length > 0 ? FindService(request.Node, request.ServiceId) is null
        : request.CheckId.Length > 0 ? FindCheck(request.Node, request.CheckId) is null
        : FindNode(request.Node) is null;

    /// <summary>Returns the row with a key, without regard to the caller's rights; null if there is none.</summary>
    internal T? Find<T>(OrderedIndex<long> index, ReadOnlySpan<byte> key, bool keep = true) where T : class =>
        index.TryGet(key, out long version) ? (T)Rows.Read(version, keep) : null;

    /// <summary>Returns the rows with a prefix in one of this catalog's indexes, without regard to the caller's rights.</summary>
    internal IEnumerable<T> Read<T>(OrderedIndex<long> index, byte[] prefix, bool keep = true) where T : class
    {
        foreach ((_, long version) in index.Scan(prefix))
            yield return (T)Rows.Read(version, keep);
    }

    private IEnumerable<NodeRecord> Visible(IEnumerable<NodeRecord> nodes) => _viewer is null ? nodes : nodes.Where(_viewer.Sees);

    private IEnumerable<ServiceRecord> Visible(IEnumerable<ServiceRecord> services) => _viewer is null ? services : services.Where(_viewer.Sees);

    private IEnumerable<CheckRecord> Visible(IEnumerable<CheckRecord> checks) => _viewer is null ? checks : checks.Where(_viewer.Sees);

    private static IEnumerable<TResult> Values<T, TResult>(OrderedIndexScan<T> scan, Func<T, TResult> select)
    {
        foreach (KeyValuePair<ReadOnlyMemory<byte>, T> pair in scan)
            yield return select(pair.Value);
    }
}

/// <summary>A node with the indexes of its last changes.</summary>
/// <param name="Version">Version id of the node's row; 0 for no node.</param>
/// <param name="Index">Index of the last change to the node, its services or its checks.</param>
/// <param name="IndexWithoutChecks">As above, but ignores changes of checks.</param>
internal readonly record struct NodeEntry(long Version, long Index, long IndexWithoutChecks);

/// <summary>Table indexes of the catalog.</summary>
/// <param name="Nodes">Nodes table.</param>
/// <param name="Services">Services table.</param>
/// <param name="Checks">Checks table.</param>
/// <param name="ServiceVanished">Index of the last time a service lost its last instance.</param>
/// <param name="NodeRemoved">Index of the last removal of a node.</param>
/// <param name="EndpointsVanished">Index of the last time a service lost its last mesh endpoint. Not part of snapshots.</param>
internal readonly record struct CatalogIndexes(long Nodes, long Services, long Checks, long ServiceVanished, long NodeRemoved, long EndpointsVanished = 0);
