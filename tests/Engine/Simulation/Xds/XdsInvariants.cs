using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>What must hold for an Envoy, whatever its history.</summary>
internal static class XdsInvariants
{
    /// <summary>There are at most 20 names. Each may be sent with others, alone, and again after its parent, and is answered.</summary>
    public const int MostMessagesUntilRest = 200;

    /// <summary>Make before break: traffic finds its cluster, unless Envoy itself has refused that.</summary>
    public static void Always(ModelEnvoy envoy)
    {
        foreach (ModelResource listener in envoy.Listeners.Active.Values)
        {
            string cluster = envoy.Listeners.ChildOf(listener)?.Cluster ?? listener.Cluster;
            bool isThere = cluster.Length == 0 || envoy.Clusters.Active.ContainsKey(cluster) || envoy.RefusedClusters.Contains(cluster);
            Require(isThere, "missing cluster", listener);
        }
    }

    /// <summary>When no message is on its way, Envoy has all that it can accept, and the stream knows what it could not.</summary>
    public static void AtRest(ModelEnvoy envoy, ModelResource[] wanted, IReadOnlyList<XdsStatus> statuses)
    {
        ModelResource? Wanted(XdsType type, string name) => Array.Find(wanted, each => each.Type == type && each.Name == name);
        bool keepsClusters = wanted.Any(each => each is { IsBad: true, Type: not XdsType.Endpoints });

        foreach (ModelParents parents in new[] { envoy.Clusters, envoy.Listeners })
        {
            // A listener from an earlier stream may wait for a route that is gone, until Envoy accepts another in its place.
            foreach (ModelResource parent in parents.Warming.Values)
                Require(Wanted(parent.Type, parent.Name) is { IsBad: true, Type: XdsType.Listener }, "stays warming", parent);
            foreach (ModelResource parent in wanted.Where(each => each.Type == parents.Type && !each.IsBad))
            {
                Require(parents.Active.GetValueOrDefault(parent.Name) == parent, "no convergence", parent);
                if (Wanted(parents.ChildType, parent.Child) is { IsBad: false } child)
                    Require(parents.ChildOf(parent) == child, "no convergence", child);
            }

            foreach (ModelResource parent in parents.Active.Values.Where(each => Wanted(each.Type, each.Name) is null))
                Require(keepsClusters && parent.Type == XdsType.Cluster, "not removed", parent);
        }

        foreach (XdsStatus status in statuses)
        {
            foreach (ModelResource resource in wanted.Where(each => each.Type == status.Type))
            {
                bool isAsked = resource.Type switch
                {
                    XdsType.Endpoints => envoy.Clusters.Subscribed.Contains(resource.Name),
                    XdsType.Route => envoy.Listeners.Subscribed.Contains(resource.Name),
                    _ => true,
                };
                bool isRefused = status.Refused.Contains(new(resource.Name, $"{resource.Name} is bad"));
                Require(isRefused == (isAsked && resource.IsBad), "wrong status", resource);
                Require(status.Accepted.Contains(resource.Name) == (isAsked && !resource.IsBad), "wrong status", resource);
            }
        }
    }

    public static void Require(bool holds, string violation, object about)
    {
        if (!holds)
            Assert.Fail($"{violation}: {about}");
    }
}
