using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

public sealed class PublicListenerOverrideTests
{
    private const string Key = "envoy_public_listener_json";
    private const string Any = "{'any':true}";
    private const string Admin = "[{'urlPath':{'path':{'prefix':'/admin'}}}]";
    private const string FromPeer = "{'header':{'name':'x-forwarded-client-cert','stringMatch':{'contains':'east'}}}";

    private static readonly string s_tcp = Chain(Tcp("local_app"));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Every_chain_gets_the_TLS_and_the_intentions_of_the_mesh(bool isHttp)
    {
        var proxy = new TestProxy(isHttp);
        string tls = Quoted(proxy.Listener(Public)["filterChains"]![0]!["transportSocket"]);
        string plain = $"{{'filter_chain_match':{{'destination_port':1}},'transport_socket':{{'name':'raw'}},'filters':[{Tcp("x")}]}}";

        JsonObject listener = proxy.With(Key, Own(plain, $"'default_filter_chain':{s_tcp},")).Patch().Listener("own");

        Assert.DoesNotContain(Public, proxy.Text, StringComparison.Ordinal);
        Assert.All([listener["filterChains"]![0]!, listener["defaultFilterChain"]!], chain =>
        {
            AssertJson(tls, chain["transportSocket"]);
            Assert.Equal("rbac tcp_proxy", Names(chain["filters"]));
            AssertJson(AllowCart, chain["filters"]![0]!["typedConfig"]!["rules"]);
        });
        Assert.Empty(proxy.Resources.Problems);
    }

    [Fact]
    public void The_plain_chain_of_permissive_mTLS_is_not_the_model()
    {
        var proxy = new TestProxy(isHttp: false);
        proxy.Listener(Public)["filterChains"]!.AsArray().Insert(0, Node(s_tcp));

        Assert.Equal("rbac tcp_proxy", Names(proxy.With(Key, Own(s_tcp)).Patch().Filters("own")));
    }

    [Fact]
    public void A_manager_gets_JWTs_and_intentions_before_its_own_filters()
    {
        string mine = Filter("http.rbac", "RBAC", "'rules':{'action':'DENY'}") + ",";

        TestProxy proxy = new TestProxy().With(Key, Own(Chain(Manager(Inline("local_app"), mine)))).Patch();

        Assert.Equal("jwt_authn rbac rbac router", proxy.HttpFilters("own"));
        AssertJson(AllowCart, proxy.Last("own")["httpFilters"]![1]!["typedConfig"]!["rules"]);
    }

    [Fact]
    public void A_manager_before_a_TCP_service_gets_the_rules_for_connections() =>
        Assert.Equal("rbac http_connection_manager", Names(new TestProxy(isHttp: false).With(Key, Http("")).Patch().Filters("own")));

    [Fact]
    public void A_filter_that_only_has_the_name_of_a_manager_is_guarded_as_TCP()
    {
        string disguised = Tcp("x").Replace("'envoy.filters.network.tcp_proxy", "'envoy.filters.network.http_connection_manager");

        Assert.Equal("rbac http_connection_manager", Names(new TestProxy().With(Key, Own(Chain(disguised))).Patch().Filters("own")));
    }

    [Fact]
    public void An_upgrade_with_filters_of_its_own_gets_the_intentions_and_the_extensions()
    {
        TestProxy proxy = new TestProxy().With(Key, Http($",'upgrade_configs':[{{'upgrade_type':'websocket','filters':[{Router}]}}]"))
            .With(Extension("lua", "{'Listener':'inbound','Script':'x'}")).Patch(allowTypedStruct: true);

        Assert.Equal("jwt_authn rbac lua router", Names(proxy.Last("own")["upgradeConfigs"]![0]!["filters"]));
    }

    [Fact]
    public void Requests_are_normalized_as_on_the_generated_listener()
    {
        JsonNode manager = new TestProxy().With(Key, Http(",'normalize_path':false,'common_http_protocol_options':{'idle_timeout':'9s'}"))
            .Patch().Last("own");

        Assert.True((bool)manager["normalizePath"]! && (bool)manager["mergeSlashes"]!);
        AssertJson("{'idleTimeout':'9s','headersWithUnderscoresAction':'DROP_HEADER'}", manager["commonHttpProtocolOptions"]);
    }

    [Fact]
    public void Headers_that_the_generated_listener_removes_are_removed()
    {
        var proxy = new TestProxy();
        proxy.Last(Public)["routeConfig"]!["requestHeadersToRemove"] = new JsonArray("x-claims");

        AssertJson("['x-claims']", proxy.With(Key, Http("")).Patch().Last("own")["routeConfig"]!["requestHeadersToRemove"]);
    }

    [Theory]
    [InlineData(Cart, "SANITIZE_SET")]
    [InlineData(FromPeer, "APPEND_FORWARD")]
    public void The_header_that_names_callers_from_peers_is_kept_where_rules_read_it(string principal, string expected)
    {
        var proxy = new TestProxy(rules: Rules("DENY", $"[{Any}]", principal));

        proxy.With(Key, Http(",'forward_client_cert_details':'SANITIZE_SET'")).Patch();

        Assert.Equal(expected, (string?)proxy.Last("own")["forwardClientCertDetails"]);
    }

    [Theory]
    [InlineData("ALLOW", Admin, Cart, null)]
    [InlineData("DENY", Admin, Cart, Cart)]
    [InlineData(
        "DENY", "[" + Any + "]", "{'andIds':{'ids':[" + Cart + "," + FromPeer + "]}}", "{'andIds':{'ids':[" + Cart + "," + Any + "]}}")]
    [InlineData("DENY", "[" + Any + "]", "{'notId':" + FromPeer + "}", "{'notId':{'notId':" + Any + "}}")]
    [InlineData("ALLOW", "[" + Any + "]", "{'orIds':{'ids':[{'notId':" + FromPeer + "}]}}", "{'orIds':{'ids':[{'notId':" + Any + "}]}}")]
    public void A_TCP_chain_before_an_HTTP_service_denies_whom_some_request_would_deny(
        string action, string permissions, string principal, string? expected)
    {
        TestProxy proxy = new TestProxy(rules: Rules(action, permissions, principal)).With(Key, Own(s_tcp)).Patch();

        AssertJson(
            expected is null ? "{'action':'ALLOW','policies':{}}" : Rules(action, $"[{Any}]", expected), proxy.Added("own")["rules"]);
        Assert.Contains("denies callers", Assert.Single(proxy.Resources.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'use_original_dst':true,", "useOriginalDst")]
    [InlineData("'api_listener':{},", "apiListener")]
    [InlineData("'udp_listener_config':{},", "udpListenerConfig")]
    [InlineData("'additional_addresses':[{'address':{'socket_address':{'protocol':1}}}],", "a UDP address")]
    public void A_listener_with_a_way_past_its_chains_is_refused(string member, string what) => AssertRefused(Own(s_tcp, member), what);

    [Theory]
    [InlineData("'rds':{'route_config_name':'r'}", "rds")]
    [InlineData("'scoped_routes':{'name':'r'}", "scopedRoutes")]
    [InlineData("'route_config':{'vhds':{}}", "vhds")]
    [InlineData("'early_header_mutation_extensions':[{'name':'m'}]", "earlyHeaderMutationExtensions")]
    [InlineData(
        "'route_config':{'virtual_hosts':[{'routes':[{'typed_per_filter_config':{'envoy.filters.http.rbac':{}}}]}]}",
        "typedPerFilterConfig for envoy.filters.http.rbac")]
    [InlineData(
        "'route_config':{'typed_per_filter_config':{'envoy.filters.http.jwt_authn':{}}}",
        "typedPerFilterConfig for envoy.filters.http.jwt_authn")]
    public void A_manager_that_could_switch_the_intentions_off_is_refused(string member, string what) =>
        AssertRefused(Own(Chain(Manager(member))), what);

    [Fact]
    public void Filters_of_an_upgrade_that_are_no_list_are_refused() => Assert.EndsWith(
        "filters must be a list",
        new TestProxy().With(Key, Http($",'upgrade_configs':[{{'filters':{Router}}}]")).Failure(),
        StringComparison.Ordinal);

    [Fact]
    public void A_listener_without_a_chain_is_refused() =>
        Assert.Equal($"invalid {Key}: a filter chain is required", new TestProxy().With(Key, Own("")).Failure());

    [Fact]
    public void Without_a_generated_listener_the_override_opens_nothing()
    {
        var proxy = new TestProxy();
        proxy.Resources.Listeners.RemoveAt(0);
        string before = proxy.Text;

        Assert.Equal(before, proxy.With(Key, Own(s_tcp)).Patch().Text);
    }

    [Fact]
    public void A_generated_listener_without_intentions_is_no_model()
    {
        var proxy = new TestProxy(isHttp: false);
        proxy.Filters(Public).RemoveAt(0);

        Assert.Contains("no intentions", proxy.With(Key, Own(s_tcp)).Failure(), StringComparison.Ordinal);
    }

    private static void AssertRefused(string listener, string what)
    {
        string expected = $"invalid {Key}: {what} is not allowed, because calls could get past the intentions"
            + (what == "rds" ? ": write a route_config that leads to the cluster local_app" : "");
        Assert.Equal(expected, new TestProxy().With(Key, listener).Failure());
        Assert.Equal([expected], PatchRulesTests.ProblemsOf(ConfigOf(Key, listener), null));
    }

    private static string Rules(string action, string permissions, string principal) =>
        $"{{'action':'{action}','policies':{{'p':{{'permissions':{permissions},'principals':[{principal}]}}}}}}";

    private static string Http(string members) => Own(Chain(Manager(Inline("local_app") + members)));

    private static string Own(string chains, string members = "") =>
        $"{{'@type':'type.googleapis.com/envoy.config.listener.v3.Listener','name':'own',{Address},{members}'filter_chains':[{chains}]}}";
}
