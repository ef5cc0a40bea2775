using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using Praetor.Transport.Framing;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Http.Forwarding;

/// <summary>Equal blocking queries at a client agent (http-core 2.6), in virtual time. The test plays the server.</summary>
public sealed class SharedWaitsTests
{
    private const string Wait = "/read?index=5&wait=64s";
    private const string Read = "/read?index=5&wait=1us";

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<Call> _calls = new();
    private readonly ReadOnlyMemory<byte> _shared = SharedBytes.Of(new byte[4 << 20]);
    private readonly ForwardedHttp _agent;

    public SharedWaitsTests()
    {
        var forwarder = new RequestForwarder((request, _, _, cancelled) =>
        {
            var call = new Call(ForwardedCodec.ReadRequest(request).Target, cancelled);
            _calls.Enqueue(call);
            return new(call.Result.Task.WaitAsync(cancelled));
        }, static _ => { });
        var routes = new RouteTable();
        routes.Map("GET", "/read", forwarder.ForwardAsync, RouteRules.Public);
        routes.Map("GET", "/shared", request => request.SendAsync(200, null, _shared), RouteRules.Public);
        _agent = new ForwardedHttp(new ApiApplication(new ApiServices(null, new HttpOptions(), _time, NullLoggerFactory.Instance), routes));
    }

    [Fact]
    public async Task A_hundred_equal_waits_are_one_call_and_one_more_read()
    {
        Task<string>[] answers = [.. Enumerable.Range(0, 100).Select(n => AskAsync($"/read?index=5&wait={64 + n}s", $"User-Agent={n}"))];
        Assert.Equal(Wait, Assert.Single(_calls).Target);
        (await CallAsync(1)).Answer("new");
        (await CallAsync(2)).Answer("new");
        Assert.All(await Task.WhenAll(answers), static answer => Assert.Equal("200 new", answer));
        Assert.Equal([Wait, Read], _calls.Select(static call => call.Target));
    }

    [Fact]
    public async Task A_request_never_gets_the_answer_of_a_call_that_began_before_it()
    {
        Task<string> first = AskAsync(Wait), second = AskAsync(Wait);
        (await CallAsync(1)).Answer("before the second");
        Call read = await CallAsync(2);
        Task<string> third = AskAsync(Wait);
        read.Answer("before the third");
        (await CallAsync(3)).Answer("newest");
        Assert.Equal(["200 before the second", "200 before the third", "200 newest"], await Task.WhenAll(first, second, third));
    }

    [Theory]
    [InlineData(Wait, "X-Consul-Token=other", "10.0.0.1")]
    [InlineData(Wait, "Authorization=Bearer other", "10.0.0.1")]
    [InlineData(Wait, "Accept-Encoding=gzip", "10.0.0.1")]
    [InlineData(Wait, "traceparent=00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "10.0.0.1")]
    [InlineData(Wait, "", "10.0.0.2")]
    [InlineData(Wait + "&token=other", "", "10.0.0.1")]
    [InlineData(Wait + "&consistent", "", "10.0.0.1")]
    [InlineData("/read?index=6&wait=64s", "", "10.0.0.1")]
    [InlineData("/read?index=5&wait=64", "", "10.0.0.1")]
    public void A_request_that_differs_has_its_own_call(string target, string header, string client)
    {
        _ = AskAsync(Wait);
        _ = AskAsync(target, header, client);
        Assert.Equal([Wait, target], _calls.Select(static call => call.Target));
    }

    [Theory]
    [InlineData("/read")]
    [InlineData("/read?index=0")]
    [InlineData("/read?index=x")]
    public void Reads_that_do_not_wait_are_not_shared(string target)
    {
        _ = AskAsync(target);
        _ = AskAsync(target);
        Assert.Equal(2, _calls.Count);
    }

    [Fact]
    public async Task A_shorter_wait_ends_alone()
    {
        Task<string> patient = AskAsync(Wait), hasty = AskAsync("/read?index=5&wait=16s");
        _time.Advance(TimeSpan.FromSeconds(17));
        Call read = await CallAsync(2);
        read.Answer("same");
        Assert.Equal(("200 same", Read), (await hasty, read.Target));
        Assert.False(patient.IsCompleted || _calls.First().Cancelled.IsCancellationRequested);
    }

    [Fact]
    public async Task A_later_request_waits_on_for_the_rest_of_its_time()
    {
        Task<string> early = AskAsync(Wait);
        _time.Advance(TimeSpan.FromSeconds(40));
        Task<string> late = AskAsync(Wait);
        _time.Advance(TimeSpan.FromSeconds(24));
        (await CallAsync(1)).Answer("same");
        Call rest = await CallAsync(2);
        rest.Answer("new");
        Assert.Equal(("200 same", "200 new", "/read?index=5&wait=40000000us"), (await early, await late, rest.Target));
    }

    [Fact]
    public async Task Only_the_last_client_that_disconnects_cancels_the_call()
    {
        using CancellationTokenSource firstGone = new(), secondGone = new();
        Task<string> first = SendAsync(Wait, "", "10.0.0.1", firstGone.Token), second = SendAsync(Wait, "", "10.0.0.1", secondGone.Token);
        await firstGone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.False(_calls.Single().Cancelled.IsCancellationRequested);
        await secondGone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        Assert.True(_calls.Single().Cancelled.IsCancellationRequested);
        _ = AskAsync(Wait);
        Assert.Equal(2, _calls.Count);
    }

    [Fact]
    public async Task After_a_failed_call_those_who_joined_ask_again()
    {
        Task<string> first = AskAsync(Wait), second = AskAsync(Wait);
        (await CallAsync(1)).Result.SetException(new IOException("lost"));
        (await CallAsync(2)).Answer("new");
        Assert.Equal(["500 lost", "200 new"], await Task.WhenAll(first, second));
    }

    [Fact]
    public async Task A_shared_body_is_forwarded_without_a_copy()
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        ValueTask<ReadOnlyMemory<byte>> answered =
            _agent.AnswerAsync(Encode("/shared", "", "10.0.0.1"), TestContext.Current.CancellationToken);
        Assert.True(answered.IsCompleted);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, _shared.Length / 4);
        ReadOnlyMemory<byte> answer = await answered;
        Assert.Equal(_shared.Length, answer.Length - ForwardedCodec.ReadAnswer(answer.Span).BodyOffset);
    }

    private static ReadOnlyMemory<byte> Encode(string target, string header, string client)
    {
        var headers = new HeaderList();
        if (header.Split('=') is [var name, var value])
            headers.Add(name, value);
        var request = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(request, "n1", IPAddress.Parse(client), "GET", target, headers, []);
        return request.WrittenMemory;
    }

    /// <summary>The request has joined or begun a call when this returns.</summary>
    private Task<string> AskAsync(string target, string header = "", string client = "10.0.0.1") =>
        SendAsync(target, header, client, CancellationToken.None);

    private async Task<string> SendAsync(string target, string header, string client, CancellationToken gone)
    {
        ReadOnlyMemory<byte> answer = await _agent.AnswerAsync(Encode(target, header, client), gone);
        (int status, _, int body) = ForwardedCodec.ReadAnswer(answer.Span);
        return $"{status} {Encoding.UTF8.GetString(answer.Span[body..])}";
    }

    private async Task<Call> CallAsync(int number)
    {
        await Wire.UntilAsync(() => _calls.Count >= number);
        return _calls.ElementAt(number - 1);
    }

    private sealed record Call(string Target, CancellationToken Cancelled)
    {
        public TaskCompletionSource<ReadOnlyMemory<byte>> Result { get; } = new();

        public void Answer(string body) =>
            Result.SetResult(ForwardedCodec.EncodeAnswer(200, new HeaderList(), Encoding.UTF8.GetBytes(body)));
    }
}
