using Praetor.Core.Acl;

namespace Praetor.Core.State.Catalog;

/// <summary>Rights to the catalog (acl 7). Those to change it depend on the new and the replaced records. Stateless.</summary>
public static class CatalogRights
{
    /// <summary>True if a caller may read a check: the right to its service, or to its node if it belongs to none.</summary>
    public static bool MayRead(Authorizer rights, CheckRecord check) => check.ServiceId.Length > 0 ? rights.ServiceRead(check.ServiceName) : rights.NodeRead(check.Node);

    /// <summary>Returns the first missing right for a registration, or null.</summary>
    public static AclRight? Missing(Authorizer rights, CatalogTables catalog, RegisterRequest request)
    {
        NodeRecord? node = catalog.FindNode(request.Node.Name);
        bool changesNode = node is null || (!request.SkipNodeUpdate && !CatalogCodec.SameContent(node, request.Node)) || (node.LeaseMs != 0 && request.DecidesNodeLease);
        if (changesNode && OfNode(rights, catalog, request.Node) is { } missing)
            return missing;
        if (request.Service is { } service && OfService(rights, catalog, service with { Node = request.Node.Name }) is { } lacking)
            return lacking;
        foreach (CheckRecord check in request.Checks)
        {
            string name = request.Service is { } given && given.Id.Equals(check.ServiceId, StringComparison.OrdinalIgnoreCase) ? given.Name : "";
            if (OfCheck(rights, catalog, check with { Node = request.Node.Name, ServiceName = name }) is { } needed)
                return needed;
        }

        return null;
    }

    /// <summary>Returns the missing right for a deregistration, or null. The right to write a node includes everything on it.</summary>
    public static AclRight? Missing(Authorizer rights, CatalogTables catalog, DeregisterRequest request)
    {
        AclRight? ofNode = OfNode(rights, catalog.FindNode(request.Node)?.Name ?? request.Node);
        if (ofNode is null)
            return null;
        if (request.ServiceId.Length > 0 && catalog.FindService(request.Node, request.ServiceId) is { } service)
            return OfService(rights, service.Name);
        if (request.CheckId.Length > 0 && catalog.FindCheck(request.Node, request.CheckId) is { } check)
            return OfCheck(rights, check);
        return ofNode;
    }

    /// <summary>
    /// Returns the first missing right to write a node. The stored name may differ in case, and the node may replace another one with its id. Rights to all these
    /// names are necessary.
    /// </summary>
    public static AclRight? OfNode(Authorizer rights, CatalogTables catalog, NodeRecord node) =>
        OfNode(rights, node.Name)
        ?? (catalog.FindNode(node.Name) is { } before ? OfNode(rights, before.Name) : null)
        ?? (catalog.FindNodeById(node.Id) is { } replaced ? OfNode(rights, replaced.Name) : null);

    /// <summary>Returns the first missing right to write a service, to replace the one with its id, and to the stored name, which may differ in case.</summary>
    public static AclRight? OfService(Authorizer rights, CatalogTables catalog, ServiceRecord service) =>
        OfService(rights, service, catalog.FindService(service.Node, service.Id))
        ?? (catalog.NameOfService(service.Name) is { } known ? OfService(rights, known) : null);

    /// <summary>Returns the first missing right to write a check, and to replace the one with its id. The name of a registered service comes from the catalog, not from the check.</summary>
    public static AclRight? OfCheck(Authorizer rights, CatalogTables catalog, CheckRecord check) =>
        OfCheck(rights, check with { ServiceName = catalog.FindService(check.Node, check.ServiceId)?.Name ?? check.ServiceName })
        ?? (catalog.FindCheck(check.Node, check.CheckId) is { } before ? OfCheck(rights, before) : null);

    /// <summary>Returns the right to write a node if it is missing.</summary>
    public static AclRight? OfNode(Authorizer rights, string node) => rights.Missing(new AclRight(AclResource.Node, AclLevel.Write, node));

    /// <summary>Returns the first missing right to write a service, the replaced one, a proxy's destination and its patches.</summary>
    public static AclRight? OfService(Authorizer rights, ServiceRecord service, ServiceRecord? before) =>
        OfService(rights, service.Name)
        ?? (before is null ? null : OfService(rights, before.Name))
        ?? (service is { Kind: ServiceKinds.ConnectProxy, Proxy.DestinationServiceName: { Length: > 0 } destination }
            ? OfService(rights, destination)
            : null)
        ?? ProxyPatch.MissingRight(rights, ProxyPatch.AddedBy(service, before));

    /// <summary>Returns the right to write a check if it is missing. It is that of its service or node.</summary>
    public static AclRight? OfCheck(Authorizer rights, CheckRecord check) => check.ServiceId.Length == 0 ? OfNode(rights, check.Node) : OfService(rights, check.ServiceName);

    /// <summary>Returns the right to write a service if it is missing.</summary>
    public static AclRight? OfService(Authorizer rights, string service) => rights.Missing(new AclRight(AclResource.Service, AclLevel.Write, service));
}
