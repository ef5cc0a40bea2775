using System.Buffers;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Watch;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using Praetor.Transport.Framing;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Http.Conventions;

/// <summary>Long answers that clients do not read (http-core 1.9), in virtual time. Most clients here are pipes.</summary>
public sealed class SlowReaderTests : IDisposable
{
    private const int Long = 1 << 20;

    private static readonly string s_lines =
        string.Join('\n', Enumerable.Range(0, 1024).Select(static n => new string('x', n == 9 ? 99_999 : 999)));

    private readonly ManualTime _time = new();
    private readonly Meter _meter = new("slow readers");
    private readonly MeterListener _listener = new();
    private readonly ReadOnlyMemory<byte> _shared = SharedBytes.Of(Encoding.ASCII.GetBytes(s_lines));
    private readonly CancellationTokenSource _end = new();
    private readonly UnreadAnswers _unread;
    private readonly ForwardedHttp _http;
    private readonly List<string> _tokensElsewhere = [];
    private long _delayed;
    private long _closed;

    public SlowReaderTests()
    {
        var routes = new RouteTable();
        routes.Map("GET", "/own", static request =>
        {
            request.SetHeader("Wait-" + request.Query.Get("wait"), "seen");
            return request.SendAsync(200, null, new byte[Long]);
        }, RouteRules.Public);
        routes.Map("GET", "/working", static async request =>
        {
            using (request.HoldStream(Long))
                await new TaskCompletionSource().Task.WaitAsync(request.Aborted);
        }, RouteRules.Public);
        routes.Map("GET", "/sized", static request =>
            request.SendAsync(200, null, new byte[int.Parse(request.Query.Get("bytes"), CultureInfo.InvariantCulture)]), RouteRules.Public);
        routes.Map("GET", "/short", static request => request.RespondTrueAsync(), RouteRules.Public);
        routes.Map("GET", "/far", static request => request.RespondTrueAsync(), RouteRules.Public with { HasDatacenter = true });
        var forwarder = new RequestForwarder(AskElsewhereAsync, static _ => { }) { Large = StreamElsewhereAsync };
        routes.Map("GET", "/passed", forwarder.ForwardAsync, RouteRules.Public);
        routes.Map("GET", "/event", SendEventAsync, RouteRules.Public);
        var options = new HttpOptions { UnreadAnswerBytes = 2 * Long, OutputBudgetBytes = 0 };
        var services = new ApiServices(null, options, _time, NullLoggerFactory.Instance, new HttpMeters(_meter, "n1"))
        {
            Datacenters = new(static _ => true, _ => AskElsewhereAsync, static _ => null!, static token => token == "local"),
            DefaultToken = static () => "default",
        };
        _listener.SetMeasurementEventCallback<long>((counter, count, _, _) =>
            Interlocked.Add(ref counter == services.Meters!.UnreadClosed ? ref _closed : ref _delayed, count));
        _listener.EnableMeasurementEvents(services.Meters!.UnreadClosed);
        _listener.EnableMeasurementEvents(services.Meters.UnreadDelayed);
        _unread = services.Budgets.Unread;
        _http = new ForwardedHttp(new ApiApplication(services, routes));
    }

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
        _listener.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public async Task Forty_streams_hold_one_rendering_and_each_gets_all_its_lines()
    {
        Client[] clients = [.. Enumerable.Range(0, 40).Select(_ => Ask("/event"))];
        Assert.Equal((_shared.Length, 0), (_unread.HeldBytes, _unread.Waiting));
        string expected = $"retry: 1000\n\nid: 7\nevent: state\ndata: {s_lines.Replace("\n", "\ndata: ", StringComparison.Ordinal)}\n\n";
        foreach (Client client in clients)
            Assert.EndsWith(expected, await client.ReadAllAsync(), StringComparison.Ordinal);
        Assert.Equal(0, _unread.HeldBytes);
    }

    [Theory]
    [InlineData("/own")]
    [InlineData("/event?own")]
    public async Task Answers_beyond_the_limit_wait_without_memory_and_arrive_whole(string target)
    {
        Client[] clients = [.. Enumerable.Range(0, 20).Select(_ => Ask(target))];
        Assert.Equal((2 * Long, 18, 18), (_unread.HeldBytes, _unread.Waiting, _delayed));
        string[] answers = await Task.WhenAll(clients.Select(static client => client.ReadAllAsync()));
        Assert.InRange(Assert.Single(answers.Distinct()).Length, Long, Long + 1000);
        Assert.Equal(0, _unread.HeldBytes);
    }

    [Fact]
    public async Task A_short_answer_does_not_wait()
    {
        Ask("/own");
        Ask("/own");
        Assert.EndsWith("true", await Ask("/short").ReadAllAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_answer_above_the_limit_holds_up_no_other()
    {
        Ask($"/sized?bytes={10 * Long}");

        Assert.True((await Ask("/own").ReadAllAsync()).Length > Long);
    }

    [Fact]
    public void A_second_answer_above_the_limit_waits()
    {
        Ask($"/sized?bytes={10 * Long}");
        Ask($"/sized?bytes={10 * Long}");

        Assert.Equal((10 * Long, 1), (_unread.HeldBytes, _unread.Waiting));
    }

    [Fact]
    public async Task An_answer_of_100_KB_passes_ten_stalled_readers()
    {
        for (int i = 0; i < 10; i++)
            Ask($"/sized?bytes={Long * 3 / 4}");
        Ask($"/sized?bytes={Long / 2 - 1}");

        Assert.True((await Ask("/sized?bytes=100000").ReadAllAsync()).Length > 100_000);
    }

    [Fact]
    public async Task At_the_limit_a_client_may_pause_while_nobody_waits()
    {
        Client[] clients = [Ask("/own"), Ask($"/sized?bytes={10 * Long}")];

        _time.Advance(TimeSpan.FromHours(1));

        foreach (Client client in clients)
            Assert.True((await client.ReadAllAsync()).Length > Long);
    }

    [Fact]
    public async Task One_answer_that_waits_ends_only_one_of_the_stalled_ones()
    {
        Ask("/own");
        Ask("/own");
        Client waiting = Ask("/own");

        _time.Advance(TimeSpan.FromSeconds(31));

        Assert.True((await waiting.ReadAllAsync()).Length > Long);
        Assert.Equal(1, _closed);
    }

    [Fact]
    public async Task A_passed_answer_that_finds_no_room_is_asked_for_as_a_stream()
    {
        Ask("/own");
        Ask("/own");

        Assert.EndsWith("streamed", await Ask("/passed").ReadAllAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_current_answer_that_is_passed_on_as_a_stream_is_no_cache_hit()
    {
        Ask("/own");
        Ask("/own");

        Assert.Contains("MISS", await Ask("/passed").ReadAllAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_call_is_answered_whole_only_up_to_the_length_that_its_agent_names()
    {
        Assert.Equal(200, await StatusOfCallAsync($"{Long}"));
        Assert.Equal(StreamNeededException.Status, await StatusOfCallAsync($"{Long - 1}"));
    }

    [Fact]
    public async Task A_repeated_blocking_query_does_not_wait_again_and_has_no_old_headers()
    {
        Client first = Ask("/own");
        Ask("/own");
        Client repeated = Ask("/own?index=5&wait=5m");
        await first.ReadAllAsync();
        string head = (await repeated.ReadAllAsync())[..500];
        Assert.Contains("Wait-1us", head, StringComparison.Ordinal);
        Assert.DoesNotContain("Wait-5m", head, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_disconnects_leaves_the_queue()
    {
        Client[] clients = [Ask("/own"), Ask("/own"), Ask("/own")];
        await _end.CancelAsync();
        foreach (Client client in clients)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.Served);
        Assert.Equal((0, 0), (_unread.HeldBytes, _unread.Waiting));
    }

    [Fact]
    public async Task Below_the_limit_a_client_may_pause()
    {
        Client client = Ask("/own");
        _time.Advance(TimeSpan.FromHours(1));
        Assert.True((await client.ReadAllAsync()).Length > Long);
    }

    [Theory]
    [InlineData("/own")]
    [InlineData("/event?own")]
    public async Task At_the_limit_a_stalled_client_is_disconnected_and_a_slow_one_is_not(string target)
    {
        Client stalled = Ask(target), slow = Ask(target), waiting = Ask(target);
        _time.Advance(TimeSpan.FromSeconds(20));
        await slow.ReadAsync(Long / 4);
        _time.Advance(TimeSpan.FromSeconds(11));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stalled.Served);
        Assert.Equal(1, _closed);
        Assert.Equal(await waiting.ReadAllAsync(), await slow.ReadAllAsync());
    }

    [Fact]
    public async Task A_reader_does_not_wait_until_all_stalled_clients_before_it_have_had_their_time()
    {
        for (int i = 0; i < 20; i++)
            Ask("/own");
        Client reader = Ask("/own");

        _time.Advance(TimeSpan.FromSeconds(31));

        Assert.True((await reader.ReadAllAsync()).Length > Long);
    }

    [Fact]
    public async Task A_slow_client_gives_way_to_an_answer_that_has_waited_for_ninety_seconds()
    {
        Client one = Ask("/own"), other = Ask("/own"), waiting = Ask("/own");
        for (int i = 0; i < 4; i++)
        {
            await Task.WhenAll(one.ReadAsync(Long / 5), other.ReadAsync(Long / 5));
            _time.Advance(TimeSpan.FromSeconds(22.5));
        }

        Assert.True((await waiting.ReadAllAsync()).Length > Long);
        Assert.Equal(1, _closed);
    }

    [Fact]
    public async Task An_answer_that_finds_no_room_for_two_minutes_is_refused()
    {
        Ask("/working");
        Ask("/working");
        Client waiting = Ask("/own");

        _time.Advance(TimeSpan.FromMinutes(2));

        Assert.Contains("try again later", await waiting.ReadAllAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task At_the_limit_a_connection_that_reads_nothing_gives_up_its_room()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Time = _time,
            Http = new HttpOptions { UnreadAnswerBytes = 1 },
            Map = static (routes, _) =>
                routes.Map("GET", "/v1/long", static request => request.SendAsync(200, null, new byte[48 * Long]), RouteRules.Public),
        });
        UnreadAnswers unread = server.Services.Budgets.Unread;
        using RawConnection stalled = await server.ConnectAsync();
        await stalled.SendAsync("GET /v1/long HTTP/1.1\r\nHost: h\r\n\r\n");
        await Wire.UntilAsync(() => unread.HeldBytes > 0);
        Task<Reply> waiting = server.GetAsync("/v1/long");
        await Wire.UntilAsync(() => unread.Waiting == 1);
        await Wire.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return unread.Waiting == 0;
        });
        Assert.Equal(48 * Long, (await waiting).Bytes.Length);
    }

    [Theory]
    [InlineData("&token=local", "")]
    [InlineData("", "default")]
    public async Task A_read_of_another_datacenter_that_waited_for_room_is_asked_again_with_the_same_token(string query, string token)
    {
        Client first = Ask("/own");
        Ask("/own");
        Client far = Ask($"/far?dc=dc2{query}");
        Assert.Equal(1, _unread.Waiting);

        await first.ReadAllAsync();

        Assert.InRange((await far.ReadAllAsync()).Length, Long, 2 * Long);
        Assert.Equal([token, token], _tokensElsewhere);
    }

    private static async Task StreamElsewhereAsync(ReadOnlyMemory<byte> request, Stream body, Stream reply, CancellationToken cancellation)
    {
        var headers = new HeaderList();
        headers.Set(HeaderNames.Cache, "HIT");
        ReadOnlyMemory<byte> head = ForwardedCodec.EncodeAnswer(200, headers, []);
        byte[] answer = [.. BitConverter.GetBytes(head.Length), .. head.Span, .. "streamed"u8];
        await reply.WriteAsync(answer, cancellation);
    }

    private async Task<int> StatusOfCallAsync(string streamHeader)
    {
        var headers = new HeaderList();
        headers.Set(HeaderNames.MayStream, streamHeader);
        var request = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(request, "n2", IPAddress.Loopback, "GET", "/own", headers, []);
        return ForwardedCodec.ReadAnswer((await _http.AnswerAsync(request.WrittenMemory, _end.Token)).Span).Status;
    }

    private ValueTask<ReadOnlyMemory<byte>> AskElsewhereAsync(
        ReadOnlyMemory<byte> request, bool isRead, TimeSpan wait, CancellationToken cancellation)
    {
        _tokensElsewhere.Add(ForwardedCodec.ReadRequest(request).Headers.First(HeaderNames.Token) ?? "");
        return new(ForwardedCodec.EncodeAnswer(200, new HeaderList(), new byte[Long]));
    }

    private async ValueTask SendEventAsync(ApiRequest request)
    {
        using var events = new WatchEvents(request);
        await events.StartAsync();
        await events.TrySendAsync(7, "state", () =>
        {
            events.SetData(new(request.Query.Has("own") ? new byte[Long] : _shared));
            return new(true);
        });
    }

    /// <summary>The answer has filled its pipe, or waits for room, when this returns.</summary>
    private Client Ask(string target)
    {
        var request = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(request, "n2", IPAddress.Loopback, "GET", target, null, []);
        var pipe = new Pipe(new PipeOptions(useSynchronizationContext: false));
        return new Client(pipe.Reader.AsStream(), ServeAsync());

        async Task ServeAsync()
        {
            await _http.StreamAsync(request.WrittenMemory, Stream.Null, pipe.Writer.AsStream(), _end.Token);
            await pipe.Writer.CompleteAsync();
        }
    }

    private sealed record Client(Stream Answer, Task Served)
    {
        private string _read = "";

        public async Task ReadAsync(int bytes)
        {
            byte[] part = new byte[bytes];
            await Answer.ReadExactlyAsync(part);
            _read += Encoding.Latin1.GetString(part);
        }

        public async Task<string> ReadAllAsync()
        {
            using var reader = new StreamReader(Answer, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
            Task<string> rest = reader.ReadToEndAsync();
            await Served.WaitAsync(TimeSpan.FromSeconds(30));
            return _read + await rest;
        }
    }
}
