using Praetor.Core.Mesh.Plans;

namespace Praetor.Tests.Proxy;

/// <summary>Which instance and which connection a call takes.</summary>
public sealed class PoolTests : ProxyTest
{
    /// <summary>It is refused without a question to any name server.</summary>
    private const string Unresolvable = "010.0.0.1";

    [Fact]
    public async Task A_connection_above_its_age_gets_no_further_request()
    {
        long began = Time.GetTimestamp();
        await StartAsync("http", await ServeAsync("db"));
        await ChangeAsync(Web, static plan => WithClusters(plan, static each => each with { MaxConnectionAgeNs = 20_000_000_000 }));
        await AskAsync();
        Assert.Equal(1, Db.Connections);

        Time.Advance(TimeSpan.FromSeconds(21));

        await UntilAsync(() =>
        {
            // The connection may return to its pool after the caller has its answer.
            Time.Advance(TimeSpan.FromMilliseconds(100));
            return Db.Connections == 0;
        });
        Assert.InRange(Time.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromMinutes(30));
        Assert.Equal("200 db", await AskAsync());
    }

    [Slow]
    [Theory]
    [InlineData("http")]
    [InlineData("tcp")]
    public async Task A_host_name_that_does_not_resolve_costs_no_call(string protocol)
    {
        await StartAsync(protocol, await ServeAsync("db"));
        await ChangeAsync(Web, static plan => WithClusters(plan, static each =>
            each.Tls is null ? each : each with { Endpoints = [new PlanEndpoint(Unresolvable, 1, true, 1), .. each.Endpoints] }));

        for (int call = 0; call < 12; call++)
            Assert.StartsWith("HTTP/1.1 200 ", await (await ConnectAsync(Web.Db, Get)).ReadAsync(), StringComparison.Ordinal);
    }

    [Slow]
    [Fact]
    public async Task A_call_fails_if_no_name_resolves()
    {
        await StartAsync("http", await ServeAsync("db"));
        PlanEndpoint[] names = [new(Unresolvable, 1, true, 1), new(Unresolvable, 2, true, 1)];
        await ChangeAsync(Web, plan => WithClusters(plan, each => each with { Endpoints = names }));

        Assert.Equal(503, (await CallAsync()).Status);
    }
}
