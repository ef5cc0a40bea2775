using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Plans;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>The endpoints of a cluster: one priority for each target of its failover (gRFC A27). Pure.</summary>
internal static class Localities
{
    /// <summary>Returns the load assignment.</summary>
    /// <param name="cluster">Name of the cluster.</param>
    /// <param name="isHashed">True for a ring.</param>
    /// <param name="targets">The instances of its targets, in the order of failover.</param>
    public static JsonObject Of(string cluster, bool isHashed, IReadOnlyList<TargetInstances> targets)
    {
        List<JsonObject> localities = [];
        // Clients refuse an address that is there twice, and a gap between priorities.
        var taken = new HashSet<string>(StringComparer.Ordinal);
        for (int place = 0, priority = 0; place < targets.Count; place++)
        {
            PlanEndpoint[] endpoints = [.. targets[place].Usable.Where(endpoint => taken.Add($"{endpoint.Address} {endpoint.Port}"))];
            // Round robin ignores the weights of endpoints, and obeys those of localities. A ring multiplies both.
            foreach (IGrouping<string, PlanEndpoint> alike in endpoints.GroupBy(each => isHashed ? "" : $"weight-{each.Weight}"))
            {
                localities.Add(Message(
                    ("locality", Message(("zone", $"target-{place}"), ("subZone", Text(alike.Key)))),
                    ("lbEndpoints", Repeated(alike.Select(Endpoint))),
                    ("loadBalancingWeight", isHashed ? 1 : alike.First().Weight * alike.Count()),
                    ("priority", Positive(priority))));
            }

            priority += endpoints.Length > 0 ? 1 : 0;
        }

        return Message(("clusterName", cluster), ("endpoints", Repeated(localities)));
    }

    private static JsonObject Endpoint(PlanEndpoint endpoint) => Message(
        ("endpoint", Message(("address", Addresses.Socket(endpoint.Address, endpoint.Port)))),
        ("healthStatus", "HEALTHY"),
        ("loadBalancingWeight", endpoint.Weight));
}
