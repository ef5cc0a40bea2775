using System.Text.Json.Nodes;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Simulation;
using Praetor.Tests.Grpc.Xds;
using static Praetor.Tests.Grpc.Ads.GuardedRoutesTests;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>What lets a cluster change without a lost call, as it is in the bytes that Envoy gets (dataplane 5.6).</summary>
public sealed class ChangingClustersTests
{
    private const string Db = "db.default.dc1.internal.td.consul";

    [Theory]
    [InlineData("'Service':'green'")]
    [InlineData("'Service':'blue','ServiceSubset':'v1'")]
    [InlineData("'Service':'blue','Datacenter':'dc2'")]
    [InlineData("'Service':'blue','Peer':'east'")]
    public void Another_target_in_the_same_place_of_a_failover_has_other_endpoints(string target)
    {
        static string EndpointsOf(string target)
        {
            Served served = ServedBy(Scene.Sidecar().Peered("tcp", "blue").Resolver("blue", "'Subsets':{'v1':{'OnlyPassing':true}}")
                .Resolver("db", $"'Failover':{{'*':{{'Targets':[{{{target}}}]}}}}"));
            return served.Find(XdsType.Endpoints, served.Find(XdsType.Cluster, $"failover-target~1~{Db}")!.Child)!.Name;
        }

        Assert.NotEqual(EndpointsOf("'Service':'blue'"), EndpointsOf(target));
    }

    [Fact]
    public void A_cluster_whose_name_tells_its_target_lends_that_to_its_endpoints() =>
        Assert.Equal(Db, ServedBy(Scene.Sidecar()).Find(XdsType.Cluster, Db)!.Child);

    [Theory]
    [InlineData("{}", "0s")]
    [InlineData("{'xds_fetch_timeout_ms':0}", "0s")]
    [InlineData("{'xds_fetch_timeout_ms':2000}", "2s")]
    public void Endpoints_are_awaited_without_a_limit_unless_the_user_sets_one(string config, string timeout) => Assert.Equal(
        [timeout, timeout],
        Contents(ServedBy(Scene.Sidecar(config)), XdsType.Cluster).All("edsConfig")
            .Select(static each => $"{each["initialFetchTimeout"]}"));

    [Theory]
    [InlineData("Upstreams/defaults", "local_app", true)]
    [InlineData("Upstreams/defaults", Db, true)]
    [InlineData("Upstreams/failover", $"failover-target~1~{Db}", true)]
    [InlineData("Ingress/defaults", Db, true)]
    [InlineData("Upstreams/resolver-http", Db, false)]
    [InlineData("Inbound/exposed-paths", "local_app", false)]
    public void A_cluster_of_tcp_that_no_route_leads_to_speaks_the_HTTP_of_its_caller(string scene, string cluster, bool follows)
    {
        JsonObject content = ServedBy(SceneOf(scene)).Find(XdsType.Cluster, cluster)!.Content!;

        Assert.Equal(
            follows ? ["""{"httpProtocolOptions":{},"http2ProtocolOptions":{}}"""] : [],
            content.All("useDownstreamProtocolConfig").Select(static each => each.ToJsonString()));
    }

    [Fact]
    public void A_patch_of_endpoints_finds_those_of_a_failover()
    {
        Served served = ServedBy(SceneOf("Upstreams/failover").Entry("service-defaults", "web", """
            'EnvoyExtensions':[{'Name':'builtin/property-override','Arguments':{'Patches':[
            {'Op':'add','Path':'/policy/overprovisioning_factor','Value':123,
            'ResourceFilter':{'ResourceType':'cluster-load-assignment','TrafficDirection':'outbound','Services':[{'Name':'db'}]}}]}}]
            """));

        Assert.Equal(
            served.All(XdsType.Cluster).Where(static each => each.Name.StartsWith("failover", StringComparison.Ordinal))
                .Select(static each => each.Child),
            served.All(XdsType.Endpoints).Where(static each => each.Content!.ContainsKey("policy")).Select(static each => each.Name));
    }
}
