using System.Buffers;
using System.Globalization;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Transport.Sockets;

namespace Praetor.Bench.Http;

/// <summary>A client of HTTP/1.1 on a connection in memory. It allocates nothing, so that a benchmark sees the server alone.</summary>
internal sealed class MemoryConnection : IDisposable
{
    private readonly MemorySocket _socket = new();
    private readonly ArrayBufferWriter<byte> _request = new();
    private readonly ArrayBufferWriter<byte> _answer = new();
    private readonly string _headers;

    public MemoryConnection(HttpServer server, string token = "")
    {
        _headers = token.Length == 0 ? "Host: bench\r\n" : $"Host: bench\r\n{HeaderNames.Token}: {token}\r\n";
        server.Accept(_socket);
    }

    /// <summary>Sends a request, and returns the length of its answer, which must be short enough to leave in one piece.</summary>
    public int Send(string method, string target, ReadOnlySpan<byte> body = default, int status = 200)
    {
        _request.ResetWrittenCount();
        _answer.ResetWrittenCount();
        System.Text.Unicode.Utf8.TryWrite(
            _request.GetSpan(1024), CultureInfo.InvariantCulture,
            $"{method} {target} HTTP/1.1\r\n{_headers}Content-Length: {body.Length}\r\n\r\n", out int length);
        _request.Advance(length);
        _request.Write(body);
        _socket.Deliver(_request.WrittenMemory);
        while (_socket.TakeSent(_answer) == 0)
            Thread.Yield();
        int answered = int.Parse(_answer.WrittenSpan.Slice("HTTP/1.1 ".Length, 3), CultureInfo.InvariantCulture);
        return answered == status ? _answer.WrittenCount : throw new InvalidOperationException($"{target}: {answered}");
    }

    public void Dispose() => _socket.Dispose();
}
