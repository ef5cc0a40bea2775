namespace Praetor.Core.State.Catalog;

/// <summary>
/// A name with at least one instance. Replaced when an instance, its node or one of its checks changes. All roots with this object
/// therefore share the same view, which is built on first use.
/// </summary>
internal sealed class ServiceGroup(string name, long index, long indexWithoutChecks)
{
    private ServiceView? _view;

    /// <summary>Name as first registered.</summary>
    public string Name { get; } = name;

    /// <summary>Index of the last change in the group.</summary>
    public long Index { get; } = index;

    /// <summary>As above, but ignores changes of checks.</summary>
    public long IndexWithoutChecks { get; } = indexWithoutChecks;

    public ServiceView View(CatalogTables tables, InstanceGroups owner)
    {
        if (Volatile.Read(ref _view) is { } built)
            return built;
        ServiceView view = new(Index, IndexWithoutChecks, Build(tables, owner));
        return Interlocked.CompareExchange(ref _view, view, null) ?? view;
    }

    private ServiceInstance[] Build(CatalogTables tables, InstanceGroups owner)
    {
        var instances = new List<ServiceInstance>();
        var checks = new List<CheckRecord>();
        NodeRecord? node = null;
        int nodeChecks = 0;
        foreach ((_, ServiceRecord service) in owner.Members.Scan(CatalogKey.Below(Name)))
        {
            // Instances come node by node, so the node's own checks stay at the start of the list.
            if (node is null || node.Name != service.Node)
            {
                node = tables.FindNode(service.Node);
                if (node is null)
                    continue;
                checks.Clear();
                AddChecks(tables, service.Node, "", checks);
                nodeChecks = checks.Count;
            }

            checks.RemoveRange(nodeChecks, checks.Count - nodeChecks);
            if (service.Id.Length > 0)
                AddChecks(tables, service.Node, service.Id, checks);
            instances.Add(new ServiceInstance(node, service, [.. checks]));
        }

        return [.. instances];
    }

    private static void AddChecks(CatalogTables tables, string node, string serviceId, List<CheckRecord> checks) =>
        CatalogTables.AddChecksOfInstance(tables.ChecksByInstance.Scan(CatalogKey.BelowInstance(node, serviceId)), serviceId, checks);
}
