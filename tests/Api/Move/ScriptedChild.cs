using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Move;

/// <summary>A front in this process. The test plays Consul at its socket, byte by byte.</summary>
internal sealed class ScriptedChild : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, default);
    private readonly ChildConnections _connections;
    private readonly HttpServer _front;
    private readonly string _path;

    public Hold Hold { get; }

    public ChildHttp Http { get; }

    public ScriptedChild(HttpOptions? options = null, TimeProvider? time = null, string? reloadError = null)
    {
        options ??= new HttpOptions();
        _path = Path.Join(_directory.Path, "http.sock");
        _connections = new ChildConnections(_path, null, options.UseEventLoops, time ?? new Support.ManualTime());
        Http = new ChildHttp(_connections, static field => field == "DNSPort" ? "53"u8.ToArray() : null, () => reloadError);
        Hold = new Hold(Http.TryPassAsync, time ?? new Support.ManualTime());
        var services = new ApiServices(null, options, TimeProvider.System, NullLoggerFactory.Instance) { PassAll = Hold.AnswerAsync };
        _front = new HttpServer(services, new RouteTable());
        _front.Start([new IPEndPoint(IPAddress.Loopback, 0)]);
        Client = new HttpClient { BaseAddress = new Uri($"http://{_front.EndPoints[0]}") };
    }

    public HttpClient Client { get; }

    public ChildConnections Connections => _connections;

    public ConsulApi Api => new(_connections);

    public ScriptedChild Listening()
    {
        _listener.Bind(new UnixDomainSocketEndPoint(_path));
        _listener.Listen();
        return this;
    }

    /// <summary>True if the front has opened a connection that the test has not accepted.</summary>
    public bool IsCalled => _listener.Poll(0, SelectMode.SelectRead);

    public async Task<Call> AcceptAsync() => new(await _listener.AcceptAsync().WaitAsync(TimeSpan.FromMinutes(1)));

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _front.DisposeAsync();
        _connections.Dispose();
        _listener.Dispose();
        _directory.Dispose();
    }

    /// <summary>One connection of the front.</summary>
    internal sealed class Call(Socket socket) : IDisposable
    {
        /// <summary>Reads until the bytes end so, or the connection does.</summary>
        public async Task<string> ReadAsync(string end = "\r\n\r\n")
        {
            var text = new StringBuilder();
            byte[] buffer = new byte[64 * 1024];
            while (!text.ToString().EndsWith(end, StringComparison.Ordinal)
                && await socket.ReceiveAsync(buffer).WaitAsync(TimeSpan.FromMinutes(1)) is > 0 and int count)
                text.Append(Encoding.Latin1.GetString(buffer, 0, count));
            return text.ToString();
        }

        public Task SendAsync(string bytes) => socket.SendAsync(Encoding.Latin1.GetBytes(bytes));

        public Task AnswerAsync(string body, string head = "200 OK") =>
            SendAsync($"HTTP/1.1 {head}\r\nContent-Length: {body.Length}\r\n\r\n{body}");

        /// <summary>Unlike a close, this also holds while a process that another test starts has the descriptor.</summary>
        public void Shutdown() => socket.Shutdown(SocketShutdown.Both);

        public void Dispose() => socket.Dispose();
    }
}
