using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Hosting.Move;

/// <summary>
/// A port for Consul's DNS that no other front on this host takes. It must stay unbound until Consul starts, so its number is even, and
/// the front holds the UDP port above it instead.
/// </summary>
internal sealed class ReservedPort(IPEndPoint place, Socket marker) : IDisposable
{
    public IPEndPoint Place => place;

    /// <summary>Draws below the ports that are given out without asking: to Envoy's admin API, by Nomad, and to connections.</summary>
    /// <exception cref="SocketException">None was free.</exception>
    public static ReservedPort Draw(IPAddress address, Random random)
    {
        for (int left = 100; ; left--)
        {
            var place = new IPEndPoint(address, random.Next(12_000, 19_000) & ~1);
            Socket? marker = null;
            try
            {
                marker = BoundSocket.Open(new IPEndPoint(address, place.Port + 1), SocketType.Dgram);
                (Socket udp, Socket tcp) = BoundSockets.Bind(place);
                using (udp)
                using (tcp)
                    return new ReservedPort(place, marker);
            }
            catch (SocketException)
            {
                marker?.Dispose();
                if (left == 0)
                    throw;
            }
        }
    }

    public void Dispose() => marker.Dispose();
}
