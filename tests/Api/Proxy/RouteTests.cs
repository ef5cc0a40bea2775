using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.Proxy;

/// <summary>Matching, rewriting, time-outs and retries (dataplane 12.3, 12.4).</summary>
public sealed class RouteTests : ProxyTest
{
    [Fact]
    public async Task The_first_matching_route_wins_33()
    {
        await StartAsync("http", await ServeAsync("db"));
        await WriteAsync("'Kind':'service-router','Name':'db','Routes':[{'Match':{'HTTP':{'PathPrefix':'/'}}},{'Match':{'HTTP':{'PathPrefix':'/pay'}},'Destination':{'Service':'pay'}}]");
        Assert.Equal("200 db", await AskAsync("/pay"));
    }

    [Theory]
    [InlineData("'PathPrefix':'/api'", "/apiary", null, "/API", null)]
    [InlineData("'PathExact':'/a','CaseInsensitive':true", "/A?b", null, "/a/", null)]
    [InlineData("'PathRegex':'/v[0-9]'", "/v1?x", null, "/v1/x", null)]
    [InlineData("'Header':[{'Name':'X-A','Exact':'1','Invert':true}]", "/", "x-a: 2", "/", null)]
    [InlineData("'Header':[{'Name':'x-a','Present':true,'Invert':true}]", "/", null, "/", "x-a: ")]
    [InlineData("'Header':[{'Name':':authority','Suffix':'.b'}],'Methods':['GET']", "/", "Host: a.b", "/", "Host: a.c")]
    [InlineData("'QueryParam':[{'Name':'q','Exact':'1'}]", "/?qq=2&q=1", null, "/?q=2&q=1", null)]
    public async Task A_condition_takes_the_first_request_and_not_the_second_34_35_36(string match, string target, string? header, string otherTarget, string? otherHeader)
    {
        await StartAsync("http", await ServeAsync("db"));
        await RouteAsync("'Service':'pay'", match);
        Assert.Equal(("503 no healthy upstream", "200 db"), (await AskAsync(target, header), await AskAsync(otherTarget, otherHeader)));
    }

    [Fact]
    public async Task A_rewrite_replaces_exactly_the_prefix_37()
    {
        await StartAsync("http", await ServeAsync("db"));
        await RouteAsync("'PrefixRewrite':'/'", "'PathPrefix':'/old'");
        Reply reply = await CallAsync("/old/x?q");
        Assert.Equal(("//x?q", "/old/x?q"), (reply.Header("saw-target"), reply.Header("saw-x-envoy-original-path")));
    }

    [Fact]
    public async Task The_most_specific_host_wins()
    {
        await StartAsync("http", await ServeAsync("db"));
        await ChangeAsync(Web, static plan => WithEntrances(plan, static entrance => [entrance with
        {
            Hosts = [.. new[] { "a.*", "*.c", "a.b.c" }.Select(domain => new PlanHost([domain], entrance.Hosts![0].Routes.Select(route => route with { Settings = new() { PrefixRewrite = domain } }).ToArray()))],
        }]));
        foreach ((string host, string? target) in new[] { ("A.b.c", "/a.b.c"), ("a.x.c", "/*.c"), ("a.x", "/a.*"), ("x.c:80", "/*.c"), ("x", null) })
            Assert.Equal(target, (await CallAsync(header: $"Host: {host}")).Header("saw-target"));
    }

    [Fact]
    public async Task No_spelling_of_a_host_leads_past_its_routes_to_those_of_a_wildcard()
    {
        await StartAsync("http", await ServeAsync("db"));
        await ChangeAsync(Web, static plan => WithEntrances(plan, static entrance => [entrance with { Hosts = [new(["a.b", "*.c", "[::1]"], []), new(["*", "*.open"], entrance.Hosts![0].Routes)] }]));
        foreach (string host in new[] { "a.b:1", "a.b:", "a.b.", "a.b.:1", "a.b:1:2", "x.c:1", "x.c:.open", "[::1]:1" })
            Assert.StartsWith("HTTP/1.1 404", await (await ConnectAsync(Web.Db, $"GET / HTTP/1.1\r\nHost: {host}\r\n\r\n")).ReadAsync());
        Assert.Equal("200 db", await AskAsync(header: "Host: other:1"));
    }

    [Fact]
    public async Task A_rewrite_does_not_lead_out_of_its_new_prefix()
    {
        await StartAsync("http", await ServeAsync("db"));
        await RouteAsync("'PrefixRewrite':'/public/'", "'PathPrefix':'/img'");
        foreach (string target in new[] { "/img../key", "/img..", "/img..?q", "/img..%2fkey", "/img..;/key" })
            Assert.Equal(400, (await CallAsync(target)).Status);
        Assert.Equal("/public/..a", (await CallAsync("/img..a")).Header("saw-target"));
    }

    [Fact]
    public async Task Header_rules_change_headers_but_not_the_framing()
    {
        await StartAsync("http", await ServeAsync("db"));
        await RouteAsync("'RequestHeaders':{'Remove':['a'],'Add':{'b':'2'},'Set':{'c':'%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT% 5%%','Content-Length':'9','d':'x\\r\\na: 1'}},'ResponseHeaders':{'Set':{'e':'%REQ(b):1%'}}");
        Reply reply = await CallAsync(header: "a: 1\nb: 1\nc: 1");
        Assert.Equal([null, "1, 2", "127.0.0.1 5%", null, "1"], new[] { "saw-a", "saw-b", "saw-c", "saw-content-length", "e" }.Select(reply.Header));
    }

    [Theory]
    [InlineData("'RequestTimeout':'1s'", 1, "504 upstream request timeout")]
    [InlineData("", 15, "504 upstream request timeout")]
    [InlineData("'IdleTimeout':'3s'", 3, "504 stream timeout")]
    public async Task A_response_is_awaited_until_the_timeout_38_39(string destination, int seconds, string expected)
    {
        await StartAsync("http");
        await RouteAsync(destination);
        Task<string> early = AskAsync();
        Wire served = await App.AcceptRequestAsync();
        Time.Advance(TimeSpan.FromSeconds(seconds - 0.1));
        await served.SendAsync(Ok);
        Assert.Equal("200 ok", await early);
        Task<string> late = AskAsync();
        await served.ReadAsync();
        Time.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal(expected, await late);
    }

    [Theory]
    [InlineData("'local_request_timeout_ms':0", "200 ok")]
    [InlineData("", "504 upstream request timeout")]
    [InlineData("'local_idle_timeout_ms':5000", "504 stream timeout")]
    public async Task The_local_timeout_can_be_switched_off_53(string config, string expected)
    {
        await StartAsync("http", config: config);
        await RouteAsync("'RequestTimeout':'60s'");
        Task<string> answer = AskAsync();
        Wire served = await App.AcceptRequestAsync();
        Time.Advance(TimeSpan.FromSeconds(20));
        if (expected == "200 ok")
            await served.SendAsync(Ok);
        Assert.Equal(expected, await answer);
    }

    [Slow]
    [Theory]
    [InlineData("http", "'NumRetries':3", 10, 1)]
    [InlineData("http", "'NumRetries':3,'RetryOnStatusCodes':[503]", 100_000, 4)]
    [InlineData("http2", "'NumRetries':3,'RetryOnStatusCodes':[503]", 100_000, 4)]
    [InlineData("http", "'RetryOn':['5xx']", 0, 2)]
    [InlineData("http", "'RetryOn':['unavailable']", 0, 2)]
    [InlineData("http", "'RetryOn':['reset','retriable-4xx','internal']", 0, 1)]
    [InlineData("http", "'RetryOn':['5xx']", 1_100_000, 1)]
    public async Task Retries_need_a_condition_and_repeat_the_body_40_41(string protocol, string destination, int bodyBytes, int calls)
    {
        var bodies = new ConcurrentQueue<string>();
        await StartAsync(protocol, await ServeAsync(async context =>
        {
            bodies.Enqueue(await new StreamReader(context.Request.Body).ReadToEndAsync());
            (context.Response.StatusCode, context.Response.Headers.GrpcStatus) = (503, "14");
            await context.Response.WriteAsync($"call {bodies.Count}");
        }, protocol == "http2"));
        await RouteAsync(destination);
        string body = Random.Shared.GetHexString(bodyBytes);
        Assert.Equal($"call {calls}", (await CallAsync(body: new StringContent(body))).Body);
        Assert.Equal(Enumerable.Repeat(body, calls), bodies);
    }

    [Theory]
    [InlineData("http")]
    [InlineData("http2")]
    public async Task A_retry_that_has_the_body_already_sends_no_expectation(string protocol)
    {
        var tries = new ConcurrentQueue<string>();
        await StartAsync(protocol, await ServeAsync(async context =>
        {
            tries.Enqueue($"{context.Request.Headers.Expect};{await new StreamReader(context.Request.Body).ReadToEndAsync()}");
            context.Response.StatusCode = tries.Count == 1 ? 503 : 200;
        }, protocol == "http2"));
        await RouteAsync("'RetryOnStatusCodes':[503]");
        Wire client = await ConnectAsync(Web.Db, "POST / HTTP/1.1\r\nHost: db\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 100", await client.ReadAsync());
        await client.SendAsync("body");
        // Small steps end the pause before the retry, and reach no time-out.
        await UntilAsync(() =>
        {
            Time.Advance(TimeSpan.FromMilliseconds(2));
            return tries.Count == 2;
        });
        Assert.StartsWith("HTTP/1.1 200", await client.ReadAsync());
        Assert.Equal(["100-continue;body", ";body"], tries);
    }

    [Theory]
    [InlineData("http")]
    [InlineData("http2")]
    public async Task The_answer_after_failed_connects_says_that_they_were_retried(string protocol)
    {
        await StartAsync(protocol);
        await ChangeAsync(Web, static plan => WithClusters(plan, static cluster => cluster with { Endpoints = At(1) }));
        await RouteAsync("'RetryOnConnectFailure':true");
        Assert.Equal($"503 {NoResponse}retried and the latest reset reason: remote connection failure", await AskAsync());
    }

    [Fact]
    public async Task The_connect_timeout_includes_the_handshake()
    {
        await StartAsync("http");
        await ChangeAsync(Web, plan => WithClusters(plan, cluster => cluster with { Endpoints = At(App.Port) }));
        Task<string> answer = AskAsync();
        await App.AcceptAsync();
        Time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal($"503 {NoResponse}reset reason: connection timeout", await answer);
    }

    [Fact]
    public async Task A_burst_opens_few_connections_at_a_time()
    {
        await StartAsync("http");
        await ChangeAsync(Web, plan => WithClusters(plan, cluster => cluster with { Endpoints = At(App.Port) }));
        Task<string>[] answers = await AskInBurstAsync(3 * ProxyLimits.FewOpenings);
        for (int i = 0; i < ProxyLimits.FewOpenings; i++)
            await App.AcceptAsync();

        Assert.False(App.HasCaller);
        Assert.All(await AsTimePassesAsync(Task.WhenAll(answers)), static answer => Assert.Matches("^50[34] ", answer));
    }

    [Fact]
    public async Task Requests_that_wait_to_open_a_connection_are_all_answered()
    {
        await StartAsync("http", await ServeAsync("db"));

        Assert.All(await Task.WhenAll(Enumerable.Range(0, 3 * ProxyLimits.MaxOpenings).Select(_ => AskAsync())),
            static answer => Assert.StartsWith("200 ", answer, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Requests_that_wait_to_open_a_connection_take_one_that_becomes_free()
    {
        await StartAsync("http");
        using var door = new WireApp();
        await ChangeAsync(Web, plan => WithClusters(plan, cluster => cluster with { Endpoints = At(door.Port) }));
        Task<string> first = AskAsync();
        // Only the first connection leads on to the callee. The handshakes of all later ones stall.
        _ = (await door.AcceptAsync()).JoinAsync(await ConnectAsync(Db.Public));
        Wire served = await App.AcceptRequestAsync();
        await served.SendAsync(Ok);
        await first;
        await UntilAsync(() => ActiveCalls == 0);
        Task<string>[] answers = await AskInBurstAsync(ProxyLimits.FewOpenings + 3);
        for (int i = 0; i < 3; i++)
        {
            await served.ReadAsync();
            await served.SendAsync(Ok);
        }

        await UntilAsync(() => answers.Count(static answer => answer.IsCompleted) == 3);
        Assert.Equal(3, (await AsTimePassesAsync(Task.WhenAll(answers))).Count(static answer => answer == "200 ok"));
    }

    private int ActiveCalls => Web.Proxy.Status.Clusters.Sum(static each => each.Instances.Sum(static one => one.Active));

    private async Task<Task<string>[]> AskInBurstAsync(int count)
    {
        Task<string>[] answers = [.. Enumerable.Range(0, count).Select(_ => AskAsync())];
        await UntilAsync(() => ActiveCalls == count);
        return answers;
    }
}
