using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Peering;

namespace Praetor.Core.Mesh.Exports;

/// <summary>Where peers reach this cluster, and how they recognize it (mesh 10, datacenters 6.7). Pure.</summary>
public static class PeerAddresses
{
    /// <summary>True if peerings pass the mesh gateways.</summary>
    public static bool IsThroughGateways(StateRoot root) => root.ConfigEntries.All(MeshSettings.Description).Any(static mesh => mesh.Peering?.PeerThroughMeshGateways == true);

    /// <summary>What peers get to know of this cluster, without exported names.</summary>
    public static PeerFacts FactsOf(StateRoot root, string datacenter) => new()
    {
        Datacenter = datacenter,
        TrustDomain = root.CertificateAuthority.TrustDomain,
        Roots = [.. root.CertificateAuthority.Roots.Select(static each => each.Certificate)],
        Addresses = [.. (IsThroughGateways(root) ? Gateways(root, GatewayNames(root)).Select(WanOf).Select(Text) : OfServers(root, null)).Take(ImportRules.MaxListed)],
    };

    /// <summary>The addresses of the servers that accept peers: of all, or of the one with this id.</summary>
    public static IEnumerable<string> OfServers(StateRoot root, string? nodeId) => root.Catalog.Service(ServiceRecord.OfServers).Instances
        .Where(server => nodeId is null || server.Node.Id == nodeId)
        .Select(static server => int.TryParse(server.Service.Meta?.GetValueOrDefault("grpc_tls_port"), out int port) ? Text(WanOf(server) with { Port = port }) : null).OfType<string>();

    /// <summary>The addresses of the local mesh gateways, if peerings pass them.</summary>
    public static IEnumerable<string> OfLocalGateways(StateRoot root) =>
        !IsThroughGateways(root) ? [] : HealthyOrAll(Gateways(root, GatewayNames(root))).Select(LanOf).Select(Text);

    /// <summary>Returns the gateways that servers try. If none is healthy these are all, because servers have no other way.</summary>
    internal static ServiceInstance[] HealthyOrAll(ServiceInstance[] gateways) =>
        Array.FindAll(gateways, static gateway => gateway.NotCritical) is { Length: > 0 } healthy ? healthy : gateways;

    internal static ServiceAddress LanOf(ServiceInstance instance) => new(Texts.FirstOf(instance.Service.Address, instance.Node.Address), instance.Service.Port);

    internal static IEnumerable<string> GatewayNames(StateRoot root) =>
        root.Catalog.Variants().Where(static each => each.Kind == ServiceKinds.MeshGateway)
            .Select(static each => CatalogKey.Lower(each.Name)).Distinct();

    internal static ServiceInstance[] Gateways(StateRoot root, IEnumerable<string> names) =>
        [.. names.SelectMany(name => root.Catalog.Service(name).Instances).Where(static instance => instance.Service.Kind == ServiceKinds.MeshGateway)];

    internal static ServiceAddress WanOf(ServiceInstance instance)
    {
        (NodeRecord node, ServiceRecord service, _) = instance;
        ServiceAddress? wan = service.TaggedAddresses?.GetValueOrDefault("wan");
        string? address = Array.Find([wan?.Address, service.Address, node.TaggedAddresses?.GetValueOrDefault("wan")], static address => !string.IsNullOrEmpty(address));
        return new ServiceAddress(address ?? node.Address, wan is { Port: > 0 } ? wan.Port : service.Port);
    }

    internal static string Text(ServiceAddress at) => Hosts.WithPort(at.Address, at.Port);
}
