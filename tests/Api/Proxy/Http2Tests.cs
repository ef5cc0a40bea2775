using System.Net;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;

namespace Praetor.Tests.Proxy;

/// <summary>Streams that share a connection, repeated headers, and WebSockets over HTTP/2 (dataplane 12.1, 12.9).</summary>
public sealed class Http2Tests : ProxyTest
{
    [Fact]
    public async Task A_grpc_stream_of_ten_minutes_passes_with_defaults()
    {
        using var due = new SemaphoreSlim(0);
        await StartAsync("grpc", await ServeAsync(async context =>
        {
            await context.Response.Body.FlushAsync();
            for (int minute = 0; minute < 10; minute++)
            {
                await due.WaitAsync(context.RequestAborted);
                await context.Response.WriteAsync("m");
            }

            context.Response.AppendTrailer("grpc-status", "0");
        }, isHttp2: true));
        HttpRequestMessage call = RequestTo(body: new StringContent("x", null, "application/grpc"), isHttp2: true);
        using HttpResponseMessage response = await Client.SendAsync(call, HttpCompletionOption.ResponseHeadersRead);
        Stream messages = await response.Content.ReadAsStreamAsync();
        for (int minute = 0; minute < 10; minute++)
        {
            Time.Advance(TimeSpan.FromMinutes(1));
            due.Release();
            await messages.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(Wire.Patience);
        }

        Assert.Equal(0, await messages.ReadAsync(new byte[1]));
        Assert.Equal(["0"], response.TrailingHeaders.GetValues("grpc-status"));
    }

    /// <summary>The service is Kestrel with its usual windows, which two stalled uploads on one connection would fill.</summary>
    [Fact]
    public async Task Stalled_uploads_delay_no_other_stream_and_hold_a_bounded_amount()
    {
        const int Window = 768 * 1024;
        await StartAsync("http2", await ServeAsync(
            static context => context.Request.Path == "/stall" ? Task.Delay(Timeout.Infinite, context.RequestAborted)
                : context.Request.Body.CopyToAsync(context.Response.Body),
            isHttp2: true));
        using var stop = new CancellationTokenSource();
        var uploads = new Endless[4];
        for (int at = 0; at < uploads.Length; at++)
        {
            Endless upload = uploads[at] = new Endless();
            _ = Client.SendAsync(RequestTo("/stall", body: upload, isHttp2: true), stop.Token);
            // By then the service has a full window of it.
            await UntilAsync(() => upload.Sent > 2 * Window);
        }

        string body = new('a', 200_000);
        Assert.Equal(body, (await CallAsync(body: new StringContent(body), isHttp2: true)).Body);
        Assert.All(uploads, static upload => Assert.InRange(upload.Sent, 0, 4 * Window));
        await stop.CancelAsync();
    }

    [Fact]
    public async Task A_new_call_avoids_the_connection_of_a_large_upload_although_no_write_waits()
    {
        var uploadedOn = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await StartAsync("http2", await ServeAsync(async context =>
        {
            if (context.Request.Path == "/stall")
            {
                await context.Request.Body.CopyToAsync(Stream.Null);
                uploadedOn.SetResult(context.Connection.Id);
                await Task.Delay(Timeout.Infinite, context.RequestAborted);
            }

            await context.Response.WriteAsync($"on {context.Connection.Id}");
        }, isHttp2: true));
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        _ = Client.SendAsync(RequestTo("/stall", body: new ByteArrayContent(new byte[60_000]), isHttp2: true), stop.Token);
        string taken = await uploadedOn.Task.WaitAsync(stop.Token);

        Assert.Matches($"^on (?!{taken})", (await CallAsync(isHttp2: true)).Body);
        await stop.CancelAsync();
    }

    [Theory]
    [InlineData("k-bin", 2)]
    [InlineData("accept", 3)]
    [InlineData("content-language", 2)]
    [InlineData("k", 20)]
    [InlineData("many", 80)]
    public async Task Repeated_headers_stay_repeated(string name, int count)
    {
        await StartAsync("grpc", await ServeAsync(
            context => context.Response.WriteAsync($"<{string.Join('|', context.Request.Headers[name].ToArray())}>"), isHttp2: true));
        string[] values = [.. Enumerable.Range(0, count).Select(static number => $"v{number}")];
        string headers = string.Concat(values.Select(value => $"{name}: {value}\r\n"));
        Wire client = await ConnectAsync(Web.Db, $"GET / HTTP/1.1\r\nHost: db\r\n!: alias\r\n{headers}\r\n");
        await client.ReadAsync("<");
        Assert.Equal($"{string.Join('|', values)}>", await client.ReadAsync(">"));
    }

    [Fact]
    public async Task A_websocket_over_http_2_reaches_a_service_of_http_1()
    {
        await StartAsync("http");
        using var socket = new ClientWebSocket();
        Task connecting = OpenAsync(socket);
        Wire served = await App.AcceptAsync();
        string head = await served.ReadAsync();
        Assert.Matches("(?s)^GET /chat HTTP/1.1\r\n.*Upgrade: websocket\r\n.*sec-websocket-key: .{22}==\r\n", head);
        await served.SendAsync("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n\u0081\u0002hi");
        await connecting;
        byte[] message = new byte[2];
        await socket.ReceiveAsync(message, default).WaitAsync(Wire.Patience);
        Assert.Equal("hi"u8.ToArray(), message);

        Time.Advance(TimeSpan.FromMinutes(4));
        await socket.SendAsync(message, WebSocketMessageType.Text, endOfMessage: true, default);
        await served.ReadAsync("\u0081\u0082");
        socket.Abort();
        await served.ReadToEndAsync();
    }

    [Fact]
    public async Task A_key_that_an_Envoy_passes_on_gets_the_answer_of_the_service()
    {
        await StartAsync("http");
        HttpRequestMessage request = RequestTo(header: "sec-websocket-key: visitor", isHttp2: true);
        (request.Method, request.Headers.Protocol) = (HttpMethod.Connect, "websocket");
        Task<HttpResponseMessage> opening = Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Wire served = await App.AcceptAsync();
        Assert.Contains("sec-websocket-key: visitor\r\n", await served.ReadAsync(), StringComparison.OrdinalIgnoreCase);
        await served.SendAsync("HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: proof\r\n\r\n");
        using HttpResponseMessage response = await opening;
        Assert.Equal(["proof"], response.Headers.GetValues("sec-websocket-accept"));
    }

    [Theory]
    [InlineData("404 Not Found", 404)]
    [InlineData("200 OK", 502)]
    public async Task A_websocket_that_the_service_does_not_accept_is_not_opened(string answer, int expected)
    {
        await StartAsync("http");
        using var socket = new ClientWebSocket();
        Task connecting = OpenAsync(socket);
        await (await App.AcceptRequestAsync()).SendAsync($"HTTP/1.1 {answer}\r\nContent-Length: 0\r\n\r\n");
        await Assert.ThrowsAsync<WebSocketException>(() => connecting);
        Assert.Equal(expected, (int)socket.HttpStatusCode);
    }

    [Fact]
    public async Task Intentions_decide_about_a_websocket_over_http_2()
    {
        AllowsByDefault = false;
        await StartAsync("http");
        using var socket = new ClientWebSocket();
        await Assert.ThrowsAsync<WebSocketException>(() => OpenAsync(socket));
        Assert.Equal((HttpStatusCode.Forbidden, false), (socket.HttpStatusCode, App.HasCaller));
    }

    private Task OpenAsync(ClientWebSocket socket)
    {
        (socket.Options.HttpVersion, socket.Options.HttpVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        socket.Options.CollectHttpResponseDetails = true;
        return socket.ConnectAsync(new Uri($"ws://{Web.Db}/chat"), Client, default);
    }

    private sealed class Endless : HttpContent
    {
        private long _sent;

        public long Sent => Volatile.Read(ref _sent);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            for (byte[] piece = new byte[16 * 1024]; ; Interlocked.Add(ref _sent, piece.Length))
            {
                await stream.WriteAsync(piece, cancellationToken);
                await stream.FlushAsync(cancellationToken);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
