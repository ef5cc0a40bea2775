using System.Net;
using System.Net.Sockets;

namespace Praetor.Tests.Support;

/// <summary>Addresses and ports that no other test of this run takes.</summary>
internal static class Loopback
{
    private const int Networks = 200 * 256;

    // Random, so that two runs on one machine seldom meet.
    private static int s_network = Random.Shared.Next(Networks);

    /// <summary>Returns 127.x.y for agents at 127.x.y.1, 2, ... Counted, because hundreds of random ones would collide.</summary>
    public static string FreshNetwork()
    {
        int number = Interlocked.Increment(ref s_network) % Networks;
        return $"127.{20 + (number / 256)}.{number % 256}";
    }

    /// <summary>An address that no other test of this run and, with all likelihood, no other process uses.</summary>
    public static string FreshAddress()
    {
        byte[] bytes = Guid.NewGuid().ToByteArray();
        return $"127.{(bytes[0] % 200) + 20}.{bytes[1]}.{(bytes[2] % 250) + 1}";
    }

    /// <summary>Returns a socket that holds a UDP port and refuses all datagrams, because it is connected to itself.</summary>
    public static Socket RefusingUdpPort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Connect(socket.LocalEndPoint!);
        return socket;
    }
}
