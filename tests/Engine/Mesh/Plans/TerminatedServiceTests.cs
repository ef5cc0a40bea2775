using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Calls to a service outside the mesh, which go through a terminating gateway (mesh 6, dataplane 7.4).</summary>
public sealed class TerminatedServiceTests
{
    private const string Gateway = """{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"legacy"}]}""";
    private const string Subset = """{"Kind":"service-resolver","Name":"legacy","DefaultSubset":"v1","Subsets":{"v1":{"Filter":"Service.Meta.version == v1","OnlyPassing":true}}}""";

    [Theory]
    [InlineData("legacy.default.dc1.internal.td.consul", Gateway)]
    [InlineData("legacy.default.dc1.internal.td.consul", """{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"*"}]}""")]
    [InlineData("v1.legacy.default.dc1.internal.td.consul", Gateway, Subset)]
    public void Plan_explanation_and_catalog_name_the_same_gateway(string cluster, params string[] entries)
    {
        var mesh = new MeshState(entries);
        mesh.RegisterSidecar("web", 21000, proxy: new ServiceProxy { Upstreams = [new ServiceUpstream { DestinationName = "legacy", LocalBindPort = 9100 }] });
        mesh.Register(new ServiceRecord { Id = "legacy", Name = "legacy", Port = 90 });
        mesh.Register(new ServiceRecord { Id = "out", Name = "out", Port = 8443, Kind = ServiceKinds.TerminatingGateway }, CheckStatus.Warning);
        // A service of the same name that is no gateway.
        mesh.Register(new ServiceRecord { Id = "other", Name = "out", Port = 80 });

        CallExplanation explanation = CallExplainer.Explain(mesh.Root, new CallQuestion("web", "legacy", "/", "GET", "dc1", IntentionDecision.Default("", aclAllows: true)));

        Assert.Equal("10.0.0.193:8443*1", MeshState.Endpoints(mesh.Plan("web-21000"), cluster));
        Assert.Empty(explanation.Obstacles);
        CallInstance gateway = Assert.Single(Assert.Single(explanation.Parts).Instances);
        Assert.Equal(new CallInstance("node-out", "out", "10.0.0.193", 8443, true, Gateway: "out"), gateway);
        Assert.Equal(["out"], MeshView.Endpoints(mesh.Root, "legacy").View.Instances.Select(static instance => instance.Service.Id));
    }
}
