namespace Praetor.Core.State.Catalog.Rows;

/// <summary>What the mesh endpoints of a service say about its calls. Immutable.</summary>
/// <param name="Service">The name of the service.</param>
/// <param name="Upstreams">The services of this cluster that its proxies name, in any datacenter if <c>Datacenter</c> is set.</param>
/// <param name="HasProxy">True if it has a sidecar; otherwise it is native.</param>
/// <param name="FindsByItself">True if it also reaches services that it does not name: it is native, or has a transparent proxy.</param>
public sealed record EndpointSummary(string Service, (string Name, string Datacenter)[] Upstreams, bool HasProxy, bool FindsByItself)
{
    /// <summary>Returns that of each service with an endpoint that the caller may read.</summary>
    public static IEnumerable<EndpointSummary> All(CatalogTables catalog)
    {
        foreach ((_, ServiceGroup group) in catalog.Endpoints.Groups.Scan([]))
        {
            if (Of(catalog, group) is { } summary)
                yield return summary;
        }
    }

    /// <summary>Returns that of one service; null if the caller may read no endpoint of it.</summary>
    public static EndpointSummary? Of(CatalogTables catalog, string service) =>
        catalog.Endpoints.Groups.TryGet(CatalogKey.Of(service), out ServiceGroup? group) ? Of(catalog, group) : null;

    /// <summary>The group keeps it for callers without limits, until one of its instances changes.</summary>
    private static EndpointSummary? Of(CatalogTables catalog, ServiceGroup group)
    {
        if (catalog.Viewer is null)
            return group.EndpointSummary ??= Read(catalog, group.Name);
        return catalog.Viewer.SeesName(group.Name) ? Read(catalog, group.Name) : null;
    }

    private static EndpointSummary? Read(CatalogTables catalog, string service)
    {
        var upstreams = new HashSet<(string Name, string Datacenter)>();
        (bool hasProxy, bool isNative, bool isTransparent) = (false, false, false);
        foreach (ServiceRecord endpoint in catalog.Read<ServiceRecord>(catalog.Endpoints.Members, CatalogKey.Below(service), keep: false))
        {
            if (catalog.Viewer?.Sees(endpoint) == false)
                continue;
            hasProxy |= endpoint.Kind == ServiceKinds.ConnectProxy;
            isNative |= endpoint.ConnectNative;
            isTransparent |= endpoint.Proxy?.Mode == "transparent";
            foreach (ServiceUpstream upstream in endpoint.Proxy?.Upstreams ?? [])
            {
                if (upstream is { DestinationType: "" or "service", DestinationPeer: "" })
                    upstreams.Add((upstream.DestinationName, upstream.Datacenter));
            }
        }

        return hasProxy || isNative ? new EndpointSummary(service, [.. upstreams], hasProxy, isNative || isTransparent) : null;
    }
}
