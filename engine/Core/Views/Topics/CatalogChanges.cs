using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Views.Topics;

/// <summary>What differs between two catalogs, at the cost of the writes between them. A record may be reported several times.</summary>
internal static class CatalogChanges
{
    /// <summary>Returns the names of the nodes that have come or gone, or whose records differ.</summary>
    /// <param name="was">The older catalog.</param>
    /// <param name="now">The newer one.</param>
    /// <param name="onlyNames">Of a record, only the case of its name counts. Rights depend on it.</param>
    public static IEnumerable<string> Nodes(CatalogTables was, CatalogTables now, bool onlyNames = false)
    {
        if (was.NodesIndex == now.NodesIndex)
            yield break;
        foreach ((_, NodeEntry? old, NodeEntry? entry) in OrderedIndexDifference.Between(was.NodesByName, now.NodesByName))
        {
            if (onlyNames ? old?.Node.Name != entry?.Node.Name : !ReferenceEquals(old?.Node, entry?.Node))
                yield return (entry ?? old)!.Node.Name;
        }
    }

    /// <summary>Returns old and new records of the instances that have come or gone, or whose names or tags differ.</summary>
    public static IEnumerable<ServiceRecord> ListedInstances(CatalogTables was, CatalogTables now, bool withTags)
    {
        foreach ((_, ServiceRecord? old, ServiceRecord? service) in OrderedIndexDifference.Between(was.ServicesByNode, now.ServicesByNode))
        {
            if ((old?.Name, old?.Node) == (service?.Name, service?.Node)
                && (!withTags || (old?.Tags ?? []).SequenceEqual(service?.Tags ?? [])))
                continue;
            if (old is not null)
                yield return old;
            if (service is not null)
                yield return service;
        }
    }

    /// <summary>Reports old and new records of the instances that differ, or whose nodes or checks do.</summary>
    /// <param name="was">The older catalog.</param>
    /// <param name="now">The newer one.</param>
    /// <param name="onInstance">Receives the instances.</param>
    /// <param name="onCheck">Receives the checks that differ, or whose nodes do. Optional.</param>
    public static void FindInstances(CatalogTables was, CatalogTables now, Action<ServiceRecord> onInstance, Action<CheckRecord>? onCheck)
    {
        foreach ((_, ServiceRecord? old, ServiceRecord? service) in OrderedIndexDifference.Between(was.ServicesByNode, now.ServicesByNode))
        {
            AddInstance(old);
            AddInstance(service);
        }

        var nodes = new HashSet<string>(Nodes(was, now), StringComparer.Ordinal);
        foreach ((_, CheckRecord? old, CheckRecord? check) in OrderedIndexDifference.Between(was.ChecksByNode, now.ChecksByNode))
        {
            AddCheck(old);
            AddCheck(check);
        }

        foreach (string node in nodes)
        {
            foreach (ServiceRecord service in now.ServicesOfNode(node))
                onInstance(service);
            foreach (CheckRecord check in onCheck is null ? [] : now.ChecksOfNode(node))
                onCheck!(check);
        }

        void AddInstance(ServiceRecord? service)
        {
            if (service is not null)
                onInstance(service);
        }

        void AddCheck(CheckRecord? check)
        {
            if (check is null)
                return;
            onCheck?.Invoke(check);
            if (check.ServiceId.Length == 0)
                nodes.Add(check.Node);
            else
                AddInstance(now.FindService(check.Node, check.ServiceId));
        }
    }
}
