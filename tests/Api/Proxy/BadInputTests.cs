using System.Text;
using Praetor.Api.Proxy.Links;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Proxy;

/// <summary>Smuggling, slow and vanished clients, and services that answer garbage.</summary>
public sealed class BadInputTests : ProxyTest
{
    private const string Post = "POST / HTTP/1.1\r\nHost: db\r\n";
    private const string Chunked = "Transfer-Encoding: chunked\r\n";

    /// <summary>Sends a request with another one behind it, and expects one response and the end of the connection.</summary>
    private async Task AssertLastAnswerAsync(string request, int status)
    {
        using (Wire client = await ConnectAsync(Web.Db, request + Get))
            Assert.Equal($"{request}: {status}", $"{request}: {string.Join(' ', (await client.ReadToEndAsync()).Split("HTTP/1.1 ")[1..].Select(static answer => answer[..3]))}");
        await UntilAsync(() => Web.Connections == 0);
    }

    [Fact]
    public async Task Ambiguous_and_oversized_heads_reach_no_service()
    {
        await StartAsync("http");
        string[] malformed =
        [
            $"Content-Length: 4\r\n{Chunked}", $"{Chunked}Content-Length: 4\r\n", "Content-Length: 0\r\nContent-Length: 5\r\n", "Content-Length: 0, 5\r\n", "Content-Length: +5\r\n", "Content-Length: -1\r\n",
            "Content-Length: 18446744073709551617\r\n", "Transfer-Encoding : chunked\r\n", $" {Chunked}", "Transfer-Encoding:\vchunked\r\n", $"A: b\n{Chunked}", $"A: b\r{Chunked}", "A: b\0\r\n", "Host: other\r\n", ": a\r\n",
        ];
        foreach (string headers in malformed)
            await AssertLastAnswerAsync($"{Post}{headers}\r\n", 400);
        foreach (string coding in new[] { "xchunked", "chunked, identity", "identity", "chunked\r\nTransfer-Encoding: chunked" })
            await AssertLastAnswerAsync($"{Post}Transfer-Encoding: {coding}\r\n\r\n", 501);
        foreach (string line in new[] { "GET /a b HTTP/1.1", "GET /a#b HTTP/1.1", "GET a HTTP/1.1", "get / HTTP/1.1", "GET /\n HTTP/1.1", "GET http://a@b/ HTTP/1.1", "GET /", "\r\n" })
            await AssertLastAnswerAsync($"{line}\r\nHost: db\r\nConnection: close\r\n\r\n", 400);
        await AssertLastAnswerAsync($"POST / HTTP/1.0\r\n{Chunked}\r\n", 400);
        await AssertLastAnswerAsync("CONNECT db:22 HTTP/1.1\r\nHost: db\r\n\r\n", 403);
        await AssertLastAnswerAsync($"{Post}Connection: upgrade\r\nUpgrade: websocket\r\nContent-Length: 1\r\n\r\n", 403);
        await AssertLastAnswerAsync($"{Post}A: {new string('a', 70_000)}\r\n\r\n", 431);
        await AssertLastAnswerAsync($"{Post}{string.Concat(Enumerable.Repeat("A: b\r\n", 100))}\r\n", 431);
        Assert.Equal(0, Db.Connections);
    }

    [Fact]
    public async Task Malformed_chunks_end_the_connection_and_do_not_count_against_the_instance()
    {
        await StartAsync("http");
        foreach (string chunks in new[] { "1\na\r\n", "1\r\nab\r\n", "1;a\rb\r\na\r\n", "0x1\r\na\r\n", "-1\r\n", " 1\r\na\r\n", "10000000000000001\r\na\r\n", "\r\n", "0\r\nGET / HTTP/1.1\r\n", $"1;{new string('a', 9000)}\r\na\r\n" })
            await AssertLastAnswerAsync($"{Post}{Chunked}\r\n{chunks}0\r\n\r\n", 400);
        Assert.Equal("", Web.Proxy.Status.Clusters[0].LastError);
    }

    [Fact]
    public async Task An_unread_body_is_not_taken_for_a_request()
    {
        await StartAsync("http");
        await RouteAsync("'Service':'none'");
        await AssertLastAnswerAsync($"{Post}Content-Length: {Get.Length}\r\n\r\n", 503);
    }

    [Fact]
    public async Task A_refused_upgrade_opens_no_tunnel()
    {
        await StartAsync("http", await ServeAsync("db"));
        await AssertLastAnswerAsync("GET / HTTP/1.1\r\nHost: db\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n", 200);
    }

    [Fact]
    public async Task The_connection_header_removes_neither_framing_nor_identity()
    {
        await StartAsync("http");
        await (await ConnectAsAsync(TestRoot.Local.LeafOf("web"))).SendAsync($"{Post}Connection: content-length, x-forwarded-client-cert, upgrade, a\r\nUpgrade: h2c\r\na: 1\r\nContent-Length: 1\r\n\r\nx");
        Assert.StartsWith($"{Post}Content-Length: 1\r\nx-forwarded-client-cert: By=", await (await App.AcceptAsync()).ReadAsync());
    }

    [Slow]
    [Theory]
    [InlineData("a", "b", true)]
    [InlineData("content-length", "0", false)]
    [InlineData("content-length", "99", false)]
    [InlineData("transfer-encoding", "chunked", false)]
    [InlineData("a", "b\r\ncontent-length: 0", false)]
    [InlineData("a: b\r\ncontent-length", "0", false)]
    [InlineData("content-length ", "0", false)]
    [InlineData(":path", "/ HTTP/1.1\r\nHost: db\r\n\r\nGET /", false)]
    [InlineData(":method", "GET / HTTP/1.1", false)]
    public async Task Http_2_smuggles_nothing_into_http_1(string name, string value, bool passes)
    {
        var bodies = new List<string>();
        await StartAsync("http", await ServeAsync(async context => bodies.Add(await new StreamReader(context.Request.Body).ReadToEndAsync())));
        var headers = new Dictionary<string, string> { [":method"] = "POST", [":scheme"] = "http", [":authority"] = "db", [":path"] = "/", [name] = value };
        string block = string.Concat(headers.Select(static header => $"\0{(char)header.Key.Length}{header.Key}{(char)header.Value.Length}{header.Value}"));
        // Settings, headers, data, and a GOAWAY so that the connection ends with the stream.
        using (Wire client = await ConnectAsync(Web.Db, $"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n{Frame(4, 0, 0, "")}{Frame(1, 4, 1, block)}{Frame(0, 1, 1, Get)}{Frame(7, 0, 0, new string('\0', 8))}"))
            await client.ReadToEndAsync();
        await UntilAsync(() => Web.Connections == 0);
        Assert.Equal(passes ? [Get] : [], bodies);
    }

    private static string Frame(int type, int flags, int stream, string payload) => $"\0\0{(char)payload.Length}{(char)type}{(char)flags}\0\0\0{(char)stream}{payload}";

    [Fact]
    public async Task A_client_that_ignores_GOAWAY_does_not_keep_a_removed_entrance()
    {
        // GET, http and / from the static table, then the authority.
        const string Block = "\u0082\u0086\u0084\u0001\u0002db";
        await StartAsync("http", config: "'local_request_timeout_ms':0");
        await RouteAsync("'RequestTimeout':'1h'");
        Wire client = await ConnectAsync(Web.Db, $"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n{Frame(4, 0, 0, "")}{Frame(1, 5, 1, Block)}");
        await App.AcceptRequestAsync();
        await ChangeAsync(Web, static plan => WithEntrances(plan, static _ => []));
        await client.SendAsync(Frame(1, 5, 3, Block));
        await App.AcceptRequestAsync();
        Time.Advance(TimeSpan.FromSeconds(16));
        await client.SendAsync(Frame(1, 5, 5, Block));
        await client.ReadAsync("the connection is closing");
        Assert.False(App.HasCaller);
    }

    [Fact]
    public async Task A_head_that_never_ends_gets_408()
    {
        await StartAsync("http");
        await RouteAsync("'Service':'none'");
        Wire client = await ConnectAsync(Web.Db, Get + Post);
        await client.ReadAsync("upstream");
        Assert.StartsWith("HTTP/1.1 408", await AsTimePassesAsync(client.ReadToEndAsync()));
    }

    [Fact]
    public async Task A_body_that_stalls_gets_408()
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, $"{Post}Content-Length: 9\r\n\r\n!");
        Wire served = await App.AcceptAsync();
        await served.ReadAsync("!");
        Time.Advance(TimeSpan.FromMinutes(5));
        Assert.Matches("(?s)^HTTP/1.1 408.*stream timeout$", await client.ReadToEndAsync());
        Assert.Equal("", await served.ReadToEndAsync());
    }

    [Fact]
    public async Task The_service_learns_that_a_waiting_client_is_gone()
    {
        await StartAsync("http", config: "'local_request_timeout_ms':0,'local_idle_timeout_ms':0");
        await RouteAsync("'RequestTimeout':'100h','IdleTimeout':'100h'");
        Wire client = await ConnectAsync(Web.Db, Get);
        Wire served = await App.AcceptRequestAsync();
        client.Dispose();
        Assert.Equal("", await AsTimePassesAsync(served.ReadToEndAsync()));
    }

    [Slow]
    [Fact]
    public async Task A_client_that_does_not_read_holds_up_the_service_until_the_timeout()
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, Get);
        Wire served = await App.AcceptRequestAsync();
        await served.SendAsync("HTTP/1.1 200 OK\r\n\r\n");
        await client.ReadAsync();
        Task flood = Task.Run(async () =>
        {
            for (int megabytes = 0; megabytes < 200; megabytes++)
                await served.SendAsync(new string('a', 1_000_000));
        });
        await Assert.ThrowsAsync<IOException>(async () => await await AsTimePassesAsync(Task.WhenAny(flood)));
        // Each proxy has a time-out of its own. The one at the service ends the flood, and the other may have moved bytes later.
        await UntilAsync(() =>
        {
            Time.Advance(TimeSpan.FromMilliseconds(500));
            return Web.Connections + Db.Connections == 0;
        });
    }

    [Fact]
    public async Task Garbage_from_a_service_becomes_502()
    {
        await StartAsync("http");
        string[] garbage = ["SSH-2.0\r\n\r\n", "\0\0\0", "HTTP/1.1 2000 OK\r\n\r\n", $"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n{Chunked}\r\n", $"HTTP/1.1 200 OK\r\nA: {new string('a', 62_000)}",
            "HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n", string.Concat(Enumerable.Repeat("HTTP/1.1 100 Continue\r\n\r\n", 20))];
        foreach (string each in garbage)
        {
            Task<string> answer = AskAsync();
            Wire served = await App.AcceptRequestAsync();
            await served.SendAsync(each);
            Assert.Equal($"502 {NoResponse}reset reason: protocol error", await answer);
            Assert.Equal("", await served.ReadToEndAsync());
        }
    }

    [Fact]
    public async Task A_service_without_http_2_gives_503()
    {
        await StartAsync("http2", await ServeAsync("db"));
        Assert.StartsWith($"503 {NoResponse}", await AskAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_response_that_breaks_off_does_not_look_complete(bool isHttp2)
    {
        await StartAsync("http");
        Task<HttpResponseMessage> call = Client.SendAsync(RequestTo(isHttp2: isHttp2), HttpCompletionOption.ResponseHeadersRead);
        Wire served = await App.AcceptRequestAsync();
        await served.SendAsync($"HTTP/1.1 200 OK\r\n{Chunked}\r\n1\r\na\r\n");
        using HttpResponseMessage response = await call;
        served.Dispose();
        await Assert.ThrowsAsync<HttpRequestException>(response.Content.ReadAsStringAsync);
    }

    [Fact]
    public async Task A_response_without_a_request_reaches_no_client()
    {
        await StartAsync("http");
        string surplus = Ok.Replace("ok", "no");
        foreach ((string with, string later) in new[] { (surplus, ""), ("", surplus), ("", "") })
        {
            Task<string> answer = AskAsync();
            Wire served = await App.AcceptRequestAsync();
            await served.SendAsync(Ok + with);
            Assert.Equal("200 ok", await answer);
            if (later.Length > 0)
                await served.SendAsync(later);
        }
    }

    [Theory]
    [InlineData("GET", "ok")]
    [InlineData("POST", "reset reason: connection termination")]
    public async Task Only_a_safe_request_is_repeated_when_a_pooled_connection_closes(string method, string expected)
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, Get + Get.Replace("GET", method));
        using (Wire served = await App.AcceptRequestAsync())
        {
            await served.SendAsync(Ok);
            await served.ReadAsync();
        }

        if (method == "GET")
            await (await App.AcceptRequestAsync()).SendAsync(Ok);
        await client.ReadAsync("ok");
        await client.ReadAsync(expected);
    }

    [Fact]
    public async Task The_parsers_survive_damaged_bytes()
    {
        // A real hello, which the proxy sends to the service's port here.
        await StartAsync("tcp");
        await ChangeAsync(Web, plan => WithClusters(plan, cluster => cluster with { Endpoints = At(App.Port) }));
        await ConnectAsync(Web.Db);
        Wire served = await App.AcceptAsync();
        served.EndSending();
        byte[] hello = Encoding.Latin1.GetBytes(await served.ReadToEndAsync());
        int length = (hello[3] << 8) + hello[4];
        Assert.Null(ClientHello.ServerName(hello.AsSpan(0, length)));
        Assert.Equal("db.default.dc1.internal.td.consul", ClientHello.ServerName([.. hello[5..(5 + length)].Chunk(3).SelectMany(static part => (byte[])[22, 3, 1, 0, (byte)part.Length, .. part])]));
        var random = new Random(1);
        byte[] Damaged(byte[] bytes) => [.. bytes.Where(_ => random.Next(bytes.Length * 2) > 0).Select(each => random.Next(bytes.Length) > 1 ? each : random.GetItems("\0\r\n :/\u00ff1"u8, 1)[0])];
        for (int round = 0; round < 2000; round++)
        {
            ClientHello.ServerName(Damaged(hello));
            (string text, MessageHead head) = round % 2 == 0 ? (Get, (MessageHead)new RequestHead()) : (Ok, new ResponseHead());
            int searched = 0;
            byte[] bytes = Damaged(Encoding.ASCII.GetBytes(text));
            Exception? error = Record.Exception(() => new HeadParser(Http1Policy.Strict).Parse(bytes, ref searched, head));
            Assert.True(error is null or BadMessageException);
        }
    }
}
