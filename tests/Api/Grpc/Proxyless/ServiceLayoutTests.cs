using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Proxyless;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Mesh.Plans;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>How discovery chains and instances become the resources of gRPC clients (dataplane 2.6).</summary>
public sealed class ServiceLayoutTests
{
    private const string Router = "service-router";
    private const string Resolver = "service-resolver";

    private readonly MeshState _mesh = new(Scene.Json("{'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'grpc'}}"));

    internal static byte[] AnswerOf(DiscoveryChain chain) => CompactJson.BytesOf(json =>
    {
        json.BeginObject();
        json.Name("Chain"u8);
        json.BeginObject();
        ChainJson.WriteMembers(json, chain);
        json.EndObject();
        json.EndObject();
    });

    [Theory]
    [InlineData(Router, "'Routes':[{'Match':{'HTTP':{'PathPrefix':'/a'}},'Destination':{'PrefixRewrite':'/b'}}]", "PrefixRewrite")]
    [InlineData(Router, "'Routes':[{'Destination':{'RequestHeaders':{'Set':{'a':'b'}}}}]", "RequestHeaders")]
    [InlineData(Router, "'Routes':[{'Destination':{'IdleTimeout':'1s'}}]", "IdleTimeout")]
    [InlineData(Router, "'Routes':[{'Destination':{'RetryOn':['5xx','connect-failure']}}]", "5xx")]
    [InlineData(Router, "'Routes':[{'Destination':{'RetryOnStatusCodes':[503]}}]", "RetryOnStatusCodes")]
    [InlineData(Router, "'Routes':[{'Destination':{'RetryOn':['unavailable'],'NumRetries':9}}]", "NumRetries")]
    [InlineData(Router, "'Routes':[{'Match':{'HTTP':{'Header':[{'Name':'Key-Bin','Present':true}]}}}]", "Key-Bin")]
    [InlineData(Router, "'Routes':[{'Match':{'HTTP':{'Header':[{'Name':':authority','Exact':'a'}]}}}]", ":authority")]
    [InlineData("service-splitter", "'Splits':[{'Weight':100,'ResponseHeaders':{'Remove':['a']}}]", "ResponseHeaders")]
    [InlineData(Resolver, "'ConnectTimeout':'1s'", "ConnectTimeout")]
    [InlineData(Resolver, "'LoadBalancer':{'Policy':'least_request'}", "replaced by round_robin")]
    [InlineData(Resolver, "'LoadBalancer':{'Policy':'maglev','HashPolicies':[{'SourceIP':true}]}", "replaced by ring_hash")]
    [InlineData(Resolver, "'LoadBalancer':{'Policy':'ring_hash','RingHashConfig':{'MinimumRingSize':9000}}", "size of the ring")]
    [InlineData(Resolver, "'LoadBalancer':{'Policy':'ring_hash','HashPolicies':[{'Field':'cookie','FieldValue':'id'}]}", "cookie")]
    [InlineData(Resolver, "'Failover':{'*':{'Targets':[{'Peer':'east'}]}}", "only proxies pass mesh gateways")]
    [InlineData(
        "service-defaults",
        "'Protocol':'grpc','EnvoyExtensions':[{'Name':'builtin/lua','Arguments':{'Script':'x','Listener':'outbound'}}]",
        "builtin/lua")]
    public void What_gRPC_cannot_do_is_a_problem(string kind, string members, string part)
    {
        Write(kind, members);
        Assert.Contains(part, Assert.Single(Layout().Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Routes_that_no_call_can_take_are_left_out()
    {
        Write(Router, """
            'Routes':[{'Match':{'HTTP':{'Methods':['GET']}},'Destination':{'Service':'a'}},
              {'Match':{'HTTP':{'QueryParam':[{'Name':'q','Present':true}]}},'Destination':{'Service':'b'}}]
            """);
        ServiceLayout layout = Layout();
        Assert.Equal(["web/web.default.default.dc1"], layout.Routes.All("cluster").Texts());
        Assert.Single(layout.Clusters);
        Assert.Empty(layout.Problems);
    }

    [Theory]
    [InlineData(@"/R/\\Qa", @"(?:/R/\Qa\E)")]
    [InlineData("/R/(?P<n>a)|/S/(?P<n>b)", "(?:/R/(a)|/S/(b))")]
    [InlineData(@"/\\p{Toto}", @"(?:/[\P{Any}])")]
    [InlineData(@"/\\pL{1,1000}", @"(?:/[\x41-\x5a\x61-\x7a]{1,1000})")]
    public void Expressions_of_paths_and_headers_have_a_form_that_all_clients_take(string written, string sent)
    {
        Write(Router, $"'Routes':[{{'Match':{{'HTTP':{{'PathRegex':'{written}','Header':[{{'Name':'h','Regex':'{written}'}}]}}}}}}]");
        Assert.Equal([sent, sent], new ServiceLayout("web", Compile()).Routes.All("regex").Texts());
    }

    [Fact]
    public void Calls_whose_path_would_be_rewritten_go_nowhere()
    {
        Write(Router, "'Routes':[{'Match':{'HTTP':{'PathPrefix':'/a'}},'Destination':{'PrefixRewrite':'/b'}}]");
        ServiceLayout layout = Layout();
        Assert.Empty(layout.Clusters.Single(cluster => cluster.Name == layout.Routes.All("cluster").Texts()[0]).Targets);
    }

    [Fact]
    public void Shares_of_one_resolver_are_added_up()
    {
        Write("service-splitter", "'Splits':[{'Weight':50,'Service':'a'},{'Weight':50,'Service':'b'}]", "inner");
        Write("service-splitter", "'Splits':[{'Weight':66.6,'Service':'inner'},{'Weight':33.4,'Service':'a'},{'Weight':0,'Service':'c'}]");
        Assert.Equal(["6670", "3330"], Layout().Routes.All("weight").Texts());
    }

    [Fact]
    public void Shares_that_differ_only_in_headers_become_one()
    {
        Write("service-splitter", "'Splits':[{'Weight':90},{'Weight':10,'RequestHeaders':{'Set':{'x-trial':'1'}}}]");
        Assert.Equal(["10000"], Layout().Routes.All("weight").Texts());
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("'RequestTimeout':'1500ms',", "1.5s")]
    public void Only_a_timeout_that_is_set_limits_calls(string members, string expected)
    {
        Write(Resolver, members + "'Subsets':{'a':{'OnlyPassing':true}}");
        Assert.Equal(expected, Layout().Routes.All("maxStreamDuration").SingleOrDefault()?["maxStreamDuration"]?.ToString() ?? "");
    }

    [Theory]
    [InlineData("none", 2)]
    [InlineData("local", 1)]
    [InlineData("remote", 1)]
    public void Another_datacenter_is_a_target_only_without_gateways(string mode, int targets)
    {
        Write("service-defaults", $"'Protocol':'grpc','MeshGateway':{{'Mode':'{mode}'}}");
        Write(Resolver, "'Failover':{'*':{'Datacenters':['dc2']}}");
        Assert.Equal(targets, Assert.Single(Layout().Clusters).Targets.Count);
    }

    [Fact]
    public void The_targets_of_a_service_are_bounded()
    {
        IEnumerable<string> routes = Enumerable.Range(0, 70).Select(static i => $"{{'Destination':{{'Service':'s{i}'}}}}");
        Write(Router, $"'Routes':[{string.Join(',', routes)}]");
        ServiceLayout layout = Layout();
        Assert.Equal(ServiceLayout.MaxTargets, layout.Clusters.Sum(static cluster => cluster.Targets.Count));
        Assert.Single(layout.Problems);
    }

    [Fact]
    public void Priorities_have_no_gap_and_no_address_twice()
    {
        JsonObject made = Localities.Of("c", isHashed: false, [At(1, 1), TargetInstances.None, At(1), At(1, 2)]);
        Assert.Equal(["1", "2"], made.All("portValue").Texts());
        Assert.Equal([null, "1"], made.All("endpoints").Select(static each => each["priority"]?.ToString()));
    }

    [Theory]
    [InlineData(false, "6 1")]
    [InlineData(true, "1")]
    public void Localities_carry_the_weights_unless_a_ring_does(bool isHashed, string expected)
    {
        var instances = new TargetInstances([new("10.0.0.1", 1, true, 3), new("10.0.0.1", 2, true, 1), new("10.0.0.1", 3, true, 3)]);
        IEnumerable<JsonNode> localities = Localities.Of("c", isHashed, [instances]).All("endpoints");
        Assert.Equal(expected, string.Join(' ', localities.Select(static each => each["loadBalancingWeight"])));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("{\"Chain\":{\"StartNode\":\"gone\"}}")]
    [InlineData("{\"Chain\":7}")]
    public void What_is_no_chain_is_refused(string answer) =>
        Assert.Throws<GoJsonException>(() => ChainReader.Read(System.Text.Encoding.UTF8.GetBytes(answer)));

    private static TargetInstances At(params int[] ports) =>
        new([.. ports.Select(static port => new PlanEndpoint("10.0.0.1", port, true, 1))]);

    private void Write(string kind, string members, string name = "web") =>
        _mesh.Write(Scene.Json($"{{'Kind':'{kind}','Name':'{name}',{members}}}"));

    private DiscoveryChain Compile() => _mesh.Root.ConfigEntries.Compile(new ChainRequest("web", "dc1", "td")).Chain!;

    /// <summary>Also asserts that the chain survives its JSON, and that all resources pass Envoy's schema.</summary>
    private ServiceLayout Layout()
    {
        DiscoveryChain compiled = Compile();
        DiscoveryChain chain = ChainReader.Read(AnswerOf(compiled));
        Assert.Equal(AnswerOf(compiled), AnswerOf(chain));
        ServiceResources encoded = new EncodedService("web", chain, new AdsResources()).With(static _ => At(1, 2));
        foreach (XdsResource resource in encoded.Layout.Concat(encoded.Endpoints).Append(encoded.Source.RoutesAnnouncing(["web/next"])))
            ScriptedClient.Decode(resource.Type, resource.Bytes);
        return new ServiceLayout("web", chain);
    }
}
