using Praetor.Core.Chunks;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Leases;

namespace Praetor.Core.State.Catalog;

/// <summary>Registration of nodes: names, ids, renames and takeovers (http-agent 5.2).</summary>
internal sealed partial class CatalogBatch
{
    /// <summary>Id of the check that the nodes of agents have.</summary>
    public const string AgentCheck = "serfHealth";

    /// <summary>True if the node exists, including writes of this batch.</summary>
    public bool HasNode(string name) => _nodes.TryGet(CatalogKey.Of(name), out _);

    /// <summary>Finds a node by name, including writes of this batch.</summary>
    public NodeRecord? FindNode(string name) => FindNode(CatalogKey.Of(name));

    /// <summary>Finds a node by id, including writes of this batch.</summary>
    public NodeRecord? FindNodeById(string id) => _nodesById.TryGet(CatalogKey.Of(id), out string? name) ? FindNode(name) : null;

    /// <summary>Finds a service instance, including writes of this batch.</summary>
    public ServiceRecord? FindService(string node, string serviceId) => _services.Find(CatalogKey.Of(node, serviceId));

    /// <summary>True if there is any service instance.</summary>
    public bool HasServices => _services.ByNode.Count > 0;

    /// <summary>True if a node has any service instance.</summary>
    public bool HasServicesOn(string node) => _services.ByNode.Scan(CatalogKey.Below(node)).Any();

    /// <summary>Returns the number of service instances on a node.</summary>
    public int CountServicesOn(string node) => _services.ByNode.Scan(CatalogKey.Below(node)).Count();

    /// <summary>Returns the instances of a service, including writes of this batch.</summary>
    public RowCursor<ServiceRecord> InstancesOf(string service) => _groups.MembersOf(service);

    /// <summary>Returns all nodes, including writes of this batch.</summary>
    public RowCursor<NodeRecord> AllNodes()
    {
        ChunkedList<long> versions = [];
        foreach ((_, NodeEntry entry) in _nodes.Scan([]))
            versions.Add(entry.Version);
        return new(_rows, versions);
    }

    /// <summary>Writes each instance that shows a virtual address again, as a function changes it.</summary>
    public void RewriteVirtual(long index, Func<ServiceRecord, ServiceRecord> change)
    {
        foreach (ServiceRecord service in RowsOf<ServiceRecord>(_services.ByNode, []))
        {
            if (VirtualIpBatch.HasAny(service))
                WriteService(index, FindNode(service.Node)!, change(service), leaseMs: null);
        }
    }

    /// <summary>The planned change of a node.</summary>
    /// <param name="Existing">The current record with this name, if any.</param>
    /// <param name="RenamedFrom">The record with the same id and another name. It is removed with its services and checks.</param>
    /// <param name="Keep">True to leave the existing record unchanged.</param>
    private readonly record struct NodePlan(NodeRecord? Existing, NodeRecord? RenamedFrom, bool Keep);

    private NodeRecord? FindNode(ReadOnlySpan<byte> key) =>
        _nodes.TryGet(key, out NodeEntry entry) ? (NodeRecord)_rows.Read(entry.Version) : null;

    private string? PlanNode(RegisterRequest request, out NodePlan plan)
    {
        NodeRecord node = request.Node;
        NodeRecord? existing = FindNode(node.Name);
        plan = new NodePlan(existing, null, Keep: request.SkipNodeUpdate && existing is not null);
        if (plan.Keep || node.Id.Length == 0)
            return null;

        NodeRecord? sameId = FindNodeById(node.Id);
        bool renamed = sameId is not null && CatalogKey.Lower(sameId.Name) != CatalogKey.Lower(node.Name);
        if (existing is not null && existing.Id.Length > 0
            && !string.Equals(existing.Id, node.Id, StringComparison.OrdinalIgnoreCase) && IsAlive(existing))
        {
            string renaming = renamed ? $"\"{node.Id}\" ({node.Address})" : $"\"{node.Id}\"";
            return $"failed inserting node: Error while renaming Node ID: {renaming}: Node name {node.Name} is reserved by node "
                + $"{existing.Id} with name {existing.Name} ({existing.Address})";
        }

        if (renamed)
            plan = plan with { RenamedFrom = sameId };
        return null;
    }

    /// <summary>A node owns its name only while its serfHealth check exists and is not critical.</summary>
    private bool IsAlive(NodeRecord node) => FindCheck(node.Name, AgentCheck) is { Status: not CheckStatus.Critical };

    /// <summary>Sets, renews, ends or keeps the lease of a registration's node (leases 1.2). Returns its <see cref="NodeRecord.LeaseMs"/>.</summary>
    private int LeaseNode(long index, RegisterRequest request, NodeRecord? existing, int leaseMs)
    {
        int beforeMs = existing?.LeaseMs ?? 0;
        if (beforeMs == 0 && leaseMs == 0)
            return 0;
        if (!request.DecidesNodeLease)
            return existing is null ? Lease.WithServices : beforeMs;
        ReplaceLease(LeaseKind.Node, CatalogKey.Of(request.Node.Name), beforeMs, new Lease(leaseMs, index));
        return leaseMs;
    }

    private NodeRecord WriteNode(long index, NodeRecord given, NodePlan plan, int leaseMs)
    {
        if (plan.Keep && plan.Existing!.LeaseMs == leaseMs)
            return plan.Existing;
        NodeRecord node = (plan.Keep ? plan.Existing! : given) with { LeaseMs = leaseMs, CreateIndex = index, ModifyIndex = index };
        if (plan.RenamedFrom is { } old)
        {
            RemoveNode(index, old);
            node = node with { CreateIndex = old.CreateIndex };
        }

        if (plan.Existing is { } existing)
        {
            if (existing.LeaseMs == leaseMs && CatalogCodec.SameContent(existing, node))
                return existing;
            node = node with { CreateIndex = existing.CreateIndex };
            // Proxies listen on the family of their node.
            if (Hosts.IsIPv6(existing.Address) != Hosts.IsIPv6(node.Address))
            {
                foreach (ServiceRecord service in ServicesOn(node.Name))
                    WakePlans(service);
            }
        }

        PutNode(node, index);
        NodesWritten(index);
        NodeChanged(node.Name);
        TouchServicesOn(index, node.Name, checksOnly: false);
        // Checks are selected by the metadata of their node, also under a name that their instance no longer has.
        foreach (CheckRecord check in ChecksOn(node.Name))
        {
            if (check.ServiceId.Length > 0 && FindService(check.Node, check.ServiceId)?.Name != check.ServiceName)
                TouchNameOf(index, check);
        }

        return node;
    }

    /// <summary>Drops the row of a node, if there is one. What is on the node stays.</summary>
    private void DropNode(string name, bool isReplaced)
    {
        byte[] key = CatalogKey.Of(name);
        if (!_nodes.TryGet(key, out NodeEntry entry))
            return;
        var node = (NodeRecord)_rows.Read(entry.Version);
        _rows.Drop(entry.Version);
        _nodesByAddress.Remove(CatalogKey.Of(node.Address, node.Name));
        if (node.Id.Length > 0)
            _nodesById.Remove(CatalogKey.Of(node.Id));
        if (!isReplaced)
            _nodes.Remove(key);
    }

    private void PutNode(NodeRecord node, long lastChange)
    {
        DropNode(node.Name, isReplaced: true);
        long version = _rows.Add(node);
        _nodes.Set(CatalogKey.Of(node.Name), new NodeEntry(version, lastChange, lastChange));
        _nodesByAddress.Set(CatalogKey.Of(node.Address, node.Name), version);
        // A peer's nodes are never renamed by id: the peer removes the instances of the old name itself.
        if (node.Id.Length > 0 && node.PeerName.Length == 0)
            _nodesById.Set(CatalogKey.Of(node.Id), node.Name);
    }

    /// <summary>Restores a node from a snapshot.</summary>
    public void RestoreNode(NodeRecord node, long lastChange)
    {
        PutNode(node, lastChange);
        _nodesChanged = true;
    }

    /// <summary>Restores a service from a snapshot.</summary>
    public void RestoreService(ServiceRecord service)
    {
        byte[] key = CatalogKey.Of(service.Node, service.Id);
        // An archive may have an instance twice, and no group may keep the row that is replaced.
        if (_services.Find(key) is { } old)
        {
            if (old.Name != service.Name || old.Id != service.Id)
                _checks.Abandon(old);
            _groups.ForgetMember(old.Name, old);
            if (old.MeshDestination is { } before)
                _endpoints.ForgetMember(before, old);
        }

        long version = _services.Put(key, service);
        _groups.RestoreMember(service.Name, service, version);
        if (service.MeshDestination is { } destination)
            _endpoints.RestoreMember(destination, service, version);
        _servicesChanged = true;
    }

    /// <summary>
    /// Returns what copies the services and checks of a server's snapshot; null if rows are objects here, or there are some.
    /// </summary>
    public CatalogLoader? BeginLoad() =>
        _rows is HeapRowBatch stored && _services.ByNode.Count + _checks.ByNode.Count == 0 ? new(stored.Store, _state!.Rows!) : null;

    /// <summary>Restores what a loader has copied.</summary>
    public void EndLoad(CatalogLoader loaded)
    {
        loaded.Finish();
        (_services, _checks) = (new(loaded.Services, _rows), new(loaded.Checks, _rows));
        _groups.RestoreMembers(loaded.ByName);
        _endpoints.RestoreMembers(loaded.Endpoints);
        _servicesChanged = _checksChanged = true;
    }

    /// <summary>Restores the lease of a node or service from a snapshot, if that exists.</summary>
    public void RestoreLease(LeaseKind kind, ReadOnlySpan<byte> key, Lease lease)
    {
        if (kind == LeaseKind.Node && _nodes.TryGet(key, out NodeEntry entry) && FindNode(key) is { } node)
        {
            ReplaceLease(kind, key, node.LeaseMs, lease);
            RestoreNode(node with { LeaseMs = lease.TtlMs }, entry.Index);
        }
        else if (kind == LeaseKind.Service && _services.Find(key) is { } service)
        {
            ReplaceLease(kind, key, service.LeaseMs, lease);
            RestoreService(service with { LeaseMs = lease.TtlMs });
        }
    }

    /// <summary>Restores a service name from a snapshot, with the index of its last change.</summary>
    public void RestoreGroup(string name, long lastChange, long? withoutChecks = null)
    {
        _groups.RestoreGroup(name, lastChange, withoutChecks);
        _servicesChanged = true;
    }

    /// <summary>Restores a check from a snapshot.</summary>
    public void RestoreCheck(CheckRecord check)
    {
        _checks.Put(CatalogKey.Of(check.Node, check.CheckId), check, OwnerOf(check));
        _checksChanged = true;
    }

    /// <summary>Undoes the restore of a node, service or check. What depends on it stays.</summary>
    public void Forget(object record)
    {
        switch (record)
        {
            case NodeRecord node:
                DropNode(node.Name, isReplaced: false);
                _nodesChanged = true;
                break;
            case ServiceRecord service:
                _services.Remove(CatalogKey.Of(service.Node, service.Id));
                LeaveGroups(index: 0, service, replacement: null);
                _servicesChanged = true;
                break;
            case CheckRecord check:
                _checks.Remove(CatalogKey.Of(check.Node, check.CheckId));
                _checksChanged = true;
                break;
        }
    }

    /// <summary>Tells the readers of a service which of its instances a restored or forgotten node, service or check concerns.</summary>
    public void Touch(string name, object record)
    {
        (string node, string serviceId) = record switch
        {
            ServiceRecord service => (service.Node, service.Id),
            CheckRecord check => (check.Node, check.ServiceId),
            _ => (((NodeRecord)record).Name, ""),
        };
        _groups.Touch(index: 0, name, node, serviceId);
    }

    /// <summary>Restores the table indexes from a snapshot.</summary>
    public void RestoreIndexes(CatalogIndexes indexes)
    {
        // Snapshots do not contain the indexes of mesh endpoints. Use the highest possible value for each.
        _restoredIndex = Math.Max(indexes.Nodes, Math.Max(indexes.Services, indexes.Checks));
        _indexes = indexes with { EndpointsVanished = _restoredIndex.Value };
        _nodesChanged = true;
    }

    /// <summary>Runs once per batch, because an archive may contain any number of table indexes.</summary>
    private void RestoreEndpoints(long lastChange)
    {
        foreach (ServiceRecord service in _endpoints.LastMembers())
            _endpoints.RestoreGroup(service.MeshDestination!, lastChange);
    }
}
