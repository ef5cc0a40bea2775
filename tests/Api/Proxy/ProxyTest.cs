using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.Proxy;

/// <summary>A running proxy and its registration.</summary>
internal sealed class TestProxy(MeshProxy proxy, ServiceRecord registration)
{
    public MeshProxy Proxy => proxy;

    public ServiceRecord Registration { get; set; } = registration;

    /// <summary>For what the planner would need more state for.</summary>
    public Func<ProxySetup, ProxySetup> Change { get; set; } = static setup => setup;

    public string Public => AddressOf("public_listener");

    /// <summary>The listener of the upstream <c>db</c>.</summary>
    public string Db => AddressOf("db");

    public int Connections => proxy.Status.Listeners.Sum(static listener => listener.Connections);

    public string AddressOf(string id) => proxy.Status.Listeners.Single(listener => listener.Name.StartsWith(id, StringComparison.Ordinal)).Address;
}

/// <summary>
/// Sidecars on loopback with plans of the real planner, on a clock that the test moves. Usually <c>web</c> calls <c>db</c>. After each test, no proxy may have logged a fault
/// or still count a call, and no timer may be left.
/// </summary>
public abstract class ProxyTest : IAsyncLifetime
{
    private protected const string Get = "GET / HTTP/1.1\r\nHost: db\r\n\r\n";
    private protected const string Ok = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
    private protected const string EventStream = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    private protected const string NoResponse = "upstream connect error or disconnect/reset before headers. ";

    private readonly MeshState _state = new();
    private readonly List<TestProxy> _proxies = [];
    private readonly List<IDisposable> _owned = [];
    private readonly ILoggerFactory _loggers;

    private protected ProxyTest()
    {
        _loggers = Own(new LoggerFactory([new LogProvider(Log)]));
        Client = Own(new HttpClient(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false }) { Timeout = Wire.Patience });
        App = Own(new WireApp());
        Meter = Own(new Meter("test"));
    }

    private protected ManualTime Time { get; } = new();

    private protected RecordedLog Log { get; } = new();

    private protected Meter Meter { get; }

    private protected HttpClient Client { get; }

    private protected WireApp App { get; }

    private protected string Folder { get; } = Directory.CreateTempSubdirectory("proxy").FullName;

    private protected bool AllowsByDefault { get; set; } = true;

    private protected ProxyOptions? Options { get; set; }

    private protected TestProxy Web { get; private set; } = null!;

    private protected TestProxy Db { get; private set; } = null!;

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        foreach (MeshProxy proxy in _proxies.Select(static each => each.Proxy))
        {
            await proxy.DrainAsync(TimeSpan.Zero).WaitAsync(Wire.Patience);
            Assert.All(proxy.Status.Clusters.SelectMany(static cluster => cluster.Instances), static instance => Assert.Equal(0, instance.Active));
            await proxy.DisposeAsync();
        }

        _owned.ForEach(static each => each.Dispose());
        Directory.Delete(Folder, recursive: true);
        Assert.DoesNotContain(Log.Lines, static line => line.Text.Contains("unexpected error", StringComparison.Ordinal));
        await UntilAsync(() => Time.ActiveTimers == 0);
        GC.SuppressFinalize(this);
    }

    private protected static async Task UntilAsync(Func<bool> condition)
    {
        using var late = new CancellationTokenSource(Wire.Patience);
        while (!condition())
            await Task.Delay(5, late.Token);
    }

    /// <summary>Moves the clock until a task is done, for time-outs whose start the test cannot see.</summary>
    private protected async Task<T> AsTimePassesAsync<T>(Task<T> task)
    {
        await UntilAsync(() =>
        {
            Time.Advance(TimeSpan.FromMilliseconds(500));
            return task.IsCompleted;
        });
        return await task;
    }

    private protected T Own<T>(T thing) where T : IDisposable
    {
        _owned.Add(thing);
        return thing;
    }

    /// <summary>Starts <see cref="Db"/> in front of a port, by default that of <see cref="App"/>, and <see cref="Web"/>.</summary>
    private protected async Task StartAsync(string protocol, int? port = null, string config = "", string upstreamConfig = "")
    {
        await WriteAsync($"'Kind':'proxy-defaults','Name':'global','Config':{{'protocol':'{protocol}'}}");
        Db = await AddAsync("db", port ?? App.Port, new ServiceProxy { ConfigJson = Json(config) });
        Web = await AddAsync("web", 1, new ServiceProxy { Upstreams = [new ServiceUpstream { DestinationName = "db", LocalBindPort = 1, ConfigJson = Json(upstreamConfig) }] });
    }

    private protected async Task<TestProxy> AddAsync(string service, int port, ServiceProxy? settings = null)
    {
        var added = new TestProxy(new MeshProxy(new QuickPauses(Time), _loggers, Meter, Options), new ServiceRecord
        {
            Kind = ServiceKinds.ConnectProxy,
            Id = $"{service}-{_proxies.Count}",
            Name = $"{service}-sidecar-proxy",
            Address = "127.0.0.1",
            Proxy = (settings ?? new ServiceProxy()) with { DestinationServiceName = service, LocalServicePort = port },
        });
        _proxies.Add(added);
        await RegisterAsync(added);
        added.Registration = added.Registration with { Port = IPEndPoint.Parse(added.Public).Port };
        await RegisterAsync(added);
        return added;
    }

    private protected Task RegisterAsync(TestProxy proxy, string status = CheckStatus.Passing)
    {
        _state.Register(proxy.Registration, status);
        return ApplyAsync();
    }

    /// <summary>Writes a config entry: its members, with single quotes.</summary>
    private protected Task WriteAsync(string members)
    {
        _state.Write(Json(members));
        return ApplyAsync();
    }

    private protected Task IntendAsync(string sources) => WriteAsync($"'Kind':'service-intentions','Name':'db','Sources':[{sources}]");

    private protected Task RouteAsync(string destination, string match = "") =>
        WriteAsync($"'Kind':'service-router','Name':'db','Routes':[{{'Match':{{'HTTP':{{{match}}}}},'Destination':{{{destination}}}}}]");

    private protected Task ResolveAsync(string members) => WriteAsync($"'Kind':'service-resolver','Name':'db',{members}");

    private protected Task ChangeAsync(TestProxy proxy, Func<ProxyPlan, ProxyPlan> change, params (string Name, ProxyCertificate Certificate)[] certificates)
    {
        proxy.Change = setup => setup with { Plan = change(setup.Plan), Certificates = certificates.Length > 0 ? certificates.ToDictionary() : setup.Certificates };
        return ApplyAsync();
    }

    private protected static ProxyPlan WithEntrances(ProxyPlan plan, Func<PlanEntrance, PlanEntrance[]> change) =>
        plan with { Listeners = [.. plan.Listeners.Select(listener => listener with { Entrances = [.. listener.Entrances.SelectMany(change)] })] };

    private protected static ProxyPlan WithClusters(ProxyPlan plan, Func<PlanCluster, PlanCluster> change) => plan with { Clusters = [.. plan.Clusters.Select(change)] };

    private protected static PlanEndpoint[] At(int port) => [new("127.0.0.1", port, true, 1)];

    private protected async Task ApplyAsync()
    {
        foreach (TestProxy each in _proxies)
        {
            ProxyPlan plan = _state.Plan(each.Registration.Id, AllowsByDefault);
            plan = plan with { Listeners = [.. plan.Listeners.Select(static listener => listener with { Port = 0 })] };
            await each.Proxy.ApplyAsync(each.Change(new(plan, [TestRoot.Local.Pem], new Dictionary<string, ProxyCertificate> { [$"leaf/{plan.Service}"] = TestRoot.Local.LeafOf(plan.Service) })));
        }
    }

    /// <summary>Starts an HTTP service, and returns its port.</summary>
    private protected async Task<int> ServeAsync(RequestDelegate handle, bool isHttp2 = false)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options =>
        {
            options.Limits.MinRequestBodyDataRate = null;
            options.Listen(IPAddress.Loopback, 0, listener => listener.Protocols = isHttp2 ? HttpProtocols.Http2 : HttpProtocols.Http1);
        });
        WebApplication app = Own(builder.Build());
        app.Run(handle);
        await app.StartAsync();
        return new Uri(app.Urls.Single()).Port;
    }

    /// <summary>Starts a service that answers with its name, and shows target and headers of the request in headers that begin with <c>saw-</c>.</summary>
    private protected Task<int> ServeAsync(string name, int status = 200) => ServeAsync(context =>
    {
        (context.Response.StatusCode, context.Response.ContentLength) = (status, name.Length);
        context.Response.Headers["saw-target"] = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        foreach (var header in context.Request.Headers)
            context.Response.Headers[$"saw-{header.Key}"] = header.Value;
        return context.Response.WriteAsync(name);
    });

    private protected async Task<Wire> ConnectAsync(string address, string send = "", string? from = null)
    {
        var socket = new Socket(Wire.EndPointOf(address).AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        if (from is not null)
            socket.Bind(IPEndPoint.Parse(from));
        await socket.ConnectAsync(Wire.EndPointOf(address));
        Wire wire = Own(new Wire(socket));
        if (send.Length > 0)
            await wire.SendAsync(send);
        return wire;
    }

    private protected async Task<Wire> ConnectAsAsync(ProxyCertificate? certificate, string? address = null, string serverName = "") => await (await ConnectAsync(address ?? Db.Public)).SecureAsync(certificate, serverName);

    /// <summary>Returns a request to <c>db</c> through <see cref="Web"/>; with a body it is a POST.</summary>
    private protected HttpRequestMessage RequestTo(string target = "/", string? header = null, HttpContent? body = null, bool isHttp2 = false, string? address = null)
    {
        var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, new Uri($"http://{address ?? Web.Db}{target}", new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }))
        {
            Content = body,
            Version = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        foreach (string[] pair in (header?.Split('\n') ?? []).Select(static line => line.Split(": ", 2)))
            Assert.True(request.Headers.TryAddWithoutValidation(pair[0], pair[1]));
        return request;
    }

    private protected async Task<Reply> CallAsync(string target = "/", string? header = null, HttpContent? body = null, bool isHttp2 = false, string? address = null) =>
        await Reply.ReadAsync(await Client.SendAsync(RequestTo(target, header, body, isHttp2, address)));

    /// <summary>Returns status and body.</summary>
    private protected async Task<string> AskAsync(string target = "/", string? header = null, string? address = null)
    {
        Reply reply = await CallAsync(target, header, address: address);
        return $"{reply.Status} {reply.Body}";
    }

    private protected async Task<List<string>> AskOftenAsync(int count, string? header = null)
    {
        var answers = new List<string>();
        for (string address = Web.Db; answers.Count < count;)
            answers.Add(await AskAsync("/", header, address));
        return answers;
    }

    private protected async Task<(Wire Client, Wire Served)> OpenStreamAsync()
    {
        Wire client = await ConnectAsync(Web.Db, Get);
        Wire served = await App.AcceptRequestAsync();
        await served.SendAsync(EventStream);
        await client.ReadAsync();
        return (client, served);
    }

    private static string Json(string members) => $"{{{members.Replace('\'', '"')}}}";

    /// <summary>The pauses between retries pass by themselves.</summary>
    private sealed class QuickPauses(ManualTime time) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            (dueTime.TotalMilliseconds is >= 0 and <= 250 ? System : time).CreateTimer(callback, state, dueTime, period);
    }

    private sealed class LogProvider(ILogger log) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void Dispose()
        {
        }
    }
}
