using System.Buffers;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Forwarding;

/// <summary>The memory in which a client agent passes a body on.</summary>
public sealed class ForwardedBodyTests
{
    private static readonly byte[] s_answer = ForwardedCodec.EncodeAnswer(200, new(), []);

    [Fact]
    public void A_large_value_is_passed_on_without_garbage()
    {
        ForwardedHttp agent = Agent(new RequestForwarder(static (_, _, _, _) => new(s_answer), static _ => { }).ForwardAsync);
        ReadOnlyMemory<byte> request = Put(Value(1));

        long bytes = AllocatedBytes.InSteadyState(() => Assert.True(agent.AnswerAsync(request, default).AsTask().IsCompletedSuccessfully));

        Assert.InRange(bytes, 0, 10_000);
    }

    [Fact]
    public async Task Each_request_keeps_its_bytes_until_it_is_answered()
    {
        var answer = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        List<ReadOnlyMemory<byte>> sent = [];
        var forwarder = new RequestForwarder((request, _, _, _) =>
        {
            sent.Add(request);
            return new(answer.Task);
        }, static _ => { });
        ForwardedHttp agent = Agent(forwarder.ForwardAsync);

        Task[] calls = [agent.AnswerAsync(Put(Value(1)), default).AsTask(), agent.AnswerAsync(Put(Value(2)), default).AsTask()];

        Assert.Equal([Value(1), Value(2)], sent.ConvertAll(static request => ForwardedCodec.ReadRequest(request).Body.ToArray()));
        answer.SetResult(s_answer);
        await Task.WhenAll(calls);
    }

    [Fact]
    public async Task A_handler_can_read_a_body_that_was_held_for_a_server()
    {
        byte[]? body = null;
        ForwardedHttp agent = Agent(async request =>
        {
            await request.Body.HoldAsync(int.MaxValue);
            body = await request.Body.ReadAsync(int.MaxValue);
            await request.RespondTrueAsync();
        });

        await agent.AnswerAsync(Put(Value(1)), default);

        Assert.Equal(Value(1), body);
    }

    [Theory]
    [InlineData(100_000, true)]
    [InlineData(99_999, false)]
    public async Task A_body_without_an_announced_length_is_held_up_to_the_limit(int limitBytes, bool fits)
    {
        var request = new ApiRequest(new ApiServices(null, new HttpOptions(), new ManualTime(), NullLoggerFactory.Instance));
        request.Begin(new TestExchange("PUT", "/", Stream.Null) { Body = new WholeBody(Value(1)) });

        Assert.Equal(fits, await request.Body.HoldAsync(limitBytes));
        Assert.Equal(fits, request.Body.AlreadyRead.Span.SequenceEqual(Value(1)));
    }

    private static ForwardedHttp Agent(ApiHandler handler)
    {
        var routes = new RouteTable();
        routes.Map("PUT", "/v1/kv/", handler, RouteRules.State.Forwarded());
        var services = new ApiServices(null, new HttpOptions(), new ManualTime(), NullLoggerFactory.Instance);
        return new ForwardedHttp(new ApiApplication(services, routes));
    }

    private static ReadOnlyMemory<byte> Put(byte[] value)
    {
        var request = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(request, "c1", null, "PUT", "/v1/kv/a", null, value);
        return request.WrittenMemory;
    }

    private static byte[] Value(int seed)
    {
        byte[] value = new byte[100_000];
        new Random(seed).NextBytes(value);
        return value;
    }
}
