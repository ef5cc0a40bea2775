using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.History;
using Praetor.Core.State.Leases;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// The catalog changes of one apply batch: register and deregister (http-agent 5.2, 5.3). A command is validated completely first, so a
/// refused one changes nothing. Writing an identical record changes no index and wakes no watch.
/// </summary>
internal sealed partial class CatalogBatch
{
    private readonly StateBatch? _state;
    private readonly CatalogTables _base;
    private readonly ChangeSet _changes;
    private readonly OrderedIndexBatch<NodeEntry> _nodes;
    private readonly OrderedIndexBatch<string> _nodesById;
    private readonly OrderedIndexBatch<long> _nodesByAddress;
    private readonly RowBatch _rows;
    private readonly InstanceGroupsBatch _groups;
    private readonly InstanceGroupsBatch _endpoints;
    private readonly VirtualIpBatch _virtualIps;
    private ServiceTableBatch _services;
    private CheckTableBatch _checks;
    private CatalogIndexes _indexes;
    private (long Index, string Node, bool ChecksOnly) _lastTouched;
    private long? _restoredIndex;
    private bool _nodesChanged;
    private bool _servicesChanged;
    private bool _checksChanged;

    /// <summary>Begins a batch.</summary>
    /// <param name="tables">The current catalog.</param>
    /// <param name="changes">Receives what has changed.</param>
    /// <param name="state">Keeps leases, the history of checks and the rows; null for a trial whose result is thrown away.</param>
    public CatalogBatch(CatalogTables tables, ChangeSet changes, StateBatch? state = null)
    {
        _state = state;
        _base = tables;
        _changes = changes;
        _nodes = tables.NodesByName.Begin();
        _nodesById = tables.NodesById.Begin();
        _nodesByAddress = tables.NodesByAddressIndex.Begin();
        _rows = tables.Rows.Begin(state?.Rows);
        _services = new ServiceTableBatch(tables.ServiceTable, _rows);
        _checks = new CheckTableBatch(tables.CheckTable, _rows);
        _groups = new InstanceGroupsBatch(tables.ByName, _rows, changes, WatchKind.Service, WatchKind.ServiceWithoutChecks);
        _endpoints = new InstanceGroupsBatch(tables.Endpoints, _rows, changes, WatchKind.Endpoints, WatchKind.EndpointsWithoutChecks);
        _virtualIps = new VirtualIpBatch(tables.VirtualIps, changes);
        _indexes = tables.Indexes;
    }

    /// <summary>True if any record was written.</summary>
    public bool HasChanged => _nodesChanged || _servicesChanged || _checksChanged || _virtualIps.HasChanged;

    public CatalogTables Commit()
    {
        if (!HasChanged)
            return _base;
        if (_restoredIndex is { } lastChange)
            RestoreEndpoints(lastChange);
        return new CatalogTables
        {
            NodesByName = _nodes.Commit(),
            NodesById = _nodesById.Commit(),
            NodesByAddressIndex = _nodesByAddress.Commit(),
            ServiceTable = _servicesChanged ? _services.Commit() : _base.ServiceTable,
            CheckTable = _checksChanged || _servicesChanged ? _checks.Commit() : _base.CheckTable,
            Rows = _rows.Commit(),
            ByName = _groups.Commit(),
            Endpoints = _endpoints.Commit(),
            VirtualIps = _virtualIps.Commit(),
            Indexes = _indexes,
            NodesDerived = _nodesChanged ? new() : _base.NodesDerived,
            ServicesDerived = _servicesChanged || _nodesChanged ? new() : _base.ServicesDerived,
            ChecksDerived = _checksChanged || _nodesChanged ? new() : _base.ChecksDerived,
        };
    }

    /// <summary>Frees the rows of a batch that will not be committed.</summary>
    public void Undo() => _rows.Undo();

    /// <summary>Executes catalog/register. A lease is for the service, or without one for the node.</summary>
    public CommandResult Register(long index, RegisterRequest request, int leaseMs = 0) =>
        Register(index, request, request.Checks, leaseMs);

    /// <summary>The same with other checks than those of the request. They are read twice, and never held together.</summary>
    public CommandResult Register(long index, RegisterRequest request, IEnumerable<CheckRecord> checks, int leaseMs)
    {
        if (PlanNode(request, out NodePlan plan) is { } nodeRefusal)
            return new CommandResult(index, CommandOutcome.Refused, nodeRefusal);
        if (UnknownService(request, checks) is { } serviceRefusal)
            return new CommandResult(index, CommandOutcome.Refused, serviceRefusal);
        if (leaseMs > 0 && (request.IsOfAgent || FindCheck(request.Node.Name, AgentCheck) is { ServiceId: "" }))
            return new CommandResult(index, CommandOutcome.Refused, $"Node '{request.Node.Name}' belongs to an agent, and cannot have leases");

        NodeRecord node = WriteNode(index, request.Node, plan, LeaseNode(index, request, plan.Existing, leaseMs));
        if (request.Service is { } service)
            WriteService(index, node, service, leaseMs);
        foreach (CheckRecord check in checks)
            WriteCheck(index, node, check);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Virtual addresses, for their commands and for snapshots.</summary>
    public VirtualIpBatch VirtualIps => _virtualIps;

    /// <summary>Executes catalog/deregister. Removing an unknown item succeeds.</summary>
    public CommandResult Deregister(long index, DeregisterRequest request)
    {
        if (request.ServiceId.Length > 0)
        {
            if (FindService(request.Node, request.ServiceId) is { } service)
                RemoveService(index, service);
            if (FindNode(request.Node) is { LeaseMs: Lease.WithServices } node && !HasServicesOn(node.Name))
                RemoveNode(index, node);
        }
        else if (request.CheckId.Length > 0)
        {
            if (FindCheck(request.Node, request.CheckId) is { } check)
                RemoveCheck(index, check);
        }
        else if (FindNode(request.Node) is { } whole)
        {
            RemoveNode(index, whole);
        }

        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Sets the services that a terminating gateway leads to. They have virtual addresses, which the instances of the gateway show (mesh 6).</summary>
    public void Link(long index, string gateway, IReadOnlyList<string> services)
    {
        _virtualIps.Link(index, gateway, services);
        foreach (ServiceRecord instance in _groups.MembersOf(gateway))
        {
            if (instance.Kind == ServiceKinds.TerminatingGateway && FindNode(instance.Node) is { } node)
                WriteService(index, node, VirtualIpBatch.WithoutLinks(instance), leaseMs: null);
        }
    }

    private string? UnknownService(RegisterRequest request, IEnumerable<CheckRecord> checks)
    {
        foreach (CheckRecord check in checks)
        {
            if (check.ServiceId.Length == 0
                || (request.Service is { } given && string.Equals(given.Id, check.ServiceId, StringComparison.OrdinalIgnoreCase))
                || _services.ByNode.TryGet(CatalogKey.Of(request.Node.Name, check.ServiceId), out _))
                continue;
            return $"Unknown service ID '{check.ServiceId}' for check ID '{check.CheckId}'";
        }

        return null;
    }

    /// <summary>Returns the request that removes the node or service with a catalog key; null if it is missing.</summary>
    public DeregisterRequest? RemovalOf(LeaseKind kind, ReadOnlySpan<byte> key) => kind == LeaseKind.Node
        ? FindNode(key) is { } node ? new(node.Name, "", "") : null
        : _services.Find(key) is { } service ? new(service.Node, service.Id, "") : null;

    private void ReplaceLease(LeaseKind kind, ReadOnlySpan<byte> key, int beforeMs, Lease after)
    {
        if (beforeMs > 0 || after.TtlMs > 0)
            _state?.Leases.ReplaceInCatalog(kind, key, beforeMs, after);
    }

    /// <summary>Writes an instance. Its lease begins anew with <paramref name="leaseMs"/>, ends with 0, and runs on with null.</summary>
    private void WriteService(long index, NodeRecord node, ServiceRecord given, int? leaseMs)
    {
        byte[] key = CatalogKey.Of(node.Name, given.Id);
        ServiceRecord? old = _services.Find(key);
        int beforeMs = old?.LeaseMs ?? 0;
        if (leaseMs is { } ttlMs)
            ReplaceLease(LeaseKind.Service, key, beforeMs, new Lease(ttlMs, index));
        ServiceRecord service = _virtualIps.Take(index, given, replaced: old) with { Node = node.Name, LeaseMs = leaseMs ?? beforeMs, CreateIndex = index, ModifyIndex = index };
        if (old is not null)
        {
            if (beforeMs == service.LeaseMs && CatalogCodec.SameContent(old, service))
                return;
            service = service with { CreateIndex = old.CreateIndex };
            LeaveGroups(index, old, replacement: service);
        }

        long version = _services.Put(key, service);
        WakePlans(old);
        WakePlans(service);
        _groups.Put(index, service.Name, service, version);
        if (service.MeshDestination is { } destination)
            _endpoints.Put(index, destination, service, version);
        ServicesWritten(index, node.Name);
    }

    private void WriteCheck(long index, NodeRecord node, CheckRecord given)
    {
        CheckRecord check = given with { Node = node.Name, CreateIndex = index, ModifyIndex = index };
        ServiceRecord? service = OwnerOf(check);
        if (service is not null)
            check = check with { ServiceName = service.Name, ServiceTags = service.Tags };
        byte[] key = CatalogKey.Of(node.Name, check.CheckId);
        CheckRecord? old = _checks.Find(key);
        if (old is not null)
        {
            if (CatalogCodec.SameContent(old, check))
                return;
            check = check with { CreateIndex = old.CreateIndex };
            if (old.ServiceId != check.ServiceId || old.ServiceName != check.ServiceName)
                TouchServicesOf(index, old);
        }

        // A new check that passes is no news.
        if (check.Status != (old?.Status ?? CheckStatus.Passing) && _state?.History.IsOn == true)
            _state.History.Add(HistoryKey.OfCheck(node.Name, check.CheckId), PastStatus.Of(check, index, _state.Writer ?? default));
        _checks.Put(key, check, service);
        if (check.Status == CheckStatus.Critical)
            NoteLoss(check);
        ChecksWritten(index, check);
    }

    private ServiceRecord? OwnerOf(CheckRecord check) => check.ServiceId.Length > 0 ? FindService(check.Node, check.ServiceId) : null;

    private void RemoveNode(long index, NodeRecord node)
    {
        foreach (CheckRecord check in ChecksOn(node.Name))
            RemoveCheck(index, check);
        foreach (ServiceRecord service in ServicesOn(node.Name))
            RemoveService(index, service);
        _losses.Add(new CatalogLoss(node.Name, null));
        DropNode(node.Name, isReplaced: false);
        ReplaceLease(LeaseKind.Node, CatalogKey.Of(node.Name), node.LeaseMs, default);
        _indexes = _indexes with { NodeRemoved = index };
        NodesWritten(index);
        NodeChanged(node.Name);
    }

    private void RemoveService(long index, ServiceRecord service)
    {
        foreach (CheckRecord check in RowsOf<CheckRecord>(_checks.ByInstance, CatalogKey.BelowInstance(service.Node, service.Id)))
        {
            if (CheckTable.IsOfInstance(check, service.Id))
                RemoveCheck(index, check);
        }

        RemoveUnchecked(index, service);
    }

    /// <summary>Removes an instance that has no checks.</summary>
    public void RemoveUnchecked(long index, ServiceRecord service)
    {
        byte[] key = CatalogKey.Of(service.Node, service.Id);
        _services.Remove(key);
        WakePlans(service);
        ReplaceLease(LeaseKind.Service, key, service.LeaseMs, default);
        _virtualIps.Leave(index, service);
        LeaveGroups(index, service, replacement: null);
        ServicesWritten(index, service.Node);
    }

    private void RemoveCheck(long index, CheckRecord check)
    {
        NoteLoss(check);
        _checks.Remove(CatalogKey.Of(check.Node, check.CheckId));
        if (_state?.History.IsOn == true)
            _state.History.Forget(HistoryKey.OfCheck(check.Node, check.CheckId), isPrefix: false);
        ChecksWritten(index, check);
    }

    private void ChecksWritten(long index, CheckRecord check)
    {
        _indexes = _indexes with { Checks = index };
        _checksChanged = true;
        _changes.TableChanged(WatchTable.Checks);
        TouchServicesOf(index, check);
        TouchNode(index, check.Node, checksOnly: true);
    }

    /// <summary>
    /// Updates the indexes of affected services: a service check affects its service, and a node check all services on the node.
    /// </summary>
    private void TouchServicesOf(long index, CheckRecord check)
    {
        if (check.ServiceId.Length == 0)
        {
            TouchServicesOn(index, check.Node, checksOnly: true);
            return;
        }

        TouchNameOf(index, check);
        if (FindService(check.Node, check.ServiceId) is not { } service)
            return;
        // A check keeps its ServiceName when its instance is registered again under another name.
        if (service.Name != check.ServiceName)
            _groups.Touch(index, service.Name, service.Node, service.Id, checksOnly: true);
        if (service.MeshDestination is { } destination)
            _endpoints.Touch(index, destination, service.Node, service.Id, checksOnly: true);
    }

    /// <summary>Updates the name that a service check carries. Without instances, the name has the index of vanished services.</summary>
    private void TouchNameOf(long index, CheckRecord check)
    {
        if (check.ServiceName.Length == 0 || _groups.Touch(index, check.ServiceName, check.Node, check.ServiceId, checksOnly: true))
            return;
        _indexes = _indexes with { ServiceVanished = index };
        _changes.NameChanged(WatchKind.Service, CatalogKey.Lower(check.ServiceName));
    }

    /// <summary>
    /// Updates all services on a node. Runs once per node and entry, because one command may change thousands of its checks.
    /// </summary>
    private void TouchServicesOn(long index, string node, bool checksOnly)
    {
        if (_lastTouched == (index, node, checksOnly))
            return;
        _lastTouched = (index, node, checksOnly);
        foreach (ServiceRecord service in ServicesOn(node))
        {
            _groups.Touch(index, service.Name, service.Node, service.Id, checksOnly);
            if (service.MeshDestination is { } destination)
                _endpoints.Touch(index, destination, service.Node, service.Id, checksOnly);
        }
    }

    /// <summary>Removes an instance from its groups, unless the replacement belongs to the same ones.</summary>
    private void LeaveGroups(long index, ServiceRecord service, ServiceRecord? replacement)
    {
        if (service.Name != replacement?.Name || service.Id != replacement.Id)
            _checks.Abandon(service);
        if (!IsSameName(service.Name, replacement?.Name) && !_groups.Remove(index, service.Name, service))
            _indexes = _indexes with { ServiceVanished = index };
        if (service.MeshDestination is { } destination && !IsSameName(destination, replacement?.MeshDestination) && !_endpoints.Remove(index, destination, service))
            _indexes = _indexes with { EndpointsVanished = index };
    }

    public static bool IsSameName(string name, string? other) => other is not null && CatalogKey.Lower(name) == CatalogKey.Lower(other);

    private void WakePlans(ServiceRecord? service)
    {
        if (service is not { Kind.Length: > 0 })
            return;
        _changes.NameChanged(WatchKind.Proxy, CatalogKey.Lower($"{service.Node}/{service.Id}"));
        if (service.Kind == ServiceKinds.MeshGateway)
            _changes.NameChanged(WatchKind.Proxy, service.Kind);
    }

    private void ServicesWritten(long index, string node)
    {
        _indexes = _indexes with { Services = index };
        _servicesChanged = true;
        _changes.TableChanged(WatchTable.Services);
        TouchNode(index, node, checksOnly: false);
    }

    private void TouchNode(long index, string node, bool checksOnly)
    {
        byte[] key = CatalogKey.Of(node);
        if (_nodes.TryGet(key, out NodeEntry entry))
            _nodes.Set(key, new NodeEntry(entry.Version, index, checksOnly ? entry.IndexWithoutChecks : index));
        NodeChanged(node, checksOnly);
    }

    private void NodeChanged(string node, bool checksOnly = false)
    {
        string lowerName = CatalogKey.Lower(node);
        _changes.NameChanged(WatchKind.Node, lowerName);
        if (!checksOnly)
            _changes.NameChanged(WatchKind.NodeWithoutChecks, lowerName);
    }

    private void NodesWritten(long index)
    {
        _indexes = _indexes with { Nodes = index };
        _nodesChanged = true;
        _changes.TableChanged(WatchTable.Nodes);
    }

    private RowCursor<ServiceRecord> ServicesOn(string node) => RowsOf<ServiceRecord>(_services.ByNode, CatalogKey.Below(node));

    private RowCursor<CheckRecord> ChecksOn(string node) => RowsOf<CheckRecord>(_checks.ByNode, CatalogKey.Below(node));

    private RowCursor<T> RowsOf<T>(OrderedIndexBatch<long> index, byte[] prefix) where T : class =>
        new(_rows, index.Scan(prefix).CopyValues());
}
