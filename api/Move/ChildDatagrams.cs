using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Move;

/// <summary>
/// Asks Consul's DNS over one UDP socket. Each query gets an id of its own, because those of different clients collide. Thread-safe.
/// </summary>
internal sealed class ChildDatagrams : IDisposable
{
    /// <summary>A further query drops the oldest one, which was most likely lost. So no timer is needed.</summary>
    internal const int MaxWaiting = SocketPolicy.MaxLaterAnswers / 2;

    private readonly Socket _socket;
    private readonly Dictionary<int, LinkedListNode<Waiting>> _byId = [];
    private readonly LinkedList<Waiting> _byAge = new();
    private ushort _lastId;
    private volatile bool _isClosed;

    /// <summary>Starts the thread that receives.</summary>
    public ChildDatagrams(IPEndPoint child)
    {
        _socket = new Socket(child.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { ReceiveBufferSize = SocketPolicy.UdpBufferBytes };
        _socket.Connect(child);
        new Thread(Receive) { IsBackground = true, Name = "dns-child" }.Start();
    }

    /// <summary>Returns the reply with the id of the query, on the receiving thread; null if none will come.</summary>
    public Task<byte[]?> AskAsync(ReadOnlySpan<byte> query)
    {
        var waiting = new Waiting(query.ToArray(), BinaryPrimitives.ReadUInt16BigEndian(query));
        Waiting? dropped;
        lock (_byId)
        {
            dropped = _byId.Count < MaxWaiting ? null : Remove(_byAge.First!);
            while (_byId.ContainsKey(++_lastId))
            {
                // That query is still waiting.
            }

            BinaryPrimitives.WriteUInt16BigEndian(waiting.Query, _lastId);
            _byId.Add(_lastId, _byAge.AddLast(waiting));
        }

        dropped?.SetResult(null);
        try
        {
            _socket.Send(waiting.Query);
        }
        catch (Exception refused) when (refused is SocketException or ObjectDisposedException)
        {
            // The kernel reports a closed port to whichever call comes next. Any other error concerns only this query.
            if (refused is not SocketException { SocketErrorCode: SocketError.MessageSize })
                FailAll();
        }

        return waiting.Task;
    }

    public void Dispose()
    {
        _isClosed = true;
        BoundSockets.Wake(_socket);
        _socket.Dispose();
        FailAll();
    }

    private void Receive()
    {
        byte[] buffer = new byte[DnsLimits.MessageBytes];
        while (!_isClosed)
        {
            try
            {
                Deliver(buffer.AsSpan(0, _socket.Receive(buffer)));
            }
            catch (Exception refused) when (refused is SocketException or ObjectDisposedException)
            {
                FailAll();
            }
        }
    }

    private void Deliver(Span<byte> reply)
    {
        Waiting asked;
        lock (_byId)
        {
            if (reply.Length < DnsLimits.HeaderBytes || !_byId.TryGetValue(BinaryPrimitives.ReadUInt16BigEndian(reply), out var found)
                || !Recursors.IsReplyTo(found.Value.Query, reply))
                return;
            asked = Remove(found);
        }

        BinaryPrimitives.WriteUInt16BigEndian(reply, asked.ClientId);
        asked.SetResult(reply.ToArray());
    }

    private void FailAll()
    {
        List<Waiting> all;
        lock (_byId)
        {
            all = [.. _byAge];
            _byAge.Clear();
            _byId.Clear();
        }

        all.ForEach(static waiting => waiting.SetResult(null));
    }

    private Waiting Remove(LinkedListNode<Waiting> node)
    {
        _byAge.Remove(node);
        _byId.Remove(BinaryPrimitives.ReadUInt16BigEndian(node.Value.Query));
        return node.Value;
    }

    private sealed class Waiting(byte[] query, ushort clientId) : TaskCompletionSource<byte[]?>
    {
        public byte[] Query => query;

        public ushort ClientId => clientId;
    }
}
