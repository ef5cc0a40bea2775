using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns.Answers;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Dns.Sockets;

/// <summary>A client connection. Messages have a 2-byte length and are answered in order (dns 1).</summary>
internal sealed class TcpConnection(Socket socket, IDnsAnswers answers, TimeProvider time, RequestLog log)
{
    private const int FrameBytes = 2;

    private IPAddress? _client;
    private byte[] _buffer = [];
    private int _start;
    private int _end;

    /// <summary>Serves the connection until the client disconnects, is too slow, or reaches the limit of queries. Never throws.</summary>
    public async Task ServeAsync(CancellationToken stopping)
    {
        using Socket owned = socket;
        _buffer = ArrayPool<byte>.Shared.Rent(SocketPolicy.ConnectionBufferBytes);
        string reason = "query limit";
        try
        {
            socket.NoDelay = true;
            _client = BoundSocket.PeerOf(socket)?.Address;
            using CancellationTokenSource patience = time.Deadline(SocketPolicy.FirstQueryTimeout);
            await using CancellationTokenRegistration registration = stopping.UnsafeRegister(static p => ((CancellationTokenSource)p!).Cancel(), patience);
            for (int query = 0; query < SocketPolicy.MaxQueriesPerConnection; query++)
            {
                if (await ReadFrameAsync(patience.Token).ConfigureAwait(false) is not { } packet)
                {
                    reason = "closed by client";
                    break;
                }
                await AnswerAsync(packet, patience).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            reason = stopping.IsCancellationRequested ? "shutting down" : "timeout";
        }
        catch (SocketException e)
        {
            reason = e.Message;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }
        if (log.IsOn)
            DnsLog.ConnectionEnded(log.Logger, RemoteText(), reason);
    }

    /// <summary>Reads the next message, valid until the next call; null if the client closed the connection.</summary>
    private async ValueTask<ReadOnlyMemory<byte>?> ReadFrameAsync(CancellationToken patience)
    {
        if (!await FillAsync(FrameBytes, patience).ConfigureAwait(false))
            return null;
        int length = BinaryPrimitives.ReadUInt16BigEndian(_buffer.AsSpan(_start));
        if (!await FillAsync(FrameBytes + length, patience).ConfigureAwait(false))
            return null;
        ReadOnlyMemory<byte> packet = _buffer.AsMemory(_start + FrameBytes, length);
        _start += FrameBytes + length;
        return packet;
    }

    /// <summary>Reads until the buffer contains this many bytes; false at the end of the stream.</summary>
    private async ValueTask<bool> FillAsync(int count, CancellationToken patience)
    {
        while (_end - _start < count)
        {
            MakeRoom(count);
            int received = await socket.ReceiveAsync(_buffer.AsMemory(_end), SocketFlags.None, patience).ConfigureAwait(false);
            if (received == 0)
                return false;
            _end += received;
        }
        return true;
    }

    private void MakeRoom(int count)
    {
        byte[] old = _buffer;
        if (count > old.Length)
            _buffer = ArrayPool<byte>.Shared.Rent(count);
        old.AsSpan(_start, _end - _start).CopyTo(_buffer);
        _end -= _start;
        _start = 0;
        if (!ReferenceEquals(old, _buffer))
            ArrayPool<byte>.Shared.Return(old);
    }

    private async ValueTask AnswerAsync(ReadOnlyMemory<byte> packet, CancellationTokenSource patience)
    {
        long begun = log.Begin();
        // The client's timeout does not run while servers and recursors work.
        ValueTask<(byte[]? Frame, int Length)> answer = answers.FrameAsync(packet, DnsTransport.Tcp, _client, patience.Token);
        if (!answer.IsCompleted)
            patience.SetDeadline(Timeout.InfiniteTimeSpan);
        (byte[]? frame, int length) = await answer.ConfigureAwait(false);
        patience.SetDeadline(SocketPolicy.IdleTimeout);
        if (frame is null)
            return;
        try
        {
            for (ReadOnlyMemory<byte> rest = frame.AsMemory(0, length); !rest.IsEmpty;)
                rest = rest[await socket.SendAsync(rest, SocketFlags.None, patience.Token).ConfigureAwait(false)..];
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(frame);
        }
        if (log.IsOn)
            log.Served(packet.Span, begun, BoundSocket.PeerOf(socket), "tcp");
    }

    private string RemoteText()
    {
        try
        {
            return BoundSocket.PeerOf(socket)?.ToString() ?? "";
        }
        catch (SocketException)
        {
            return ""; // already closed
        }
    }
}
