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

    /// <summary>The healthy gateways of this datacenter, as host:port in the LAN.</summary>
    public static IEnumerable<string> Local(StateRoot root) => PeerAddresses.Gateways(root, PeerAddresses.GatewayNames(root)).Where(IsUsable).Select(PeerAddresses.LanOf).Select(PeerAddresses.Text);

    /// <summary>The healthy gateways of another datacenter, as host:port in the WAN.</summary>
    public static IEnumerable<string> Of(StateRoot root, string datacenter) =>
        (root.FederationStates.ByDatacenter.GetValueOrDefault(datacenter)?.MeshGateways ?? []).Where(IsUsable).Select(PeerAddresses.WanOf).Select(PeerAddresses.Text);

    /// <summary>The datacenters with a healthy gateway.</summary>
    public static IEnumerable<string> Datacenters(StateRoot root) => root.FederationStates.ByDatacenter.Keys.Where(datacenter => Of(root, datacenter).Any());

    internal static bool LeadsToServers(ServiceRecord gateway) => gateway.Meta?.GetValueOrDefault(MetaKey) == "1";

    private static bool IsUsable(ServiceInstance gateway) => gateway.NotCritical && LeadsToServers(gateway.Service);
}
