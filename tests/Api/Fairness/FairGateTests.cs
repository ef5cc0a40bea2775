using System.Buffers;
using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Fairness;
using Praetor.Tests.Support;

namespace Praetor.Tests.Fairness;

/// <summary>The pipeline of a busy agent, in virtual time and without sockets (http-core 1.8). An answer that is complete at once has not waited.</summary>
public sealed class FairGateTests : IDisposable
{
    private const int MoreThanFit = 4200;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new();
    private readonly FixedProbe _probe = new();
    private readonly ClientTable _clients;
    private readonly ForwardedHttp _http;

    public FairGateTests()
    {
        // A flood consists of few requests with answers of 1 ms each.
        _clients = new ClientTable(_time, _probe, _log) { Limits = new FloodLimits(FullLoad: 1) };
        var routes = new RouteTable();
        routes.Map("GET", "/read", Empty, RouteRules.None);
        routes.Map("PUT", "/renew", Empty, RouteRules.None.Urgent());
        routes.Map("PUT", "/key", Empty, RouteRules.None.Leasing("ttl"));
        routes.Map("GET", "/hash", static request => request.SendAsync(200, null, SHA512.HashData(new byte[8 << 20])), RouteRules.None);
        routes.Map("GET", "/list", Costly, RouteRules.Public);
        routes.Map("PUT", "/list", Costly, RouteRules.Public);
        routes.Map("PUT", "/slow", request =>
        {
            _time.Advance(s_second / 4);
            return Empty(request);
        }, RouteRules.None);
        var callers = new RuledCallers(new Dictionary<string, string> { ["flood"] = "", ["calm"] = "", ["new"] = "" });
        var services = new ApiServices(null, new HttpOptions(), _time, NullLoggerFactory.Instance) { Callers = callers, Fairness = new FairGate(_clients) };
        _http = new ForwardedHttp(new ApiApplication(services, routes));

        static ValueTask Empty(ApiRequest request) => request.RespondEmptyAsync();

        static ValueTask Costly(ApiRequest request)
        {
            request.Bill.StreamedBytes = 250_000;
            return Empty(request);
        }
    }

    public void Dispose() => _clients.Dispose();

    [Fact]
    public async Task A_slowed_client_waits_and_is_not_refused()
    {
        Flood();
        Task<string>[] waiting = Send(1000, "PUT /key");
        Assert.DoesNotContain(waiting, static answer => answer.IsCompleted);
        _time.Advance(20 * s_second);
        Assert.All(await Task.WhenAll(waiting), static answer => Assert.Equal("200", answer));
    }

    [Fact]
    public void A_heavy_client_is_not_slowed_while_others_do_not_wait()
    {
        _probe.Wait = TimeSpan.FromMilliseconds(4);
        Flood();
        Assert.Equal("200", Now(SendAsync("GET /read")));
    }

    [Theory]
    [InlineData("PUT /list", "PUT /slow", true)]
    [InlineData("GET /list", "PUT /slow", false)]
    [InlineData("PUT /list", "PUT /slow?dc=far", false)]
    [InlineData("PUT /list", "PUT /key", false)]
    public void Writes_are_slowed_when_the_writes_of_others_wait_behind_them(string flood, string other, bool isSlowed)
    {
        _probe.Wait = TimeSpan.Zero;
        for (int second = 0; second < 6; second++)
        {
            Send(700, flood);
            Send(1, other, "calm");
            _time.Advance(s_second * 0.75);
        }

        Assert.Equal(isSlowed, _log.Contains("is slowed"));
    }

    [Fact]
    public async Task A_read_whose_client_has_gone_takes_nothing_from_the_share()
    {
        Flood();
        using var gone = new CancellationTokenSource();
        Task<string>[] abandoned = [.. Enumerable.Range(0, 3000).Select(_ => SendAsync("GET /list", gone: gone))];
        var last = _clients.Rows().Find(static row => row.Client.Throttle is not null)!.Client.Throttle!.Enter(Lane.Ordinary, 0)!;
        await gone.CancelAsync();
        _time.Advance(3 * s_second);
        Assert.True(last.Task.IsCompletedSuccessfully);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(abandoned));
    }

    [Fact]
    public async Task A_request_beyond_a_full_queue_is_refused_after_a_second()
    {
        Flood(last: MoreThanFit);
        Task<string> refused = SendAsync("GET /read");
        Assert.False(refused.IsCompleted);
        _time.Advance(s_second);
        Assert.Equal("429 1", await refused);
        Assert.True(_log.Contains("floods this agent and is slowed: from=1.0.0.0 agent=c1"));
    }

    [Fact]
    public async Task The_agent_that_forwards_a_large_body_delays_its_refusal()
    {
        var routes = new RouteTable();
        var forwarder = new RequestForwarder(static (_, _, _, _) => throw new InvalidOperationException(), static _ => { }) { Large = RelayAsync };
        routes.Map("PUT", "/key", forwarder.ForwardAsync, RouteRules.Public);
        var client = new ApiApplication(new ApiServices(null, new HttpOptions { NodeName = "c1" }, _time, NullLoggerFactory.Instance), routes);
        var call = new ApiRequest(client.Services);
        call.Begin(new TestExchange("PUT", "/key", Stream.Null)
        {
            Client = new IPEndPoint(1, 0),
            Headers = ForwardedCodec.HeadersOf("flood"),
            ContentLength = 600_000,
        });
        Flood(last: MoreThanFit);
        int timers = _time.ActiveTimers;

        Task refused = client.ServeAsync(call);

        Assert.Equal(timers + 1, _time.ActiveTimers);
        _time.Advance(s_second);
        await refused;
        Assert.Equal(429, call.AnsweredStatus);

        async Task RelayAsync(ReadOnlyMemory<byte> request, Stream body, Stream reply, CancellationToken cancellation)
        {
            using var answer = new MemoryStream();
            await _http.StreamAsync(request, body, answer, cancellation);
            await reply.WriteAsync(answer.ToArray(), cancellation);
        }
    }

    [Theory]
    [InlineData("calm", 1, "c1")]
    [InlineData("flood", 2, "c1")]
    [InlineData("flood", 1, "c2")]
    public void Another_token_address_or_agent_is_another_client(string token, int address, string agent)
    {
        Flood();
        Assert.Equal("200", Now(SendAsync("GET /read", token, address, agent)));
    }

    [Theory]
    [InlineData("PUT /renew", 0, "200")]
    [InlineData("PUT /key?ttl=10s", 100, "200")]
    [InlineData("PUT /key", 100, "waits")]
    [InlineData("PUT /key?ttl=10s", 5000, "waits")]
    public void Renewals_pass_the_flood_of_their_client(string request, int bodyBytes, string expected)
    {
        Flood();
        Assert.Equal(expected, Now(SendAsync(request, bodyBytes: bodyBytes)));
    }

    [Theory]
    [InlineData("PUT /renew", "PUT /key?ttl=1s")]
    [InlineData("PUT /key?ttl=1s", "PUT /renew")]
    [InlineData("GET /read?index=1", "PUT /renew")]
    public void No_lane_is_a_way_around_or_blocks_another(string flood, string other)
    {
        Flood();
        Assert.InRange(Send(500, flood).Count(static answer => answer.IsCompleted), 1, 100);
        Assert.Equal("200", Now(SendAsync(other)));
    }

    [Fact]
    public async Task Thousands_of_blocking_queries_are_not_refused_and_run_when_fairness_is_turned_off()
    {
        Flood();
        Task<string>[] waiting = Send(5000, "GET /read?index=7");
        _clients.IsEnforcing = false;
        _time.Advance(s_second);
        Assert.All(await Task.WhenAll(waiting), static answer => Assert.Equal("200", answer));
    }

    [Fact]
    public void Blocking_queries_of_others_do_not_slow_a_lone_client()
    {
        Flood(others: "GET /read?index=7");
        Assert.Equal("200", Now(SendAsync("GET /read")));
    }

    [Fact]
    public void Invented_tokens_are_one_client()
    {
        Flood(static () => Guid.NewGuid().ToString());
        Assert.Equal("waits", Now(SendAsync("GET /read", "one more")));
        Assert.Equal("200", Now(SendAsync("GET /read", "calm")));
    }

    [Theory]
    [InlineData("new", "200")]
    [InlineData("invented", "waits")]
    public async Task A_flood_of_invented_tokens_refuses_a_valid_one_only_once(string token, string expected)
    {
        Flood(static () => Guid.NewGuid().ToString(), last: MoreThanFit);
        Assert.Equal("429 1", await SendAsync("PUT /key", token, bodyBytes: 5000));
        Assert.Equal(expected, Now(SendAsync("GET /read", token)));
    }

    [Fact]
    public void The_table_is_bounded_and_a_flood_cannot_hide_in_a_full_one()
    {
        for (int address = 10; address < 3000; address++)
            _ = SendAsync("GET /read", "calm", address);
        Assert.InRange(_clients.Rows().Count, 2000, ClientTable.MaxClients / 2 + 1);
        _time.Advance(s_second);
        Flood();
        Assert.Equal("waits", Now(SendAsync("GET /read")));
    }

    [Fact]
    public void An_idle_agent_forgets_its_clients_and_runs_no_timer_or_probe()
    {
        Flood(last: 0);
        Assert.True(_probe.IsOn);
        _time.Advance(61 * s_second);
        Assert.Equal((0, 0, false), (_clients.Rows().Count, _time.ActiveTimers, _probe.IsOn));
    }

    [Fact]
    public void Expensive_requests_with_short_answers_cost_their_processor_time()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "measured on Linux only");
        Send(4, "GET /hash");
        Assert.True(Assert.Single(_clients.Rows()).CostUs > 3000);
    }

    private static string Now(Task<string> answer) => answer.IsCompleted ? answer.Result : "waits";

    /// <summary>Floods for four seconds beside another client, and then sends the last requests, which wait.</summary>
    private void Flood(Func<string>? token = null, string others = "GET /read", int last = 500)
    {
        Send(1, "GET /read");
        for (int second = 0; second <= 4; second++)
        {
            if (second > 0)
                _time.Advance(s_second);
            for (int i = 0; i < (second < 4 ? 500 : last); i++)
                _ = SendAsync("GET /list", token?.Invoke() ?? "flood");
            Send(10, others, "calm");
        }
    }

    private Task<string>[] Send(int count, string request, string token = "flood") => [.. Enumerable.Range(0, count).Select(_ => SendAsync(request, token))];

    /// <summary>Returns the status and Retry-After.</summary>
    private async Task<string> SendAsync(
        string request, string token = "flood", int address = 1, string agent = "c1", int bodyBytes = 0,
        CancellationTokenSource? gone = null)
    {
        var encoded = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(encoded, agent, new IPAddress(address), request[..3], request[4..], ForwardedCodec.HeadersOf(token), new byte[bodyBytes]);
        var (status, headers, _) = ForwardedCodec.ReadAnswer((await _http.AnswerAsync(encoded.WrittenMemory, gone?.Token ?? default)).Span);
        return $"{status} {headers.First("Retry-After") ?? ""}".Trim();
    }

    private sealed class FixedProbe : IThreadWaitProbe
    {
        public TimeSpan Wait { get; set; } = TimeSpan.FromMilliseconds(200);

        public bool IsOn { get; set; }

        public TimeSpan TakeMean() => IsOn ? Wait : TimeSpan.Zero;
    }
}
