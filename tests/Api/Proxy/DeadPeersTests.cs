using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Proxy.Http1;
using Praetor.Api.Proxy.Links;

namespace Praetor.Tests.Proxy;

/// <summary>When a machine counts as dead (mesh 14). Neighbours/traffic.sh cuts a real link.</summary>
public sealed class DeadPeersTests
{
    [Theory]
    [InlineData(25_000, 7, 0, true)]
    [InlineData(25_000, 0, 3, true)]
    [InlineData(24_000, 7, 0, false)]
    [InlineData(120_000, 0, 0, false)]
    [InlineData(120_000, 0, 1, false)]
    public void A_peer_is_dead_if_it_is_long_silent_and_was_asked_several_times(int silentMs, byte retransmits, byte probes, bool isDead)
    {
        byte[] info = new byte[DeadPeers.InfoBytes];
        (info[2], info[3]) = (retransmits, probes);
        BitConverter.TryWriteBytes(info.AsSpan(56), silentMs);
        Assert.Equal(isDead, DeadPeers.IsDead(info));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_idle_connection_that_was_ended_as_dead_is_unfit_for_the_next_call(bool useLoops)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Link link = await Link.DialAsync("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port, useLoops, default);
        using var call = new Http1Call(link, pool: null!);
        Assert.True(call.IsQuiet);
        link.Abort();
        Assert.False(call.IsQuiet);
    }

    [Theory]
    [InlineData("192.0.2.1:21000", 1)]
    [InlineData("127.0.0.1:21000", 0)]
    public async Task Only_a_connection_to_another_machine_gets_keep_alive(string peer, int isOn)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using Link link = await Link.DialAsync("localhost", ((IPEndPoint)listener.LocalEndpoint).Port, useLoops: true, default);
        new DeadPeers(TimeProvider.System, NullLogger.Instance).Watch(link, IPEndPoint.Parse(peer));
        Assert.Equal(isOn, link.Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
    }
}
