using Microsoft.AspNetCore.Server.Kestrel.Core;
using Praetor.Api.Config;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Connections;

/// <summary>The time-outs of <c>http_config</c> (http-core 1.1), in virtual time.</summary>
public sealed class TimeoutTests
{
    private const string Get = "GET /v1/probe/ HTTP/1.1\r\nHost: a\r\n\r\n";
    private const string HalfPut = "PUT /v1/probe/ HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nx";

    /// <summary>Preface, empty settings, and the start of a frame with headers; its flags follow (RFC 9113 4.1).</summary>
    private const string Http2Start = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0\0\0\u0011\u0001";
    private const string Http2Headers = "\0\0\0\u0001\u0082\u0087\u0004\u000a/v1/probe/\u0001\u0001a";
    private const string Http2Get = Http2Start + "\u0005" + Http2Headers, Http2WithOpenBody = Http2Start + "\u0004" + Http2Headers;
    private const string Http2Reset = "\0\0\u0004\u0003\0\0\0\0\u0001";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(77), s_patience = TimeSpan.FromSeconds(30);
    private static readonly HttpTimeouts s_none = new(default, default, default, default);

    private readonly ManualTime _time = new();
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static TheoryData<string> Kinds => EveryListener.Each;

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_head_that_pauses_ends_its_connection(string kind)
    {
        await using EveryListener listeners = await StartAsync(s_none with { ReadHeader = s_limit });
        using RawConnection connection = await listeners.ConnectAsync(kind);
        await connection.SendAsync(Get[..10]);

        await PassLimitAsync();

        Assert.Equal("", (await connection.ReadRestAsync()).Text);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_idle_connection_is_closed_in_order(string kind)
    {
        _released.SetResult();
        await using EveryListener listeners = await StartAsync(s_none with { Idle = s_limit });
        using RawConnection connection = await listeners.ConnectAsync(kind);
        await connection.SendAsync(Get);
        await connection.ReadReplyAsync();

        await PassLimitAsync();

        Assert.Equal(("", false), await connection.ReadRestAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_body_that_pauses_ends_its_connection(string kind)
    {
        await using EveryListener listeners = await StartAsync(s_none with { Read = s_limit });
        using RawConnection connection = await BeginAsync(listeners, kind, HalfPut);

        await PassLimitAsync();

        Assert.Equal("", (await connection.ReadRestAsync()).Text);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_answer_that_takes_too_long_is_cut_off(string kind)
    {
        await using EveryListener listeners = await StartAsync(s_none with { Write = s_limit });
        using RawConnection connection = await BeginAsync(listeners, kind, Get);

        await PassLimitAsync();

        Assert.Equal("", (await connection.ReadRestAsync()).Text);
    }

    [Theory]
    [InlineData("tcp", Get)]
    [InlineData("runtime tcp", Get)]
    [InlineData("tls", Http2Get)]
    public async Task Only_the_time_out_for_answers_ends_a_request_that_waits(string kind, string request)
    {
        await using EveryListener listeners = await StartAsync(new HttpTimeouts(s_limit, s_limit, default, s_limit));
        using RawConnection connection = await BeginAsync(listeners, kind, request);

        _time.Advance(s_limit * 10);
        _released.SetResult();

        await connection.ReadUntilAsync("released");
    }

    [Fact]
    public async Task The_time_for_a_further_head_begins_with_its_first_byte()
    {
        _released.SetResult();
        await using EveryListener listeners = await StartAsync(s_none with { ReadHeader = s_limit });
        using RawConnection connection = await BeginAsync(listeners, "tcp", Get);
        await connection.ReadReplyAsync();
        _time.Advance(s_limit * 10);
        await connection.SendAsync(Get + Get[..10]);
        Assert.Equal(200, (await connection.ReadReplyAsync()).Status);

        await PassLimitAsync();

        Assert.True(await connection.IsClosedAsync());
    }

    [Theory]
    [InlineData(Http2Get, false)]
    [InlineData(Http2WithOpenBody, true)]
    public async Task Over_HTTP2_a_time_out_resets_the_stream(string request, bool isOfReading)
    {
        HttpTimeouts timeouts = isOfReading ? s_none with { Read = s_limit } : s_none with { Write = s_limit };
        await using EveryListener listeners = await StartAsync(timeouts);
        using RawConnection connection = await BeginAsync(listeners, "tls", request);

        await PassLimitAsync();

        await connection.ReadUntilAsync(Http2Reset);
    }

    [Fact]
    public void Kestrel_gets_the_time_outs_for_heads_and_idle_connections()
    {
        var limits = new KestrelServerLimits();
        Http2Connection.Limit(limits, 8192, new HttpTimeouts(s_limit * 2, s_limit, default, s_limit * 3));

        Assert.Equal((s_limit, s_limit * 3), (limits.RequestHeadersTimeout, limits.KeepAliveTimeout));
    }

    [Fact]
    public async Task A_cut_is_logged_with_the_name_of_its_setting()
    {
        using var log = new LogLines();
        var http = new HttpOptions { Timeouts = s_none with { Write = s_limit } };
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Http = http, Time = _time, Loggers = log });
        using RawConnection connection = await server.ConnectAsync();
        await connection.SendAsync("GET /v1/kv/a?index=99 HTTP/1.1\r\nHost: a\r\n\r\n");
        await server.WaitForWaitersAsync(1);

        _time.Advance(s_limit);

        await server.WaitForWaitersAsync(0);
        Assert.Contains(log.All, static line => line.EndsWith("limit=http_config.write_timeout", StringComparison.Ordinal));
    }

    private Task<EveryListener> StartAsync(HttpTimeouts timeouts) => EveryListener.StartAsync(HoldAsync, _time, timeouts);

    private async Task<RawConnection> BeginAsync(EveryListener listeners, string kind, string request)
    {
        RawConnection connection = await listeners.ConnectAsync(kind, request is ['P', 'R', ..] ? "h2" : "http/1.1");
        await connection.SendAsync(request);
        await _begun.Task.WaitAsync(s_patience);
        return connection;
    }

    private async Task PassLimitAsync()
    {
        await AgentHarness.UntilAsync(() => _time.TimesLeft.Contains(s_limit), "the timer is not set");
        _time.Advance(s_limit);
    }

    private async ValueTask HoldAsync(ApiRequest request)
    {
        _begun.TrySetResult();
        await request.Body.ReadAsync(10);
        await _released.Task.WaitAsync(request.Aborted);
        await request.RespondTextAsync(200, "released");
    }
}
