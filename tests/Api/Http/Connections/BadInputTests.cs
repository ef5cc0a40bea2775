using System.Globalization;
using System.Text;
using Praetor.Api.Http;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Connections;

/// <summary>Requests that are ambiguous, endless, slow or unwanted, on every kind of listener.</summary>
public class BadInputTests
{
    private const string Put = "PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\n";
    private const string Chunked = Put + "Transfer-Encoding: chunked\r\n\r\n";
    private const string Refused = "POST /v1/kv/a HTTP/1.1\r\nHost: a\r\n";
    private const string Hidden = "PUT /v1/kv/hidden HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv";
    private const string Ask = "GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n";

    public static TheoryData<string> Kinds => EveryListener.Each;

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Two_lengths_or_a_bad_one_are_refused_with_all_that_follows(string kind) => AssertRefusedAsync(kind,
        (Put + "Content-Length: 0\r\nContent-Length: 1\r\n\r\n" + Hidden, "400 Bad Request: bad content length"),
        (Put + "Content-Length: 0, 1\r\n\r\n" + Hidden, "400 Bad Request: bad content length"),
        (Put + "Content-Length: -1\r\n\r\n" + Hidden, "400 Bad Request: bad content length"),
        (Put + "Content-Length: 18446744073709551616\r\n\r\n" + Hidden, "400 Bad Request: bad content length"),
        (Put + "Transfer-Encoding: chunked, gzip\r\n\r\n0\r\n\r\n" + Hidden, "501 Not Implemented: unsupported transfer encoding"));

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Odd_chunks_are_refused_with_all_that_follows(string kind) => AssertRefusedAsync(kind, [.. ((string[])
        ["-1\r\nv\r\n", "0x1\r\nv\r\n", "\r\n", "10000000000000001\r\nv\r\n", "1\nv\r\n", "1;a\nv\r\n", "1\r\nvv\r\n", "1\r\nv\n"])
        .Select(static chunk => ($"{Chunked}{chunk}0\r\n\r\n{Hidden}", "400 Bad Request: malformed chunked encoding"))]);

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task What_never_ends_is_refused_at_its_limit(string kind) => AssertRefusedAsync(kind,
        (Endless("GET /", "a"), "414 URI Too Long: the request line is too long"),
        (Endless(Put + "X: ", "a"), "431 Request Header Fields Too Large: the head is too large"),
        (Endless(Put, "X: a\r\n"), "431 Request Header Fields Too Large: the head is too large"),
        (Endless(Put + "X: a\r\n", " a\r\n"), "431 Request Header Fields Too Large: the head is too large"),
        (Endless(Chunked + "1;", "a"), "400 Bad Request: malformed chunked encoding"),
        (Endless(Chunked + "0\r\n", "X: a\r\n"), "400 Bad Request: malformed chunked encoding"));

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Nothing_is_served_behind_a_request_with_both_a_length_and_chunks(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync();
        using RawConnection connection = await listeners.ConnectAsync(kind);
        await connection.SendAsync($"{Put}Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n{Hidden}");
        Assert.Equal("true", (await connection.ReadReplyAsync()).Body);
        Assert.Equal(("", false), await connection.ReadRestAsync());
        await listeners.Server.AssertAllAsync("GET /v1/kv/a?raw||200|=v\nGET /v1/kv/hidden||404|=");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Others_are_answered_between_the_bytes_of_a_slow_request(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync();
        using RawConnection slow = await listeners.ConnectAsync(kind), other = await listeners.ConnectAsync(kind);
        foreach (char next in Chunked + "2\r\nab\r\n0\r\n\r\n")
        {
            await slow.SendAsync(next.ToString());
            await other.SendAsync(Ask);
            Assert.Equal(200, (await other.ReadReplyAsync()).Status);
        }

        Assert.Equal("true", (await slow.ReadReplyAsync()).Body);
        await listeners.Server.AssertAsync("GET /v1/kv/a?raw||200|=ab");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_client_that_pipelines_is_served_only_as_far_as_it_reads_and_in_order(string kind)
    {
        // The buffers of both sides together hold about ten answers.
        const int Requests = 100, AnswerBytes = 32 * 1024, BufferBytes = 64 * 1024, MostAhead = 40;
        int served = 0;
        await using EveryListener listeners = await EveryListener.StartAsync(request =>
        {
            request.OwnSocket!.SendBufferSize = BufferBytes;
            Interlocked.Increment(ref served);
            return request.RespondTextAsync(200, request.Tail.PadRight(AnswerBytes));
        });
        using RawConnection deaf = await listeners.ConnectAsync(kind, receiveBytes: BufferBytes);
        using RawConnection other = await listeners.ConnectAsync(kind);
        await deaf.SendAsync(
            string.Concat(Enumerable.Range(0, Requests).Select(static i => $"GET /v1/probe/{i} HTTP/1.1\r\nHost: a\r\n\r\n")));
        for (int i = 0; i < Requests; i++)
        {
            await other.SendAsync(Ask);
            Assert.Equal(200, (await other.ReadReplyAsync()).Status);
        }

        for (int i = 0; i < Requests; i++)
        {
            Assert.InRange(Volatile.Read(ref served), i, i + MostAhead);
            Assert.Equal(i.ToString(CultureInfo.InvariantCulture).PadRight(AnswerBytes), (await deaf.ReadReplyAsync()).Body);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task All_writes_of_a_pipeline_are_answered_after_a_half_close(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync();
        using RawConnection connection = await listeners.ConnectAsync(kind);
        await connection.SendAsync(Writes(200));
        await connection.EndSendingAsync();
        for (int i = 0; i < 200; i++)
            Assert.Equal("true", (await connection.ReadReplyAsync()).Body);
        Assert.Equal(("", false), await connection.ReadRestAsync());
        Assert.Equal(200, (await listeners.Server.GetAsync("/v1/kv/?keys")).Body.Split(',').Length);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task All_writes_of_a_pipeline_are_stored_after_a_close(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync();
        using (RawConnection connection = await listeners.ConnectAsync(kind))
        {
            // The server's part of a handshake ends before its first answer.
            await connection.SendAsync(Ask);
            await connection.ReadReplyAsync();
            await connection.SendAsync(Writes(200));
        }

        await AgentHarness.UntilAsync(() => listeners.Server.Runtime.Root.Kv.TryGet("199"u8, out _), "the last write is lost");
        Assert.Equal(200, (await listeners.Server.GetAsync("/v1/kv/?keys")).Body.Split(',').Length);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_body_of_a_refused_request_is_dropped_and_the_connection_goes_on(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync();
        using RawConnection connection = await listeners.ConnectAsync(kind);
        string body = Endless("", Hidden);
        foreach ((string head, string rest) in ((string, string)[])[
            ($"Content-Length: {Hidden.Length}\r\n\r\n{Hidden}", ""),
            ($"Content-Length: {body.Length}\r\n\r\n", body),
            ("Transfer-Encoding: chunked\r\n\r\n", $"{body.Length:x}\r\n{body}\r\n0\r\n\r\n")])
        {
            await connection.SendAsync(Refused + head);
            Assert.Equal(405, (await connection.ReadReplyAsync()).Status);
            await connection.SendAsync(rest + "GET /v1/kv/hidden HTTP/1.1\r\nHost: a\r\n\r\n");
            Assert.Equal(404, (await connection.ReadReplyAsync()).Status);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_body_of_a_refused_request_is_awaited_for_five_seconds(string kind)
    {
        var time = new ManualTime();
        await using EveryListener listeners = await EveryListener.StartAsync(time: time);
        using RawConnection connection = await listeners.ConnectAsync(kind);
        await connection.SendAsync(Refused + "Content-Length: 10\r\n\r\nabc");
        Assert.Equal(405, (await connection.ReadReplyAsync()).Status);
        await PassAsync(time, TimeSpan.FromSeconds(5));
        Assert.True(await connection.IsClosedAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_refusal_comes_in_place_of_status_100_and_ends_the_connection(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync();
        using RawConnection connection = await listeners.ConnectAsync(kind);
        await connection.SendAsync(Refused + "Expect: 100-continue\r\nContent-Length: 10\r\n\r\n");
        Reply reply = await connection.ReadReplyAsync();
        Assert.Equal((405, "close"), (reply.Status, reply.Header("Connection")));
        Assert.Equal(("", false), await connection.ReadRestAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Bytes_behind_the_last_request_do_not_destroy_an_answer_that_is_read_late(string kind)
    {
        var time = new ManualTime();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        string answer = new('a', 40_000);
        await using EveryListener listeners = await EveryListener.StartAsync(async request =>
        {
            request.OwnSocket!.SendBufferSize = 128 * 1024;
            begun.SetResult();
            await AgentHarness.UntilAsync(() => request.OwnSocket!.Available > 0, "the empty line has not arrived");
            await request.RespondTextAsync(200, answer);
        }, time);
        using RawConnection connection = await listeners.ConnectAsync(kind, receiveBytes: 8192);
        await connection.SendAsync("GET /v1/probe/ HTTP/1.0\r\n\r\n");
        await begun.Task;
        await connection.SendAsync("\r\n");

        await PassAsync(time, TimeSpan.FromSeconds(1));
        // The stop waits until the server has closed the connection.
        await listeners.StopAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(answer, (await connection.ReadReplyAsync()).Body);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_stream_that_fails_or_is_cancelled_has_no_last_chunk(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync(BreakAsync);
        foreach (string how in (string[])["fail", "cancel"])
        {
            using RawConnection connection = await listeners.ConnectAsync(kind);
            await connection.SendAsync($"GET /v1/probe/{how} HTTP/1.1\r\nHost: a\r\n\r\n{Ask}");
            (string text, bool isReset) = await connection.ReadRestAsync();
            Assert.True(isReset || text.EndsWith("\r\n\r\n4\r\npart\r\n", StringComparison.Ordinal), text);
            Assert.DoesNotContain("\r\n0\r\n", text, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("runtime tcp")]
    public async Task A_stream_of_HTTP_1_0_that_fails_ends_with_a_reset(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync(BreakAsync);
        using RawConnection connection = await listeners.ConnectAsync(kind);
        await connection.SendAsync("GET /v1/probe/fail HTTP/1.0\r\n\r\n");
        Assert.True((await connection.ReadRestAsync()).IsReset);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task No_answer_follows_one_that_is_shorter_than_its_length(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync(static request =>
        {
            request.Answer.ContentLength = 100;
            request.StartStream(200);
            return request.WriteAsync("part"u8.ToArray());
        });
        using RawConnection connection = await listeners.ConnectAsync(kind);
        await connection.SendAsync($"GET /v1/probe/ HTTP/1.1\r\nHost: a\r\n\r\n{Ask}");
        Assert.EndsWith("\r\n\r\npart", (await connection.ReadRestAsync()).Text, StringComparison.Ordinal);
    }

    private static async ValueTask BreakAsync(ApiRequest request)
    {
        request.StartStream(200);
        await request.BodyWriter.WriteAsync("part"u8.ToArray());
        throw request.Tail == "fail" ? new IOException("the source has failed") : new OperationCanceledException();
    }

    private static string Endless(string start, string repeated) =>
        new StringBuilder(start).Insert(start.Length, repeated, 100_000 / repeated.Length).ToString();

    private static string Writes(int count) =>
        string.Concat(Enumerable.Range(0, count).Select(static i => $"PUT /v1/kv/{i} HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv"));

    /// <summary>Waits for a time limit of this length, and lets it pass.</summary>
    private static async Task PassAsync(ManualTime time, TimeSpan limit)
    {
        await AgentHarness.UntilAsync(() => time.TimesLeft.Contains(limit), "no time limit has begun");
        time.Advance(limit);
    }

    private static async Task AssertRefusedAsync(string kind, params (string Request, string Answer)[] cases)
    {
        await using EveryListener listeners = await EveryListener.StartAsync();
        foreach ((string request, string answer) in cases)
        {
            using RawConnection connection = await listeners.ConnectAsync(kind);
            await connection.SendAsync(request);
            Assert.Equal(answer, (await connection.ReadReplyAsync()).Body);
            Assert.Equal(("", false), await connection.ReadRestAsync());
        }

        await listeners.Server.AssertAllAsync("GET /v1/kv/a||404|=\nGET /v1/kv/hidden||404|=");
    }
}
