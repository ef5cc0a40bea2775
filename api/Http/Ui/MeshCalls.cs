using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Gateways;

namespace Praetor.Api.Http.Ui;

/// <summary>A service that is set up to call another.</summary>
internal readonly record struct MeshCall(string Source, string Destination);

/// <summary>The calls within a datacenter that registrations, gateways and intentions name (ui 4.16). Pure.</summary>
/// <param name="datacenter">The datacenter.</param>
/// <param name="otherwise">The decision without a matching intention.</param>
internal sealed class MeshCalls(string datacenter, IntentionDecision otherwise)
{
    /// <summary>Returns the same rights for all readers from whom no node, service or intention is hidden.</summary>
    public static Authorizer Unified(Authorizer rights) => rights is { NodeReadAll: true, ServiceReadAll: true }
        && rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, Scope: AclScope.All)) ? Authorizer.Everything : rights;

    /// <summary>Returns the calls between services that the reader may see, each once.</summary>
    public IEnumerable<MeshCall> Of(StateRoot root) => OfEndpoints(root).Concat(OfGateways(root))
        .Select(call => new MeshCall(NameOf(root, call.Source), NameOf(root, call.Destination)))
        .Where(call => call.Source != call.Destination && root.Viewer?.Rights.ServiceRead(call.Destination) != false)
        .Distinct();

    /// <summary>True if intentions deny all requests of a call, and the reader may know that.</summary>
    public bool IsDenied(StateRoot root, MeshCall call) => SeesIntentionsOf(root, call.Destination)
        && IntentionMatches.Decide(root.ConfigEntries, call.Source, call.Destination, otherwise)
            is { IsAllowed: false, Intention: null or { Permissions: null } };

    /// <summary>Names ignore case, so each gets the spelling of the catalog.</summary>
    private static string NameOf(StateRoot root, string service) => root.Catalog.NameOfService(service) ?? service;

    private static bool SeesIntentionsOf(StateRoot root, string service) =>
        root.Viewer?.Rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, service)) != false;

    private static IEnumerable<MeshCall> OfGateways(StateRoot root) =>
        from gateway in root.ConfigEntries.All(IngressGateway.Description.Name)
            .Concat(root.ConfigEntries.All(BoundApiGateway.Description.Name))
        where root.Catalog.Variants(gateway.Name).Any()
        from behind in GatewayServices.BehindEntrance(root, gateway.Name)
        select new MeshCall(gateway.Name, behind);

    private IEnumerable<MeshCall> OfEndpoints(StateRoot root)
    {
        var withoutUpstreams = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (EndpointSummary caller in EndpointSummary.All(root.Catalog))
        {
            if (caller.FindsByItself)
                withoutUpstreams.Add(caller.Service);
            foreach ((string name, string where) in caller.Upstreams)
            {
                if (name != ServiceIntentions.Wildcard && (where.Length == 0 || where == datacenter))
                    yield return new MeshCall(caller.Service, name);
            }
        }

        // Only intentions that name both ends count: a wildcard or the default would draw a call between any two services.
        foreach (Intention intention in withoutUpstreams.Count == 0 ? [] : IntentionMatches.All(root.ConfigEntries))
        {
            if (intention is { SourcePeer: "", DestinationName: not ServiceIntentions.Wildcard }
                && withoutUpstreams.Contains(intention.SourceName) && SeesIntentionsOf(root, intention.DestinationName))
            {
                yield return new MeshCall(intention.SourceName, intention.DestinationName);
            }
        }
    }
}
