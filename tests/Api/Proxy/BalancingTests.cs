using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Proxy;

/// <summary>Splits, subsets, failover, balancing, passive health and limits (dataplane 12.5, 12.6, 12.7).</summary>
public sealed class BalancingTests : ProxyTest
{
    private async Task<TestProxy> StartTwoAsync(int secondStatus = 200, string upstreamConfig = "", string secondService = "db")
    {
        await StartAsync("http", await ServeAsync("a"), upstreamConfig: upstreamConfig);
        return await AddAsync(secondService, await ServeAsync("b", secondStatus));
    }

    private async Task<int> CountSecondAsync(int requests) => (await AskOftenAsync(requests)).Count(static answer => answer.EndsWith(" b", StringComparison.Ordinal));

    /// <summary>The proxy answers both sides itself, and the requests are pipelined, which keeps this cheap. One per cent is more than six standard deviations.</summary>
    [Fact]
    public async Task A_split_is_drawn_for_each_request_of_a_connection_42()
    {
        await StartAsync("http");
        await WriteAsync("'Kind':'service-splitter','Name':'db','Splits':[{'Weight':90,'Service':'large'},{'Weight':10,'Service':'small'}]");
        await ChangeAsync(Web, static plan => plan with { Clusters = [.. plan.Clusters.Where(static cluster => cluster.Name.Contains("small"))] });
        Wire client = await ConnectAsync(Web.Db);
        int small = 0;
        for (int round = 0; round < 400; round++)
        {
            await client.SendAsync(string.Concat(Enumerable.Repeat(Get, 100)));
            for (int left = 100; left > 0; left--)
                small += (await client.ReadAsync()).Contains("text/plain") ? 1 : 0;
        }

        Assert.InRange(small, 3600, 4400);
    }

    /// <summary>That all requests take the same share has a chance below one in 10^18.</summary>
    [Fact]
    public async Task Shares_of_one_service_keep_their_own_changes_of_headers()
    {
        await StartAsync("http", await ServeAsync("db"));
        await WriteAsync("'Kind':'service-splitter','Name':'db','Splits':[{'Weight':50},{'Weight':50,'RequestHeaders':{'Set':{'a':'1'}}}]");
        HashSet<string> seen = [];
        for (int left = 64; left > 0 && seen.Count < 2; left--)
            seen.Add((await CallAsync()).Header("saw-a") ?? "none");

        Assert.Equal(["1", "none"], seen.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_subset_without_instances_has_no_fallback_43()
    {
        await StartAsync("http");
        await ResolveAsync("'DefaultSubset':'v2','Subsets':{'v2':{'Filter':'Service.Meta.version == v2'}}");
        Assert.Equal("503 no healthy upstream", await AskAsync());
    }

    [Theory]
    [InlineData("false", 5)]
    [InlineData("true", 0)]
    public async Task A_warning_instance_gets_traffic_unless_only_passing_ones_count_44(string onlyPassing, int expected)
    {
        await RegisterAsync(await StartTwoAsync(), CheckStatus.Warning);
        await ResolveAsync($"'DefaultSubset':'all','Subsets':{{'all':{{'OnlyPassing':{onlyPassing}}}}}");
        Assert.Equal(expected, await CountSecondAsync(10));
    }

    [Fact]
    public async Task Round_robin_follows_the_weights()
    {
        TestProxy second = await StartTwoAsync();
        second.Registration = second.Registration with { Weights = new(3, 1) };
        await RegisterAsync(second);
        Assert.Equal(9, await CountSecondAsync(12));
    }

    [Fact]
    public async Task Failover_goes_to_another_datacenter_and_comes_back_45()
    {
        TestProxy far = await StartTwoAsync(secondService: "far");
        await ChangeAsync(far, static plan => plan, ("leaf/far", TestRoot.Local.Issue(TestRoot.IdOf("db").Replace("dc1", "dc2"))));
        await ChangeAsync(Web, plan => WithClusters(plan, cluster => cluster.Remote is null ? cluster : cluster with { Endpoints = At(far.Registration.Port) }));
        await ResolveAsync("'Failover':{'*':{'Datacenters':['dc2']}}");
        await RegisterAsync(Db, CheckStatus.Critical);
        Assert.Equal("200 b", await AskAsync());
        await RegisterAsync(Db);
        Assert.Equal("200 a", await AskAsync());
    }

    [Fact]
    public async Task A_request_above_the_limit_overflows_46()
    {
        var release = new TaskCompletionSource();
        await StartAsync("http2", await ServeAsync(_ => release.Task, isHttp2: true), upstreamConfig: "'limits':{'max_concurrent_requests':1}");
        Task<Reply>[] both = [CallAsync(isHttp2: true), CallAsync(isHttp2: true)];
        Reply refused = await await Task.WhenAny(both);
        release.SetResult();
        Assert.Equal(($"{NoResponse}reset reason: overflow", "true"), (refused.Body, refused.Header("x-envoy-overloaded")));
        Assert.Equal([200, 503], (await Task.WhenAll(both)).Select(static reply => reply.Status).Order());
    }

    [Fact]
    public async Task Requests_wait_for_a_connection_while_the_queue_has_room()
    {
        await StartAsync("http", upstreamConfig: "'limits':{'max_connections':1,'max_pending_requests':1}");
        Task<string>[] all = [AskAsync(), AskAsync(), AskAsync()];
        Assert.EndsWith("overflow", await await Task.WhenAny(all));
        Wire served = await App.AcceptRequestAsync();
        await served.SendAsync(Ok);
        await served.ReadAsync();
        await served.SendAsync(Ok);
        Assert.Equal(2, (await Task.WhenAll(all)).Count(static answer => answer == "200 ok"));
    }

    [Fact]
    public async Task A_failing_instance_is_ejected_for_longer_each_time_47()
    {
        await StartTwoAsync(500, "'passive_health_check':{'max_failures':3,'max_ejection_percent':100}");
        foreach (int seconds in new[] { 30, 60 })
        {
            Assert.Equal(3, await CountSecondAsync(12));
            Assert.Single(Web.Proxy.Status.Clusters[0].Instances, instance => instance.EjectedUntil == Time.GetUtcNow().AddSeconds(seconds));
            await ApplyAsync();
            Time.Advance(TimeSpan.FromSeconds(seconds - 1));
            Assert.Equal(0, await CountSecondAsync(4));
            Time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("'passive_health_check':{'enforcing_consecutive_5xx':0,'max_ejection_percent':100}")]
    public async Task By_default_one_of_two_instances_is_not_ejected_48(string upstreamConfig)
    {
        await StartTwoAsync(500, upstreamConfig);
        Assert.Equal(10, await CountSecondAsync(20));
    }

    [Theory]
    [InlineData(503, "'consecutive_gateway_failure':2,'enforcing_consecutive_gateway_failure':100", 2)]
    [InlineData(500, "'consecutive_gateway_failure':2,'enforcing_consecutive_gateway_failure':100", 5)]
    [InlineData(503, "'consecutive_gateway_failure':2", 5)]
    [InlineData(500, "'consecutive_5xx':3,'max_failures':7", 3)]
    public async Task Gateway_failures_and_other_errors_have_counts_of_their_own(int status, string check, int calls)
    {
        await StartTwoAsync(status, $"'passive_health_check':{{{check},'max_ejection_percent':100}}");
        Assert.Equal(calls, await CountSecondAsync(20));
    }

    [Fact]
    public async Task An_instance_with_a_low_rate_of_success_is_ejected()
    {
        await StartTwoAsync(500, "'passive_health_check':{'max_failures':1000,'max_ejection_percent':100}");
        for (int more = 0; more < 3; more++)
            await AddAsync("db", Db.Registration.Proxy!.LocalServicePort);
        Assert.Equal(100, await CountSecondAsync(500));
        Time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(0, await CountSecondAsync(10));
    }

    [Theory]
    [InlineData("maglev")]
    [InlineData("ring_hash")]
    public async Task A_key_keeps_its_instance_when_another_one_goes_49(string policy)
    {
        TestProxy second = await StartTwoAsync();
        await AddAsync("db", await ServeAsync("c"));
        await ResolveAsync($"'LoadBalancer':{{'Policy':'{policy}','HashPolicies':[{{'Field':'header','FieldValue':'X-User'}}]}}");
        var before = new List<string>();
        while (before.Count < 60)
            before.Add(await AskAsync(header: $"x-user: {before.Count}"));
        Assert.Equal(3, before.Distinct().Count());
        await RegisterAsync(second, CheckStatus.Critical);
        foreach ((int user, string answer) in before.Index().Where(static each => each.Item != "200 b"))
            Assert.Equal(answer, await AskAsync(header: $"x-user: {user}"));
    }

    [Fact]
    public async Task A_new_cookie_leads_back_to_the_same_instance()
    {
        await StartTwoAsync();
        await ResolveAsync("'LoadBalancer':{'Policy':'maglev','HashPolicies':[{'Field':'cookie','FieldValue':'s','CookieConfig':{'TTL':'60s','Path':'/'}}]}");
        Reply first = await CallAsync();
        Assert.Matches("^s=\"[0-9a-f]{16}\"; Max-Age=60; Path=/; HttpOnly$", first.Header("set-cookie"));
        Assert.Equal([$"200 {first.Body}"], (await AskOftenAsync(20, $"Cookie: {first.Header("set-cookie")!.Split(';')[0]}")).Distinct());
    }

    [Fact]
    public async Task Least_request_avoids_a_busy_instance()
    {
        await StartAsync("http");
        await ResolveAsync("'LoadBalancer':{'Policy':'least_request','LeastRequestConfig':{'ChoiceCount':40}}");
        await ConnectAsync(Web.Db, Get);
        await App.AcceptRequestAsync();
        await AddAsync("db", await ServeAsync("b"));
        Assert.Equal(20, await CountSecondAsync(20));
    }

    [Slow]
    [Theory]
    [InlineData("http")]
    [InlineData("http2")]
    public async Task Changes_under_load_cost_no_request(string protocol)
    {
        int port = await ServeAsync(static async context => await context.Response.WriteAsync(await new StreamReader(context.Request.Body).ReadToEndAsync()), protocol == "http2");
        await StartAsync(protocol, port);
        await AddAsync("db", port);
        await AddAsync("next", port);
        (int done, bool stops) = (0, false);
        Task[] callers = [.. Enumerable.Range(0, 6).Select(caller => Task.Run(async () =>
        {
            while (!Volatile.Read(ref stops))
            {
                string body = $"request {Interlocked.Increment(ref done)}";
                Assert.Equal(body, (await CallAsync(body: new StringContent(body), isHttp2: caller % 2 == 0)).Body);
            }
        }))];
        for (int round = 0; round < 12; round++)
        {
            await RegisterAsync(Db, round % 2 == 0 ? CheckStatus.Critical : CheckStatus.Passing);
            await ResolveAsync((round % 3) switch { 0 => "'Redirect':{'Service':'next'}", 1 => "'Failover':{'*':{'Service':'next'}}", _ => "'ConnectTimeout':'9s'" });
            await ChangeAsync(Web, static plan => plan, ("leaf/web", TestRoot.Local.Issue(TestRoot.IdOf("web"))));
            int before = Volatile.Read(ref done);
            await UntilAsync(() => Volatile.Read(ref done) > before + 20 || callers.Any(static caller => caller.IsCompleted));
        }

        Volatile.Write(ref stops, true);
        await Task.WhenAll(callers);
    }

    [Theory]
    [InlineData("exposed_cluster_80", true)]
    [InlineData("exposed_cluster_80.default.dc1.internal.td.consul", false)]
    public void A_service_cannot_escape_limits_and_ejection_by_its_name(string cluster, bool isExempt) =>
        Assert.Equal(isExempt, new Praetor.Api.Proxy.Clusters.Cluster(
            new(cluster), new(new(["a", "1", "b", "2"], "")), new(Time, NullLogger.Instance)).IsLocal);
}
