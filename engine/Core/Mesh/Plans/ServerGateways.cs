using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>The mesh gateways that lead to servers, and the names by which they route. Servers and the plans of gateways must agree on both (datacenters 5). Pure.</summary>
public static class ServerGateways
{
    /// <summary>A gateway leads to servers if this key of its metadata is 1.</summary>
    public const string MetaKey = "consul-wan-federation";

    /// <summary>The name in the TLS hello for one server, or without a node for any server of the datacenter. What a host name cannot hold becomes a dash.</summary>
    public static string NameOf(string? node, string datacenter, string domain) =>
        $"{(node is null ? "" : new string(Array.ConvertAll(node.ToCharArray(), static c => char.IsAsciiLetterOrDigit(c) || c == '.' ? c : '-')) + ".")}server.{datacenter}.{domain}".ToLowerInvariant();

    /// <summary>The gateways of this datacenter to try, as host:port in the LAN.</summary>
    public static IEnumerable<string> Local(StateRoot root) =>
        ToTry(PeerAddresses.Gateways(root, PeerAddresses.GatewayNames(root))).Select(PeerAddresses.LanOf).Select(PeerAddresses.Text);

    /// <summary>The gateways of another datacenter to try, as host:port in the WAN.</summary>
    public static IEnumerable<string> Of(StateRoot root, string datacenter) =>
        ToTry(root.FederationStates.ByDatacenter.GetValueOrDefault(datacenter)?.MeshGateways ?? [])
            .Select(PeerAddresses.WanOf).Select(PeerAddresses.Text);

    /// <summary>The datacenters with a gateway.</summary>
    public static IEnumerable<string> Datacenters(StateRoot root) => root.FederationStates.ByDatacenter.Keys.Where(datacenter => Of(root, datacenter).Any());

    /// <summary>
    /// Returns the gateways to store for a datacenter. If it reports none that leads to servers, those that did stay as critical ones:
    /// with a copy that has no address, other datacenters could never learn that a gateway is back.
    /// </summary>
    public static ServiceInstance[] KeepingLast(ServiceInstance[] reported, ServiceInstance[] stored)
    {
        if (Array.Exists(reported, static gateway => LeadsToServers(gateway.Service)))
            return reported;
        bool IsReplaced(ServiceInstance old) =>
            Array.Exists(reported, each => each.Node.Name == old.Node.Name && each.Service.Id == old.Service.Id);
        return [.. reported, .. stored.Where(old => LeadsToServers(old.Service) && !IsReplaced(old)).Select(AsDeregistered)];
    }

    internal static bool LeadsToServers(ServiceRecord gateway) => gateway.Meta?.GetValueOrDefault(MetaKey) == "1";

    private static ServiceInstance[] ToTry(ServiceInstance[] gateways) =>
        PeerAddresses.HealthyOrAll(Array.FindAll(gateways, static gateway => LeadsToServers(gateway.Service)));

    private static ServiceInstance AsDeregistered(ServiceInstance gateway) => new(gateway.Node, gateway.Service,
    [
        new CheckRecord
        {
            Node = gateway.Node.Name,
            CheckId = "_deregistered",
            Name = "The gateway is no longer registered",
            Status = CheckStatus.Critical,
        },
    ]);
}
