using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>What a plan has only for Envoy (dataplane 8, 9, 10). The sidecar of web calls api.</summary>
public sealed class EnvoyPlanTests
{
    private const string Web = "web-21000";
    private const string Api = "api.default.dc1.internal.td.consul";
    private const string Guard =
        "{'Kind':'service-defaults','Name':'web','EnvoyExtensions':[{'Name':'builtin/ext-authz','Required':true}]}";
    private const string Lambda =
        "{'Kind':'service-defaults','Name':'api','EnvoyExtensions':[{'Name':'builtin/lua'},{'Name':'builtin/aws/lambda','Required':true}]}";

    [Fact]
    public void The_plan_of_a_built_in_proxy_has_nothing_for_Envoy() =>
        Assert.DoesNotContain("Envoy", MeshState.Json(Mesh().Plan(Web)), StringComparison.Ordinal);

    [Fact]
    public void Apart_from_its_own_part_the_plan_of_an_Envoy_is_the_same()
    {
        MeshState mesh = Mesh("{'Kind':'proxy-defaults','Mode':'transparent'}");

        Assert.Equal(MeshState.Json(mesh.Plan(Web)), MeshState.Json(Make(mesh.Root).Plan! with { Envoy = null }));
    }

    [Fact]
    public void Required_extensions_are_passed_on_and_close_nothing()
    {
        ProxyPlan plan = Make(Mesh(Guard, Lambda).Root).Plan!;

        Assert.Equal((2, "10.0.0.1:21001*1"), (plan.Listeners.Count, MeshState.Endpoints(plan, Api)));
        Assert.Empty(plan.Problems);
        Assert.Equal("builtin/ext-authz", Assert.Single(plan.Envoy!.Extensions).Name);
        Assert.True(plan.Envoy.Called is [{ Service: "api", Clusters: [Api], Extensions: [{ Name: "builtin/aws/lambda" }] }]);
    }

    [Fact]
    public void A_terminating_gateway_applies_the_extensions_of_a_service_in_place_of_its_callers()
    {
        MeshState mesh = Mesh(Lambda, "{'Kind':'terminating-gateway','Name':'gw','Services':[{'Name':'api'}]}");
        PlannedProxy before = Make(mesh.Root);
        mesh.Register(new ServiceRecord { Id = "gw", Name = "gw", Kind = ServiceKinds.TerminatingGateway, Port = 8443 });

        Assert.Empty(Assert.Single(before.At(mesh.Root).Plan!.Envoy!.Called).Extensions);
        Assert.True(Make(mesh.Root, "gw").Plan!.Envoy!.Called is [{ Clusters: [Api], Extensions: [_] }]);
    }

    [Fact]
    public void An_upstream_has_its_merged_settings_and_a_cluster_until_a_resolver_decides()
    {
        MeshState mesh = Mesh("{'Kind':'service-defaults','Name':'web','UpstreamConfig':{'Defaults':{'EnvoyClusterJSON':'x'}}}");
        Assert.Equal(
            [new PlanUpstream("api:127.0.0.1:9100", Api, """{"envoy_cluster_json":"x"}""")], Make(mesh.Root).Plan!.Envoy!.Upstreams);

        mesh.Write("""{"Kind":"service-resolver","Name":"api","Failover":{"*":{"Service":"old"}}}""");
        PlanEnvoy envoy = Make(mesh.Root).Plan!.Envoy!;

        Assert.Equal("", Assert.Single(envoy.Upstreams).Cluster);
        Assert.Equal([Api, $"failover-target~0~{Api}", $"failover-target~1~{Api}"], Assert.Single(envoy.Called).Clusters);
    }

    [Fact]
    public void A_changed_setting_changes_only_the_hash_for_Envoy()
    {
        MeshState before = Mesh(), after = Mesh("{'Kind':'proxy-defaults','Config':{'xds_fetch_timeout_ms':1}}");

        Assert.Equal(before.Make(Web).ContentHash, after.Make(Web).ContentHash);
        Assert.NotEqual(Make(before.Root).ContentHash, Make(after.Root).ContentHash);
    }

    [Fact]
    public void The_extensions_of_a_service_need_the_right_to_read_it() =>
        Assert.DoesNotContain("lambda", MeshState.Json(Make(Visible(Mesh(Lambda), "")).Plan!), StringComparison.Ordinal);

    [Theory]
    [InlineData("mesh = \"read\"", 1)]
    [InlineData("", 0)]
    public void The_files_of_a_certificate_need_the_right_to_read_its_entry(string rule, int files)
    {
        MeshState mesh = Mesh(
            "{'Kind':'file-system-certificate','Name':'f','Certificate':'/f.crt','PrivateKey':'/f.key'}",
            """
            {'Kind':'api-gateway','Name':'web','Listeners':[{'Name':'l','Port':80,'Protocol':'http',
            'TLS':{'Certificates':[{'Kind':'file-system-certificate','Name':'f'}]}}]}
            """,
            "{'Kind':'bound-api-gateway','Name':'web','Listeners':[{'Name':'l','Routes':[{'Kind':'http-route','Name':'r'}]}]}");
        mesh.Register(new ServiceRecord { Id = "gw", Name = "web", Kind = ServiceKinds.ApiGateway, Port = 8443 });
        ProxyPlan plan = Make(Visible(mesh, rule), "gw").Plan!;

        Assert.Equal((files, 1 - files), (plan.Envoy!.CertificateFiles.Count, plan.Problems.Count));
    }

    private static StateRoot Visible(MeshState mesh, string rule) => mesh.Root.VisibleTo(new RuledCallers(new Dictionary<string, string>
    {
        ["t"] = $$"""service_prefix "web" { policy = "write" } node_prefix "" { policy = "read" } {{rule}}""",
    }).CallerOf("t")!.Authorizer);

    private static PlannedProxy Make(StateRoot root, string id = Web) =>
        ProxyPlanner.Make(root, new PlanRequest($"node-{id}", id, "dc1", AllowsByDefault: true) { IsForEnvoy = true });

    private static MeshState Mesh(params string[] entries)
    {
        var mesh = new MeshState([.. entries.Select(static entry => entry.Replace('\'', '"'))]);
        mesh.RegisterSidecar("api", 21001);
        mesh.RegisterSidecar(
            "web", 21000, proxy: new ServiceProxy { Upstreams = [new() { DestinationName = "api", LocalBindPort = 9100 }] });
        return mesh;
    }
}
