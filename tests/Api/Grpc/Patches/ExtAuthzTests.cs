using System.Text.Json.Nodes;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

public sealed class ExtAuthzTests
{
    private const string Grpc = "'GrpcService':{'Target':{'URI':'127.0.0.1:9191'}}";
    private const string Http = "'HttpService':{'Target':{'URI':'localhost:9191'}}";
    private const string Usual = "'statPrefix':'response','transportApiVersion':'V3'";

    [Fact]
    public void An_optional_local_service_gets_a_cluster_and_may_fail()
    {
        TestProxy proxy = new TestProxy().With(Extension("ext-authz", $"{{'Config':{{{Grpc}}}}}", required: false)).Patch();

        AssertJson(
            "{" + Usual + ",'failureModeAllow':true,'metadataContextNamespaces':['consul'],"
            + "'grpcService':{'envoyGrpc':{'clusterName':'local_ext_authz'}}}",
            proxy.Added(Public));
        Assert.Matches("'STATIC'.*'127.0.0.1','portValue':9191.*http2ProtocolOptions", Quoted(proxy.Cluster("local_ext_authz")));
        Assert.Equal("router", proxy.HttpFilters(Exposed));
    }

    [Fact]
    public void Two_local_services_get_a_cluster_each()
    {
        TestProxy proxy = new TestProxy()
            .With(Extension("ext-authz", $"{{'Config':{{{Grpc}}}}}"), Extension("ext-authz", $"{{'Config':{{{Http}}}}}")).Patch();

        AssertJson(
            "{'uri':'local_ext_authz_2','cluster':'local_ext_authz_2','timeout':'1s'}", proxy.Added(Public)["httpService"]!["serverUri"]);
        Assert.Equal("STRICT_DNS", (string?)proxy.Cluster("local_ext_authz_2")["type"]);
    }

    [Fact]
    public void Every_argument_for_HTTP_reaches_Envoy() => AssertJson("""
        {'statPrefix':'p','transportApiVersion':'V3','includePeerCertificate':true,'bootstrapMetadataLabelsKey':'k','clearRouteCache':true,
         'metadataContextNamespaces':['n','consul'],'statusOnError':{'code':503},
         'withRequestBody':{'maxRequestBytes':9,'allowPartialMessage':true,'packAsBytes':true},
         'allowedHeaders':{'patterns':[{'exact':'a','ignoreCase':true}]},
         'httpService':{'serverUri':{'uri':'pay.dc1','cluster':'pay.dc1','timeout':'2s'},'pathPrefix':'/p',
          'authorizationRequest':{'headersToAdd':[{'key':'k','value':'v%%'}]},
          'authorizationResponse':{'allowedUpstreamHeaders':{'patterns':[{'prefix':'b'}]},
           'allowedUpstreamHeadersToAppend':{'patterns':[{'suffix':'c'}]},'allowedClientHeaders':{'patterns':[{'contains':'d'}]},
           'allowedClientHeadersOnSuccess':{'patterns':[{'safeRegex':{'regex':'e'}}]},
           'dynamicMetadataFromHeaders':{'patterns':[{'safeRegex':{'regex':'(?i)f'}}]}}}}
        """, new TestProxy().With(Extension("ext-authz", """
        {'Config':{'StatPrefix':'p','IncludePeerCertificate':'true','BootstrapMetadataLabelsKey':'k','ClearRouteCache':1,
         'MetadataContextNamespaces':['n'],'StatusOnError':503,
         'WithRequestBody':{'MaxRequestBytes':9,'AllowPartialMessage':true,'PackAsBytes':true},
         'HttpService':{'Target':{'Service':{'Name':'PAY','Namespace':'default','Partition':''},'Timeout':'2s'},'PathPrefix':'/p',
          'AuthorizationRequest':{'AllowedHeaders':[{'Exact':'a','IgnoreCase':true}],
            'HeadersToAdd':[{'Key':'k','Value':'%ENVIRONMENT(A)%v%'}]},
          'AuthorizationResponse':{'AllowedUpstreamHeaders':{'Prefix':'b'},'AllowedUpstreamHeadersToAppend':[{'Suffix':'c'}],
           'AllowedClientHeaders':[{'Contains':'d'}],'AllowedClientHeadersOnSuccess':[{'SafeRegex':'e'}],
           'DynamicMetadataFromHeaders':[{'SafeRegex':'f','IgnoreCase':true}]}}}}
        """)).Patch().Added(Public));

    [Fact]
    public void A_TCP_service_is_asked_about_after_the_intentions_and_is_told_what_has_no_effect()
    {
        TestProxy proxy = new TestProxy(isHttp: false).With(Extension("ext-authz", """
            {'Config':{'StatusOnError':500,
             'GrpcService':{'Target':{'Service':{'Name':'pay'},'Timeout':'2s'},
                 'Authority':'a','InitialMetadata':[{'Key':'k','Value':'v'}]}}}
            """)).Patch();

        Assert.Equal("rbac ext_authz tcp_proxy", Names(proxy.Filters(Public)));
        AssertJson(
            "{" + Usual + ",'grpcService':{'envoyGrpc':{'clusterName':'pay.dc1','authority':'a'},'timeout':'2s',"
            + "'initialMetadata':[{'key':'k','value':'v'}]}}",
            proxy.Added(Public));
        Assert.EndsWith(
            "Config.StatusOnError has no effect on TCP connections", Assert.Single(proxy.Resources.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void An_HTTP_service_cannot_guard_a_TCP_service() => Assert.EndsWith(
        "cannot decide about TCP connections",
        new TestProxy(isHttp: false).With(Extension("ext-authz", $"{{'Config':{{{Http}}}}}")).Failure(),
        StringComparison.Ordinal);

    [Fact]
    public void The_plain_chain_of_a_permissive_HTTP_service_stays_as_it_is()
    {
        var proxy = new TestProxy();
        proxy.Listener(Public)["filterChains"]!.AsArray().Add((JsonNode)Node(Chain(Tcp("local_app"))));

        proxy.With(Extension("ext-authz", $"{{'Config':{{{Http}}}}}")).Patch();

        Assert.Equal(("jwt_authn rbac ext_authz router", "tcp_proxy"), (proxy.HttpFilters(Public), Names(proxy.Filters(Public, 1))));
    }

    [Fact]
    public void Its_service_is_found_under_the_name_that_an_override_has_given() => AssertJson(
        "{'envoyGrpc':{'clusterName':'own'}}",
        new TestProxy().WithUpstream(Pay, "envoy_cluster_json", "{'name':'own'}")
            .With(Extension("ext-authz", "{'Config':{'GrpcService':{'Target':{'Service':{'Name':'pay'}}}}}"))
            .Patch().Added(Public)["grpcService"]);

    [Theory]
    [InlineData("First", "", "ext_authz jwt_authn rbac lua lua router")]
    [InlineData("BeforeLast", "", "jwt_authn rbac lua lua ext_authz router")]
    [InlineData("BeforeFirstMatch", "envoy.filters.http.lua", "jwt_authn rbac ext_authz lua lua router")]
    [InlineData("AfterFirstMatch", "envoy.filters.http.lua", "jwt_authn rbac lua ext_authz lua router")]
    [InlineData("BeforeLastMatch", "envoy.filters.http.lua", "jwt_authn rbac lua ext_authz lua router")]
    [InlineData("AfterLastMatch", "envoy.filters.http.lua", "jwt_authn rbac lua lua ext_authz router")]
    public void Its_filter_goes_where_the_options_say(string location, string name, string expected)
    {
        var lua = Extension("lua", "{'Listener':'inbound','Script':'x'}");

        Assert.Equal(expected, new TestProxy().With(lua, lua, Extension("ext-authz", Placed(location, name))).Patch().HttpFilters(Public));
    }

    [Fact]
    public void Its_filter_cannot_follow_the_router() => Assert.Contains(
        "would be the last one",
        new TestProxy().With(Extension("ext-authz", Placed("AfterLastMatch", "envoy.filters.http.router"))).Failure(),
        StringComparison.Ordinal);

    private static string Placed(string location, string name) =>
        $"{{'InsertOptions':{{'Location':'{location}','FilterName':'{name}'}},'Config':{{{Grpc}}}}}";
}
