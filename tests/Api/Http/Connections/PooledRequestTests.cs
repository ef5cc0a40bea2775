using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Runtime.Acl;
using Praetor.Tests.Support;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Http.Connections;

/// <summary>Objects and buffers of requests serve one client after the other.</summary>
public class PooledRequestTests
{
    private const string Plain = "GET /v1/probe/ HTTP/1.1\r\nHost: a\r\n\r\n";

    /// <summary>The smallest buffer that a request or an answer takes.</summary>
    private const int BufferBytes = 4096;

    public static TheoryData<string> Kinds => EveryListener.Each;

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Nothing_of_one_client_shows_in_the_request_or_answer_of_another(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync(static async request =>
        {
            if (request.Tail.Length > 0)
                request.SetHeader("X-Own", request.Tail);
            string body = Encoding.ASCII.GetString((await request.Body.ReadAsync(100))!);
            string headers = string.Concat(request.RequestHeaders.All.ToArray().Select(static header => header.Value));
            await request.RespondTextAsync(200, $"{request.Tail}|{request.Query.Get("q")}|{request.Token}|{headers}|{body}");
        });

        await Task.WhenAll("abcdefgh".Select(async client =>
        {
            using RawConnection connection = await listeners.ConnectAsync(kind);
            for (int round = 1; round <= 20; round++)
            {
                string own = new(client, round);
                await connection.SendAsync($"PUT /v1/probe/{own}?q={own} HTTP/1.1\r\nHost: a\r\nX-Consul-Token: {own}\r\n");
                await connection.SendAsync($"Content-Length: {round}\r\n\r\n{own}");
                Reply full = await connection.ReadReplyAsync();
                await connection.SendAsync(Plain);
                Reply empty = await connection.ReadReplyAsync();
                Assert.Equal(($"{own}|{own}|{own}|{own}|{own}", own), (full.Body, full.Header("X-Own")));
                Assert.Equal(("||||", null), (empty.Body, empty.Header("X-Own")));
            }
        }));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_request_has_no_rights_while_its_token_is_resolved(bool useLoops)
    {
        var callers = new WatchingCallers();
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Http = new HttpOptions { UseEventLoops = useLoops },
            Callers = callers,
            Map = (routes, _) => routes.Map("GET", "/v1/probe/", request =>
            {
                callers.Requests.Add(request);
                return request.RespondBoolAsync(MayRead(request));
            }, RouteRules.None),
        });
        callers.Requests.Add(new ApiRequest(server.Services));
        using RawConnection connection = await server.ConnectAsync();
        for (int i = 0; i < 20; i++)
        {
            await connection.SendAsync(Plain);
            Assert.Equal("true", (await connection.ReadReplyAsync()).Body);
        }
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("runtime tcp")]
    public async Task A_time_limit_that_fires_late_ends_only_the_connection_of_its_request(string kind)
    {
        var time = new LateTime();
        await using EveryListener listeners = await EveryListener.StartAsync(request =>
        {
            if (request.Tail == "limited")
                request.LimitTransfer().Dispose();
            else
                time.Fire();
            return request.RespondTrueAsync();
        }, time);
        using RawConnection first = await listeners.ConnectAsync(kind), second = await listeners.ConnectAsync(kind);
        await first.SendAsync("GET /v1/probe/limited HTTP/1.1\r\nHost: a\r\n\r\n");
        await first.ReadReplyAsync();

        await second.SendAsync(Plain);

        Assert.Equal("true", (await second.ReadReplyAsync()).Body);
        Assert.True(await first.IsClosedAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_idle_connection_and_a_waiting_request_hold_no_buffer(bool waits)
    {
        var services = new ApiServices(null, new HttpOptions(), new ManualTime(), NullLoggerFactory.Instance);
        var routes = new RouteTable();
        ApiRequest? waiting = null;
        routes.Map("GET", "/v1/probe/", request =>
        {
            if (request.Tail.Length == 0)
                return request.RespondTrueAsync();
            waiting = request;
            return new ValueTask(new TaskCompletionSource().Task);
        }, RouteRules.None);
        object[] shared = [new ApiApplication(services, routes), new ExchangePools(services)];
        using var socket = new MemorySocket();
        var connection = new Http1Connection(socket, (ApiApplication)shared[0], (ExchangePools)shared[1]);
        // The context of the test would count as memory of the connection.
        using (ExecutionContext.SuppressFlow())
        {
            _ = connection.RunAsync();
            socket.Deliver(Encoding.ASCII.GetBytes(Plain));
            Assert.True(socket.TakeSent(null) > 0);
            if (waits)
                socket.Deliver("GET /v1/probe/wait HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
        }

        Assert.Equal(waits, waiting is not null);
        long own = ReachableBytes.Of((shared, socket, connection, waiting)) - ReachableBytes.Of(shared);
        // The objects of a request take about as much as one buffer.
        Assert.InRange(own, 1, waits ? 2 * BufferBytes : BufferBytes);
    }

    private static bool MayRead(ApiRequest request) => request.May(new AclRight(AclResource.Key, AclLevel.Read), out _);

    /// <summary>Gives all rights, unless an object that has served a request still has some. The present request is mostly one.</summary>
    private sealed class WatchingCallers : ICallerResolver
    {
        public ConcurrentBag<ApiRequest> Requests { get; } = [];

        public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation)
        {
            Assert.All(Requests, static request => Assert.Equal((Caller.None, false), (request.Caller, MayRead(request))));
            return new(Caller.Unrestricted);
        }
    }

    /// <summary>Fires the last timer after it was disposed, as a real one may.</summary>
    private sealed class LateTime : TimeProvider
    {
        private readonly ManualTime _never = new();

        public Action Fire { get; private set; } = static () => { };

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return _never.CreateTimer(callback, state, dueTime, period);
        }
    }
}
