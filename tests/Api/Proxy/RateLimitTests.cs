using Praetor.Tests.Support;

namespace Praetor.Tests.Proxy;

/// <summary>How many requests a sidecar lets through to its service (dataplane 12.10).</summary>
public sealed class RateLimitTests : ProxyTest
{
    [Fact]
    public async Task A_request_above_the_limit_is_answered_by_the_sidecar()
    {
        await LimitAsync("'RequestsPerSecond':1");
        Assert.Equal("200 db", await AskAsync());
        Reply reply = await CallAsync();
        Assert.Equal((429, "local_rate_limited", "true"), (reply.Status, reply.Body, reply.Header("x-envoy-ratelimited")));
    }

    [Fact]
    public async Task After_the_burst_requests_pass_at_the_rate()
    {
        await LimitAsync("'RequestsPerSecond':2,'RequestsMaxBurst':5");
        Assert.Equal(5, await PassedOfTenAsync());
        Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, await PassedOfTenAsync());
    }

    [Theory]
    [InlineData("/other", 10)]
    [InlineData("/a/x", 1)]
    [InlineData("/other/../a/x", 1)]
    [InlineData("/a/b/x", 2)]
    [InlineData("/a/b/7", 3)]
    [InlineData("/a/b/1", 4)]
    public async Task The_most_specific_route_decides(string path, int passed)
    {
        await LimitAsync("'Routes':[{'PathPrefix':'/a','RequestsPerSecond':1},{'PathPrefix':'/a/b','RequestsPerSecond':2},"
            + "{'PathRegex':'/a/b/[0-9]','RequestsPerSecond':3},{'PathExact':'/a/b/1','RequestsPerSecond':4}]");
        Assert.Equal(passed, await PassedOfTenAsync(path));
    }

    [Fact]
    public async Task Denied_requests_take_nothing_from_the_limit()
    {
        await LimitAsync("'RequestsPerSecond':3");
        await IntendAsync("{'Name':'web','Permissions':[{'Action':'deny','HTTP':{'PathPrefix':'/admin'}}]}");
        Assert.Equal((0, 3), (await PassedOfTenAsync("/admin"), await PassedOfTenAsync()));
    }

    [Fact]
    public async Task Another_change_of_the_plan_does_not_fill_the_bucket()
    {
        await LimitAsync("'RequestsPerSecond':3");
        await PassedOfTenAsync();
        await IntendAsync("{'Name':'web','Action':'allow'}");
        Assert.Equal("429 local_rate_limited", await AskAsync());
    }

    private async Task LimitAsync(string members)
    {
        await StartAsync("http", await ServeAsync("db"));
        await WriteAsync($"'Kind':'service-defaults','Name':'db','RateLimits':{{'InstanceLevel':{{{members}}}}}");
    }

    private async Task<int> PassedOfTenAsync(string path = "/")
    {
        int passed = 0;
        for (int i = 0; i < 10; i++)
            passed += await AskAsync(path) == "200 db" ? 1 : 0;
        return passed;
    }
}
