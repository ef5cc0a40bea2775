using System.Net;
using System.Net.Sockets;
using System.Numerics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Gossip;

/// <summary>The datagram half of the gossip port. Allocates nothing per datagram. Sending is thread-safe; one loop receives.</summary>
internal sealed class DatagramSocket(Socket socket, string pool, PacketCipher seal, GossipOptions options,
    Drops<PacketDrop> drops, ILogger log) : IDisposable
{
    private const int MaxDatagramBytes = 64 * 1024;

    // Members send no longer datagrams, so longer ones do not need the stack.
    private const int StackBytes = 2048;

    private readonly EndPointCache _endPoints = new(socket.AddressFamily);

    public Action<IPAddress>? Undecryptable { get; set; }

    /// <summary>Sends a datagram; false if it was dropped.</summary>
    public bool TrySend(IPEndPoint to, ReadOnlySpan<byte> packet)
    {
        if (packet.Length > Math.Min(options.MaxDatagramBytes, StackBytes) - seal.OverheadBytes)
        {
            drops.Count(PacketDrop.TooLong);
            return false;
        }

        Span<byte> datagram = stackalloc byte[StackBytes + PacketCipher.MaxOverheadBytes];
        int size = seal.Seal(SealKind.Packet, packet, datagram);
        try
        {
            return socket.SendTo(datagram[..size], SocketFlags.None, _endPoints.AddressOf(to)) == size;
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // No route, a full buffer, or a closed socket. Gossip tolerates lost datagrams.
            drops.Count(PacketDrop.NotSent);
            return false;
        }
    }

    /// <summary>Receives until disposed.</summary>
    public async Task ReceiveAllAsync(IPacketReceiver receiver)
    {
        byte[] datagram = GC.AllocateUninitializedArray<byte>(MaxDatagramBytes, pinned: true);
        byte[] opened = GC.AllocateUninitializedArray<byte>(MaxDatagramBytes);
        var from = new SocketAddress(socket.AddressFamily);
        while (true)
        {
            int size;
            try
            {
                size = await socket.ReceiveFromAsync(datagram, SocketFlags.None, from).ConfigureAwait(false);
            }
            catch (SocketException failure) when (failure.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionRefused or SocketError.MessageSize
                or SocketError.HostUnreachable or SocketError.NetworkUnreachable)
            {
                // The error belongs to an earlier datagram that this socket sent. Continue to receive.
                continue;
            }
            catch (Exception end) when (end is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.Interrupted })
            {
                return;
            }

            Take(receiver, from, datagram.AsSpan(0, size), opened);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => socket.Dispose();

    private void Take(IPacketReceiver receiver, SocketAddress from, ReadOnlySpan<byte> datagram, Span<byte> scratch)
    {
        if (seal.TryOpen(SealKind.Packet, datagram, scratch, out ReadOnlySpan<byte> packet) is { } drop)
        {
            Drop(drop, from);
            return;
        }

        IPEndPoint sender = _endPoints.EndPointOf(from);
        try
        {
            receiver.OnPacket(sender, packet);
        }
        catch (InvalidDataException)
        {
            Drop(PacketDrop.Malformed, from);
        }
#pragma warning disable CA1031 // One packet that meets a fault must not end gossip.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            GossipLog.PacketFailed(log, pool, sender, fault);
        }
    }

    /// <summary>Logs the 1st, 2nd, 4th, 8th ... drop of each kind, so that a flood of packets cannot flood the log.</summary>
    private void Drop(PacketDrop drop, SocketAddress from)
    {
        if (drop == PacketDrop.Undecryptable)
            Undecryptable?.Invoke(_endPoints.EndPointOf(from).Address);
        long count = drops.Count(drop);
        if (BitOperations.IsPow2(count))
            GossipLog.PacketDropped(log, pool, _endPoints.EndPointOf(from), drop, count);
    }
}
