using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Praetor.Load.Wire;

namespace Praetor.Load.Envoys;

/// <summary>
/// A connection of HTTP/2 with one endless gRPC call. It opens the largest windows, and relies on a server that reads: so there is no
/// flow control to keep. All channels of one thread share their buffers.
/// </summary>
internal abstract class GrpcChannel(IPEndPoint target, byte[] receiveBuffer, RequestWriter output) : SocketChannel(target)
{
    private const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, Ping = 6, GoAway = 7, WindowUpdate = 8;
    private const byte Ack = 1, EndStream = 1, EndHeaders = 4;
    private const int FrameHead = 9, MessageHead = 5, MaxFrame = 16_384;

    private byte[] _partOfFrame = [];
    private byte[] _partOfMessage = [];

    public override long AnswerBytes => 0;

    /// <summary>Connects, and begins the call.</summary>
    public void Call(string path, string token)
    {
        Open();
        output.Add("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        // The setting 4 is the window of a stream.
        AddFrame(Settings, 0, 0, [0, 4, 0x7f, 0, 0, 0]);
        AddFrame(WindowUpdate, 0, 0, [0x7f, 0, 0, 0]);
        AddFrame(Headers, EndHeaders, 1, [
            .. Header(":method", "POST"), .. Header(":scheme", "http"), .. Header(":path", path), .. Header(":authority", "local_agent"),
            .. Header("te", "trailers"), .. Header("content-type", "application/grpc"), .. Header("x-consul-token", token)]);
        Flush();
    }

    /// <exception cref="IOException">The server has ended the call.</exception>
    public override Received Receive(out int slot)
    {
        slot = 0;
        _partOfFrame.CopyTo(receiveBuffer, 0);
        var count = Socket!.Receive(receiveBuffer.AsSpan(_partOfFrame.Length), SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
            return Received.Pending;
        if (count == 0)
            throw new IOException("the server has closed the connection of a proxy");
        ReadOnlySpan<byte> rest = receiveBuffer.AsSpan(0, _partOfFrame.Length + count);
        while (rest.Length >= FrameHead && FrameHead + (BinaryPrimitives.ReadInt32BigEndian(rest) >>> 8) is var end && end <= rest.Length)
        {
            OnFrame(rest[3], rest[4], rest[FrameHead..end]);
            rest = rest[end..];
        }

        _partOfFrame = rest.ToArray();
        Flush();
        return Received.Ok;
    }

    protected abstract void OnMessage(ReadOnlySpan<byte> message);

    /// <summary>Adds a message to what <see cref="Flush"/> sends.</summary>
    protected void AddMessage(ReadOnlySpan<byte> message)
    {
        byte[] framed = [0, 0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), message.Length);
        for (var at = 0; at < framed.Length; at += MaxFrame)
            AddFrame(Data, 0, 1, framed.AsSpan(at, Math.Min(MaxFrame, framed.Length - at)));
    }

    protected void Flush()
    {
        if (!Send(0, output.Written))
            throw new IOException("the server has closed the connection of a proxy");
        output.Clear();
    }

    protected override Socket CreateSocket(AddressFamily family) => new(family, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    /// <summary>A literal that is not indexed. Name and value are shorter than 127 bytes.</summary>
    private static byte[] Header(string name, string value) =>
        Encoding.ASCII.GetBytes($"\0{(char)name.Length}{name}{(char)value.Length}{value}");

    private void OnFrame(byte type, byte flags, ReadOnlySpan<byte> payload)
    {
        if (type == Data)
        {
            OnData(_partOfMessage.Length == 0 ? payload : [.. _partOfMessage, .. payload]);
        }
        else if (type is Settings or Ping && (flags & Ack) == 0)
        {
            AddFrame(type, Ack, 0, type == Ping ? payload : []);
        }
        else if (type is Reset or GoAway || (type == Headers && (flags & EndStream) != 0))
        {
            // Our server sends its trailers as plain text.
            var words = string.Concat(payload.ToArray().Select(static each => each is >= 0x20 and < 0x7f ? (char)each : ' '));
            throw new IOException($"the server has ended the stream of a proxy with a frame of type {type}: {words}");
        }
    }

    private void OnData(ReadOnlySpan<byte> rest)
    {
        while (rest.Length >= MessageHead && MessageHead + BinaryPrimitives.ReadInt32BigEndian(rest[1..]) is var end && end <= rest.Length)
        {
            OnMessage(rest[MessageHead..end]);
            rest = rest[end..];
        }

        _partOfMessage = rest.ToArray();
    }

    private void AddFrame(byte type, byte flags, byte stream, ReadOnlySpan<byte> payload) =>
        output.Add([0, (byte)(payload.Length >> 8), (byte)payload.Length, type, flags, 0, 0, 0, stream]).Add(payload);
}
