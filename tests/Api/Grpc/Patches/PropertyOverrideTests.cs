using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Core.State.Catalog;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

public sealed class PropertyOverrideTests
{
    [Theory]
    [InlineData("inbound", true)]
    [InlineData("outbound", false)]
    public void The_cluster_of_a_named_port_is_inbound(string direction, bool isChanged)
    {
        var proxy = new TestProxy();
        proxy.Resources.Clusters.Add(new() { ["name"] = "local_app_port_admin" });

        proxy.With(Patch("'Op':'add','Path':'/per_connection_buffer_limit_bytes','Value':4242", "cluster", direction, "")).Patch();

        Assert.Equal(isChanged, proxy.Cluster("local_app_port_admin").ContainsKey("perConnectionBufferLimitBytes"));
    }

    [Theory]
    [InlineData("cluster", "inbound", "", "/per_connection_buffer_limit_bytes", "local_app")]
    [InlineData("cluster", "outbound", "", "/per_connection_buffer_limit_bytes", "pay.dc1 db.dc1 v1.shop v2.shop")]
    [InlineData("cluster", "outbound", "shop", "/per_connection_buffer_limit_bytes", "v1.shop v2.shop")]
    [InlineData("cluster-load-assignment", "inbound", "", "/policy/overprovisioning_factor", "local_app")]
    [InlineData("cluster-load-assignment", "outbound", "db", "/policy/overprovisioning_factor", "db.dc1")]
    [InlineData("listener", "inbound", "", "/tcp_backlog_size", Public)]
    [InlineData("listener", "outbound", "", "/tcp_backlog_size", Pay + " " + Db + " " + Shop)]
    [InlineData("listener", "outbound", "pay", "/tcp_backlog_size", Pay)]
    [InlineData("listener", "outbound", "pa", "/tcp_backlog_size", "")]
    [InlineData("route", "inbound", "", "/max_direct_response_body_size_bytes", Public)]
    [InlineData("route", "outbound", "", "/max_direct_response_body_size_bytes", Pay + " shop")]
    [InlineData("route", "outbound", "shop", "/max_direct_response_body_size_bytes", "shop")]
    public void A_patch_changes_the_resources_that_its_filter_selects(
        string type, string direction, string service, string path, string names)
    {
        string services = service.Length > 0 ? $",'Services':[{{'Name':'{service}'}}]" : "";

        TestProxy proxy = new TestProxy().With(Patch($"'Op':'add','Path':'{path}','Value':4242", type, direction, services)).Patch();

        IEnumerable<JsonObject> changed = proxy.Text.Split('\n').Where(line => line.Contains("4242", StringComparison.Ordinal))
            .Select(Node);
        Assert.Equal(names, string.Join(' ', changed.Select(each => each["name"] ?? each["clusterName"])));
    }

    [Theory]
    [InlineData("'/outlier_detection/max_ejection_percent','Value':0", "outlierDetection", "{'consecutive5xx':3,'maxEjectionPercent':0}")]
    [InlineData("'/outlierDetection','Value':[{'max_ejection_percent':5}]", "outlierDetection", "{'maxEjectionPercent':5}")]
    [InlineData(
        "'/upstream_connection_options/tcp_keepalive/keepalive_probes','Value':5",
        "upstreamConnectionOptions",
        "{'tcpKeepalive':{'keepaliveProbes':5}}")]
    [InlineData("'/lb_policy','Value':'RANDOM'", "lbPolicy", "'RANDOM'")]
    [InlineData("'/connect_timeout','Value':'2s'", "connectTimeout", "'2s'")]
    [InlineData("'/connect_timeout','Value':{'seconds':2,'nanos':5000000}", "connectTimeout", "'2.005s'")]
    [InlineData("'/connect_timeout/seconds','Value':7", "connectTimeout", "'7s'")]
    [InlineData("'/cluster_type/name','Value':'other'", "type", "null")]
    public void Add_sets_a_field_makes_its_parents_and_clears_its_rivals(string pathAndValue, string field, string expected) =>
        AssertJson(expected, new TestProxy().With(Patch("'Op':'add','Path':" + pathAndValue)).Patch().Cluster("db.dc1")[field]);

    [Fact]
    public void Add_sets_a_list_of_plain_values() => AssertJson(
        "['a','b']",
        new TestProxy().With(Patch("'Op':'add','Path':'/internal_only_headers','Value':['a','b']", "route")).Patch()
            .Resources.Routes[0]["internalOnlyHeaders"]);

    [Fact]
    public void Remove_clears_a_field() => AssertJson(
        "{}",
        new TestProxy().With(Patch("'Op':'remove','Path':'/outlier_detection/consecutive_5xx'")).Patch()
            .Cluster("db.dc1")["outlierDetection"]);

    [Fact]
    public void Remove_makes_no_parents() => Assert.Equal(
        new TestProxy().Text,
        new TestProxy().With(Patch("'Op':'remove','Path':'/upstream_connection_options/tcp_keepalive'")).Patch().Text);

    [Theory]
    [InlineData("'Op':'add','Path':'/stat_prefix'", "Value is required")]
    [InlineData("'Op':'remove','Path':'/stat_prefix','Value':1", "Value has no meaning")]
    [InlineData("'Op':'move','Path':'/stat_prefix'", "Op must be add or remove")]
    [InlineData("'Op':'remove','Path':'/'", "Path /: unknown field")]
    [InlineData("'Op':'remove','Path':'/colour'", "Path /colour: unknown field")]
    [InlineData("'Op':'remove','Path':'/filter_chains/0/transport_socket'", "Path /filter_chains: can only be set as a whole")]
    [InlineData("'Op':'remove','Path':'/name'", "Path must not be the name")]
    [InlineData("'Op':'add','Path':'/tcp_backlog_size','Value':'many'", "Value does not fit")]
    [InlineData("'Op':'add','Path':'/use_original_dst','Value':true", "Path is not allowed")]
    [InlineData("'Op':'remove','Path':'/default_filter_chain/transport_socket'", "Path is not allowed")]
    [InlineData("'Op':'add','Path':'/filter_chains','Value':[{'name':'plain'}]", "Value must be a plain value")]
    [InlineData("'Op':'add','Path':'/default_filter_chain','Value':{'filters':[{'name':'lua'}]}", "Value must be a plain value")]
    [InlineData("'Op':'add','Path':'/default_filter_chain/transport_socket/typed_config','Value':{'@type':'a/b'}", "Path must not lead")]
    public void A_wrong_patch_is_refused_when_it_is_written(string members, string expected) => Assert.StartsWith(
        "invalid EnvoyExtensions[0][builtin/property-override]: Patches[0]." + expected,
        Assert.Single(PatchRulesTests.ProblemsOf(null, [Patch(members, "listener", "inbound")])),
        StringComparison.Ordinal);

    [Fact]
    public void Debug_lists_all_fields_in_place_of_ten()
    {
        EnvoyExtension brief = Patch("'Op':'remove','Path':'/colour'");

        List<string> problems = PatchRulesTests.ProblemsOf(
            null, [brief, brief with { ArgumentsJson = "{\"Debug\":true," + brief.ArgumentsJson![1..] }]);

        Assert.Equal(10, problems[0].Split("which has ")[1].Split(" and more")[0].Split(", ").Length);
        Assert.True(problems[1].Split(", ").Length > 20, problems[1]);
    }

    [Theory]
    [InlineData("'/request_headers_to_add/header','Value':{'key':'a','value':'%ENVIRONMENT(A)%'}")]
    [InlineData("'/request_headers_to_add','Value':{'header':{'key':'a','value':'%ENVIRONMENT(A)%'}}")]
    [InlineData("'/request_headers_to_add','Value':[{'header':{'key':'a','value':'%ENVIRONMENT(A)%'}}]")]
    public void No_patch_reaches_the_value_of_a_header(string pathAndValue) => Assert.StartsWith("failed to construct",
        new TestProxy().With(Patch("'Op':'add','Path':" + pathAndValue, "route")).Failure(), StringComparison.Ordinal);

    private static EnvoyExtension Patch(string members, string type = "cluster", string direction = "outbound", string services = "") =>
        Extension(
            "property-override",
            $"{{'Patches':[{{'ResourceFilter':{{'ResourceType':'{type}','TrafficDirection':'{direction}'{services}}},{members}}}]}}");
}
