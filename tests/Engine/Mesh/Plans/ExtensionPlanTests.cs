using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Extensions of Envoy, which the built-in proxy does not have (dataplane 10). The sidecar of web calls api.</summary>
public sealed class ExtensionPlanTests
{
    private const string Required = "{'Name':'builtin/ext-authz','Required':true}";
    private const string Lambda = "{'Name':'builtin/aws/lambda','Required':true}";
    private const string Closed =
        "all listeners stay closed: the built-in proxy cannot apply the required extension \"builtin/ext-authz\"";

    [Theory]
    [InlineData("service-defaults", "web")]
    [InlineData("proxy-defaults", "global")]
    public void A_required_extension_closes_all_listeners(string kind, string name)
    {
        ProxyPlan plan = Mesh(Entry(kind, name, Required)).Plan("web-21000");

        Assert.Empty(plan.Listeners);
        Assert.Equal(Closed, Assert.Single(plan.Problems).Text);
    }

    [Fact]
    public void An_optional_authorizer_is_a_problem_of_its_own_kind()
    {
        ProxyPlan plan = Mesh(Entry("service-defaults", "web", "{'Name':'builtin/ext-authz'}")).Plan("web-21000");

        Assert.Equal(ProblemKind.Authorizer, Assert.Single(plan.Problems).Kind);
    }

    [Fact]
    public void An_optional_extension_is_only_a_problem()
    {
        ProxyPlan plan = Mesh(Entry("service-defaults", "web", "{'Name':'builtin/lua'}")).Plan("web-21000");

        Assert.Equal(2, plan.Listeners.Count);
        Assert.Equal("the built-in proxy does not apply the extension \"builtin/lua\"", Assert.Single(plan.Problems).Text);
    }

    [Theory]
    [InlineData(true, "{'Name':'builtin/lua'}")]
    [InlineData(false, Required)]
    public void Neither_registration_nor_entry_overrides_what_the_other_requires(bool isRequired, string ofEntry)
    {
        var mesh = new MeshState(Entry("service-defaults", "web", ofEntry));
        mesh.RegisterSidecar("web", 21000, proxy: new ServiceProxy { EnvoyExtensions = [new("builtin/wasm", isRequired, null, "", "")] });

        Assert.Empty(mesh.Plan("web-21000").Listeners);
    }

    [Theory]
    [InlineData("connect-proxy", 0, 1)]
    [InlineData("mesh-gateway", 2, 0)]
    public void An_extension_closes_only_the_kind_of_proxies_that_it_is_for(string type, int ofSidecar, int ofGateway)
    {
        string extension = $"{{'Name':'builtin/lua','Required':true,'Arguments':{{'ProxyType':'{type}'}}}}";
        MeshState mesh = Mesh(Entry("proxy-defaults", "global", extension));
        mesh.Register(MeshState.Gateway(8443));

        Assert.Equal((ofSidecar, ofGateway), (mesh.Plan("web-21000").Listeners.Count, mesh.Plan("gw8443").Listeners.Count));
    }

    [Fact]
    public void Of_two_spellings_of_ProxyType_the_exact_one_counts()
    {
        const string Lua = "{'Name':'builtin/lua','Required':true,'Arguments':{'PROXYTYPE':'api-gateway','ProxyType':'connect-proxy'}}";

        Assert.Empty(Mesh(Entry("service-defaults", "web", Lua)).Plan("web-21000").Listeners);
    }

    [Theory]
    [InlineData(Required, "10.0.0.1:21001*1", 0)]
    [InlineData(Lambda, "", 1)]
    public void Callers_are_concerned_only_by_the_extension_that_they_would_apply(string extension, string endpoints, int problems)
    {
        ProxyPlan plan = Mesh(Entry("service-defaults", "api", extension)).Plan("web-21000");

        Assert.Equal((endpoints, problems), (MeshState.Endpoints(plan, "api.default.dc1.internal.td.consul"), plan.Problems.Count));
    }

    [Theory]
    [InlineData("web")]
    [InlineData("api")]
    public void An_explanation_names_the_extension_that_closes_either_side(string service)
    {
        var call = new CallQuestion("web", "api", "/", "GET", "dc1", IntentionDecision.Default("", aclAllows: true));

        CallExplanation explanation = CallExplainer.Explain(Mesh(Entry("service-defaults", service, Required)).Root, call);

        Assert.False(explanation.Arrives);
        Assert.Equal([$"proxies of {service}: {Closed}"], explanation.Obstacles);
    }

    private static string Entry(string kind, string name, string extension) =>
        $"{{'Kind':'{kind}','Name':'{name}','EnvoyExtensions':[{extension}]}}".Replace('\'', '"');

    private static MeshState Mesh(string entry)
    {
        var mesh = new MeshState(entry);
        mesh.RegisterSidecar("web", 21000, proxy: new ServiceProxy { Upstreams = [new() { DestinationName = "api", LocalBindPort = 1 }] });
        mesh.RegisterSidecar("api", 21001);
        return mesh;
    }
}
