using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Status;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Manual;

namespace Praetor.Tests.Support;

/// <summary>How a <see cref="TestServer"/> differs from the default.</summary>
public sealed record TestServerOptions
{
    /// <summary>HTTP settings.</summary>
    public HttpOptions Http { get; init; } = new() { JitterSeed = 1 };

    /// <summary>Clock of runtime and HTTP; a <see cref="ManualTime"/> where a test moves it.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Takes the log of the HTTP layer.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Finds callers by their tokens. Null: access control is off.</summary>
    public ICallerResolver? Callers { get; init; }

    /// <summary>False: a server that never finds a leader.</summary>
    public bool HasLeader { get; init; } = true;

    /// <summary>The feature level to put in force; 0 for none.</summary>
    public int FeatureLevel { get; init; }

    /// <summary>How long old versions stay.</summary>
    public HistoryOptions History { get; init; } = new();

    /// <summary>Where the catalog's rows lie, and which budget counts what is read.</summary>
    public RowSettings Rows { get; init; } = FasterRowHeap.SettingsFor(1L << 30);

    /// <summary>Watches the memory. Optional.</summary>
    public WriteAdmission? Admission { get; init; }

    /// <summary>The budget of requests with a body; by default that of this machine.</summary>
    public RequestBudget? Bodies { get; init; }

    /// <summary>Maps the routes of the room under test, beside those of KV and status.</summary>
    public Action<RouteTable, ApiServices> Map { get; init; } = static (_, _) => { };
}

/// <summary>A whole server in this process: in-memory stores, the real runtime, the real HTTP server on a free port of 127.0.0.1.</summary>
public sealed class TestServer : IAsyncDisposable
{
    private readonly RouteTable _routes;

    private TestServer(ServerRuntime runtime, TestAuthority authority, ApiServices services, HttpServer http, RouteTable routes)
    {
        _routes = routes;
        Runtime = runtime;
        Authority = authority;
        Services = services;
        Http = http;
        EndPoint = (IPEndPoint)http.EndPoints[0];
        Client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, AutomaticDecompression = DecompressionMethods.None })
        {
            BaseAddress = new Uri($"http://{EndPoint}"),
            Timeout = TimeSpan.FromSeconds(30),
        };
    }

    /// <summary>State behind the API.</summary>
    public ServerRuntime Runtime { get; }

    /// <summary>The certificate authority, which is not set up yet.</summary>
    public TestAuthority Authority { get; }

    /// <summary>What handlers see.</summary>
    public ApiServices Services { get; }

    /// <summary>The listener.</summary>
    public HttpServer Http { get; }

    /// <summary>Where it listens.</summary>
    public IPEndPoint EndPoint { get; }

    /// <summary>A client that follows no redirects and decompresses nothing.</summary>
    public HttpClient Client { get; }

    /// <summary>False if the server passes on the shortened answers of a fake, which the OpenAPI document does not describe.</summary>
    public bool ChecksAnswers { get; set; } = true;

    /// <summary>Starts a server and waits until it leads.</summary>
    public static async Task<TestServer> StartAsync(TestServerOptions? options = null)
    {
        options ??= new TestServerOptions();
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore())
        {
            Rows = options.Rows,
        };
        var serverOptions = new ServerOptions
        {
            ServerId = "s1",
            RpcAddress = "127.0.0.1:8300",
            Bootstrap = options.HasLeader,
            RpcHoldTime = options.HasLeader ? TimeSpan.FromSeconds(7) : TimeSpan.Zero,
            History = options.History,
            Admission = options.Admission,
        };
        ServerRuntime runtime = ServerRuntime.Start(serverOptions, stores, options.Time, NullLogger.Instance);
        if (options.HasLeader)
            Assert.True(await runtime.WaitForLeaderAsync(TimeSpan.FromSeconds(30), CancellationToken.None));
        if (options.FeatureLevel > 0)
            await runtime.ProposeAsync(new SetFeatureLevel(options.FeatureLevel).Encode(), CancellationToken.None);
        var authority = new TestAuthority(runtime, options.Time);
        var services = new ApiServices(runtime, options.Http, options.Time, options.Loggers)
        {
            Budgets = options.Bodies is { } bodies ? new(options.Http) { Bodies = bodies } : new(options.Http),
            Callers = options.Callers,
            Authority = authority.Control,
            Issuer = authority.Issuer,
            Changes = new RecentChanges(runtime, options.Time),
        };
        var routes = new RouteTable();
        KvEndpoints.Map(routes);
        StatusEndpoints.Map(routes);
        options.Map(routes, services);
        var http = new HttpServer(services, routes);
        http.Start([new IPEndPoint(IPAddress.Loopback, 0)]);
        return new TestServer(runtime, authority, services, http, routes);
    }

    /// <summary>Sends a request and reads the whole answer. Targets that <see cref="Uri"/> would rewrite need <see cref="RawAsync"/>.</summary>
    public async Task<Reply> SendAsync(string method, string target, string? body = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        if (body is not null)
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        foreach ((string name, string value) in headers)
            Assert.True(request.Headers.TryAddWithoutValidation(name, value) || request.Content!.Headers.TryAddWithoutValidation(name, value));
        using HttpResponseMessage response = await Client.SendAsync(request);
        Reply reply = await Reply.ReadAsync(response);
        // The OpenAPI document says nothing about a route that a test has made up, or has not mapped.
        string path = request.RequestUri!.AbsolutePath;
        bool isReal = _routes.Find(path).Routes?.Find(method)?.Handler.Method.Module == typeof(Route).Module
            && ApiContract.Find(method, path) is not null;
        return isReal && ChecksAnswers ? ApiContract.Check(request, reply) : reply;
    }

    /// <summary>GET.</summary>
    public Task<Reply> GetAsync(string target, params (string Name, string Value)[] headers) => SendAsync("GET", target, null, headers);

    /// <summary>PUT.</summary>
    public Task<Reply> PutAsync(string target, string body = "") => SendAsync("PUT", target, body);

    /// <summary>DELETE.</summary>
    public Task<Reply> DeleteAsync(string target) => SendAsync("DELETE", target);

    /// <summary>Sends a request and checks status and body. The line is <c>METHOD target|body|status|text</c>; a text that begins with '=' is the whole body, another one a part of it.</summary>
    public async Task AssertAsync(string line)
    {
        string[] parts = line.Split('|', 4);
        string[] request = parts[0].Split(' ', 2);
        Reply reply = await SendAsync(request[0], request[1], request[0] is "GET" or "DELETE" ? null : parts[1]);
        string expected = parts[3].Replace("<LF>", "\n", StringComparison.Ordinal).Replace("<TAB>", "\t", StringComparison.Ordinal);
        Assert.True(reply.Status == int.Parse(parts[2], null) && (expected.StartsWith('=') ? reply.Body == expected[1..] : reply.Body.Contains(expected, StringComparison.Ordinal)),
            $"{line}\nanswered {reply.Status} {reply.Body}");
    }

    /// <summary>Checks one line after the other.</summary>
    public async Task AssertAllAsync(string lines)
    {
        foreach (string line in lines.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            await AssertAsync(line);
    }

    /// <summary>Opens a connection for tests in which the bytes matter.</summary>
    public async Task<RawConnection> ConnectAsync()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(EndPoint);
        return new RawConnection(socket);
    }

    /// <summary>Sends raw bytes of one request on its own connection and reads one answer.</summary>
    public async Task<Reply> RawAsync(string request)
    {
        using RawConnection connection = await ConnectAsync();
        await connection.SendAsync(request);
        return await connection.ReadReplyAsync();
    }

    /// <summary>Waits until so many blocking queries wait.</summary>
    public async Task WaitForWaitersAsync(int count)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (Runtime.Watches.Count != count)
        {
            Assert.False(limit.IsCancellationRequested, $"{Runtime.Watches.Count} waiters, not {count}");
            await Task.Delay(1);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Http.DisposeAsync();
        Authority.Dispose();
        await Runtime.DisposeAsync();
    }
}
