using System.Globalization;
using System.IO.Pipelines;
using Praetor.Transport.Http1;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// Writes one answer of HTTP/1.1 after the other. Head and a short body leave in one send; a long body is sent from where it lies. It has
/// a buffer only until a flush. Not thread-safe.
/// </summary>
/// <param name="request">The head of each request. An answer that ends the connection says so there.</param>
internal sealed class Http1Output(RequestHead request) : PipeWriter, IDisposable
{
    /// <summary>
    /// After so many bytes, a long answer queues at the thread pool. A fast client would otherwise keep a thread to its end.
    /// </summary>
    private const int TurnBytes = 256 * 1024;

    private static readonly byte[] s_continue = "HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray();

    private readonly PooledBuffer _buffer = new();
    private AcceptedSocket _socket = null!;
    private Task? _interim;
    private Framing _framing;
    private long _left;
    private long _bytesInTurn;

    /// <summary>Where the bytes of the body begin in the buffer.</summary>
    private int _bodyStart;

    private enum Framing : byte
    {
        NoBody,
        Length,
        Chunks,
        UntilClose,
    }

    /// <summary>True unless the answer is a stream, or is shorter than it has announced.</summary>
    public bool IsWhole => _framing == Framing.NoBody || (_framing == Framing.Length && _left == 0);

    /// <summary>Asks the client for its body.</summary>
    public void SendContinue(AcceptedSocket socket) => _interim = socket.SendAsync(s_continue).AsTask();

    /// <summary>Writes the head.</summary>
    public void Start(AcceptedSocket socket, AnswerHead head, TimeProvider time)
    {
        (_socket, _bytesInTurn) = (socket, 0);
        bool mayHaveBody = head.Status is >= 200 and not (204 or 304);
        _left = head.ContentLength ?? long.MaxValue;
        _framing = !mayHaveBody || request.Method == "HEAD" ? Framing.NoBody
            : head.ContentLength is not null ? Framing.Length
            : request.IsHttp10 ? Framing.UntilClose
            : Framing.Chunks;
        _buffer.Append(StatusLines.Of(head.Status));
        head.WriteTo(_buffer);
        if (head.First("Date") is null)
            _buffer.Append(HttpDate.LineOf(time));
        if (head.ContentLength is { } length && (mayHaveBody || head.Status == 304))
            _buffer.Append("Content-Length: "u8).Append(length).Append("\r\n"u8);
        else if (_framing == Framing.Chunks)
            _buffer.Append("Transfer-Encoding: chunked\r\n"u8);
        WriteConnection(head.First("Connection"));
        _bodyStart = _buffer.Append("\r\n"u8).Length;
    }

    /// <summary>Sends the rest of the answer. One that is broken gets no end, and closes the connection.</summary>
    public ValueTask<bool> EndAsync(bool isBroken)
    {
        CloseChunk();
        if (_framing == Framing.Chunks && !isBroken)
            _buffer.Append("0\r\n\r\n"u8);
        // An orderly close would be the end of this answer.
        if (_framing == Framing.UntilClose && isBroken)
            _socket.Abort();
        request.Closes |= isBroken || (_framing == Framing.Length && _left > 0);
        return SendAsync(default);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);

    public override void Advance(int bytes) => _buffer.Advance(Count(bytes));

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        FlushAsync(default, cancellationToken);

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        source = source[..Count(source.Length)];
        if (_framing != Framing.Chunks)
            return FlushAsync(source, cancellationToken);
        _buffer.Append(source.Span);
        return FlushAsync(default, cancellationToken);
    }

    /// <summary>Half an answer is of no use, so this ends the connection.</summary>
    public override void CancelPendingFlush() => _socket.Abort();

    /// <summary>The end of the handler ends the answer.</summary>
    public override void Complete(Exception? exception = null)
    {
    }

    /// <summary>Lets go of buffer and connection. Another answer may follow.</summary>
    public void Dispose()
    {
        _buffer.Release();
        (_socket, _interim) = (null!, null);
    }

    /// <summary>Returns how many bytes of a part of the body are to be sent.</summary>
    private int Count(int bytes) => _framing == Framing.NoBody ? 0
        : (_left -= bytes) >= 0 ? bytes
        : throw new InvalidOperationException("the answer is longer than its Content-Length");

    /// <summary>An operator can configure the header.</summary>
    private void WriteConnection(string? configured)
    {
        request.Closes |= _framing == Framing.UntilClose || configured?.Contains("close", StringComparison.OrdinalIgnoreCase) == true;
        if (configured is null && (request.Closes || request.IsHttp10))
            _buffer.Append(request.Closes ? "Connection: close\r\n"u8 : "Connection: keep-alive\r\n"u8);
    }

    /// <summary>Makes a chunk of what was written since the last flush.</summary>
    private void CloseChunk()
    {
        if (_framing != Framing.Chunks || _buffer.Length == _bodyStart)
            return;
        Span<byte> size = stackalloc byte[10];
        (_buffer.Length - _bodyStart).TryFormat(size, out int digits, "x", CultureInfo.InvariantCulture);
        "\r\n"u8.CopyTo(size[digits..]);
        _buffer.Insert(_bodyStart, size[..(digits + 2)]);
        _bodyStart = _buffer.Append("\r\n"u8).Length;
    }

    private async ValueTask<FlushResult> FlushAsync(ReadOnlyMemory<byte> rest, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (_bytesInTurn >= TurnBytes)
        {
            _bytesInTurn = 0;
            await Task.Yield();
        }

        CloseChunk();
        _bytesInTurn += _buffer.Length + rest.Length;
        ValueTask<bool> sending = SendAsync(rest);
        CancellationToken waiting = sending.IsCompleted ? CancellationToken.None : cancellation;
        bool isSent;
        using (waiting.UnsafeRegister(static socket => ((AcceptedSocket)socket!).Abort(), _socket))
            isSent = await sending.ConfigureAwait(false);
        _buffer.Release();
        _bodyStart = 0;
        cancellation.ThrowIfCancellationRequested();
        return new FlushResult(isCanceled: false, isCompleted: !isSent);
    }

    private ValueTask<bool> SendAsync(ReadOnlyMemory<byte> rest) =>
        _interim is { IsCompleted: false } interim ? SendAfterAsync(interim, rest) : _socket.SendAsync(_buffer.Memory, rest);

    private async ValueTask<bool> SendAfterAsync(Task interim, ReadOnlyMemory<byte> rest)
    {
        await interim.ConfigureAwait(false);
        return await _socket.SendAsync(_buffer.Memory, rest).ConfigureAwait(false);
    }
}
