using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Tests.Support;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport.Sockets;

public sealed class SocketListenerTests
{
    /// <summary>The close races with the loop, so it takes many rounds with different pauses to meet the loop at work.</summary>
    [Slow]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_port_of_a_closed_listener_is_free_at_once(bool useLoops)
    {
        var address = IPAddress.Parse($"{Loopback.FreshNetwork()}.1");
        for (int round = 0; round < 2000; round++)
        {
            var listener = SocketListener.Open(new IPEndPoint(address, 0), static _ => { });
            listener.Start(static socket => socket.Dispose(), useLoops, TimeProvider.System, NullLogger.Instance);
            Thread.SpinWait(round);

            listener.Dispose();

            Assert.Null(Record.Exception(() => SocketListener.Open(listener.EndPoint, static _ => { }).Dispose()));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Any_failure_is_logged_and_costs_only_its_connection(bool useLoops)
    {
        var log = new RecordedLog();
        using var listener = SocketListener.Open(new IPEndPoint(IPAddress.Loopback, 0), static _ => { });
        listener.Start(static _ => throw new InvalidOperationException("no thread"), useLoops, TimeProvider.System, log);

        for (int i = 0; i < 2; i++)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(listener.EndPoint);
            using var connection = new RawConnection(socket);
            Assert.True(await connection.IsClosedAsync());
        }

        Assert.True(log.Contains($"failed to accept a connection: address={listener.EndPoint} error=no thread"));
    }

    [Fact]
    public void A_loop_whose_thread_cannot_start_is_not_used()
    {
        Assert.SkipUnless(EpollLoop.IsSupported, "needs epoll");
        Assert.Null(EpollLoop.TryStart(static _ => throw new InsufficientMemoryException()));
    }
}
