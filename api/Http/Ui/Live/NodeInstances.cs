using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>What runs on a node, and which checks count for it (ui 2.1). The list of nodes and the page of one both ask here.</summary>
internal sealed class NodeInstances(CatalogTables catalog, string node)
{
    private readonly CheckRecord[] _nodeChecks = [.. catalog.ChecksOfInstance(node, "")];

    /// <summary>Only ids, because catalog sync puts a whole cluster on one node.</summary>
    private readonly ILookup<string, string> _sidecars = catalog.ServicesOfNode(node)
        .Where(static service => service is { Kind: ServiceKinds.ConnectProxy, Proxy: not null })
        .ToLookup(static sidecar => sidecar.Proxy!.DestinationServiceId, static sidecar => sidecar.Id, StringComparer.Ordinal);

    /// <summary>Sidecars included.</summary>
    public IEnumerable<ServiceRecord> Services => catalog.ServicesOfNode(node);

    /// <summary>The checks of an instance itself; for null, those of the node.</summary>
    public IEnumerable<CheckRecord> OwnChecksOf(ServiceRecord? service) =>
        service is null ? _nodeChecks : catalog.ChecksOfInstance(node, service.Id);

    /// <summary>The checks of the node and of its sidecars, which count for an instance, too.</summary>
    public IEnumerable<CheckRecord> SharedChecksOf(ServiceRecord service) =>
        OwnChecksOf(null).Concat(SidecarsOf(service).SelectMany(OwnChecksOf));

    /// <summary>True if a proxy can report about the instance.</summary>
    public bool HasProxy(ServiceRecord service) => ServiceKinds.IsGateway(service.Kind) || SidecarsOf(service).Any();

    private IEnumerable<ServiceRecord> SidecarsOf(ServiceRecord service) =>
        _sidecars[service.Id].Select(id => catalog.FindService(node, id)!)
            .Where(each => service.Name.Equals(each.Proxy!.DestinationServiceName, StringComparison.OrdinalIgnoreCase));
}
