using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;

namespace Praetor.Transport.Gateways;

/// <summary>Connects to a server of another datacenter through the first mesh gateway that leads there (datacenters 5).</summary>
internal static class GatewayDialing
{
    /// <exception cref="ServerCallException">No gateway leads to the server; nothing has run.</exception>
    public static async Task<DialedConnection> DialAsync(Dialer dialer, IGatewayRoutes routes, ServerAddress to, Lane lane, TimeSpan timeout, CancellationToken cancellation)
    {
        if (!dialer.UsesTls)
            throw Dialer.Failed(to, "cannot dial via a mesh gateway when outgoing TLS is disabled", null);
        IReadOnlyList<GatewayRoute> ways = routes.To(to);
        ServerCallException? last = null;
        foreach (GatewayRoute way in ways)
        {
            try
            {
                // A silent gateway must leave time for the next one.
                DialedConnection connection = await dialer.DialAsync(to with { Address = way.Gateway }, way.ServerName, lane, ways.Count > 1 ? timeout / 2 : timeout, cancellation).ConfigureAwait(false);
                routes.OnConnected(to, way);
                return connection;
            }
            catch (ServerCallException failed)
            {
                last = failed;
            }
        }

        throw last ?? new ServerCallException("Remote DC has no server currently reachable: no mesh gateway is known that leads there", mayHaveRun: false);
    }
}
