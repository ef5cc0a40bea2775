using Praetor.Api.Grpc.Patches;
using Praetor.Core.State.Catalog;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

public sealed class OverrideTests
{
    private const string OwnCluster = "{'@type':'type.googleapis.com/envoy.config.cluster.v3.Cluster','name':'own','connect_timeout':'9s'}";

    private static readonly string s_ownListener = $"{{'name':'own',{Address},'filter_chains':[{Chain(Tcp("db.dc1"))}]}}";

    [Fact]
    public void Without_settings_nothing_changes() => Assert.Equal(new TestProxy().Text, new TestProxy().Patch().Text);

    [Theory]
    [InlineData("envoy_local_cluster_json")]
    [InlineData("ENVOY_Local_Cluster_JSON")]
    public void The_local_cluster_replaces_that_of_the_app_and_those_of_exposed_paths(string key)
    {
        TestProxy proxy = new TestProxy(isHttp: false).With(key, OwnCluster).Patch();

        AssertJson("{'name':'own','connectTimeout':'9s'}", proxy.Cluster("own"));
        Assert.Equal("own", (string?)proxy.Last(Public)["cluster"]);
        Assert.DoesNotMatch("local_app|exposed_cluster", proxy.Text);
    }

    [Fact]
    public void The_public_listener_of_a_sidecar_with_named_ports_cannot_be_replaced()
    {
        TestProxy proxy = new TestProxy().With("envoy_public_listener_json", s_ownListener);
        proxy.Resources.Clusters.Add(new() { ["name"] = "local_app_port_" });

        Assert.EndsWith("it cannot lead to the named ports of the service", proxy.Failure(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_listener_of_an_upstream_is_replaced()
    {
        TestProxy proxy = new TestProxy().WithUpstream(Db, "envoy_listener_json", s_ownListener).Patch();

        Assert.Equal("OUTBOUND", (string?)proxy.Listener("own")["trafficDirection"]);
        Assert.DoesNotContain(Db, proxy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_cluster_of_an_upstream_keeps_its_TLS_its_endpoints_and_its_callers()
    {
        string plain = OwnCluster.Replace("'name'", "'transport_socket':{'name':'raw'},'type':'EDS','name'");

        TestProxy proxy = new TestProxy().WithUpstream(Db, "envoy_cluster_json", plain).Patch();

        Assert.Equal("db.dc1", (string?)proxy.Cluster("own")["transportSocket"]!["typedConfig"]!["sni"]);
        Assert.Equal(["pay.dc1", "own", "v1.shop", "v2.shop"], proxy.Resources.Endpoints.Select(each => (string?)each["clusterName"]));
        Assert.Equal("own", (string?)proxy.Last(Db)["cluster"]);
    }

    [Fact]
    public void Two_clusters_that_swap_their_names_keep_their_own_callers()
    {
        TestProxy proxy = new TestProxy().WithUpstream(Db, "envoy_cluster_json", "{'name':'pay.dc1'}")
            .WithUpstream(Pay, "envoy_cluster_json", "{'name':'db.dc1'}").Patch();

        Assert.Equal("db.dc1", (string?)proxy.Cluster((string)proxy.Last(Db)["cluster"]!)["transportSocket"]!["typedConfig"]!["sni"]);
    }

    [Theory]
    [InlineData("envoy_listener_json")]
    [InlineData("envoy_cluster_json")]
    public void Row_66_An_override_of_a_service_with_a_router_is_ignored_with_a_warning(string key)
    {
        TestProxy proxy = new TestProxy().WithUpstream(Shop, key, "{'name':'own'}").Patch();

        Assert.Equal(new TestProxy().Text, proxy.Text);
        Assert.Equal(
            [$"{key} of upstream \"{Shop}\" is ignored: the service has a router, splitter or resolver"], proxy.Resources.Problems);
    }

    [Fact]
    public void Of_two_clusters_with_one_name_the_later_is_left_out()
    {
        const string Key = "envoy_cluster_json", Own = "{'name':'own'}";

        TestProxy proxy = new TestProxy().WithUpstream(Pay, Key, Own).WithUpstream(Db, Key, Own).Patch();

        Assert.Equal([$"invalid {Key} of upstream \"{Db}\": another cluster has the name \"own\""], proxy.Resources.Faults);
        Assert.Equal("db.dc1", $"{proxy.Last(Db)["cluster"]}");
        Assert.Contains("'cluster':'own'", Quoted(proxy.Listener(Pay)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_broken_override_of_the_public_listener_closes_it_and_no_other() => Assert.Equal(
        [Pay, Db, Shop, Exposed],
        new TestProxy().With("envoy_public_listener_json", "{").Patch().Resources.Listeners.Select(static each => $"{each["name"]}"));

    [Fact]
    public void An_upstream_cannot_take_the_name_of_the_public_listener() => Assert.Equal(
        $"invalid envoy_listener_json of upstream \"{Db}\": another listener has the name \"{Public}\"",
        new TestProxy().WithUpstream(Db, "envoy_listener_json", s_ownListener.Replace("own", Public)).Failure());

    [Theory]
    [InlineData("{'name':'a','x':s3cret}", "JSON at line 1")]
    [InlineData("['s3cret']", "must be a JSON object")]
    [InlineData("{'name':'a','connect_timeout':'s3cret'}", "connect_timeout")]
    [InlineData("{'name':'a','colour':'s3cret'}", "colour")]
    [InlineData("{'@type':'type.googleapis.com/envoy.config.listener.v3.Listener','name':'s3cret'}", "must be type.googleapis.com/")]
    [InlineData("{'alt_stat_name':'s3cret'}", "name is required")]
    [InlineData("{'name':'a','transport_socket_matches':[{'name':'s3cret'}]}", "would replace the TLS")]
    public void A_broken_override_names_its_key_and_the_cause_but_no_value(string json, string cause)
    {
        string error = new TestProxy().WithUpstream(Db, "envoy_cluster_json", json).Failure();

        Assert.StartsWith($"invalid envoy_cluster_json of upstream \"{Db}\": ", error, StringComparison.Ordinal);
        Assert.Contains(cause, error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Tracing_is_replaced_except_on_exposed_paths_and_upstreams_of_peers()
    {
        var proxy = new TestProxy();
        proxy.AddListener("pay?peer=east:127.0.0.1:9400", "OUTBOUND", Chain(Manager(Inline("pay.east"))));

        proxy.With("envoy_listener_tracing_json", "{'random_sampling':{'value':5}}").Patch();

        Assert.Equal([Public, Pay, Shop], proxy.Resources.Listeners
            .Where(each => Quoted(each).Contains("'tracing':{'randomSampling':{'value':5}}", StringComparison.Ordinal))
            .Select(each => (string?)each["name"]));
    }

    [Fact]
    public void Broken_tracing_is_only_a_warning()
    {
        TestProxy proxy = new TestProxy().With("envoy_listener_tracing_json", "{").Patch();

        Assert.Equal(new TestProxy().Text, proxy.Text);
        Assert.StartsWith("invalid envoy_listener_tracing_json: ", Assert.Single(proxy.Resources.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Central_overrides_for_sidecars_leave_a_gateway_alone()
    {
        TestProxy proxy = new TestProxy().With("envoy_local_cluster_json", "{");
        proxy.Proxy = proxy.Proxy with { Kind = ServiceKinds.MeshGateway };

        Assert.Equal(new TestProxy().Text, proxy.Patch().Text);
    }
}
