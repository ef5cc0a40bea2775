using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Gossip;

/// <summary>
/// Converts between the two address types of sockets without allocating for each datagram. Bounded, because source addresses are easily
/// forged. Thread-safe.
/// </summary>
/// <param name="family">Family of the socket.</param>
internal sealed class EndPointCache(AddressFamily family)
{
    // More than the members of any pool. When it is exceeded, the cache is cleared.
    private const int MaxEntries = 16 * 1024;

    private readonly ConcurrentDictionary<SocketAddress, IPEndPoint> _endPoints = new();
    private readonly ConcurrentDictionary<IPEndPoint, SocketAddress> _addresses = new();

    /// <summary>The end point of an address. The caller may reuse the address buffer afterwards.</summary>
    public IPEndPoint EndPointOf(SocketAddress address)
    {
        if (_endPoints.TryGetValue(address, out IPEndPoint? known))
            return known;
        if (_endPoints.Count >= MaxEntries)
            _endPoints.Clear();
        var copy = new SocketAddress(address.Family, address.Size);
        address.Buffer.Span[..address.Size].CopyTo(copy.Buffer.Span);
        var any = new IPEndPoint(address.Family == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any, 0);
        return _endPoints[copy] = BoundSocket.Plain(any.Create(copy))!;
    }

    /// <summary>The address of an end point.</summary>
    public SocketAddress AddressOf(IPEndPoint endPoint)
    {
        if (_addresses.TryGetValue(endPoint, out SocketAddress? known))
            return known;
        if (_addresses.Count >= MaxEntries)
            _addresses.Clear();
        IPAddress sent = family == AddressFamily.InterNetworkV6 ? endPoint.Address.MapToIPv6() : endPoint.Address;
        return _addresses[new IPEndPoint(endPoint.Address, endPoint.Port)] = new IPEndPoint(sent, endPoint.Port).Serialize();
    }
}
