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
    public IEnumerable<MeshCall> Of(StateRoot root) => OfUpstreams(root).Concat(OfIntentions(root)).Concat(OfGateways(root))
        .Select(call => new MeshCall(NameOf(root, call.Source), NameOf(root, call.Destination)))
        .Where(call => call.Source != call.Destination && root.Viewer?.Rights.ServiceRead(call.Destination) != false)
        .Distinct();

    /// <summary>Returns the services that an upstream or a gateway may call, but of which nothing is registered.</summary>
    public HashSet<string> Gone(StateRoot root)
    {
        // For a reader from whom nodes are hidden, no instance is not none.
        IEnumerable<MeshCall> calls = root.Viewer?.Rights.NodeReadAll == false ? [] : OfUpstreams(root).Concat(OfGateways(root));
        HashSet<string> gone = calls.GroupBy(static call => call.Destination, StringComparer.OrdinalIgnoreCase)
            .Where(same => root.Viewer?.Rights.ServiceRead(same.Key) != false && LeadsNowhere(root, same.Key))
            .Where(same => same.Any(call => !IsDenied(root, call)))
            .Select(static same => same.Key).ToHashSet(StringComparer.OrdinalIgnoreCase);
        // What is behind a terminating gateway need not be registered.
        gone.ExceptWith(root.ConfigEntries.All(TerminatingGateway.Description.Name).TakeWhile(_ => gone.Count > 0)
            .SelectMany(gateway => GatewayServices.Of(root, gateway.Name)).Select(static behind => behind.Service));
        return gone;
    }

    /// <summary>True if intentions deny all requests of a call, and the reader may know that.</summary>
    public bool IsDenied(StateRoot root, MeshCall call) => SeesIntentionsOf(root, call.Destination)
        && IntentionMatches.Decide(root.ConfigEntries, call.Source, call.Destination, otherwise)
            is { IsAllowed: false, Intention: null or { Permissions: null } };

    /// <summary>Names ignore case, so each gets the spelling of the catalog.</summary>
    private static string NameOf(StateRoot root, string service) => root.Catalog.NameOfService(service) ?? service;

    /// <summary>A name needs no instances of its own if its calls may go to another service.</summary>
    private static bool LeadsNowhere(StateRoot root, string service) => !root.Catalog.Variants(service).Any()
        && root.ConfigEntries.Find(ServiceResolver.Description, service) is null or { Redirect: null, Failover: null }
        && root.ConfigEntries.Find(ServiceRouter.Description, service) is null
        && root.ConfigEntries.Find(ServiceSplitter.Description, service) is null
        && EndpointSummary.Of(root.Catalog, service) is null;

    private static bool SeesIntentionsOf(StateRoot root, string service) =>
        root.Viewer?.Rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, service)) != false;

    private static IEnumerable<MeshCall> OfGateways(StateRoot root) =>
        from gateway in root.ConfigEntries.All(IngressGateway.Description.Name)
            .Concat(root.ConfigEntries.All(BoundApiGateway.Description.Name))
        where root.Catalog.Variants(gateway.Name).Any()
        from behind in GatewayServices.BehindEntrance(root, gateway.Name)
        select new MeshCall(gateway.Name, behind);

    /// <summary>Only intentions that name both ends count: a wildcard or the default would draw a call between any two services.</summary>
    private static IEnumerable<MeshCall> OfIntentions(StateRoot root)
    {
        HashSet<string> withoutUpstreams = EndpointSummary.All(root.Catalog).Where(static caller => caller.FindsByItself)
            .Select(static caller => caller.Service).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (Intention intention in withoutUpstreams.Count == 0 ? [] : IntentionMatches.All(root.ConfigEntries))
        {
            if (intention is { SourcePeer: "", DestinationName: not ServiceIntentions.Wildcard }
                && withoutUpstreams.Contains(intention.SourceName) && SeesIntentionsOf(root, intention.DestinationName))
            {
                yield return new MeshCall(intention.SourceName, intention.DestinationName);
            }
        }
    }

    private IEnumerable<MeshCall> OfUpstreams(StateRoot root) =>
        from caller in EndpointSummary.All(root.Catalog)
        from upstream in caller.Upstreams
        where upstream.Name != ServiceIntentions.Wildcard && (upstream.Datacenter.Length == 0 || upstream.Datacenter == datacenter)
        select new MeshCall(caller.Service, upstream.Name);
}
