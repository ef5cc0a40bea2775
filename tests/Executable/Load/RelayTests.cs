using System.Net;
using System.Net.Sockets;
using Praetor.Load.Relaying;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Load;

/// <summary>The network between sites that tests and measurements use.</summary>
public sealed class RelayTests : IAsyncDisposable
{
    private const int Port = 8302;

    private readonly Relay _relay = new(TimeSpan.FromMilliseconds(5));
    private readonly (IPEndPoint Bound, IPEndPoint Advertised) _east;
    private readonly (IPEndPoint Bound, IPEndPoint Advertised) _west;

    public RelayTests() => (_east, _west) = (Add("east"), Add("west"));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_connection_stands_still_during_a_cut_goes_on_after_it_and_ends_with_a_reset()
    {
        using var listener = new TcpListener(_west.Bound);
        listener.Start();
        using var near = new TcpClient(new IPEndPoint(_east.Bound.Address, 0));
        await near.ConnectAsync(_west.Advertised, Cancellation);
        using TcpClient far = await listener.AcceptTcpClientAsync(Cancellation);
        byte[] sent = new byte[300_000], received = new byte[sent.Length];
        new Random(1).NextBytes(sent);

        _relay.CutOff("west");
        await near.GetStream().WriteAsync(sent, Cancellation);
        Assert.False(far.Client.Poll(TimeSpan.FromMilliseconds(100), SelectMode.SelectRead));
        _relay.Heal();
        await far.GetStream().ReadExactlyAsync(received, Cancellation);

        Assert.Equal(sent, received);
        Assert.Equal((sent.Length, 0L), (_relay.Bytes("east", "west"), _relay.Bytes("west", "east")));
        _relay.Reset();
        Assert.True(far.Client.Poll(TimeSpan.FromSeconds(60), SelectMode.SelectRead) && far.Available == 0);
    }

    [Fact]
    public async Task Packets_pass_a_firewall_in_one_direction_and_come_from_the_advertised_address()
    {
        using UdpClient east = new(_east.Bound), west = new(_west.Bound);
        _relay.Block("east", "west");

        await east.SendAsync(new byte[1], _west.Advertised, Cancellation);
        await west.SendAsync(new byte[2], _east.Advertised, Cancellation);

        UdpReceiveResult received = await east.ReceiveAsync(Cancellation);
        Assert.Equal((2, _west.Advertised), (received.Buffer.Length, received.RemoteEndPoint));
        Assert.False(west.Client.Poll(TimeSpan.FromMilliseconds(100), SelectMode.SelectRead));
    }

    public ValueTask DisposeAsync() => _relay.DisposeAsync();

    private (IPEndPoint, IPEndPoint) Add(string site)
    {
        (string bound, string advertised) = (Loopback.FreshAddress(), Loopback.FreshAddress());
        _relay.Add(site, bound, advertised, Port);
        return (new IPEndPoint(IPAddress.Parse(bound), Port), new IPEndPoint(IPAddress.Parse(advertised), Port));
    }
}
