using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move.Rehearsal;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>What the front makes of requests, and of a Consul that fails (cli 7.5).</summary>
public sealed class ChildHttpTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_request_and_its_answer_pass_unchanged(bool usesLoops)
    {
        await using ScriptedChild child = new ScriptedChild(new HttpOptions { UseEventLoops = usesLoops }).Listening();
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/unknown/a%2Fb?x=1;y") { Content = new ByteArrayContent([65]) };
        request.Headers.Add("X-Consul-Token", "secret");
        request.Headers.Host = "consul.test";

        Task<HttpResponseMessage> asked = child.Client.SendAsync(request);
        using ScriptedChild.Call call = await child.AcceptAsync();
        Assert.Equal("PUT /v1/unknown/a%2Fb?x=1;y HTTP/1.1\r\nHost: consul.test\r\nX-Consul-Token: secret\r\nContent-Length: 1\r\n\r\nA",
            await call.ReadAsync("\nA"));
        await call.AnswerAsync("no", "103 Early Hints\r\nLink: a\r\n\r\nHTTP/1.1 409 Conflict\r\nX-Consul-Index: 7");

        using HttpResponseMessage answer = await asked;
        Assert.Equal((HttpStatusCode.Conflict, "no"), (answer.StatusCode, await answer.Content.ReadAsStringAsync()));
        Assert.Equal(["X-Consul-Index", "Date"], answer.Headers.Select(static header => header.Key));
    }

    [Fact]
    public async Task A_write_whose_client_has_gone_does_not_wait_for_Consul()
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, child.Client.BaseAddress!.Port);
        await client.SendAsync("PUT /v1/agent/check/pass/a HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
        using ScriptedChild.Call call = await child.AcceptAsync();
        await call.ReadAsync();

        client.Close(0);

        Assert.Equal("", await call.ReadAsync());
    }

    [Fact]
    public async Task A_stream_passes_as_it_comes_and_ends_at_Consul_when_its_client_goes()
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, child.Client.BaseAddress!.Port);
        using var reader = new ScriptedChild.Call(client);
        await reader.SendAsync("GET /v1/agent/monitor HTTP/1.1\r\nHost: a\r\n\r\n");
        using ScriptedChild.Call call = await child.AcceptAsync();
        await call.ReadAsync();

        await call.SendAsync("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 200 OK", await reader.ReadAsync(), StringComparison.Ordinal);
        await call.SendAsync("4\r\nline\r\n");
        Assert.Equal("4\r\nline\r\n", await reader.ReadAsync("line\r\n"));
        client.Close(0);

        Assert.Equal("", await call.ReadAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_long_body_arrives_whole(bool isChunked)
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        string value = new string('x', 1 << 20) + "!";
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/snapshot") { Content = new StringContent(value) };
        (request.Headers.TransferEncodingChunked, request.Headers.ExpectContinue) = (isChunked, true);

        Task<HttpResponseMessage> asked = child.Client.SendAsync(request);
        using ScriptedChild.Call call = await child.AcceptAsync();
        string[] got = (await call.ReadAsync(isChunked ? "\r\n0\r\n\r\n" : "!")).Split("\r\n\r\n", 2);
        await call.AnswerAsync(value);

        Assert.DoesNotContain("Expect", got[0], StringComparison.Ordinal);
        Assert.Equal(value, Regex.Replace(got[1], "[0-9a-f]*\r\n", ""));
        Assert.Equal(value, await (await asked).Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_sampled_answer_that_is_too_long_passes_before_its_end()
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        var routes = new RouteTable();
        routes.Map("GET", "/v1/kv/", static _ => default, RouteRules.State);
        child.Http.Sampler = new Sampler(static (_, _) => throw new InvalidOperationException("compared"), null, routes, new ManualTime());
        child.Http.Sampler.Begin(copyIndex: 1, agents: 1);
        string value = new('x', Sampler.MaxBytes + 1);

        Task<HttpResponseMessage> asked = child.Client.GetAsync("/v1/kv/?recurse", HttpCompletionOption.ResponseHeadersRead);
        using ScriptedChild.Call call = await child.AcceptAsync();
        await call.ReadAsync();
        await call.SendAsync($"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{value.Length:x}\r\n{value}\r\n");
        using HttpResponseMessage answer = await asked;
        await call.SendAsync("1\r\n!\r\n0\r\n\r\n");

        Assert.Equal(value + "!", await answer.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("GET", true)]
    [InlineData("PUT", false)]
    [InlineData("DELETE", false)]
    public async Task Only_a_read_is_sent_again_after_Consul_may_have_got_it(string method, bool isRepeated)
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        using ScriptedChild.Call first = await UsedConnectionAsync(child);

        Task<HttpResponseMessage> asked = child.Client.SendAsync(new HttpRequestMessage(new HttpMethod(method), "/v1/kv/a"));
        await first.ReadAsync();
        first.Shutdown();
        using ScriptedChild.Call? second = isRepeated ? await child.AcceptAsync() : null;
        await (second?.AnswerAsync("again") ?? Task.CompletedTask);

        Assert.EndsWith(isRepeated ? "again" : "may have been carried out", await (await asked).Content.ReadAsStringAsync());
        Assert.False(child.IsCalled);
    }

    [Fact]
    public async Task A_write_takes_a_new_connection_if_Consul_has_closed_the_idle_one()
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        using ScriptedChild.Call closed = await UsedConnectionAsync(child);
        closed.Shutdown();

        Task<HttpResponseMessage> asked = child.Client.PutAsync("/v1/kv/a", new ByteArrayContent("value"u8.ToArray()));
        using ScriptedChild.Call call = await child.AcceptAsync();

        Assert.EndsWith("Content-Length: 5\r\n\r\nvalue", await call.ReadAsync("value"), StringComparison.Ordinal);
        await call.AnswerAsync("true");
        Assert.Equal(HttpStatusCode.OK, (await asked).StatusCode);
    }

    [Fact]
    public async Task A_write_with_a_long_first_piece_takes_a_new_connection_too()
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        using ScriptedChild.Call closed = await UsedConnectionAsync(child);
        closed.Shutdown();
        child.Client.DefaultRequestHeaders.Add("X-Long", new string('x', 60_000));

        Task<HttpResponseMessage> asked = child.Client.PutAsync("/v1/kv/a", new ByteArrayContent("value"u8.ToArray()));
        using ScriptedChild.Call call = await child.AcceptAsync();

        Assert.EndsWith("\r\n\r\nvalue", await call.ReadAsync("value"), StringComparison.Ordinal);
        await call.AnswerAsync("true");
        Assert.Equal(HttpStatusCode.OK, (await asked).StatusCode);
    }

    [Fact]
    public async Task A_connection_that_Consul_may_be_about_to_close_gets_no_request()
    {
        var time = new ManualTime();
        await using ScriptedChild child = new ScriptedChild(time: time).Listening();
        child.Connections.Return(await child.Connections.OpenAsync(TestContext.Current.CancellationToken));

        time.Advance(TimeSpan.FromSeconds(2));

        Assert.Null(child.Connections.TakeIdle());
    }

    [Fact]
    public async Task The_question_of_a_starting_Consul_about_itself_does_not_wait_for_it()
    {
        await using var child = new ScriptedChild();

        using HttpResponseMessage answer = await child.Client.GetAsync("/v1/agent/self");

        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
    }

    [Theory]
    [InlineData("Content-Length: 9\r\n\r\nhalf")]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n")]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\nzz\r\n")]
    public async Task An_answer_that_breaks_off_is_not_taken_for_a_whole_one(string rest)
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        Task<string> asked = child.Client.GetStringAsync("/v1/snapshot");

        using (ScriptedChild.Call call = await child.AcceptAsync())
        {
            await call.ReadAsync();
            await call.SendAsync($"HTTP/1.1 200 OK\r\n{rest}");
        }

        await Assert.ThrowsAsync<HttpRequestException>(() => asked);
    }

    [Fact]
    public async Task A_request_waits_for_a_Consul_that_starts_but_not_for_ever()
    {
        var time = new ManualTime();
        await using var child = new ScriptedChild(time: time);

        Task<HttpResponseMessage> asked = child.Client.GetAsync("/v1/kv/a");
        while (!asked.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await Task.Delay(1);
        }

        Assert.Equal(HttpStatusCode.InternalServerError, (await asked).StatusCode);
        Assert.Contains("takes no connections", await (await asked).Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_from_outside_the_allowed_networks_does_not_reach_Consul()
    {
        var options = new HttpOptions { AllowWriteFrom = [IPNetwork.Parse("10.0.0.0/8")] };
        await using ScriptedChild child = new ScriptedChild(options).Listening();

        using HttpResponseMessage answer = await child.Client.DeleteAsync("/v1/kv/a");

        Assert.Equal((HttpStatusCode.Forbidden, false), (answer.StatusCode, child.IsCalled));
    }

    [Theory]
    [InlineData(null, "127.0.0.1")]
    [InlineData("10.1.2.3", "10.1.2.3")]
    public async Task Consul_learns_the_address_that_an_answer_is_sorted_by(string? sent, string passed)
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        if (sent is not null)
            child.Client.DefaultRequestHeaders.Add("X-Forwarded-For", sent);

        Task<string> asked = child.Client.GetStringAsync("/v1/query/q/execute");
        using ScriptedChild.Call call = await child.AcceptAsync();

        Assert.Equal(passed, Assert.Single(Regex.Matches(await call.ReadAsync(), "(?<=X-Forwarded-For: ).*(?=\r)")).Value);
        await call.AnswerAsync("");
        await asked;
    }

    [Fact]
    public async Task Only_the_moved_settings_change_in_the_answer_about_the_agent()
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        child.Client.DefaultRequestHeaders.Add("Accept-Encoding", "gzip");
        const string Self = """{"Meta": {"DNSPort": "1"}, "DebugConfig": {"A": {"DNSPort": 2}, "DNSPort": PORT, "B": "\u003c"}}""";

        Task<string> asked = child.Client.GetStringAsync("/v1/agent/self?pretty");
        using ScriptedChild.Call call = await child.AcceptAsync();
        Assert.DoesNotContain("gzip", await call.ReadAsync(), StringComparison.Ordinal);
        await call.AnswerAsync(Self.Replace("PORT", "41234", StringComparison.Ordinal));

        Assert.Equal(Self.Replace("PORT", "53", StringComparison.Ordinal), await asked);
    }

    [Theory]
    [InlineData("200 OK", "Consul has reloaded, but Praetor in front of it has not: no key")]
    [InlineData("403 Forbidden", "said by Consul")]
    public async Task The_front_reloads_only_after_Consul_has_allowed_it(string head, string expected)
    {
        await using ScriptedChild child = new ScriptedChild(reloadError: "no key").Listening();

        Task<HttpResponseMessage> asked = child.Client.PutAsync("/v1/agent/reload", null);
        using ScriptedChild.Call call = await child.AcceptAsync();
        await call.ReadAsync();
        await call.AnswerAsync("said by Consul", head);

        Assert.Equal(expected, Encoding.UTF8.GetString(await (await asked).Content.ReadAsByteArrayAsync()));
    }

    /// <summary>Returns a connection that is idle in the front when that reads the client's next request.</summary>
    private static async Task<ScriptedChild.Call> UsedConnectionAsync(ScriptedChild child)
    {
        Task<string> asked = child.Client.GetStringAsync("/v1/status/leader");
        ScriptedChild.Call call = await child.AcceptAsync();
        await call.ReadAsync();
        await call.AnswerAsync("");
        await asked;
        return call;
    }
}
