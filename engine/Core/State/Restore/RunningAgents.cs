using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Restore;

/// <summary>
/// Keeps the nodes of running agents out of a conditional restore (http-core 8.4). Their checks never stop writing, and an agent notices lost services only at
/// its next full sync. Pure.
/// </summary>
internal static class RunningAgents
{
    /// <summary>Returns the number of all other nodes, and the index of the last change on them.</summary>
    public static (int Count, long Index) OtherNodes(CatalogTables catalog)
    {
        (int count, long index) = (0, 0);
        foreach (NodeRecord node in catalog.Nodes().Where(node => !HasAgent(catalog, node)))
            (count, index) = (count + 1, Math.Max(index, catalog.NodeIndex(node.Name)));
        return (count, index);
    }

    /// <summary>Writes to the restored state what each agent would write at its next full sync.</summary>
    public static void Keep(long index, CatalogTables before, StateBatch state)
    {
        CatalogTables restored = state.Root.Catalog;
        foreach (NodeRecord node in before.Nodes().Where(node => HasAgent(before, node)))
        {
            var request = new RegisterRequest { Node = node };
            // A restored node with another id reserves the name.
            if (!state.Catalog.Register(index, request).IsApplied)
                state.Catalog.Deregister(index, new(node.Name, "", ""));
            foreach (ServiceRecord gone in restored.ServicesOfNode(node.Name).Where(service => before.FindService(node.Name, service.Id) is null))
                state.Catalog.Deregister(index, new(node.Name, gone.Id, ""));
            foreach (CheckRecord gone in restored.ChecksOfNode(node.Name).Where(check => before.FindCheck(node.Name, check.CheckId) is null))
                state.Catalog.Deregister(index, new(node.Name, "", gone.CheckId));
            state.FollowLosses(index);
            foreach (ServiceRecord service in before.ServicesOfNode(node.Name))
                state.Catalog.Register(index, request with { Service = VirtualIpBatch.WithoutAny(service) });
            state.Catalog.Register(index, request, before.ChecksOfNode(node.Name), leaseMs: 0);
            state.FollowLosses(index);
        }
    }

    private static bool HasAgent(CatalogTables catalog, NodeRecord node) =>
        catalog.FindCheck(node.Name, CatalogBatch.AgentCheck) is { Status: CheckStatus.Passing, ServiceId: "" } check && AwaitedAgents.DueBy(check) is null;
}
