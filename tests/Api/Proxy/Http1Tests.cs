using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Praetor.Tests.Proxy;

/// <summary>HTTP/1.0, offers of an upgrade, and clients that wait for status 100 (dataplane 12.1).</summary>
public sealed class Http1Tests : ProxyTest
{
    private const string Expecting = "POST / HTTP/1.1\r\nHost: db\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n";
    private const string Continue = "HTTP/1.1 100 Continue\r\n\r\n";
    private const string Chunks = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n";

    [Theory]
    [InlineData("Host: db\r\n", "db")]
    [InlineData("", null)]
    public async Task A_client_of_http_1_0_gets_no_chunks_and_needs_no_host(string header, string? host)
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, $"GET / HTTP/1.0\r\n{header}\r\n");
        Wire served = await App.AcceptAsync();
        Assert.StartsWith($"GET / HTTP/1.1\r\nHost: {host ?? Web.Db}\r\n", await served.ReadAsync());
        await served.SendAsync($"{Chunks}1\r\nb\r\n0\r\n\r\n");
        Assert.Equal("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nab", await client.ReadToEndAsync());
    }

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 2\r\n\r\nok")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 2, 2\r\n\r\nok")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1 \t\r\no\r\n1 ;a=b\r\nk\r\n0  \r\n\r\n")]
    public async Task Odd_but_unambiguous_framing_of_a_service_is_accepted(string response)
    {
        await StartAsync("http");
        Task<string> answer = AskAsync();
        await (await App.AcceptRequestAsync()).SendAsync(response);
        Assert.Equal("200 ok", await answer);
    }

    [Theory]
    [InlineData("102 Processing")]
    [InlineData("103 Early Hints")]
    public async Task Any_number_of_interim_responses_may_precede_the_final_one(string status)
    {
        await StartAsync("http");
        Task<string> answer = AskAsync();
        await (await App.AcceptRequestAsync()).SendAsync(string.Concat(Enumerable.Repeat($"HTTP/1.1 {status}\r\n\r\n", 200)) + Ok);
        Assert.Equal("200 ok", await answer);
    }

    [Theory]
    [InlineData(204, "Content-Length: 2\r\n\r\n")]
    [InlineData(205, "Content-Length: 2\r\n\r\nok")]
    [InlineData(205, "Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n")]
    [InlineData(304, "Content-Length: 2\r\n\r\n")]
    public async Task A_status_without_content_reaches_a_client_of_http_2_without_a_body(int status, string rest)
    {
        await StartAsync("http");
        Task<HttpResponseMessage> call = Client.SendAsync(RequestTo(isHttp2: true));
        await (await App.AcceptRequestAsync()).SendAsync($"HTTP/1.1 {status} X\r\n{rest}");
        using HttpResponseMessage response = await call;
        Assert.Equal((status, ""), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task A_response_that_breaks_off_resets_a_client_of_http_1_0()
    {
        await StartAsync("http");
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPEndPoint.Parse(Web.Db));
        await client.SendAsync(Encoding.ASCII.GetBytes("GET / HTTP/1.0\r\n\r\n"));
        using (Wire served = await App.AcceptRequestAsync())
            await served.SendAsync(Chunks);
        await using var stream = new NetworkStream(client);
        await Assert.ThrowsAsync<IOException>(() => stream.CopyToAsync(Stream.Null).WaitAsync(Wire.Patience));
    }

    [Fact]
    public async Task An_offer_of_tls_is_dropped_and_the_connection_goes_on()
    {
        const string Offer = "GET / HTTP/1.1\r\nHost: db\r\nConnection: Upgrade\r\nUpgrade: TLS/1.2\r\n\r\n";
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, Offer + Offer);
        Wire served = await App.AcceptAsync();
        for (int request = 0; request < 2; request++)
        {
            Assert.DoesNotContain("\r\nUpgrade", await served.ReadAsync(), StringComparison.OrdinalIgnoreCase);
            await served.SendAsync(Ok);
            Assert.Equal(Ok, await client.ReadAsync("ok"));
        }
    }

    [Fact]
    public async Task A_service_can_refuse_a_body_before_it_is_sent()
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, Expecting);
        await (await App.AcceptRequestAsync()).SendAsync("HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 413", await client.ReadAsync());
    }

    [Fact]
    public async Task The_client_is_asked_for_its_body_when_the_service_asks()
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, Expecting);
        Wire served = await App.AcceptAsync();
        Assert.Contains("Expect: 100-continue", await served.ReadAsync(), StringComparison.Ordinal);
        await served.SendAsync(Continue);
        Assert.Equal(Continue, await client.ReadAsync());
        await client.SendAsync("body");
        await served.ReadAsync("body");
        await served.SendAsync(Ok);
        Assert.Equal(Ok, await client.ReadAsync("ok"));
    }

    [Fact]
    public async Task A_body_that_has_not_waited_reaches_the_service_without_the_expectation()
    {
        await StartAsync("http");
        await ConnectAsync(Web.Db, Expecting + "body");
        Wire served = await App.AcceptAsync();
        Assert.DoesNotContain("Expect", await served.ReadAsync("body"), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task A_refused_body_is_not_sent_while_the_refusal_lasts()
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, Expecting);
        Wire served = await App.AcceptRequestAsync();
        await served.SendAsync("HTTP/1.1 417 Expectation Failed\r\nContent-Length: 3\r\n\r\n<");
        await client.ReadAsync("<");
        await client.SendAsync("body");
        Time.Advance(TimeSpan.FromSeconds(2));
        await served.SendAsync("-");
        await client.ReadAsync("-");
        await served.SendAsync(">");
        Assert.Equal("", await served.ReadToEndAsync());
    }

    [Fact]
    public async Task The_proxy_asks_for_the_body_if_the_service_says_nothing()
    {
        await StartAsync("http");
        await RouteAsync("'RequestTimeout':'1h'");
        Wire client = await ConnectAsync(Web.Db, Expecting);
        Wire served = await App.AcceptRequestAsync();
        Assert.Equal(Continue, await AsTimePassesAsync(client.ReadAsync()));
        await client.SendAsync("body");
        Assert.Equal("body", await AsTimePassesAsync(served.ReadAsync("body")));
    }
}
