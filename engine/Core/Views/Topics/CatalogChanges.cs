using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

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
        foreach ((NodeRecord? old, NodeRecord? node) in CatalogDifference.Nodes(was, now))
        {
            if (!onlyNames || old?.Name != node?.Name)
                yield return (node ?? old)!.Name;
        }
    }

    /// <summary>Returns old and new records of the instances that have come or gone, or whose names or tags differ.</summary>
    public static IEnumerable<ServiceRecord> ListedInstances(CatalogTables was, CatalogTables now, bool withTags)
    {
        foreach ((ServiceRecord? old, ServiceRecord? service) in CatalogDifference.Services(was, now))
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
    /// <param name="onCheck">Receives the checks that differ, or whose nodes do; an old record only if it has moved. Optional.</param>
    public static void FindInstances(CatalogTables was, CatalogTables now, Action<ServiceRecord> onInstance, Action<CheckRecord>? onCheck)
    {
        foreach ((ServiceRecord? old, ServiceRecord? service) in CatalogDifference.Services(was, now))
        {
            AddInstance(old);
            AddInstance(service);
        }

        var nodes = new HashSet<string>(Nodes(was, now), StringComparer.Ordinal);
        foreach ((CheckRecord? old, CheckRecord? check) in CatalogDifference.Checks(was, now))
        {
            // Most changes leave a check where it is.
            if ((old?.Node, old?.ServiceId, old?.ServiceName) != (check?.Node, check?.ServiceId, check?.ServiceName))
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
                AddInstance(now.Find<ServiceRecord>(now.ServiceTable.ByNode, CatalogKey.Of(check.Node, check.ServiceId), keep: false));
        }
    }
}
