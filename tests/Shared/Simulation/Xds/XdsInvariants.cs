using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>What must hold for an Envoy, whatever its history.</summary>
internal static class XdsInvariants
{
    /// <summary>There are about 50 names. Each may be sent with others, alone, and again after its parent, and is answered.</summary>
    public const int MostMessagesUntilRest = 400;

    /// <summary>Make before break: each call finds its route, its cluster, its endpoints and its secrets.</summary>
    public static void Always(ModelEnvoy envoy)
    {
        foreach (LostCall call in envoy.Calls.Make())
            Require(call.IsExcused, "lost call", call.Words);
    }

    /// <summary>When no message is on its way, the newest intentions hold, even if clusters wait for DNS.</summary>
    public static void WhileDnsIsSilent(ModelEnvoy envoy, IEnumerable<ModelResource> wanted)
    {
        foreach (ModelResource listener in wanted.Where(each => each is { Rules: > 0, IsBad: false }))
        {
            ModelParent? active = envoy.Proxy.Active.GetValueOrDefault((listener.Type, listener.Name));
            Require(active is null || active.Resource.Rules == listener.Rules, "late deny", listener);
        }
    }

    /// <summary>When nothing is on its way, Envoy has all that it can accept, and the stream knows what it could not.</summary>
    public static void AtRest(ModelEnvoy envoy, ModelResource[] wanted, IReadOnlyList<XdsStatus> statuses, bool hasOlderListener = false)
    {
        ModelResource? Wanted(XdsType type, string name) => Array.Find(wanted, each => each.Type == type && each.Name == name);
        bool keepsClusters = hasOlderListener || wanted.Any(each => each is { IsBad: true, Type: not XdsType.Endpoints })
            || envoy.Proxy.Children(XdsType.Route).Any(route => Wanted(route.Type, route.Name) is null);

        // A listener from an earlier stream may wait for a route that is gone, until Envoy accepts another in its place.
        foreach (ModelResource parent in envoy.Proxy.Warming.Select(each => each.Resource))
            Require(Wanted(parent.Type, parent.Name) is { IsBad: true, Type: XdsType.Listener }, "stays warming", parent);
        foreach (ModelResource parent in wanted.Where(each => each is { Type: XdsType.Cluster or XdsType.Listener, IsBad: false }))
        {
            ModelParent? active = envoy.Proxy.Active.GetValueOrDefault((parent.Type, parent.Name));
            Require(active?.Resource == parent, "no convergence", parent);
            if (active!.UsesEds && Wanted(XdsType.Endpoints, parent.Child) is { IsBad: false } endpoints)
                Require(active.Endpoints == endpoints, "no convergence", endpoints);
            foreach (ModelChild child in active.Children)
            {
                ModelResource meant = Wanted(child.Type, child.Name)!;
                Require(meant.IsBad || child.Value == meant, "no convergence", meant);
            }
        }

        foreach ((XdsType type, string name) in envoy.Proxy.Active.Keys.Where(key => Wanted(key.Type, key.Name) is null))
            Require(keepsClusters && type == XdsType.Cluster, "not removed", name);
        foreach (XdsStatus status in statuses)
        {
            foreach (ModelResource resource in wanted.Where(each => each.Type == status.Type))
            {
                bool isAsked = envoy.AsksFor(resource);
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
