using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns;

/// <summary>The loops behind the listeners: both kinds answer and stop, and a socket that fails is tried again.</summary>
public class LoopTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly DnsWorld _world = new DnsWorld().Node("n1", "10.0.0.1");

    private UdpLoop Create(bool batched, Socket socket, ILogger? logger = null, bool hasResponder = true)
    {
        Assert.SkipUnless(!batched || OperatingSystem.IsLinux(), "Linux only");
        Responder? responder = hasResponder ? new(_world.Backend, 1) : null;
        RequestLog log = new(logger ?? NullLogger.Instance, TimeProvider.System);
        return batched ? new BatchedUdpLoop(socket, responder, Answers(), log) : new PlainUdpLoop(socket, responder, Answers(), log);
    }

    private DeferredAnswers Answers() => new(new ResponderPool(_world.Backend, 1), new Recursors(() => _world.Backend.Settings.Options, TimeProvider.System, NullLogger.Instance));

    private static Socket Bound()
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public async Task A_loop_answers_until_it_is_stopped(bool batched, bool hasResponder)
    {
        using Socket socket = Bound();
        UdpLoop loop = Create(batched, socket, hasResponder: hasResponder);
        loop.Start();
        using UdpClient client = new(AddressFamily.InterNetwork);
        client.Connect((IPEndPoint)socket.LocalEndPoint!);
        using CancellationTokenSource limit = new(s_patience);
        for (int i = 0; i < 100; i++)
        {
            await client.SendAsync(new byte[] { 1, 2, 3 }, limit.Token); // silence
            await client.SendAsync(new DnsQuery("n1.node.consul").ToBytes(), limit.Token);
            Assert.Equal(["10.0.0.1"], DnsMessage.Parse((await client.ReceiveAsync(limit.Token)).Buffer).AnswerData);
        }
        Assert.False(loop.Completion.IsCompleted);
        loop.RequestStop();
        BoundSockets.Wake(socket);
        await loop.Completion.WaitAsync(s_patience);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_socket_is_used_again_after_a_temporary_failure(bool batched)
    {
        using Socket socket = Bound();
        var log = new RecordedLog();
        UdpLoop loop = Create(batched, socket, log);
        socket.Blocking = false; // every receive fails at once
        loop.Start();
        await log.UntilAsync("DNS listener failed, trying again");
        socket.Blocking = true;
        using UdpClient client = new(AddressFamily.InterNetwork);
        client.Connect((IPEndPoint)socket.LocalEndPoint!);
        using CancellationTokenSource limit = new(s_patience);
        await client.SendAsync(new DnsQuery("n1.node.consul").ToBytes(), limit.Token);
        Assert.Equal(["10.0.0.1"], DnsMessage.Parse((await client.ReceiveAsync(limit.Token)).Buffer).AnswerData);
        loop.RequestStop();
        await client.SendAsync(new byte[] { 1 }, limit.Token);
        await loop.Completion.WaitAsync(s_patience);
    }

    [Fact]
    public async Task A_listener_that_fails_is_logged()
    {
        Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var log = new RecordedLog();
        var time = new ManualTime();
        await using TcpListenerLoop loop = new(listener, Answers(), time, new RequestLog(log, time));
        loop.Start();
        listener.Dispose();
        await log.UntilAsync("failed to accept a connection");
    }
}
