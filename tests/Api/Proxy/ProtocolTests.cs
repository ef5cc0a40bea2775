using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Praetor.Tests.Support;

namespace Praetor.Tests.Proxy;

/// <summary>HTTP/1.1, HTTP/2, gRPC and WebSocket through two sidecars (dataplane 12.1, 12.9).</summary>
public sealed class ProtocolTests : ProxyTest
{
    private static HttpContent Grpc(HttpContent content)
    {
        content.Headers.ContentType = new("application/grpc");
        return content;
    }

    private async Task StartGrpcAsync(string status) => await StartAsync("grpc", await ServeAsync(async context =>
    {
        context.Response.Headers["saw-te"] = context.Request.Headers.TE;
        await context.Response.Body.FlushAsync();
        await context.Request.Body.CopyToAsync(context.Response.Body);
        context.Response.AppendTrailer("grpc-status", status);
    }, isHttp2: true));

    [Theory]
    [InlineData("http", false)]
    [InlineData("http", true)]
    [InlineData("http2", false)]
    [InlineData("http2", true)]
    public async Task Bodies_and_the_trace_context_pass_between_the_versions(string protocol, bool isHttp2)
    {
        const string Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        await StartAsync(protocol, await ServeAsync(static async context =>
        {
            IHeaderDictionary headers = context.Request.Headers;
            context.Response.Headers["saw"] = $"{headers.Host} {headers.TraceParent} {headers["x-forwarded-proto"]} {Guid.Parse(headers["x-request-id"]!).Version}";
            await context.Response.WriteAsync(await new StreamReader(context.Request.Body).ReadToEndAsync());
        }, protocol == "http2"));
        foreach ((int size, string framing) in new[] { (0, ""), (5, "\nExpect: 100-continue"), (2_000_000, ""), (200_000, "\nTransfer-Encoding: chunked") })
        {
            string body = Random.Shared.GetHexString(size);
            Reply reply = await CallAsync("/", $"Host: db.example\ntraceparent: {Trace}{framing}", new StringContent(body), isHttp2);
            Assert.Equal((body, $"db.example {Trace} http 4"), (reply.Body, reply.Header("saw")));
        }
    }

    [Theory]
    [InlineData("HEAD", "200 OK\r\nContent-Length: 5\r\n\r\n", null)]
    [InlineData("GET", "304 Not Modified\r\nContent-Length: 5\r\n\r\n", null)]
    [InlineData("GET", "103 Early Hints\r\n\r\nHTTP/1.1 204\r\nConnection: a\r\na: 1\r\n\r\n", "204 No Content\r\n\r\n")]
    [InlineData("GET", "200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\nb: c\r\n\r\n", null)]
    [InlineData("GET", "200 OK\r\n\r\na", "200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n")]
    public async Task Each_framing_of_a_response_leaves_the_connection_usable(string method, string sent, string? expected)
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, Get.Replace("GET", method) + Get);
        using (Wire first = await App.AcceptRequestAsync())
            await first.SendAsync($"HTTP/1.1 {sent}");
        await (await App.AcceptRequestAsync()).SendAsync(Ok);
        Assert.Equal($"HTTP/1.1 {expected ?? sent}{Ok}", await client.ReadAsync("ok"));
    }

    [Fact]
    public async Task A_denied_grpc_call_has_status_7_50()
    {
        AllowsByDefault = false;
        await StartAsync("grpc");
        Reply reply = await CallAsync(body: Grpc(new StringContent("x")), isHttp2: true);
        Assert.Equal((200, "7", "RBAC: access denied"), (reply.Status, reply.Header("grpc-status"), reply.Header("grpc-message")));
    }

    [Fact]
    public async Task A_grpc_stream_lives_while_the_client_sends_and_ends_with_trailers_51()
    {
        await StartGrpcAsync("0");
        var messages = Channel.CreateUnbounded<byte>();
        using HttpResponseMessage response = await Client.SendAsync(RequestTo("/", "te: trailers", Grpc(new Streamed(messages)), isHttp2: true), HttpCompletionOption.ResponseHeadersRead);
        Stream echoed = await response.Content.ReadAsStreamAsync();
        byte[] one = new byte[1];
        for (byte message = 1; message <= 3; message++)
        {
            Time.Advance(TimeSpan.FromMinutes(4));
            messages.Writer.TryWrite(message);
            await echoed.ReadExactlyAsync(one).AsTask().WaitAsync(Wire.Patience);
            Assert.Equal(message, one[0]);
        }

        messages.Writer.Complete();
        Assert.Equal(0, await echoed.ReadAsync(one));
        Assert.Equal(["trailers", "0"], response.Headers.GetValues("saw-te").Concat(response.TrailingHeaders.GetValues("grpc-status")));
    }

    [Theory]
    [InlineData("0", 200)]
    [InlineData("5", 503)]
    public async Task Grpc_is_bridged_for_http_1(string grpcStatus, int status)
    {
        await StartGrpcAsync(grpcStatus);
        Reply reply = await CallAsync(body: Grpc(new StringContent("x")));
        Assert.Equal((status, grpcStatus, "x"), (reply.Status, reply.Header("grpc-status"), reply.Body));
    }

    [Theory]
    [InlineData("http")]
    [InlineData("http2")]
    public async Task A_websocket_lives_until_it_is_idle_52(string protocol)
    {
        const string Upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n";
        await StartAsync(protocol);
        Wire client = await ConnectAsync(Web.Db, $"GET / HTTP/1.1\r\nHost: db\r\n{Upgrade}");
        Wire served = await App.AcceptAsync();
        Assert.Contains(Upgrade[..^2], await served.ReadAsync());
        await served.SendAsync($"HTTP/1.1 101 Switching Protocols\r\n{Upgrade}hello");
        Assert.Equal($"HTTP/1.1 101 Switching Protocols\r\n{Upgrade}hello", await client.ReadAsync("hello"));
        Time.Advance(TimeSpan.FromMinutes(4));
        await client.TalkToAsync(served);
        Time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal("", await client.ReadToEndAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_drain_ends_with_the_last_response(bool isHttp2)
    {
        await StartAsync("http");
        Task<Reply> reply = CallAsync(isHttp2: isHttp2);
        Wire served = await App.AcceptRequestAsync();
        Task drained = Web.Proxy.DrainAsync(TimeSpan.FromHours(1));
        await served.SendAsync(Ok);
        Assert.Equal("ok", (await reply).Body);
        await drained.WaitAsync(Wire.Patience);
    }

    [Fact]
    public async Task A_drain_does_not_wait_for_an_idle_connection()
    {
        await StartAsync("http", await ServeAsync("db"));
        await AskAsync();
        Task drained = Db.Proxy.DrainAsync(TimeSpan.FromHours(1));
        DateTimeOffset began = Time.GetUtcNow();
        await AsTimePassesAsync(Task.WhenAny(drained));
        Assert.True(Time.GetUtcNow() < began.AddHours(1));
    }

    private sealed class Streamed(ChannelReader<byte> messages) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.FlushAsync();
            await foreach (byte message in messages.ReadAllAsync())
            {
                await stream.WriteAsync(new[] { message });
                await stream.FlushAsync();
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
