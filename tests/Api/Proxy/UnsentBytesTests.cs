using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Listeners;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Ports;

namespace Praetor.Tests.Proxy;

/// <summary>The bound of what the kernel queues for a peer that does not read.</summary>
public sealed class UnsentBytesTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Dialed_and_accepted_connections_have_the_bound_of_a_proxy(bool useLoops)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs TCP_NOTSENT_LOWAT");
        PlanListener plan = PlanReader.Read("""{"ID":"p","Listeners":[{"Address":"127.0.0.1"}]}"""u8.ToArray()).Listeners[0];
        using Socket listener = ListeningSocket.Open(plan, NullLogger.Instance);

        using Link dialed = await Link.DialAsync(listener.LocalEndPoint!, null, useLoops, TestContext.Current.CancellationToken);
        using Socket accepted = await listener.AcceptAsync(TestContext.Current.CancellationToken);

        Assert.Equal((UnsentBytes.OfProxy, UnsentBytes.OfProxy), (BoundOf(dialed.Socket), BoundOf(accepted)));
    }

    private static int BoundOf(Socket socket)
    {
        const int NotSentLowWater = 25;
        byte[] value = new byte[sizeof(int)];
        socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, NotSentLowWater, value);
        return BitConverter.ToInt32(value);
    }
}
