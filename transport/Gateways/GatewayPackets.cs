using System.Net;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Transport.Gossip;

namespace Praetor.Transport.Gateways;

/// <summary>
/// WAN gossip through mesh gateways (datacenters 5). Packets and exchanges for other datacenters travel as calls, and so share their TLS connections.
/// They are sealed with the gossip key as on the port. Servers of this datacenter are still reached over the port. Thread-safe.
/// </summary>
/// <param name="port">The port of the WAN pool.</param>
/// <param name="self">The address of this server in the pool.</param>
/// <param name="receiver">The pool. It must accept several packets at once.</param>
/// <param name="calls">Sends the calls.</param>
/// <param name="serverAt">Returns the server of another datacenter that has an address in the pool, or null.</param>
public sealed class GatewayPackets(GossipPort port, IPEndPoint self, IPacketReceiver receiver, IRpcClient calls, Func<IPEndPoint, ServerAddress?> serverAt) : IPackets
{
    /// <summary>Bounds the memory of packets that wait for stalled gateways.</summary>
    private const int MaxPacketsUnderWay = 1024;

    private static readonly TimeSpan s_packetTimeout = TimeSpan.FromSeconds(5);

    private int _underWay;

    /// <summary>Returns an address for joining that stands for any server of a datacenter.</summary>
    public static IPEndPoint AnyServerOf(string datacenter) => new AnyServer(datacenter);

    /// <inheritdoc/>
    public bool TrySend(IPEndPoint to, ReadOnlySpan<byte> packet)
    {
        if (serverAt(to) is not { } server)
            return port.TrySend(to, packet);
        if (Volatile.Read(ref _underWay) >= MaxPacketsUnderWay)
        {
            port.Drops.Count(PacketDrop.NotSent);
            return false;
        }

        byte[] datagram = new byte[packet.Length + PacketCipher.MaxOverheadBytes];
        int length = port.Cipher.Seal(SealKind.Packet, packet, datagram);
        Duties.OfProcess.Track("WAN packet", SendAsync(server, Envelope(datagram.AsMemory(0, length))));
        return true;
    }

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ExchangeAsync(IPEndPoint to, ReadOnlyMemory<byte> request, TimeSpan timeout, bool isSecret, CancellationToken cancellation)
    {
        if ((to is AnyServer any ? any.Target : serverAt(to)) is not { } server)
            return await port.ExchangeAsync(to, request, timeout, isSecret, cancellation).ConfigureAwait(false);
        try
        {
            using var sent = new MemoryStream();
            await ExchangeCodec.WriteAsync(sent, port.Cipher, SealKind.Request, ExchangeContent.Bytes, request, isSecret, cancellation).ConfigureAwait(false);
            using var answer = new ReadOnlyMemoryStream(await calls
                .CallAsync(server, ServerMethod.WanExchange, Envelope(sent.ToArray()), timeout, cancellation).ConfigureAwait(false));
            return await port.ReadAnswerAsync(answer, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is ServerCallException or ServerErrorException or ExchangeRefusedException or IOException)
        {
            throw new PacketExchangeException(GoQuote.Printable(failure.Message), failure);
        }
    }

    /// <summary>Answers <see cref="ServerMethod.WanPacket"/>.</summary>
    public ValueTask<ReadOnlyMemory<byte>> TakePacketAsync(ReadOnlyMemory<byte> call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        (IPEndPoint from, byte[] datagram) = Open(call.Span);
        if (port.Cipher.TryOpen(SealKind.Packet, datagram, new byte[datagram.Length], out ReadOnlySpan<byte> packet) is { } drop)
            port.Drops.Count(drop);
        else
            receiver.OnPacket(from, packet);
        return default;
    }

    /// <summary>Answers <see cref="ServerMethod.WanExchange"/>.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> call, CancellationToken cancellation)
    {
        (IPEndPoint from, byte[] request) = Open(call.Span);
        using MemoryStream received = new(request), sent = new();
        (ExchangeContent content, ReadOnlyMemory<byte> answer, bool isSealed) = await port.AnswerAsync(received, from, mayEnter: true, receiver, cancellation).ConfigureAwait(false);
        await ExchangeCodec.WriteAsync(sent, port.Cipher, SealKind.Answer, content, answer, isSealed, cancellation).ConfigureAwait(false);
        return sent.ToArray();
    }

    /// <summary>The connection comes from a gateway, so the sender names its address itself.</summary>
    private byte[] Envelope(ReadOnlyMemory<byte> content) => FieldWriter.ToBytes(to =>
    {
        to.Text(self.ToString());
        to.Bytes(content.Span);
    });

    private static (IPEndPoint From, byte[] Content) Open(ReadOnlySpan<byte> call)
    {
        var reader = new FieldReader(call);
        return GoAddress.TryParseEndPoint(reader.Text(), out IPEndPoint? from)
            ? (from, reader.Bytes().ToArray())
            : throw new InvalidDataException("the sender has no address");
    }

    private async Task SendAsync(ServerAddress to, byte[] call)
    {
        Interlocked.Increment(ref _underWay);
        try
        {
            // The pool holds its lock while it sends, and a call may have to connect first.
            await Task.Yield();
            await calls.CallAsync(to, ServerMethod.WanPacket, call, s_packetTimeout, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is ServerCallException or ServerErrorException)
        {
            port.Drops.Count(PacketDrop.NotSent);
        }
        finally
        {
            Interlocked.Decrement(ref _underWay);
        }
    }

    private sealed class AnyServer(string datacenter) : IPEndPoint(IPAddress.None, 0)
    {
        public ServerAddress Target => new("", datacenter, datacenter);
    }
}
