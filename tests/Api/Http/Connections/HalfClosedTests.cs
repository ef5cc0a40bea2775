using System.Net.Sockets;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Tests.Http.Conventions;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Connections;

/// <summary>Clients that close their sending side, or the whole connection, before they have read the answer (http-core 1.1).</summary>
public abstract class HalfClosedTests(EveryListener listeners, bool useLoops) : IClassFixture<EveryListener>
{
    private readonly TestServerOptions _options = new() { Http = new HttpOptions { UseEventLoops = useLoops } };

    private static string PutOf(string key) => $"PUT /v1/kv/{key} HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv";

    [Theory]
    [InlineData("GET /v1/status/leader HTTP/1.0\r\n\r\n")]
    [InlineData("PUT /v1/kv/a HTTP/1.0\r\nContent-Length: 1\r\n\r\nv")]
    [InlineData("PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n")]
    [InlineData("DELETE /v1/kv/a HTTP/1.1\r\nHost: x\r\n\r\n")]
    public async Task A_client_that_closes_its_sending_side_gets_its_answer(string request)
    {
        await using TestServer server = await TestServer.StartAsync(_options);
        for (int round = 0; round < 20; round++)
        {
            using RawConnection connection = await server.ConnectAsync();
            await connection.SendAsync(request);
            await connection.EndSendingAsync();
            Assert.Equal(200, (await connection.ReadReplyAsync()).Status);
            Assert.True(await connection.IsClosedAsync());
        }
    }

    [Fact]
    public async Task Requests_sent_together_before_the_end_are_all_answered()
    {
        await using TestServer server = await TestServer.StartAsync(_options);
        using RawConnection connection = await server.ConnectAsync();
        await connection.SendAsync(PutOf("a") + PutOf("b") + PutOf("c"));
        await connection.EndSendingAsync();
        for (int i = 0; i < 3; i++)
            Assert.Equal("true", (await connection.ReadReplyAsync()).Body);
        Assert.True(await connection.IsClosedAsync());
    }

    [Fact]
    public async Task What_a_client_wrote_is_stored_though_it_does_not_wait_for_the_answer()
    {
        await using TestServer server = await TestServer.StartAsync(_options);
        for (int i = 0; i < 100; i++)
        {
            using RawConnection connection = await server.ConnectAsync();
            await connection.SendAsync(PutOf($"left/{i}"));
        }

        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        string keys = "";
        while (keys.Split(',').Length < 100)
        {
            Assert.False(limit.IsCancellationRequested, keys);
            keys = (await server.GetAsync("/v1/kv/left/?keys")).Body;
        }
    }

    [Fact]
    public async Task What_an_HTTP_2_client_wrote_is_stored_though_it_closes_its_sending_side_at_once()
    {
        // Each connection takes a second to close, so they overlap.
        await Task.WhenAll("abcdefghijklmnopqrstuvwxyz".Select(async key =>
        {
            using RawConnection connection = await listeners.ConnectAsync(useLoops ? "tls" : "runtime tls", "h2");
            // Method, scheme, path and host as literals of HPACK (RFC 7541 6.2.2), then the body with the end of the stream.
            string headers = $"\u0002\u0003PUT\u0087\u0004\u000c/v1/kv/two/{key}\u0001\u0001a";
            await connection.SendAsync($"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n{Frame(4, 0, 0, "")}{Frame(1, 4, 1, headers)}{Frame(0, 1, 1, "v")}");
            await connection.EndSendingAsync();
            while (!await connection.IsClosedAsync())
            {
            }
        }));

        using RawConnection reader = await listeners.ConnectAsync("tcp");
        await reader.SendAsync("GET /v1/kv/two/?keys HTTP/1.1\r\nHost: a\r\n\r\n");
        Assert.Equal(26, (await reader.ReadReplyAsync()).Body.Split(',').Length);
    }

    [Fact]
    public async Task A_body_that_ends_too_early_is_not_stored()
    {
        await using TestServer server = await TestServer.StartAsync(_options);
        using RawConnection connection = await server.ConnectAsync();
        await connection.SendAsync("PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nv");
        await connection.EndSendingAsync();
        Assert.Equal("400 Bad Request: the body ends too early", (await connection.ReadReplyAsync()).Body);
        Assert.Equal(404, (await server.GetAsync("/v1/kv/a")).Status);
    }

    [Fact]
    public async Task A_half_closed_client_waits_for_a_change()
    {
        await using TestServer server = await TestServer.StartAsync(_options);
        long index = await PutAsync(server);
        using RawConnection connection = await WaitAsync(server, index);
        await connection.EndSendingAsync();
        await server.PutAsync("/v1/kv/a", "new");
        Assert.Equal("new", (await connection.ReadReplyAsync()).Body);
    }

    [Fact]
    public async Task At_the_limit_of_its_address_a_half_closed_client_is_answered_early_and_a_living_one_waits_on()
    {
        await using TestServer server = await TestServer.StartAsync(_options with { Time = new ManualTime() });
        long index = await PutAsync(server);
        using RawConnection ended = await WaitAsync(server, index), living = await WaitAsync(server, index, waiters: 2);
        await ended.EndSendingAsync();
        await UntilAsync(() => server.Http.HalfClosedCount == 1);
        server.Http.Connections.MaxPerAddress = 3;

        Assert.Equal("1", (await server.RawAsync("GET /v1/kv/a?raw HTTP/1.1\r\nHost: x\r\n\r\n")).Body);

        Reply early = await ended.ReadReplyAsync();
        Assert.Equal((200, "1", index), (early.Status, early.Body, early.Index));
        await server.PutAsync("/v1/kv/a", "new");
        Assert.Equal("new", (await living.ReadReplyAsync()).Body);
    }

    [Fact]
    public async Task A_refusal_for_too_many_waits_ends_those_of_half_closed_clients()
    {
        await using TestServer server = await TestServer.StartAsync(_options with { Time = new ManualTime(), Map = ProbeServer.Map });
        using RawConnection ended = await WaitAsync(server, await PutAsync(server));
        await ended.EndSendingAsync();
        await UntilAsync(() => server.Http.HalfClosedCount == 1);

        Assert.Equal(429, (await server.GetAsync("/v1/waiters")).Status);

        Assert.Equal("1", (await ended.ReadReplyAsync()).Body);
    }

    [Theory]
    [InlineData("tcp", "http/1.1")]
    [InlineData("tls", "http/1.1")]
    [InlineData("tls", "h2")]
    public async Task The_stream_of_a_client_that_has_gone_makes_room_at_the_limit(string listener, string protocol)
    {
        var time = new ManualTime();
        var begun = new TaskCompletionSource();
        await using EveryListener own = await EveryListener.StartAsync(async request =>
        {
            using var stream = new EventStream(request, "text/plain");
            await stream.StartAsync();
            begun.SetResult();
            await stream.WaitAsync(new TaskCompletionSource().Task);
        }, time);
        string prefix = useLoops ? "" : "runtime ";
        HttpServer http = own.HttpOf(prefix);
        http.Connections.MaxPerAddress = 1;
        using RawConnection ended = await own.ConnectAsync(prefix + listener, protocol);
        await ended.SendAsync(protocol == "h2"
            ? $"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n{Frame(4, 0, 0, "")}{Frame(1, 5, 1, "\u0082\u0087\u0004\u000a/v1/probe/\u0001\u0001a")}"
            : "GET /v1/probe/ HTTP/1.1\r\nHost: x\r\n\r\n");
        await begun.Task;
        await ended.EndSendingAsync();
        await UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(5));
            return http.HalfClosedCount == 1;
        });

        using RawConnection next = await own.ConnectAsync(prefix + "tcp");
        await next.SendAsync("GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n\r\n");
        await UntilAsync(() => http.HalfClosedCount == 0);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(200, (await next.ReadReplyAsync()).Status);
    }

    [Fact]
    public async Task The_wait_of_a_half_closed_client_ends_when_the_client_resets_the_connection()
    {
        var time = new ManualTime();
        await using TestServer server = await TestServer.StartAsync(_options with { Time = time });
        RawConnection connection = await WaitAsync(server, await PutAsync(server));
        await connection.EndSendingAsync();
        connection.Reset();
        await UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(5));
            return server.Runtime.Watches.Count == 0;
        });
    }

    [Fact]
    public async Task The_wait_of_a_client_on_a_Unix_socket_ends_when_it_closes_the_socket()
    {
        using var files = new TemporaryDirectory();
        var path = new UnixDomainSocketEndPoint(Path.Combine(files.Path, "http.sock"));
        await using TestServer server = await TestServer.StartAsync(_options);
        var routes = new RouteTable();
        KvEndpoints.Map(routes);
        await using var http = new HttpServer(server.Services, routes);
        http.Start([path]);
        long index = await PutAsync(server);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(path);
        using (var connection = new RawConnection(socket))
        {
            await connection.SendAsync($"GET /v1/kv/a?index={index} HTTP/1.1\r\nHost: x\r\n\r\n");
            await server.WaitForWaitersAsync(1);
        }

        await server.WaitForWaitersAsync(0);
    }

    [Theory]
    [InlineData("GET", true)]
    [InlineData("PUT", false)]
    public async Task A_client_that_has_gone_cancels_a_read_but_no_write_and_its_answer_does_not_fail(string method, bool isCancelled)
    {
        var begun = new TaskCompletionSource();
        var answered = new TaskCompletionSource<(bool IsCancelled, Exception? Failure)>();
        await using TestServer server = await TestServer.StartAsync(_options with
        {
            Map = (routes, _) => routes.Map("GET,PUT", "/v1/slow", async request =>
            {
                begun.SetResult();
                await UntilAsync(() => request.ClientGone.IsCancellationRequested);
                Exception? failure = await Record.ExceptionAsync(async () => await request.RespondTrueAsync());
                answered.SetResult((request.Aborted.IsCancellationRequested, failure));
            }, RouteRules.None),
        });
        RawConnection connection = await server.ConnectAsync();
        await connection.SendAsync($"{method} /v1/slow HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
        await begun.Task;
        connection.Reset();
        (bool wasCancelled, Exception? failure) = await answered.Task;
        Assert.Null(failure);
        Assert.Equal(isCancelled, wasCancelled);
    }

    /// <summary>One frame (RFC 9113 4.1).</summary>
    private static string Frame(int type, int flags, int stream, string payload) => $"\0\0{(char)payload.Length}{(char)type}{(char)flags}\0\0\0{(char)stream}{payload}";

    private static async Task<long> PutAsync(TestServer server)
    {
        Assert.Equal("true", (await server.PutAsync("/v1/kv/a", "1")).Body);
        return server.Runtime.Root.Index;
    }

    private static async Task<RawConnection> WaitAsync(TestServer server, long index, int waiters = 1)
    {
        RawConnection connection = await server.ConnectAsync();
        await connection.SendAsync($"GET /v1/kv/a?raw&index={index} HTTP/1.1\r\nHost: x\r\n\r\n");
        await server.WaitForWaitersAsync(waiters);
        return connection;
    }

    private static async Task UntilAsync(Func<bool> isDone)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!isDone())
        {
            Assert.False(limit.IsCancellationRequested);
            await Task.Delay(1);
        }
    }
}

public sealed class HalfClosedOnLoopsTests(EveryListener listeners) : HalfClosedTests(listeners, useLoops: true);

public sealed class HalfClosedOnRuntimeSocketsTests(EveryListener listeners) : HalfClosedTests(listeners, useLoops: false);
