using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Who may act as a proxy, and who may learn that it exists (mesh 14). Pure.</summary>
public static class ProxyRights
{
    /// <summary>Returns the right that a proxy needs.</summary>
    /// <param name="service">The service that it stands for. Null if the proxy is unknown to the caller: the right then names none.</param>
    public static AclRight Needed(string? service) => service is null
        ? new AclRight(AclResource.Service, AclLevel.Write, Scope: AclScope.Any)
        : new AclRight(AclResource.Service, AclLevel.Write, service);

    /// <summary>The text for a proxy that is missing or hidden.</summary>
    public static string Unknown(string node, string id) => $"no proxy with ID {GoQuote.Quote(id)} on node {GoQuote.Quote(node)}";

    /// <summary>Returns the service that a sidecar stands for, or the name of a gateway.</summary>
    public static string ServiceOf(ServiceRecord proxy) => proxy.MeshDestination ?? proxy.Name;

    /// <summary>Returns a registration if the caller may act as this proxy, or may read it in the catalog. Otherwise null.</summary>
    public static ServiceRecord? Known(ServiceRecord? proxy, Authorizer rights) =>
        proxy is not null && (rights.Allows(Needed(ServiceOf(proxy))) || (rights.NodeRead(proxy.Node) && rights.ServiceRead(proxy.Name)))
            ? proxy
            : null;
}
