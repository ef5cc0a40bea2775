using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Routing;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Mesh.Plans;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Proxy;

/// <summary>An API gateway follows the service-routers of its services (dataplane 7.3). Documents have apostrophes for quotes.</summary>
public sealed class GatewayRouterTests
{
    private const string Old = "'Services':[{'Name':'old'}]";
    private const string OldAndSpare = "'Services':[{'Name':'old'},{'Name':'spare'}]";

    private readonly MeshState _mesh = new("""{"Kind":"proxy-defaults","Config":{"protocol":"http"}}""");

    [Theory]
    [InlineData("prefix", "/", "'PathPrefix':'/v2/'", "/v2/a", "new")]
    [InlineData("prefix", "/", "'PathPrefix':'/v2/'", "/v1/a", "old")]
    [InlineData("prefix", "/v2/a", "'PathPrefix':'/v2/'", "/v2/a", "new")]
    [InlineData("prefix", "/v2/a", "'PathPrefix':'/v2/'", "/v2/b", "other")]
    [InlineData("prefix", "/v1/", "'PathPrefix':'/v2/'", "/v2/a", "other")]
    [InlineData("exact", "/v2/a", "'PathPrefix':'/v2/'", "/v2/a?b", "new")]
    [InlineData("prefix", "/a", "'PathExact':'/A/b.c','CaseInsensitive':true", "/a/B.c?d", "new")]
    [InlineData("prefix", "/a", "'PathExact':'/A/b.c','CaseInsensitive':true", "/a/bxc", "old")]
    [InlineData("prefix", "/a", "'PathExact':'/A/b.c','CaseInsensitive':true", "/A/b.c", "other")]
    [InlineData("prefix", "/a/", "'PathRegex':'.*png'", "/a/b.png", "new")]
    [InlineData("prefix", "/a/", "'PathRegex':'.*png'", "/b/b.png", "other")]
    [InlineData("prefix", "/a/", @"'PathRegex':'/a/\\Q.b'", "/a/.b", "new")]
    [InlineData("regex", "/a/.*", "'PathRegex':'^.*png$'", "/a/b.png", "new")]
    [InlineData("regex", "/a/.*", "'PathRegex':'^.*png$'", "/a/b.png?c", "new")]
    [InlineData("regex", "/a/.*", "'PathRegex':'^.*png$'", "/a/b?c.png", "old")]
    [InlineData("regex", "/a/.*", "'PathRegex':'^.*png$'", "/a/b?c.png?d", "old")]
    [InlineData("prefix", "/a/", "'QueryParam':[{'Name':'v','Exact':'2'}]", "/a/?v=2", "new")]
    [InlineData("prefix", "/a/", "'QueryParam':[{'Name':'v','Exact':'2'}]", "/b/?v=2", "other")]
    [InlineData("prefix", "/a/", "'Methods':['POST']", "/a/", "old")]
    [InlineData("prefix", "/a/", "", "/a/", "new")]
    public void A_request_must_match_the_rule_and_the_router(string kind, string path, string match, string target, string service)
    {
        Route("old", match);
        Assert.Equal($"{service} {target}", Send(Plan($"{Matching(kind, path)},{Old}"), target));
    }

    [Theory]
    [InlineData("prefix", "/a", "/", "", "/a/v2/b", "new /v2/b")]
    [InlineData("prefix", "/a", "/x", "/y/", "/a/v2/b", "new /x/v2/b")]
    [InlineData("prefix", "/a", "", "/y/", "/a/v2/b", "new /y/b")]
    [InlineData("prefix", "/a/v2/b", "", "/y/", "/a/v2/b/c", "new /y/b/c")]
    [InlineData("regex", ".*png", "", "/y/", "/a/v2/b.png?c", "new /y/b.png?c")]
    [InlineData("regex", ".*png", "", "/y/", "/a/v2/b?c.png", "other /a/v2/b?c.png")]
    public void A_rewrite_replaces_its_own_prefix(string kind, string path, string ofRule, string ofRouter, string target, string sent)
    {
        Route("old", "'PathPrefix':'/a/v2/'", $",'PrefixRewrite':'{ofRouter}'");
        string filters = ofRule.Length > 0 ? $"'Filters':{{'URLRewrite':{{'Path':'{ofRule}'}}}}," : "";
        Assert.Equal(sent, Send(Plan($"{Matching(kind, path)},{filters}{Old}"), target));
    }

    [Fact]
    public void A_long_path_of_a_router_does_not_change_the_order_of_rules()
    {
        Route("old", "'PathPrefix':'/admin/long/'");
        ProxyPlan plan = Plan($"{Old}}},{{{Matching("prefix", "/admin/")},'Services':[{{'Name':'spare'}}]");
        Assert.Equal("spare /admin/long/", Send(plan, "/admin/long/"));
    }

    [Fact]
    public void Each_route_of_the_router_requires_the_token_of_the_rule()
    {
        Route("old", "'PathPrefix':'/a/v2/'");
        ProxyPlan plan = Plan($"{Matching("prefix", "/a/")},'Filters':{{'JWT':{{'Providers':[{{'Name':'p'}}]}}}},{Old}");
        Assert.Equal([1, 1, 0], Routes(plan).Select(static route => route.Tokens.Count));
        Assert.Equal([true, false, false], Routes(plan).Select(static route => route.HasFallback));
    }

    [Fact]
    public void The_router_sets_what_the_filters_of_the_rule_leave_open()
    {
        Route("old", "", ",'RequestTimeout':'7s','IdleTimeout':'8s','RetryOn':['5xx'],"
            + "'RequestHeaders':{'Set':{'a':'router','b':'router'}}");
        PlanRoute route = Routes(Plan("'Filters':{'TimeoutFilter':{'IdleTimeout':'9s'},'Headers':[{'Set':{'a':'rule'}}]}," + Old))[0];
        Assert.Equal("7s, as set by RequestTimeout of the service-router", route.RequestLimit(ServiceKinds.ApiGateway).Description);
        Assert.Equal("9s", route.IdleLimit(ServiceKinds.ApiGateway, 0).Value);
        Assert.Equal(["5xx"], route.Settings!.RetryOn!);
        Assert.Equal(["rule", "router"], route.Shares[0].RequestHeaders!.Set!.Values);
    }

    [Theory]
    [InlineData("/", "old+spare")]
    [InlineData("/a", "new+spare")]
    [InlineData("/?b", "old+newer")]
    [InlineData("/a?b", "new+newer")]
    public void Each_service_of_a_rule_has_its_own_router(string target, string services)
    {
        Route("old", "'PathPrefix':'/a'");
        Route("spare", "'QueryParam':[{'Name':'b','Present':true}]", to: "newer");
        Assert.Equal($"{services} {target}", Send(Plan(OldAndSpare), target));
    }

    [Fact]
    public void A_router_does_not_rewrite_the_path_for_another_service_of_the_rule()
    {
        Route("old", "'PathPrefix':'/a'", ",'PrefixRewrite':'/b'");
        ProxyPlan plan = Plan(OldAndSpare);
        Assert.Equal("old+spare /a", Send(plan, "/a"));
        Assert.EndsWith("that rewrite the path", Assert.Single(plan.Problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_pairs_of_two_routers_are_bounded()
    {
        string routes = string.Join(',', Enumerable.Repeat("{'Match':{'HTTP':{'Methods':['GET']}}}", 20));
        Write($"'Kind':'service-router','Name':'old','Routes':[{routes}]");
        Write($"'Kind':'service-router','Name':'spare','Routes':[{routes}]");
        ProxyPlan plan = Plan(OldAndSpare);
        Assert.Equal(22, Routes(plan).Count);
        Assert.EndsWith("over 256 routes", Assert.Single(plan.Problems).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v2/a", true)]
    [InlineData("/v2/b", false)]
    public void An_explanation_follows_the_router_only_behind_a_rule(string path, bool arrives)
    {
        Route("old", "'PathPrefix':'/v2/'");
        _mesh.RegisterSidecar("new", 21000);
        Assert.Equal(arrives, Send(Plan($"{Matching("prefix", "/v2/a")},{Old}"), path) == $"new {path}");
        var call = new CallQuestion("gw", "old", path, "GET", "dc1", IntentionDecision.Default("", aclAllows: true));
        var example = new ExampleRequest(call, [], _mesh.Root, new PlanRequest("", "", "dc1", true), null);
        Assert.Equal(arrives, CallExplainer.Explain(_mesh.Root, call with { Send = example.Send }).Arrives);
    }

    private static string Matching(string kind, string path) => $"'Matches':[{{'Path':{{'Match':'{kind}','Value':'{path}'}}}}]";

    private static IReadOnlyList<PlanRoute> Routes(ProxyPlan plan) => plan.Listeners[0].Entrances[0].Hosts![0].Routes;

    /// <summary>Returns the services that get a request, and its target.</summary>
    private static string Send(ProxyPlan plan, string target)
    {
        var parts = new PlanParts(new ProxyServices(TimeProvider.System, NullLogger.Instance));
        parts.Compile(new ProxySetup(plan with { Listeners = [], Clusters = [] }, [], new Dictionary<string, ProxyCertificate>()));
        var request = new RequestHead { Method = "GET", Target = target, Host = "gw" };
        PlanRoute found = Routes(plan).First(route => RequestMatch.Of(route.Match, parts.Pattern).Matches(request));
        Assert.True(new Route(found, PlanHost.All(), parts).TryRewrite(request, out _));
        return $"{string.Join('+', found.Shares.Select(static share => share.Cluster.Split('.')[0]))} {request.Target}";
    }

    private void Write(string members) => _mesh.Write($"{{{members}}}".Replace('\'', '"'));

    private void Route(string service, string match, string settings = "", string to = "new") => Write(
        $"'Kind':'service-router','Name':'{service}',"
        + $"'Routes':[{{'Match':{{'HTTP':{{{match}}}}},'Destination':{{'Service':'{to}'{settings}}}}}]");

    /// <summary>A last rule leads all other requests to <c>other</c>.</summary>
    private ProxyPlan Plan(string rule)
    {
        const string Bound = "[{'Kind':'http-route','Name':'r'}]";
        Write("'Kind':'api-gateway','Name':'gw','Listeners':[{'Name':'l','Port':80,'Protocol':'http'}]");
        Write($"'Kind':'bound-api-gateway','Name':'gw','Listeners':[{{'Name':'l','Routes':{Bound}}}],'Services':{{'old':{Bound}}}");
        Write($"'Kind':'http-route','Name':'r','Parents':[{{'Name':'gw'}}],'Rules':[{{{rule}}},{{'Services':[{{'Name':'other'}}]}}]");
        _mesh.Register(new ServiceRecord { Kind = ServiceKinds.ApiGateway, Id = "gw", Name = "gw", Port = 1 });
        return _mesh.Plan("gw");
    }
}
