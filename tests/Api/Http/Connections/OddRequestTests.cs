using System.Globalization;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Connections;

/// <summary>Odd requests among others on one connection: a body is never taken for a head.</summary>
public class OddRequestTests(EveryListener listeners) : IClassFixture<EveryListener>
{
    /// <summary>Looks like the end of a head and an odd request.</summary>
    private const string Value = "\r\n\r\nGET /\u00c3\u00a4 HTTP/1.2\r\nX: a\r\n b\r\n\r\n";

    private const string Odd = "GET /v1/kv/odd?raw&x=\u00c3\u00a4 HTTP/1.1\r\nHost: ::1\r\nX: a\r\n b\r\n\r\n";

    private static string Length => Value.Length.ToString(CultureInfo.InvariantCulture);

    private static string Chunks => $"1;a=b\r\n{Value[0]}\r\n{Value.Length - 1:X}\r\n{Value[1..]}\r\n0\r\n";

    public static TheoryData<string, string> Bodies => new()
    {
        { $"Content-Length: {Length}\r\n\r\n{Value}", "tcp" },
        { $"Content-Length: {Length}\r\n\r\n{Value}", "tls" },
        { $"Content-Length: {Length}\r\n\r\n{Value}", "runtime tls" },
        { $"Transfer-Encoding: chunked\r\n\r\n{Chunks}\r\n", "runtime tcp" },
        { $"Transfer-Encoding: chunked\r\n\r\n{Chunks}\r\n", "tcp" },
        { $"Transfer-Encoding: chunked\r\n\r\n{Chunks}Trailer: x\r\n\r\n", "unix" },
        { $"X-Folded: a\r\n b\r\nContent-Length: {Length}\r\n\r\n{Value}", "tcp" },
    };

    [Theory]
    [MemberData(nameof(Bodies))]
    public async Task A_body_that_looks_like_a_request_is_stored_as_it_is_however_it_arrives(string put, string listener)
    {
        string request = $"PUT /v1/kv/odd HTTP/1.1\r\nHost: a\r\n{put}";
        foreach (int piece in (int[])[1, 7, 100_000])
        {
            using RawConnection connection = await listeners.ConnectAsync(listener);
            foreach (char[] part in (request + Odd + request + Odd).Chunk(piece))
                await connection.SendAsync(new string(part));
            for (int i = 0; i < 2; i++)
            {
                Assert.Equal("true", (await connection.ReadReplyAsync()).Body);
                Assert.Equal(Value, System.Text.Encoding.Latin1.GetString((await connection.ReadReplyAsync()).Bytes));
            }
        }
    }

    [Theory]
    [InlineData("PING\r\n", 400)]
    [InlineData("GET /x\r\n", 400)]
    [InlineData("GET /a b HTTP/1.1\nHost: a\n", 400)]
    [InlineData("GET /x HTTP/3.0\r\n", 505)]
    [InlineData("GET HTTP://a/v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n", 200)]
    [InlineData("PUT /v1/kv/z HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n0000000000000001\r\nv\r\n0\r\n\r\n", 200)]
    [InlineData("PUT /v1/kv/z HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1000000000000001\r\nv\r\n0\r\n\r\n", 400)]
    public async Task These_bytes_are_answered_without_any_further_ones(string request, int status)
    {
        using RawConnection connection = await listeners.ConnectAsync("tcp");
        await connection.SendAsync(request);
        Assert.Equal(status, (await connection.ReadReplyAsync()).Status);
    }

    [Fact]
    public async Task Letters_beyond_ASCII_name_the_same_key_encoded_or_not()
    {
        using RawConnection connection = await listeners.ConnectAsync("tcp");
        await connection.SendAsync("PUT /v1/kv/gr\u00c3\u00b6\u00c3\u009fe HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx");
        Assert.Equal("true", (await connection.ReadReplyAsync()).Body);
        await connection.SendAsync("GET /v1/kv/gr%C3%B6%C3%9Fe?raw HTTP/1.1\r\nHost: a\r\n\r\n");
        Assert.Equal("x", (await connection.ReadReplyAsync()).Body);
    }

    [Theory]
    [InlineData("\u00c3\u00a4", "%C3%A4")]
    [InlineData("G\u00c3\u00a4T", "G%C3%A4T")]
    public async Task A_method_with_letters_beyond_ASCII_is_an_unknown_method(string method, string shown)
    {
        using RawConnection connection = await listeners.ConnectAsync("tcp");
        await connection.SendAsync($"{method} /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n");
        Reply reply = await connection.ReadReplyAsync();
        Assert.Equal((405, $"method {shown} not allowed"), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task A_length_with_NUL_behind_it_is_read_and_ends_its_connection()
    {
        using RawConnection connection = await listeners.ConnectAsync("tcp");
        await connection.SendAsync("PUT /v1/kv/padded HTTP/1.1\r\nHost: a\r\nContent-Length: 1\0\r\n\r\nx");
        Assert.Equal("true", (await connection.ReadReplyAsync()).Body);
        Assert.True(await connection.IsClosedAsync());
    }

    [Fact]
    public async Task Any_number_of_empty_lines_may_precede_a_request()
    {
        using RawConnection connection = await listeners.ConnectAsync("tcp");
        await connection.SendAsync(string.Concat(Enumerable.Repeat("\r\n", 1 << 20)));
        await connection.SendAsync("GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n");
        Assert.Equal(200, (await connection.ReadReplyAsync()).Status);
    }

    [Fact]
    public async Task A_folded_header_longer_than_a_buffer_is_taken()
    {
        using RawConnection connection = await listeners.ConnectAsync("tcp");
        string certificate = string.Concat(Enumerable.Repeat("MIIB\r\n\t", 4000));
        await connection.SendAsync($"GET /v1/status/leader HTTP/1.1\r\nHost: a\r\nX-SSL-Cert: {certificate}x\r\n\r\n");
        Assert.Equal(200, (await connection.ReadReplyAsync()).Status);
    }

    [Fact]
    public async Task A_client_that_waits_for_100_before_it_sends_the_body_gets_it()
    {
        using RawConnection connection = await listeners.ConnectAsync("tcp");
        await connection.SendAsync("PUT /v1/kv/expected HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n");
        Assert.Equal(100, (await connection.ReadReplyAsync(headRequest: true)).Status);
        await connection.SendAsync("x");
        Assert.Equal("true", (await connection.ReadReplyAsync()).Body);
    }

    [Theory]
    [InlineData("GET /v1/status/leader HTTP/1.1\r\nHost: a b\r\n\r\n", 400, "400 Bad Request: malformed Host header")]
    [InlineData("GET /v1/status/leader HTTP/1.1\r\n\r\n", 400, "400 Bad Request: missing required Host header")]
    [InlineData("GET v1/kv/a?token=secret HTTP/1.1\r\nHost: a\r\n\r\n", 400, "400 Bad Request: malformed request target")]
    [InlineData(
        "PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", 400, "400 Bad Request: malformed chunked encoding")]
    public async Task What_is_refused_is_told_why(string request, int status, string body)
    {
        using RawConnection connection = await listeners.ConnectAsync("tcp");
        await connection.SendAsync(request);
        Reply reply = await connection.ReadReplyAsync();
        Assert.Equal((status, body), (reply.Status, reply.Body));
        Assert.True(await connection.IsClosedAsync());
    }

    [Fact]
    public async Task What_is_refused_is_logged_with_its_client_and_without_its_token()
    {
        using var log = new LogLines();
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Loggers = log });
        Assert.Equal(400, (await server.RawAsync("GET v1/kv/a?token=s3cret HTTP/1.1\r\nHost: a\r\n\r\n")).Status);
        Assert.Matches(
            "^\\[WARN\\]  http: Refused a malformed request: from=127\\.0\\.0\\.1:[0-9]+ status=400 error=\"malformed request target\"$",
            Assert.Single(log.All, static line => line.Contains("Refused", StringComparison.Ordinal)));
    }
}
