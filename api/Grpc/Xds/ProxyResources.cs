using System.Text.Json.Nodes;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates the setup of a proxy for Envoy (dataplane 4, 5, 6, 7). Pure.</summary>
internal static class ProxyResources
{
    /// <summary>Returns all resources, each kind sorted by name. Escape hatches and extensions are not applied.</summary>
    public static EnvoyResources Of(ProxySetup setup, string envoyVersion = "")
    {
        var work = new Translation(setup, envoyVersion);
        var clusters = new ClusterResources(work);
        foreach (PlanCluster cluster in setup.Plan.Clusters)
            AddAlone(work, $"cluster {cluster.Name}", () => clusters.Add(cluster));
        var listeners = new ListenerResources(work);
        // Of two listeners with one address the first stays, and that should be the one for calls from the mesh.
        foreach (PlanListener listener in setup.Plan.Listeners.OrderByDescending(static each => each.Id == EntranceName.Public))
            AddAlone(work, $"listener {listener.Name}", () => listeners.Add(listener));

        EnvoyResources all = work.Resources;
        foreach (List<JsonObject> kind in new[] { all.Listeners, all.Routes, all.Clusters, all.Endpoints, all.Secrets })
            kind.Sort(static (one, other) => string.CompareOrdinal(NameOf(one), NameOf(other)));
        return all;
    }

    /// <summary>Leaves out a part whose translation throws, because the other parts may carry a deny.</summary>
    private static void AddAlone(Translation work, string part, Action add)
    {
        try
        {
            add();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            work.Resources.Faults.Add($"the {part} cannot be made: {error.Message}");
        }
    }

    private static string? NameOf(JsonObject resource) => (string?)(resource["name"] ?? resource["clusterName"]);
}
