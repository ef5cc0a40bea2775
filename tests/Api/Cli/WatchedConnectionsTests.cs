using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Praetor.Api.Cli;
using Praetor.Api.Cli.Commands.Connect.Proxy;
using Praetor.Api.Client;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Cli;

/// <summary>The client of a proxy or a catalog sync, and a server whose every byte the test writes.</summary>
public sealed class WatchedConnectionsTests : IDisposable
{
    private const string Whole = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}";
    private const string EmptySettings = "\0\0\0\u0004\0\0\0\0\0";

    private static readonly DatacenterRequest s_poll = new DatacenterRequest("GET", "/v1/plan").After(7, TimeSpan.FromMinutes(1));
    private static readonly DatacenterRequest s_other = new("GET", "/v1/roots");

    private readonly ManualTime _time = new();
    private readonly List<IDisposable> _owned = [];
    private readonly Socket _listener;

    public WatchedConnectionsTests() => _listener = Listen(new IPEndPoint(IPAddress.Loopback, 0));

    private int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    [Fact]
    public async Task Without_pings_a_blocking_query_waits_briefly()
    {
        _ = Client("http")(s_poll);

        Assert.StartsWith("GET /v1/plan?index=7&wait=4s ", await ReadAsync(await AcceptAsync()));
    }

    [Fact]
    public async Task A_request_leaves_a_silent_server_within_ten_seconds()
    {
        Task<DatacenterAnswer> asked = Client("http")(s_poll);
        await ReadAsync(await AcceptAsync());

        Pass(10);

        Assert.EndsWith("the server is silent", await FailureOfAsync(asked));
    }

    [Fact]
    public async Task The_retry_takes_no_idle_connection()
    {
        Func<DatacenterRequest, Task<DatacenterAnswer>> ask = Client("http");
        Task<DatacenterAnswer> waiting = ask(s_poll);
        await ReadAsync(await AcceptAsync());
        await AnswerAtNewConnectionAsync(ask(s_other));
        Pass(10);
        await FailureOfAsync(waiting);

        await AnswerAtNewConnectionAsync(ask(s_poll));
    }

    [Fact]
    public async Task A_retry_that_meets_the_stopped_process_again_ends_soon()
    {
        Func<DatacenterRequest, Task<DatacenterAnswer>> ask = Client("http");
        Task<DatacenterAnswer> first = ask(s_poll);
        await ReadAsync(await AcceptAsync());
        Pass(8);
        await FailureOfAsync(first);
        Task<DatacenterAnswer> retry = ask(new("GET", s_poll.Resource));
        await ReadAsync(await AcceptAsync());

        Pass(1.5);

        Assert.EndsWith("the server is silent", await FailureOfAsync(retry));
    }

    [Fact]
    public async Task A_gRPC_port_without_TLS_must_send_its_first_frame_soon()
    {
        Task<DatacenterAnswer> asked = Client("http", new GrpcPort(UsesTls: false, CaPem: ""))(s_poll);
        await ReadAsync(await AcceptAsync());

        Pass(1.5);

        await FailureOfAsync(asked);
    }

    [Fact]
    public async Task A_connection_with_pings_ends_after_seven_silent_seconds_and_gets_longer_from_the_third()
    {
        Func<DatacenterRequest, Task<DatacenterAnswer>> ask = Client("http", new GrpcPort(UsesTls: false, CaPem: ""));

        foreach (int seconds in (int[])[7, 7, 14, 28])
        {
            Task<DatacenterAnswer> asked = ask(s_poll);
            Stream server = await AcceptAsync();
            await ReadAsync(server);
            await SendUntilRenewedAsync(server, EmptySettings, seconds);
            Pass(seconds);
            await FailureOfAsync(asked);
        }
    }

    [Fact]
    public async Task A_part_of_a_frame_keeps_a_connection_with_pings()
    {
        Task<DatacenterAnswer> asked = Client("http", new GrpcPort(UsesTls: false, CaPem: ""))(s_poll);
        Stream server = await AcceptAsync();
        await ReadAsync(server);

        foreach (char part in EmptySettings)
        {
            await SendUntilRenewedAsync(server, part.ToString(), 7);
            Pass(6);
        }

        Assert.False(asked.IsCompleted);
    }

    [Fact]
    public async Task A_silent_request_spares_an_answer_that_arrives_beside_it()
    {
        Func<DatacenterRequest, Task<DatacenterAnswer>> ask = Client("http");
        Task<DatacenterAnswer> starved = ask(s_other);
        await ReadAsync(await AcceptAsync());
        Task<DatacenterAnswer> large = ask(s_poll);
        Stream server = await AcceptAsync();
        await ReadAsync(server);
        Pass(7);
        await SendUntilRenewedAsync(server, Whole[..^1], 8);

        Pass(1);
        await FailureOfAsync(starved);

        await WriteAsync(server, Whole[^1..]);
        Assert.Equal("{}", (await large).Text);
    }

    [Fact]
    public async Task An_answer_that_still_arrives_is_not_cut()
    {
        Task<DatacenterAnswer> asked = Client("http")(s_poll);
        Stream server = await AcceptAsync();
        await ReadAsync(server);

        foreach (string part in (string[])["HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n", "a", "b"])
        {
            Pass(7);
            await SendUntilRenewedAsync(server, part, 8);
        }

        await WriteAsync(server, "c");
        Assert.Equal("abc", (await asked).Text);
    }

    [Fact]
    public async Task An_answer_that_has_stopped_is_given_up()
    {
        Task<DatacenterAnswer> asked = Client("http")(s_poll);
        Stream server = await AcceptAsync();
        await ReadAsync(server);
        Pass(1);
        await WriteAsync(server, Whole[..^1]);

        await Wire.UntilAsync(() =>
        {
            Pass(1);
            return asked.IsCompleted;
        });

        Assert.Contains("silent", await FailureOfAsync(asked));
    }

    [Fact]
    public async Task A_slow_path_gets_more_time_although_others_are_answered()
    {
        Func<DatacenterRequest, Task<DatacenterAnswer>> ask = Client("http");
        for (int miss = 0; miss < 5; miss++)
        {
            Task<DatacenterAnswer> cut = ask(s_poll);
            await ReadAsync(await AcceptAsync());
            await AnswerAtNewConnectionAsync(ask(s_other));
            Pass(8);
            await FailureOfAsync(cut);
        }

        await AnswerAtNewConnectionAsync(ask(s_poll), afterSeconds: 15);
    }

    [Fact]
    public async Task A_handshake_with_a_silent_server_ends_soon_and_gets_longer_from_the_third()
    {
        Func<DatacenterRequest, Task<DatacenterAnswer>> ask = Client("https");
        List<double> limits = [];

        for (int miss = 0; miss < 4; miss++)
        {
            Task<DatacenterAnswer> asked = ask(s_poll);
            await ReadAsync(await AcceptAsync());
            limits.Add(_time.TimesLeft.Min().TotalSeconds);
            Pass(limits[^1]);
            Assert.EndsWith("the server is silent", await FailureOfAsync(asked));
        }

        Assert.Equal([1.5, 1.5, 3, 6], limits);
    }

    [Fact]
    public async Task The_retry_takes_the_next_address_of_a_name()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs a second address on loopback");
        var second = new IPAddress([127, 0, 0, 2]);
        Socket healthy = Listen(new IPEndPoint(second, Port));
        Assert.Null(ConsulClient.Create(new ClientSettings { Address = $"servers.test:{Port}" }, out ConsulClient plain));
        var connections = new WatchedConnections(_time) { Resolve = (_, _) => Task.FromResult<IPAddress[]>([IPAddress.Loopback, second]) };
        DatacenterCall ask = ProxyProcess.CallOf(Own(Own(plain).Over(connections)));
        Task<DatacenterAnswer> asked = ask(s_poll, default).AsTask();
        await ReadAsync(await AcceptAsync());
        Pass(8);
        await FailureOfAsync(asked);

        _ = ask(s_poll, default).AsTask();

        Assert.StartsWith("GET /v1/plan", await ReadAsync(await AcceptAsync(healthy)));
    }

    [Fact]
    public async Task Over_TLS_it_takes_HTTP2_and_keeps_the_long_wait()
    {
        var settings = new ClientSettings { Address = $"https://127.0.0.1:{Port}", SkipVerify = true };
        Assert.Null(ConsulClient.Create(settings, out ConsulClient plain));
        ConsulClient client = Own(Own(plain).Over(new WatchedConnections(_time)));
        _ = client.GetAsync(new ApiQuery(s_other.Target), default);
        using var certificate = Probe.Certificate([], [IPAddress.Loopback]);
        var server = Own(new SslStream(await AcceptAsync()));
        await server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        });

        Assert.StartsWith("PRI * HTTP/2.0", await ReadAsync(server));
        Assert.Equal(TimeSpan.MaxValue, client.LongestWait);
    }

    /// <summary>The runtime pings by the real clock, so this takes 3 s.</summary>
    [Fact]
    public async Task A_connection_on_which_a_query_waits_is_pinged()
    {
        const string PingHead = "\0\0\u0008\u0006\0\0\0\0\0";
        _ = Client("http", new GrpcPort(UsesTls: false, CaPem: ""))(s_poll);
        Stream server = await AcceptAsync();
        await WriteAsync(server, EmptySettings);

        for (string received = ""; !received.Contains(PingHead, StringComparison.Ordinal);)
        {
            Task<string> next = ReadAsync(server);
            await Wire.UntilAsync(() => next.IsCompleted);
            Assert.NotEmpty(await next);
            received += await next;
        }
    }

    [Fact]
    public async Task An_ordinary_command_keeps_its_wait()
    {
        Assert.Null(ConsulClient.Create(new ClientSettings { Address = $"127.0.0.1:{Port}" }, out ConsulClient plain));

        _ = ProxyProcess.CallOf(Own(plain))(s_poll, default).AsTask();

        Assert.StartsWith("GET /v1/plan?index=7&wait=60s HTTP/1.1", await ReadAsync(await AcceptAsync()));
    }

    public void Dispose() => _owned.ForEach(static each => each.Dispose());

    private static async Task<string> FailureOfAsync(Task<DatacenterAnswer> asked)
    {
        await Wire.UntilAsync(() => asked.IsCompleted);
        return (await asked).Failure!.Text;
    }

    private static async Task<string> ReadAsync(Stream server)
    {
        byte[] buffer = new byte[4096];
        return Encoding.Latin1.GetString(buffer, 0, await server.ReadAsync(buffer));
    }

    private static ValueTask WriteAsync(Stream server, string text) => server.WriteAsync(Encoding.Latin1.GetBytes(text));

    private async Task SendUntilRenewedAsync(Stream server, string text, int limitSeconds)
    {
        await WriteAsync(server, text);
        await Wire.UntilAsync(() => _time.TimesLeft.Contains(TimeSpan.FromSeconds(limitSeconds)));
    }

    private async Task AnswerAtNewConnectionAsync(Task<DatacenterAnswer> asked, double afterSeconds = 0)
    {
        Stream server = await AcceptAsync();
        await ReadAsync(server);
        Pass(afterSeconds);
        await WriteAsync(server, Whole);
        Assert.Equal("{}", (await asked).Text);
    }

    private async Task<Stream> AcceptAsync(Socket? listener = null)
    {
        Task<Socket> accepted = (listener ?? _listener).AcceptAsync();
        await Wire.UntilAsync(() => accepted.IsCompleted);
        return Own(new NetworkStream(await accepted, ownsSocket: true));
    }

    private Func<DatacenterRequest, Task<DatacenterAnswer>> Client(string scheme, GrpcPort? grpc = null)
    {
        var settings = new ClientSettings { Address = $"{scheme}://127.0.0.1:{Port}", SkipVerify = true, GrpcPort = grpc };
        RenewedClient client = Own(new RenewedClient(settings, _time));
        return request => client.AskAsync(request, default).AsTask();
    }

    private Socket Listen(IPEndPoint address)
    {
        Socket listener = Own(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        listener.Bind(address);
        listener.Listen();
        return listener;
    }

    private void Pass(double seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));

    private T Own<T>(T resource) where T : IDisposable
    {
        _owned.Add(resource);
        return resource;
    }
}
