using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;
using Xunit.Sdk;
using static Praetor.Tests.Grpc.Schema.ProtoJsonTests;

namespace Praetor.Tests.Grpc.Schema;

/// <summary>The checker finds each kind of fault, and nothing else.</summary>
public class RealEnvoyTests
{
    private const string Cluster = "envoy.config.cluster.v3.Cluster";
    private const string Filter = "envoy.config.listener.v3.Filter";
    private const string Core = "envoy.config.core.v3.";
    private const string Route = "envoy.config.route.v3.";
    private const string TcpProxy = "'@type':'type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy'";

    private static List<string> Faults(string type, string json, bool allowTypedStruct = false) =>
        RealEnvoy.Faults(type, Message(json), ProtoJson.Encode(type, Message(json)), allowTypedStruct);

    private static string FilterWith(string any) => $"{{'name':'f','typedConfig':{{{any}}}}}";

    [Theory]
    [InlineData(Cluster, "{'name':'a','connect_timeout':'0.000000001s','type':3,'respectDnsTtl':false,'metadata':null}")]
    [InlineData(Core + "SocketAddress", "{'address':'a','portValue':65535}")]
    [InlineData(Core + "UpstreamHttpProtocolOptions", "{'overrideAutoSniHeader':''}")]
    [InlineData(Route + "RouteMatch", "{'prefix':''}")]
    [InlineData(Filter, "{'name':'f','typedConfig':{" + TcpProxy + ",'statPrefix':'a','cluster':''}}")]
    public void A_sound_message_has_no_fault(string type, string json) => Assert.Empty(Faults(type, json));

    [Theory]
    [InlineData(Route + "Route", "{'route':{'cluster':'a'}}", "$.match: breaks message.required")]
    [InlineData(Core + "Address", "{}", "$: needs one of address")]
    [InlineData(Cluster, "{}", "$.name: breaks string.minLen")]
    [InlineData(Core + "HeaderValue", "{'key':'a','value':'b\\nc'}", "$.value: breaks string.wellKnownRegex")]
    [InlineData(Core + "UpstreamHttpProtocolOptions", "{'overrideAutoSniHeader':'a b'}", "$.overrideAutoSniHeader: breaks string.well")]
    [InlineData(Core + "SocketAddress", "{'address':'a','portValue':65536}", "$.portValue: breaks uint32.lte")]
    [InlineData("envoy.config.endpoint.v3.LbEndpoint", "{'loadBalancingWeight':0}", "$.loadBalancingWeight: breaks uint32.gte")]
    [InlineData("envoy.type.v3.Percent", "{'value':100.5}", "$.value: breaks double.lte")]
    [InlineData(Cluster, "{'name':'a','connectTimeout':'0s'}", "$.connectTimeout: breaks duration.gt")]
    [InlineData(Core + "HttpUri", "{'uri':'a','cluster':'b'}", "$.timeout: breaks duration.required")]
    [InlineData(Core + "HttpUri", "{'uri':'a','cluster':'b','timeout':'4294967296s'}", "$.timeout: breaks duration.lt")]
    [InlineData(Cluster, "{'name':'a','lbPolicy':99}", "$.lbPolicy: breaks enum.definedOnly")]
    [InlineData("envoy.type.v3.HttpStatus", "{}", "$.code: breaks enum.notIn")]
    [InlineData("envoy.config.rbac.v3.Permission", "{'any':false}", "$.any: breaks bool.const")]
    [InlineData(Route + "VirtualHost", "{'name':'a'}", "$.domains: breaks repeated.minItems")]
    [InlineData(Route + "VirtualHost", "{'name':'a','domains':['a','\\r']}", "$.domains[1]: breaks string.wellKnownRegex")]
    [InlineData("xds.type.matcher.v3.Matcher.MatcherTree.MatchMap", "{}", "$.map: breaks map.minPairs")]
    [InlineData(Core + "TypedExtensionConfig", "{'name':'a'}", "$.typedConfig: breaks any.required")]
    [InlineData(Cluster, "{'name':'a','maxRequestsPerConnection':1}", "$.maxRequestsPerConnection: deprecated")]
    [InlineData(Core + "ConfigSource", "{'ads':{},'resourceApiVersion':'V2'}", "$.resourceApiVersion: deprecated")]
    [InlineData(Filter, "{'name':'f','typedConfig':{" + TcpProxy + ",'cluster':'a'}}", "$.typedConfig.statPrefix: breaks string.minLen")]
    public void A_fault_is_found_at_its_place(string type, string json, string start) =>
        Assert.StartsWith(start, Assert.Single(Faults(type, json)));

    [Theory]
    [InlineData("value", 16384, "string.maxBytes")]
    [InlineData("rawValue", 21844, "bytes.maxLen")]
    public void A_value_is_too_long_just_beyond_its_bound(string name, int length, string rule)
    {
        List<string> With(int count) => Faults(Core + "HeaderValue", $"{{'key':'a','{name}':'{new string('A', count)}'}}");
        Assert.Empty(With(length));
        Assert.Contains(rule, Assert.Single(With(length + 4)));
    }

    [Fact]
    public void A_list_with_too_many_items_is_found()
    {
        string headers = string.Join(',', Enumerable.Repeat("{'header':{'key':'a'}}", 1001));
        Assert.Contains("repeated.maxItems", Assert.Single(Faults(Route + "RouteConfiguration", $"{{'requestHeadersToAdd':[{headers}]}}")));
    }

    [Theory]
    [InlineData("{'string':{'pattern':'^a+$'}}", "'ab'", "$: breaks string.pattern")]
    [InlineData("{'string':{'in':['a']}}", "'b'", "$: breaks string.in")]
    [InlineData("{'string':{'maxLen':1}}", "'ab'", "$: breaks string.maxLen")]
    [InlineData("{'bytes':{'minLen':2}}", "'AA'", "$: breaks bytes.minLen")]
    [InlineData("{'repeated':{'unique':true}}", "['a','a']", "$: breaks repeated.unique")]
    [InlineData("{'map':{'keys':{'string':{'minLen':2}}}}", "{'a':1}", "$.a: breaks string.minLen")]
    [InlineData("{'uint64':{'lte':9007199254740992}}", "'9007199254740993'", "$: breaks uint64.lte")]
    [InlineData("{'double':{'gte':0}}", "'NaN'", "$: breaks double.gte")]
    [InlineData("{'string':{'email':true}}", "'a'", "$: unknown rule string.email")]
    public void Rules_that_few_fields_have_are_applied_too(string rules, string value, string start)
    {
        List<string> faults = [];
        new RealRules(RealSchema.Installed, faults).Check(new(), Message(rules), Message($"{{'v':{value}}}")["v"], "$");
        Assert.StartsWith(start, Assert.Single(faults));
    }

    [Theory]
    [InlineData("0A0161F87F01", "$: unknown field 2047")]
    [InlineData("0A01610801", "$: unknown field 1 of wire type Varint")]
    [InlineData("0A0162", "$: decodes as")]
    [InlineData("0A01611003", "$: decodes as")]
    public void Bytes_that_are_not_the_message_are_found(string hex, string start) =>
        Assert.StartsWith(start, Assert.Single(RealEnvoy.Faults(Cluster, Message("{'name':'a'}"), Convert.FromHexString(hex))));

    [Fact]
    public void A_deprecated_field_with_a_reason_passes()
    {
        List<string> faults = [];
        var reasons = new Dictionary<string, string> { [Cluster + ".max_requests_per_connection"] = "a reason" };
        JsonObject cluster = Message("{'name':'a','maxRequestsPerConnection':1}");
        new RealJson(RealSchema.Installed, reasons, faults).Message("." + Cluster, cluster, "$");
        Assert.Empty(faults);
    }

    [Fact]
    public void A_typed_struct_fails_a_test_unless_it_is_allowed()
    {
        JsonObject filter = Message(FilterWith(TcpProxy + ",'statPrefix':'a','cluster':'b','max_connect_attempts':3"));
        RealEnvoy.Check(Filter, filter, allowTypedStruct: true);
        Assert.Contains("$.typedConfig: is a TypedStruct", Assert.Throws<FailException>(() => RealEnvoy.Check(Filter, filter)).Message);
    }

    [Theory]
    [InlineData(TcpProxy + ",'statPrefix':'a','cluster':'b','maxConnectAtempts':3", "$.typedConfig.maxConnectAtempts: unknown field")]
    [InlineData(TcpProxy + ",'statPrefix':'a','cluster':'b','maxConnectAttempts':0", "$.typedConfig.maxConnectAttempts: breaks uint32")]
    [InlineData(TcpProxy + ",'statPrefix':'a','cluster':'b','maxConnectAttempts':'x'", "$.typedConfig.maxConnectAttempts: is no Uint32")]
    [InlineData(TcpProxy + ",'statPrefix':'a','cluster':'b','weightedClusters':{'clusters':[{'name':'c','weight':1}]}",
        "$.typedConfig: sets several of cluster_specifier")]
    [InlineData("'@type':'type.googleapis.com/acme.Filter'", "$.typedConfig: unknown type")]
    public void The_content_of_a_typed_struct_is_checked(string any, string start) =>
        Assert.StartsWith(start, Assert.Single(Faults(Filter, FilterWith(any), allowTypedStruct: true)));
}
