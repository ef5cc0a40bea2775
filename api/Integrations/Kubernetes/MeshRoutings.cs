using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>What decides where a call between pods goes (kubernetes 6.4).</summary>
public enum MeshRouting
{
    /// <summary>The sync chooses one of the others.</summary>
    Unset,

    /// <summary>The called pod's service account, as in 0.5.0.</summary>
    Accounts,

    /// <summary>Kubernetes, as without the mesh.</summary>
    Kubernetes,
}

/// <summary>Chooses the routing of a mesh from what the servers have, because a chart that is only rendered can remember nothing.</summary>
internal static class MeshRoutings
{
    /// <summary>Returns the routing that is set, or else the one that the mesh has had. Only a sync can have written routes.</summary>
    /// <param name="rules">Settings.</param>
    /// <param name="held">The instances on the node of the sync.</param>
    public static MeshRouting Of(SyncRules rules, IReadOnlyList<ServiceRecord> held)
    {
        if (rules.Routing != MeshRouting.Unset)
            return rules.Routing;
        if (held.Any(static each => each.Name == RouteTexts.Service))
            return MeshRouting.Kubernetes;
        return held.Any(IsOfAccounts) || rules.IsMeshOlder() ? MeshRouting.Accounts : MeshRouting.Kubernetes;
    }

    /// <summary>True for the entry of a pod's sidecar that takes calls only for its main port.</summary>
    public static bool IsOfAccounts(ServiceRecord service) => service.Kind == ServiceKinds.ConnectProxy
        && service.Meta?.ContainsKey(SyncedInstance.OwnerKey) == true && !PodTags.Has(service, PodTags.Routed);
}
