using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Schema;
using Praetor.Tests.Grpc.Schema;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

/// <summary>Overrides that fit the schema, and that Envoy would refuse or start badly with (dataplane 8).</summary>
public sealed class OverrideCompletionTests
{
    private const string PublicKey = "envoy_public_listener_json", ListenerKey = "envoy_listener_json", ClusterKey = "envoy_cluster_json";
    private const string Checks = "'health_checks':[{'timeout':'1s','interval':'2s','unhealthy_threshold':1,'healthy_threshold':1,"
        + "'tcp_health_check':{}}]";

    public static TheoryData<string, string, string> Faults => new()
    {
        { PublicKey, Http("{'name':'s3cret'}"), "one of its http filters has no typedConfig, and Envoy finds none by its name" },
        { ListenerKey, Own("{'name':'envoy.echo'}"), "one of its network filters has no typedConfig, and Envoy finds none by its name" },
        { PublicKey, Http(Router + ",{'name':'envoy.cors'}"), "the router must be the last HTTP filter" },
        {
            PublicKey, Own("{'name':'a','typed_config':{'@type':'type.googleapis.com/envoy.config.filter.network.tcp_proxy.v2.TcpProxy'}}"),
            "a \"@type\" is of Envoy's API v2, which it no longer reads"
        },
        { ListenerKey, $"{{'name':'own',{Address}}}", "a filter chain is required" },
        { ListenerKey, Own(Tcp("db.dc1")).Replace("21000", "70000"), "port_value must be at least 0 and at most 65535" },
        { ClusterKey, "{'name':'own','connect_timeout':'0s'}", "connect_timeout must be at least 0.000000001" },
        { PublicKey, Hosted("'domains':[]"), "each VirtualHost needs domains" },
        { PublicKey, Hosted("'domains':['*'],'routes':[{'route':{'cluster':'a'}}]"), "each Route needs match" },
        { PublicKey, Hosted("'domains':['*'],'routes':[{'match':{'prefix':''}}]"), "each Route needs route or another action" },
        { ListenerKey, Own(Manager("'server_name':'a'")), "each HttpConnectionManager needs rds or another route_specifier" },
        { ClusterKey, "{'name':'own','health_checks':[{'timeout':'1s'}]}", "each HealthCheck needs interval" },
        { ClusterKey, "{'name':'own','load_assignment':{'cluster_name':''}}", "each ClusterLoadAssignment needs cluster_name" },
    };

    [Theory]
    [InlineData("{'name':'envoy.filters.http.router'}", "Router")]
    [InlineData("{'name':'envoy.router','typed_config':{}}", "Router")]
    [InlineData("{'name':'envoy.filters.http.cors'},{'name':'envoy.grpc_web'}", "Cors GrpcWeb Router")]
    [InlineData("", "Router")]
    [InlineData("{'name':'envoy.cors','is_optional':true}," + Router, " Router")]
    public void Well_known_HTTP_filters_get_their_types_and_end_in_the_router(string filters, string types)
    {
        TestProxy proxy = new TestProxy().With(PublicKey, Http(filters))
            .WithUpstream(Pay, ListenerKey, Http(filters).Replace("own", "pay"));

        proxy.Patch(allowTypedStruct: true);

        Assert.Equal(($"JwtAuthentication RBAC {types}", types), (TypesOf(proxy.Last("own")), TypesOf(proxy.Last("pay"))));
        Assert.Empty(PatchRulesTests.ProblemsOf(ConfigOf(PublicKey, Http(filters)), null));
    }

    [Fact]
    public void A_router_in_a_typed_struct_gets_no_second_one()
    {
        string router = "{'name':'r','typed_config':{'@type':'type.googleapis.com/xds.type.v3.TypedStruct',"
            + $"'type_url':'{Types}filters.http.router.v3.Router'}}}}";
        TestProxy proxy = new TestProxy().WithUpstream(Pay, ListenerKey, Http(router)).Patch(allowTypedStruct: true);
        Assert.Single(proxy.Last("own")["httpFilters"]!.AsArray());
    }

    [Fact]
    public void A_listener_gets_the_address_the_prefix_of_statistics_and_the_types_that_it_lacks()
    {
        string tcp = Filter("network.tcp_proxy", "TcpProxy", "'cluster':'db.dc1'");
        string bare = $"{{'name':'own','listener_filters':[{{'name':'envoy.listener.tls_inspector'}}],'filter_chains':[{Chain(tcp)}]}}";

        TestProxy proxy = new TestProxy().WithUpstream(Db, ListenerKey, bare).Patch();

        AssertJson(Quoted(new TestProxy().Listener(Db)["address"]), proxy.Listener("own")["address"]);
        AssertJson($"{{'@type':'{Types}filters.listener.tls_inspector.v3.TlsInspector'}}",
            proxy.Listener("own")["listenerFilters"]![0]!["typedConfig"]);
        Assert.Equal("own", (string?)proxy.Last("own")["statPrefix"]);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void What_has_no_plain_meaning_cannot_be_written_and_is_left_out_if_stored(string key, string json, string fault)
    {
        TestProxy proxy = (key == PublicKey ? new TestProxy().With(key, json) : new TestProxy().WithUpstream(Db, key, json)).Patch();

        Assert.Equal([$"invalid {key}: {fault}"], PatchRulesTests.ProblemsOf(ConfigOf(key, json), null));
        Assert.EndsWith($" is left out: {fault}", Assert.Single(proxy.Resources.Problems), StringComparison.Ordinal);
        Assert.Equal(new TestProxy().Text, proxy.Text);
    }

    [Fact]
    public void Only_what_the_schema_of_Envoy_requires_is_required()
    {
        foreach (ProtoField field in EnvoySchema.Messages.SelectMany(static each => each.Fields).Where(OverrideCompletion.IsRequired))
            Assert.Matches(field.Oneof ?? $"{field.Name}|{field.JsonName}", string.Join('\n', RealEnvoy.Faults(field.Owner.Name, [], [])));
    }

    [Fact]
    public void A_field_that_only_Envoy_knows_may_be_the_required_choice()
    {
        string split = Filter("network.tcp_proxy", "TcpProxy", "'weighted_clusters':{'clusters':[{'name':'db.dc1','weight':1}]}");
        Assert.Empty(PatchRulesTests.ProblemsOf(ConfigOf(ListenerKey, Own(split)), null));
    }

    [Fact]
    public void Tracing_that_Envoy_would_refuse_can_be_written_and_is_left_out()
    {
        const string Key = "envoy_listener_tracing_json";
        const string Old = "{'provider':{'name':'z','typed_config':{'@type':'type.googleapis.com/envoy.config.trace.v2.ZipkinConfig'}}}";

        TestProxy proxy = new TestProxy().With(Key, Old).Patch();

        Assert.Empty(PatchRulesTests.ProblemsOf(ConfigOf(Key, Old), null));
        Assert.Contains("Envoy's API v2", Assert.Single(proxy.Resources.Problems), StringComparison.Ordinal);
        Assert.Equal(new TestProxy().Text, proxy.Text);
    }

    [Theory]
    [InlineData(Checks, true)]
    [InlineData("'connect_timeout':'1s'", false)]
    public void A_cluster_with_health_checks_has_its_secrets_asked_for_before_its_endpoints(string member, bool asks)
    {
        TestProxy proxy = WithSecrets().WithUpstream(Db, ClusterKey, $"{{'name':'own','type':'EDS',{member}}}").Patch();

        string socket = Quoted(proxy.Cluster("own")["transportSocket"]);
        AssertJson(asks ? $"{{'name':'early-secrets','type':'STATIC','transportSocket':{socket}}}" : "null",
            proxy.Resources.Clusters.Find(static each => (string?)each["name"] == "early-secrets"));
    }

    [Theory]
    [InlineData("1.36.4", "2s")]
    [InlineData("1.40.2", null)]
    public void A_check_that_may_run_before_the_secrets_is_repeated_in_its_usual_time(string version, string? interval)
    {
        TestProxy proxy = WithSecrets().WithUpstream(Db, ClusterKey, $"{{'name':'own','type':'STATIC',{Checks}}}");
        proxy.Proxy = proxy.Proxy with { EnvoyVersion = version };

        Assert.Equal(interval, (string?)proxy.Patch().Cluster("own")["healthChecks"]![0]!["noTrafficInterval"]);
    }

    private static TestProxy WithSecrets()
    {
        var proxy = new TestProxy();
        proxy.Cluster("db.dc1")["transportSocket"]!["typedConfig"]!["commonTlsContext"] =
            Node("{'tlsCertificateSdsSecretConfigs':[{'name':'leaf','sdsConfig':{'ads':{}}}]}");
        return proxy;
    }

    private static string TypesOf(JsonNode manager) =>
        string.Join(' ', manager["httpFilters"]!.AsArray().Select(static each => $"{each!["typedConfig"]?["@type"]}".Split('.')[^1]));

    private static string Http(string filters) => Own(Filter(
        "network.http_connection_manager", "HttpConnectionManager", $"'statPrefix':'s',{Inline("local_app")},'http_filters':[{filters}]"));

    private static string Hosted(string members) => Own(Manager($"'route_config':{{'virtual_hosts':[{{'name':'h',{members}}}]}}"));

    private static string Own(string filters) => $"{{'name':'own',{Address},'filter_chains':[{Chain(filters)}]}}";
}
