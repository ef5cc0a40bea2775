using Praetor.Api.Proxy.Observing;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Telemetry;

namespace Praetor.Tests.Proxy;

/// <summary>A refused call is counted by its caller, and logged at a bounded rate.</summary>
public sealed class RefusedCallTests : ProxyTest
{
    /// <summary>Returns the series of refused calls as <c>caller count</c>.</summary>
    private static string[] SeriesOf(params StatGroup[] groups) =>
    [
        .. MetricsPage.ForPrometheus(groups, static (_, _) => true).Split('\n')
            .Where(static line => line.StartsWith(RefusedCallers.Name, StringComparison.Ordinal))
            .Select(static line => line.Split(",caller=\"")[1].Replace("\"}", "", StringComparison.Ordinal)),
    ];

    private string[] Series() => SeriesOf([.. Db.Proxy.Stats]);

    private string[] Lines(string part) =>
        [.. Log.Lines.Select(static each => each.Text).Where(each => each.Contains(part, StringComparison.Ordinal))];

    private async Task StartClosedAsync(string protocol)
    {
        AllowsByDefault = false;
        await StartAsync(protocol);
    }

    [Fact]
    public async Task A_denied_session_is_counted_by_its_caller()
    {
        await StartClosedAsync("tcp");
        await (await ConnectAsAsync(TestRoot.Local.LeafOf("job"))).ReadToEndAsync();
        Assert.Equal(["job 1"], Series());
    }

    [Fact]
    public async Task The_agent_gets_the_caller_as_a_label()
    {
        using var store = new MetricStore(Meter, new MetricOptions(), Time);
        await StartClosedAsync("http");
        await AskOftenAsync(3);

        Time.Advance(MetricStore.IntervalLength);

        var counted = Assert.Single(store.Latest.Values, static each => each.Series.Name == RefusedCallers.Name);
        Assert.Equal(3, counted.Summary.Sum);
        Assert.Contains(KeyValuePair.Create("caller", "web"), counted.Series.Labels);
    }

    [Fact]
    public async Task The_log_has_one_line_in_ten_seconds_and_then_the_number_of_the_others()
    {
        await StartClosedAsync("http");
        await AskOftenAsync(5);
        Assert.EndsWith($"caller={TestRoot.IdOf("web")}", Assert.Single(Lines("intentions deny")), StringComparison.Ordinal);

        Time.Advance(TimeSpan.FromSeconds(11));

        Assert.EndsWith("cause=intentions count=4", Assert.Single(Lines("more calls were refused")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_caller_behind_a_mesh_gateway_is_named_itself()
    {
        string shop = TestRoot.IdOf("shop", "east.consul");
        await StartClosedAsync("http");
        await ChangeAsync(Db, static plan => WithEntrances(plan with { Peers = [new("east", "east.consul", [TestRoot.Other.Pem])] },
            static entrance => [entrance with { Tls = new("leaf/db", true, null) { Peers = ["east"] } }]));
        Wire gateway = await ConnectAsAsync(TestRoot.Local.Issue("spiffe://td.consul/gateway/mesh/dc/dc1"));

        await gateway.SendAsync($"GET / HTTP/1.1\r\nHost: db\r\nx-forwarded-client-cert: By=x;URI={shop}\r\n\r\n");
        await gateway.ReadAsync();

        Assert.Equal(["peer:east/shop 1"], Series());
        Assert.EndsWith($"caller={shop}", Assert.Single(Lines("intentions deny")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_without_TLS_is_counted_and_logged()
    {
        await StartClosedAsync("http");

        await ConnectAsync(Db.Public, Get);

        await Log.UntilAsync("a caller fails the mesh's TLS handshake");
        Assert.Equal(["(unverified) 1"], Series());
    }

    [Fact]
    public async Task A_health_check_is_neither()
    {
        await StartClosedAsync("tcp");
        Wire check = await ConnectAsync(Db.Public);
        await UntilAsync(() => Db.Connections == 1);

        check.Dispose();

        await UntilAsync(() => Db.Connections == 0);
        Assert.Empty(Series().Concat(Lines("handshake")));
    }

    [Fact]
    public async Task A_request_without_the_JWT_of_its_route_is_counted_and_logged()
    {
        await StartAsync("http");
        object? rule = new GoJsonReader("""{"SourceName":"web","JWT":{"Providers":[{"Name":"idp"}]}}"""u8).ReadAny();
        IntentionJwt[] needed = [Intention.Read(rule, new DocumentReader(DocumentSource.State)).Jwt!];
        PlanHost Guarded(PlanHost host) => host with { Routes = [.. host.Routes.Select(route => route with { Tokens = needed })] };
        await ChangeAsync(Db, plan => WithEntrances(plan, entrance => [entrance with { Hosts = [.. entrance.Hosts!.Select(Guarded)] }]));

        await AskAsync();

        Assert.Equal(["(visitor) 1"], Series());
        Assert.Single(Lines("a route that needs a JWT refuses"));
    }

    [Fact]
    public void Only_the_first_callers_get_a_series_of_their_own()
    {
        var group = new StatGroup(["a", "1", "b", "2"], "tcp.public_listener");
        var callers = new RefusedCallers(group);

        for (int at = 0; at < RefusedCallers.MaxNamed + 7; at++)
            callers.Add($"job-{at}");

        Assert.Equal(["job-49 1", "(others) 7"], SeriesOf(group)[^2..]);
    }

    [Fact]
    public void A_name_cannot_add_a_line_to_the_page()
    {
        var group = new StatGroup(["a", "1", "b", "2"], "tcp.public_listener");
        new RefusedCallers(group).Add("a\"\nb");
        Assert.Equal(["a\\\"\\nb 1"], SeriesOf(group));
    }
}
