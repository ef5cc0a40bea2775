using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Session;
using Praetor.Api.Http.Status;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Watches;
using Praetor.Tests.Support;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Http.Connections;

/// <summary>What runs on an event loop, and what leaves it.</summary>
public class EventLoopTests
{
    private const string Ask = "GET /v1/where HTTP/1.1\r\nHost: a\r\n\r\n";

    private static readonly RouteRules s_quick = RouteRules.None.Quick();

    private static bool IsOnLoop => EventLoop.Current is not null;

    [Fact]
    public Task A_quick_route_runs_on_a_loop() => UntilOnLoopAsync(static request => request.RespondBoolAsync(IsOnLoop));

    [Theory]
    [InlineData("GET", "/v1/status/leader", true)]
    [InlineData("GET", "/v1/session/info/id", true)]
    [InlineData("PUT", "/v1/session/renew/id", true)]
    [InlineData("GET", "/v1/session/list", false)]
    public void A_client_agent_passes_short_everyday_requests_on_from_its_loop(string method, string path, bool isQuick)
    {
        var routes = new RouteTable();
        StatusEndpoints.Map(routes);
        new SessionEndpoints(TimeSpan.Zero, Guid.NewGuid).Map(routes);

        RouteRules rules = routes.Find(path).Routes!.Find(method)!.Rules.Forwarded();

        Assert.Equal(isQuick, rules.IsQuick is not null);
    }

    [Fact]
    public Task A_write_returns_to_the_loop() => UntilOnLoopAsync(static async request =>
    {
        await request.Services.Runtime.ProposeAsync(request.Authorized(new DeleteKey("a"u8, null)), default);
        await request.RespondBoolAsync(IsOnLoop);
    });

    [Fact]
    public Task A_wait_ends_on_the_loop() => UntilOnLoopAsync(static async request =>
    {
        WatchHub hub = request.Services.Runtime.Watches;
        using WatchTicket ticket = hub.Register(WatchTopic.KvKey([1]));
        ValueTask<WakeReason> waiting = ticket.WaitAsync(TimeSpan.FromMinutes(1), default);
        _ = Task.Run(hub.ReleaseAll);
        await waiting;
        await request.RespondBoolAsync(IsOnLoop);
    });

    [Fact]
    public Task A_wait_for_a_shared_task_ends_on_the_loop() => UntilOnLoopAsync(static async request =>
    {
        var shared = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool>[] waits = [WaitAsync(), WaitAsync()];
        _ = Task.Run(() => shared.SetCanceled(CancellationToken.None));
        await request.RespondBoolAsync(await Task.WhenAll(waits) is [true, true]);

        async Task<bool> WaitAsync()
        {
            await EventLoop.After(shared.Task);
            return IsOnLoop && shared.Task.IsCanceled;
        }
    });

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task No_loop_runs_an_ordinary_route_or_one_of_a_server_without_loops(bool isQuick, bool useLoops)
    {
        RouteRules rules = isQuick ? s_quick : RouteRules.None;
        await using TestServer server = await StartAsync(static request => request.RespondBoolAsync(IsOnLoop), rules, useLoops);
        using RawConnection connection = await server.ConnectAsync();
        for (int i = 0; i < 50; i++)
        {
            await connection.SendAsync(Ask);
            Assert.Equal("false", (await connection.ReadReplyAsync()).Body);
        }
    }

    [Theory]
    [InlineData(1_000_000, "identity")]
    [InlineData(10_000, "gzip")]
    public async Task A_long_or_compressed_answer_is_not_made_on_a_loop(int bytes, string encoding)
    {
        var output = new ThreadNotingStream();
        var request = new ApiRequest(new ApiServices(null, new HttpOptions(), new ManualTime(), NullLoggerFactory.Instance));
        request.Begin(new TestExchange("GET", "/", output) { Headers = TestExchange.HeadersOf($"Accept-Encoding: {encoding}") });
        byte[] body = new byte[bytes];
        new Random(1).NextBytes(body);

        await new CountingLoop().RunAsync(() => request.SendAsync(200, null, body).AsTask());

        Assert.Equal([false], output.WasOnLoop);
    }

    [Fact]
    public async Task A_client_that_pipelines_has_a_bounded_turn_on_its_loop()
    {
        await using TestServer server = await StartAsync(static request => request.RespondBoolAsync(IsOnLoop), s_quick);
        using RawConnection connection = await server.ConnectAsync();
        await connection.SendAsync(string.Concat(Enumerable.Repeat(Ask, 100)));
        int onLoop = 0;
        for (int i = 0; i < 100; i++)
            onLoop += (await connection.ReadReplyAsync()).Body == "true" ? 1 : 0;
        Assert.InRange(onLoop, 0, 16);
    }

    [Fact]
    public void A_batch_wakes_a_loop_once_and_at_its_end()
    {
        var loop = new CountingLoop();
        using (EventLoop.BeginBatch())
        {
            for (int i = 0; i < 100; i++)
                loop.Post(static _ => { }, null);
            Assert.Equal(0, loop.Wakes);
        }

        Assert.Equal(1, loop.Wakes);
    }

    [Fact]
    public async Task Reading_a_key_allocates_nothing()
    {
        await using TestServer server = await TestServer.StartAsync();
        byte[][] requests = [.. "ab".Select(static key => Encoding.ASCII.GetBytes($"GET /v1/kv/{key} HTTP/1.1\r\nHost: a\r\n\r\n"))];
        await server.AssertAllAsync("PUT /v1/kv/a|1|200|true\nPUT /v1/kv/b|2|200|true");
        using var socket = new MemorySocket();
        server.Http.Accept(socket);
        long[] allocated = new long[1000];
        for (int i = 0; i < allocated.Length; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            socket.Deliver(requests[i % 2]);
            allocated[i] = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(socket.TakeSent(null) > 0);
        }

        // The first requests fill the pools, and each second has a new date.
        Assert.Equal(0, allocated.Order().ElementAt(allocated.Length * 9 / 10));
    }

    private static Task<TestServer> StartAsync(ApiHandler handler, RouteRules rules, bool useLoops = true) =>
        TestServer.StartAsync(new TestServerOptions
        {
            Http = new HttpOptions { UseEventLoops = useLoops },
            Map = (routes, _) => routes.Map("GET", "/v1/where", handler, rules),
        });

    /// <summary>A connection that was accepted before its listener began to wait starts on the pool.</summary>
    private static async Task UntilOnLoopAsync(ApiHandler handler)
    {
        await using TestServer server = await StartAsync(handler, s_quick);
        using RawConnection connection = await server.ConnectAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        do
        {
            Assert.False(limit.IsCancellationRequested);
            await connection.SendAsync(Ask);
        }
        while ((await connection.ReadReplyAsync()).Body != "true");
    }

    private sealed class CountingLoop : EventLoop
    {
        private int _posted;

        public int Wakes { get; private set; }

        protected override bool Enqueue(Action<object?> work, object? state) => _posted++ == 0;

        public override void AtEndOfTurn(Action<object?> work, object? state) => throw new NotSupportedException();

        protected override void Wake() => Wakes++;

        public Task RunAsync(Func<Task> work) => Task.Factory.StartNew(() =>
        {
            Current = this;
            try
            {
                return work();
            }
            finally
            {
                // The test runner may continue on this thread. The next test's listener would wait for a turn that never comes.
                Current = null;
            }
        }, default, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();
    }

    private sealed class ThreadNotingStream : AsyncStream
    {
        public HashSet<bool> WasOnLoop { get; } = [];

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            WasOnLoop.Add(IsOnLoop);
            return default;
        }
    }
}
