using Praetor.Core.Mesh.Plans;

namespace Praetor.Tests.Proxy;

/// <summary>A deny holds whatever else a plan has, and however old a connection is (dataplane 11.4).</summary>
public sealed class ArrivingDenyTests : ProxyTest
{
    private const string ToHttp = "'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http'}";

    [Theory]
    [InlineData("{'Name':'web','Action':'deny'}")]
    [InlineData("{'Name':'web','Permissions':[{'Action':'deny','HTTP':{'PathPrefix':'/admin'}}]}")]
    public async Task A_session_from_before_a_change_to_HTTP_ends_when_its_requests_would_need_a_check(string source)
    {
        (Wire caller, _) = await SessionAsync();
        await WriteAsync(ToHttp);

        await IntendAsync(source);

        Assert.Empty(await caller.ReadToEndAsync());
    }

    [Fact]
    public async Task A_session_from_before_a_change_to_HTTP_stays_if_its_caller_may_make_all_requests()
    {
        (Wire caller, Wire served) = await SessionAsync();
        await WriteAsync(ToHttp);

        await IntendAsync("{'Name':'web','Action':'allow'},{'Name':'job','Action':'deny'}");

        await caller.TalkToAsync(served);
    }

    [Fact]
    public async Task A_cluster_that_cannot_be_made_holds_back_no_deny()
    {
        await StartAsync("http", await ServeAsync("db"));
        var broken = new PlanCluster("broken") { Endpoints = [null!] };
        await ChangeAsync(Db, plan => plan with { Clusters = [broken, .. plan.Clusters] });

        await IntendAsync("{'Name':'web','Action':'deny'}");

        Assert.Equal(403, (await CallAsync()).Status);
        Assert.StartsWith("the cluster broken has no endpoints", Assert.Single(Db.Proxy.Problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Such_a_cluster_gets_no_endpoints_later_because_it_lacks_its_TLS()
    {
        await StartAsync("tcp");
        var broken = new PlanCluster("broken") { Endpoints = [null!] };
        await ChangeAsync(Db, plan => plan with { Clusters = [broken, .. plan.Clusters] });

        Db.Proxy.ApplyEndpoints([broken with { Endpoints = At(App.Port) }]);

        Assert.Empty(Db.Proxy.Status.Clusters.Single(static each => each.Name == "broken").Instances);
    }

    [Fact]
    public async Task An_entrance_that_cannot_be_made_refuses_calls()
    {
        await StartAsync("http", await ServeAsync("db"));

        await ChangeAsync(Db, static plan => WithEntrances(plan, static each => [each with { Access = new PlanAccess(true, [null!]) }]));

        Assert.Equal(503, (await CallAsync()).Status);
        Assert.Contains("refuses calls", Assert.Single(Db.Proxy.Problems).Text, StringComparison.Ordinal);
    }

    private async Task<(Wire Caller, Wire Served)> SessionAsync()
    {
        await StartAsync("tcp");
        Wire caller = await ConnectAsync(Web.Db, Get);
        return (caller, await App.AcceptRequestAsync());
    }
}
