using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Tests.Support;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport.Sockets;

public sealed class SocketListenerTests
{
    /// <summary>The close races with the loop, so it takes many rounds with different pauses to meet the loop at work.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_port_of_a_closed_listener_is_free_at_once(bool useLoops)
    {
        var address = IPAddress.Parse($"{Loopback.FreshNetwork()}.1");
        for (int round = 0; round < 2000; round++)
        {
            var listener = SocketListener.Open(new IPEndPoint(address, 0), static _ => { });
            _ = listener.AcceptAllAsync(static socket => socket.Dispose(), useLoops, TimeProvider.System, NullLogger.Instance);
            Thread.SpinWait(round);

            listener.Dispose();

            Assert.Null(Record.Exception(() => SocketListener.Open(listener.EndPoint, static _ => { }).Dispose()));
        }
    }
}
