using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Tests.Mesh.Chains;

/// <summary>Discovery chains as the reference describes them (mesh 5).</summary>
public sealed class ChainCompilerTests
{
    private const string Http = """{"Kind":"proxy-defaults","Config":{"protocol":"http"}}""";

    private static DiscoveryChain Compile(ChainOverrides? overrides, params string[] entries)
    {
        DiscoveryChain? chain = ChainCompiler.Compile(new TestEntries([.. entries]), new ChainRequest("web", "dc1", "td.consul") { Overrides = overrides ?? ChainOverrides.None }, out string refusal);
        Assert.Equal("", refusal);
        return chain!;
    }

    private static DiscoveryChain Compile(params string[] entries) => Compile(null, entries);

    private static string Json(DiscoveryChain chain) => CompactJson.Of(json =>
    {
        json.BeginObject();
        ChainJson.WriteMembers(json, chain);
        json.EndObject();
    });

    [Fact]
    public void A_service_without_entries_has_a_default_chain() => Assert.Equal(
        """
        {"ServiceName":"web","Namespace":"default","Partition":"default","Datacenter":"dc1","Default":true,"Protocol":"tcp","StartNode":"resolver:web.default.default.dc1",
        "Nodes":{"resolver:web.default.default.dc1":{"Type":"resolver","Name":"web.default.default.dc1",
        "Resolver":{"ConnectTimeout":"5s","Default":true,"Target":"web.default.default.dc1"}}},
        "Targets":{"web.default.default.dc1":{"ConnectTimeout":"5s","ID":"web.default.default.dc1","Service":"web","Namespace":"default",
        "Partition":"default","Datacenter":"dc1","MeshGateway":{},"Subset":{},"TransparentProxy":{},
        "SNI":"web.default.dc1.internal.td.consul","Name":"web.default.dc1.internal.td.consul"}}}
        """.ReplaceLineEndings(""), Json(Compile()));

    [Fact]
    public void The_example_of_the_reference_compiles_as_it_says()
    {
        DiscoveryChain chain = Compile(
            Http,
            """{"Kind":"service-resolver","Name":"web","DefaultSubset":"v1","Subsets":{"v1":{"Filter":"Service.Meta.version == v1"},"v2":{"OnlyPassing":true}},"Failover":{"v2":{"Datacenters":["dc2"]}}}""",
            """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":90,"ServiceSubset":"v1"},{"Weight":10,"ServiceSubset":"v2"}]}""",
            """{"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathPrefix":"/api"}},"Destination":{"Service":"api"}}]}""");

        Assert.Equal(
            """
            {"ServiceName":"web","Namespace":"default","Partition":"default","Datacenter":"dc1","Protocol":"http","StartNode":"router:web.default.default","Nodes":{
            "resolver:api.default.default.dc1":{"Type":"resolver","Name":"api.default.default.dc1","Resolver":{"ConnectTimeout":"5s","Default":true,"Target":"api.default.default.dc1"}},
            "resolver:v1.web.default.default.dc1":{"Type":"resolver","Name":"v1.web.default.default.dc1","Resolver":{"ConnectTimeout":"5s","Target":"v1.web.default.default.dc1"}},
            "resolver:v2.web.default.default.dc1":{"Type":"resolver","Name":"v2.web.default.default.dc1","Resolver":{"ConnectTimeout":"5s","Target":"v2.web.default.default.dc1",
            "Failover":{"Targets":["v2.web.default.default.dc2"]}}},
            "router:web.default.default":{"Type":"router","Name":"web.default.default","Routes":[
            {"Definition":{"Match":{"HTTP":{"PathPrefix":"/api"}},"Destination":{"Service":"api"}},"NextNode":"resolver:api.default.default.dc1"},
            {"Definition":{"Match":{"HTTP":{"PathPrefix":"/"}},"Destination":{"Service":"web","Namespace":"default","Partition":"default"}},"NextNode":"splitter:web.default.default"}]},
            "splitter:web.default.default":{"Type":"splitter","Name":"web.default.default","Splits":[
            {"Definition":{"Weight":90,"ServiceSubset":"v1"},"Weight":90,"NextNode":"resolver:v1.web.default.default.dc1"},
            {"Definition":{"Weight":10,"ServiceSubset":"v2"},"Weight":10,"NextNode":"resolver:v2.web.default.default.dc1"}]}},"Targets":{
            "api.default.default.dc1":{"ConnectTimeout":"5s","ID":"api.default.default.dc1","Service":"api","Namespace":"default","Partition":"default","Datacenter":"dc1",
            "MeshGateway":{},"Subset":{},"TransparentProxy":{},"SNI":"api.default.dc1.internal.td.consul","Name":"api.default.dc1.internal.td.consul"},
            "v1.web.default.default.dc1":{"ConnectTimeout":"5s","ID":"v1.web.default.default.dc1","Service":"web","ServiceSubset":"v1","Namespace":"default","Partition":"default","Datacenter":"dc1",
            "MeshGateway":{},"Subset":{"Filter":"Service.Meta.version == v1"},"TransparentProxy":{},"SNI":"v1.web.default.dc1.internal.td.consul","Name":"v1.web.default.dc1.internal.td.consul"},
            "v2.web.default.default.dc1":{"ConnectTimeout":"5s","ID":"v2.web.default.default.dc1","Service":"web","ServiceSubset":"v2","Namespace":"default","Partition":"default","Datacenter":"dc1",
            "MeshGateway":{},"Subset":{"OnlyPassing":true},"TransparentProxy":{},"SNI":"v2.web.default.dc1.internal.td.consul","Name":"v2.web.default.dc1.internal.td.consul"},
            "v2.web.default.default.dc2":{"ConnectTimeout":"5s","ID":"v2.web.default.default.dc2","Service":"web","ServiceSubset":"v2","Namespace":"default","Partition":"default","Datacenter":"dc2",
            "MeshGateway":{},"Subset":{"OnlyPassing":true},"TransparentProxy":{},"SNI":"v2.web.default.dc2.internal.td.consul","Name":"v2.web.default.dc2.internal.td.consul"}}}
            """.ReplaceLineEndings(""), Json(chain));
    }

    [Theory]
    [InlineData("tcp", "")]
    [InlineData("http", """{"Kind":"service-defaults","Name":"web","Protocol":"HTTP"}""")]
    [InlineData("http", Http)]
    [InlineData("tcp", """{"Kind":"service-defaults","Name":"web"}""", Http)]
    public void The_protocol_is_that_of_the_service_else_that_of_all_services(string protocol, params string[] entries) =>
        Assert.Equal(protocol, Compile([.. entries.Where(static entry => entry.Length > 0)]).Protocol);

    [Fact]
    public void A_route_without_a_service_leads_to_the_routed_one_and_a_subset_skips_its_splitter()
    {
        DiscoveryChain chain = Compile(
            Http,
            """{"Kind":"service-resolver","Name":"web","Subsets":{"v1":{}}}""",
            """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":100,"Service":"api"}]}""",
            """{"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathExact":"/a"}}},{"Destination":{"ServiceSubset":"v1"}}]}""");

        Assert.Equal(["splitter:web.default.default", "resolver:v1.web.default.default.dc1", "splitter:web.default.default"], chain.Start.Routes!.Select(static route => route.NextNode));
    }

    [Fact]
    public void Only_the_router_of_the_called_service_has_an_effect()
    {
        DiscoveryChain chain = Compile(
            Http,
            """{"Kind":"service-router","Name":"web","Routes":[{"Destination":{"Service":"api"}}]}""",
            """{"Kind":"service-router","Name":"api","Routes":[{"Destination":{"Service":"db"}}]}""");

        Assert.Equal("resolver:api.default.default.dc1", chain.Start.Routes![0].NextNode);
    }

    [Fact]
    public void Nested_splitters_become_one()
    {
        DiscoveryChain chain = Compile(
            Http,
            """
            {"Kind":"service-splitter","Name":"web","Splits":[{"Weight":33.33,"Service":"api","RequestHeaders":{"Set":{"x":"outer","o":"1"}},"ResponseHeaders":{"Set":{"x":"outer"},"Remove":["a"]}},{"Weight":66.67}]}
            """,
            """{"Kind":"service-splitter","Name":"api","Splits":[{"Weight":50,"RequestHeaders":{"Set":{"x":"inner"}},"ResponseHeaders":{"Set":{"x":"inner"},"Remove":["b"]}},{"Weight":50,"Service":"db"}]}""");

        IReadOnlyList<ChainSplit> splits = chain.Start.Splits!;
        Assert.Equal(
            [(16.67, "resolver:api.default.default.dc1"), (16.67, "resolver:db.default.default.dc1"), (66.67, "resolver:web.default.default.dc1")],
            splits.Select(static split => (split.Weight, split.NextNode)));
        Assert.Equal(["o=1", "x=inner"], splits[0].Definition.RequestHeaders!.Set!.Select(static pair => $"{pair.Key}={pair.Value}"));
        Assert.Equal(["x=outer"], splits[0].Definition.ResponseHeaders!.Set!.Select(static pair => $"{pair.Key}={pair.Value}"));
        Assert.Equal(["b", "a"], splits[0].Definition.ResponseHeaders!.Remove!);
        Assert.DoesNotContain("splitter:api.default.default", chain.Nodes.Keys);
    }

    [Fact]
    public void A_splitter_has_the_load_balancer_of_its_first_resolver_that_hashes()
    {
        DiscoveryChain chain = Compile(
            Http,
            """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":40,"Service":"a"},{"Weight":30,"Service":"b"},{"Weight":30,"Service":"c"}]}""",
            """{"Kind":"service-resolver","Name":"a","LoadBalancer":{"Policy":"random"}}""",
            """{"Kind":"service-resolver","Name":"b","LoadBalancer":{"Policy":"maglev"}}""",
            """{"Kind":"service-resolver","Name":"c","LoadBalancer":{"Policy":"ring_hash"}}""");

        Assert.Equal("maglev", chain.Start.LoadBalancer!.Policy);
    }

    [Theory]
    [InlineData("api.default.default.dc1", """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"api"}}""")]
    [InlineData("web.default.default.dc2", """{"Kind":"service-resolver","Name":"web","Redirect":{"Datacenter":"dc2"}}""")]
    [InlineData("api.default.default.external.east", """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"api","Peer":"east"}}""")]
    [InlineData("v2.api.default.default.dc1", """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"api","ServiceSubset":"v2"}}""", """{"Kind":"service-resolver","Name":"api","Subsets":{"v2":{}}}""")]
    [InlineData("v1.api.default.default.dc1", """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"api"}}""", """{"Kind":"service-resolver","Name":"api","DefaultSubset":"v1","Subsets":{"v1":{}}}""")]
    [InlineData("db.default.default.dc3", """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"api","Datacenter":"dc3"}}""", """{"Kind":"service-resolver","Name":"api","Redirect":{"Service":"db"}}""")]
    public void Redirects_and_default_subsets_lead_to_one_target(string target, params string[] entries)
    {
        DiscoveryChain chain = Compile(entries);

        Assert.Equal(target, chain.Start.Resolver!.Target);
        Assert.Equal([target], chain.Targets.Keys);
        Assert.False(chain.IsDefault);
    }

    [Theory]
    [InlineData("""{"*":{"Datacenters":["dc1","dc2","dc3"]}}""", "web.default.default.dc2 web.default.default.dc3")]
    [InlineData("""{"*":{"Service":"api","Datacenters":["dc2"]}}""", "api.default.default.dc2")]
    [InlineData("""{"*":{"Service":"api"}}""", "api.default.default.dc1")]
    [InlineData("""{"*":{"Targets":[{"Service":"api"},{"Peer":"east"},{"Datacenter":"dc2","ServiceSubset":"v1"}]}}""", "api.default.default.dc1 web.default.default.external.east v1.web.default.default.dc2")]
    [InlineData("""{"v1":{"Datacenters":["dc2"]}}""", "")]
    [InlineData("""{"*":{"Datacenters":["dc1"]}}""", "")]
    public void Failover_leads_to_other_targets_in_order(string failover, string targets)
    {
        DiscoveryChain chain = Compile($$"""{"Kind":"service-resolver","Name":"web","Subsets":{"v1":{} },"Failover":{{failover}} }""");

        Assert.Equal(targets, string.Join(' ', chain.Start.Resolver!.Failover ?? []));
    }

    [Fact]
    public void Failover_of_a_failover_target_has_no_effect_but_its_redirect_has()
    {
        DiscoveryChain chain = Compile(
            """{"Kind":"service-resolver","Name":"web","Failover":{"*":{"Targets":[{"Service":"a"},{"Service":"b"}]}}}""",
            """{"Kind":"service-resolver","Name":"a","Failover":{"*":{"Service":"c"}}}""",
            """{"Kind":"service-resolver","Name":"b","Redirect":{"Service":"d"}}""");

        Assert.Equal(["a.default.default.dc1", "d.default.default.dc1"], chain.Start.Resolver!.Failover!);
        Assert.Equal(["a.default.default.dc1", "d.default.default.dc1", "web.default.default.dc1"], chain.Targets.Keys);
    }

    [Fact]
    public void Failover_has_the_policy_of_all_services()
    {
        DiscoveryChain chain = Compile(
            """{"Kind":"proxy-defaults","FailoverPolicy":{"Mode":"order-by-locality","Regions":["east"]}}""",
            """{"Kind":"service-resolver","Name":"web","Failover":{"*":{"Service":"api"}}}""");

        Assert.Contains("""{"Targets":["api.default.default.dc1"],"Policy":"order-by-locality","Regions":["east"]}""", Json(chain), StringComparison.Ordinal);
    }

    [Fact]
    public void A_target_has_the_settings_of_its_service()
    {
        ChainTarget target = Assert.Single(Compile(
            """{"Kind":"proxy-defaults","MeshGateway":{"Mode":"remote"},"TransparentProxy":{"DialedDirectly":true}}""",
            """{"Kind":"service-defaults","Name":"web","ExternalSNI":"web.example.com","Meta":{"a":"b"}}""",
            """{"Kind":"service-resolver","Name":"web","ConnectTimeout":"12s","RequestTimeout":"3s"}""").Targets).Value;

        Assert.Equal(("web.example.com", "web.default.dc1.internal.td.consul", true), (target.Sni, target.ClusterName, target.IsExternal));
        Assert.Equal(("remote", true, 12_000_000_000), (target.MeshGatewayMode, target.DialedDirectly, target.ConnectTimeoutNs));
    }

    [Fact]
    public void The_service_of_a_peer_has_no_server_name()
    {
        ChainTarget target = Assert.Single(Compile("""{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"api","Peer":"east"}}""").Targets).Value;

        Assert.Equal(("", "", ""), (target.Sni, target.ClusterName, target.Name.Datacenter));
    }

    [Fact]
    public void Extensions_of_all_services_come_before_those_of_the_service()
    {
        DiscoveryChain chain = Compile(
            """{"Kind":"proxy-defaults","EnvoyExtensions":[{"Name":"builtin/lua"}]}""",
            """{"Kind":"service-defaults","Name":"web","Meta":{"a":"b"},"EnvoyExtensions":[{"Name":"builtin/wasm"}]}""");

        Assert.Equal(["builtin/lua", "builtin/wasm"], chain.EnvoyExtensions.Select(static extension => extension.Name));
        Assert.Equal("b", chain.ServiceMeta!["a"]);
    }

    [Theory]
    [InlineData("local", "grpc", 22, "98809527")]
    [InlineData("", "", 8, "e50f66eb")]
    [InlineData("", "tcp", 5, "")]
    public void Overrides_that_change_something_have_a_hash(string gateway, string protocol, int timeoutSeconds, string hash) =>
        Assert.Equal(hash, Compile(new ChainOverrides(gateway, protocol, timeoutSeconds * 1_000_000_000L)).CustomizationHash);

    [Fact]
    public void Overrides_win_over_all_entries()
    {
        DiscoveryChain chain = Compile(
            new ChainOverrides("none", "http2", 8_000_000_000),
            """{"Kind":"service-defaults","Name":"web","Protocol":"http","MeshGateway":{"Mode":"local"}}""",
            """{"Kind":"service-resolver","Name":"web","ConnectTimeout":"1s"}""");

        ChainTarget target = Assert.Single(chain.Targets).Value;
        Assert.Equal(("http2", "none", 8_000_000_000, 8_000_000_000), (chain.Protocol, target.MeshGatewayMode, target.ConnectTimeoutNs, chain.Start.Resolver!.ConnectTimeoutNs));
    }

    [Fact]
    public void A_protocol_without_requests_ignores_routers_and_splitters()
    {
        string[] entries = [Http, """{"Kind":"service-router","Name":"web"}""", """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":100,"Service":"api"}]}"""];

        Assert.Equal("router:web.default.default", Compile(entries).StartNode);
        Assert.Equal("resolver:web.default.default.dc1", Compile(new ChainOverrides(Protocol: "tcp"), entries).StartNode);
    }
}
