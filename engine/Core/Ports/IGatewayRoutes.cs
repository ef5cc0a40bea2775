namespace Praetor.Core.Ports;

/// <summary>Finds the mesh gateways that lead to the servers of other datacenters (datacenters 5). Thread-safe.</summary>
public interface IGatewayRoutes
{
    /// <summary>Returns the ways to a server, in the order in which they are tried. An empty id stands for any server of the datacenter.</summary>
    IReadOnlyList<GatewayRoute> To(ServerAddress server);

    /// <summary>Reports the way that has led to a server.</summary>
    void OnConnected(ServerAddress server, GatewayRoute route);
}

/// <summary>One way to a server of another datacenter.</summary>
/// <param name="Gateway">host:port of a mesh gateway.</param>
/// <param name="ServerName">The name in the TLS hello, by which gateways route.</param>
/// <param name="IsLocal">True for a gateway of this datacenter.</param>
public sealed record GatewayRoute(string Gateway, string ServerName, bool IsLocal);
