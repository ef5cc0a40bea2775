using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Wire;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Dns.Sockets;

/// <summary>Uses one system call per datagram; works on all systems.</summary>
internal sealed class PlainUdpLoop(Socket socket, Responder? responder, IDnsAnswers later, RequestLog log)
    : UdpLoop(socket, responder, later, log)
{
    /// <inheritdoc/>
    protected override void Serve()
    {
        byte[] packet = new byte[DnsLimits.MessageBytes], reply = new byte[DnsLimits.MessageBytes];
        SocketAddress client = new(Socket.AddressFamily);
        int failuresInARow = 0;
        while (!IsStopping)
        {
            int received;
            try
            {
                client.Size = client.Buffer.Length;
                received = Socket.ReceiveFrom(packet, SocketFlags.None, client);
                failuresInARow = 0;
            }
            catch (SocketException) when (!IsStopping && ++failuresInARow < SocketPolicy.MaxReceiveFailures)
            {
                continue; // for example an ICMP error for an earlier reply, which some systems report here
            }

            long begun = Log.Begin();
            int length = Answer(packet.AsSpan(0, received), EndPointOf(client).Address.GetAddressBytes(), reply);
            if (length < 0)
                AnswerLater(packet.AsSpan(0, received).ToArray(), client);
            if (length <= 0)
                continue;
            try
            {
                Socket.SendTo(reply.AsSpan(0, length), SocketFlags.None, client);
                if (Log.IsOn)
                    Log.Served(packet.AsSpan(0, received), begun, EndPointOf(client), "udp");
            }
            catch (SocketException e) when (!IsStopping)
            {
                Log.SendFailed(EndPointOf(client), e.Message);
            }
        }
    }

    private void AnswerLater(byte[] packet, SocketAddress from)
    {
        IPEndPoint client = EndPointOf(from);
        AnswerLater(packet, client, reply =>
        {
            try
            {
                Socket.SendTo(reply.Span, SocketFlags.None, client);
                return null;
            }
            catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
            {
                return gone.Message;
            }
        });
    }

    private IPEndPoint EndPointOf(SocketAddress client) => BoundSocket.Plain(Socket.LocalEndPoint!.Create(client))!;
}
