using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Dns.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport.Sockets;

/// <summary>A wildcard address means what it means to Go (config 3.2).</summary>
public sealed class WildcardTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    /// <summary>Each wildcard with a client of each family.</summary>
    public static TheoryData<string, string> Pairs => new()
    {
        { "0.0.0.0", "127.0.0.1" }, { "0.0.0.0", "::1" }, { "::", "127.0.0.1" }, { "::", "::1" },
    };

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task A_listener_takes_both_families_and_shows_addresses_as_they_were_given(string wildcard, string client)
    {
        using var listener = SocketListener.Open(new IPEndPoint(IPAddress.Parse(wildcard), 0), static _ => { });
        var accepted = new TaskCompletionSource<AcceptedSocket>(TaskCreationOptions.RunContinuationsAsynchronously);
        listener.Start(accepted.SetResult, useLoops: true, TimeProvider.System, NullLogger.Instance);
        var place = (IPEndPoint)listener.EndPoint;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

        await socket.ConnectAsync(IPAddress.Parse(client), place.Port);

        using AcceptedSocket served = await accepted.Task.WaitAsync(s_patience);
        Assert.Equal((wildcard, client), (place.Address.ToString(), served.Client!.Address.ToString()));
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task DNS_takes_both_families_over_UDP_and_TCP(string wildcard, string client)
    {
        (Socket udp, Socket tcp) = BoundSockets.Bind(new IPEndPoint(IPAddress.Parse(wildcard), 0));
        using Socket datagrams = udp, streams = tcp;
        var target = new IPEndPoint(IPAddress.Parse(client), ((IPEndPoint)tcp.LocalEndPoint!).Port);
        using Socket sender = new(SocketType.Dgram, ProtocolType.Udp), dialer = new(SocketType.Stream, ProtocolType.Tcp);

        await sender.SendToAsync(new byte[3], target);
        await dialer.ConnectAsync(target);

        Assert.Equal(3, await udp.ReceiveAsync(new byte[8]).WaitAsync(s_patience));
        using Socket accepted = await tcp.AcceptAsync().WaitAsync(s_patience);
        Assert.Equal(target.Address, BoundSocket.PeerOf(accepted)!.Address);
    }

    [Theory]
    [InlineData("0.0.0.0 ::", "0.0.0.0:1")]
    [InlineData("::1 :: 10.0.0.1 /a.sock", "[::]:1 /a.sock")]
    [InlineData("127.0.0.1 ::1 127.0.0.1", "127.0.0.1:1 [::1]:1")]
    public void An_address_that_another_covers_is_not_bound(string given, string bound)
    {
        List<ListenAddress> listeners = [.. given.Split(' ').Select(static each =>
            each[0] == '/' ? new ListenAddress(null, each) : new ListenAddress(new IPEndPoint(IPAddress.Parse(each), 1), null))];
        Assert.Equal(bound, string.Join(' ', ListenAddress.ToBind(listeners)));
    }
}
