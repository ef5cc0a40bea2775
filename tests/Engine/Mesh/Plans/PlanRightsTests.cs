using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Plans and explanations for a token that may not read the service <c>bank</c>. Documents have apostrophes for quotes.</summary>
public sealed class PlanRightsTests
{
    private const string Marked = "marked";
    private const string ReadsAll = """service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }""";
    private const string WithBank = $$"""service "own" { policy = "write" } {{ReadsAll}}""";
    private const string WithoutBank = $$"""service "bank" { policy = "deny" } {{WithBank}}""";
    private const string Lacks = "calls to \"bank\" fail: the proxy's token lacks permission 'service:read' on \"bank\"";
    private const string Redirect = "{'Kind':'service-resolver','Name':'shop','Redirect':{'Service':'bank'}}";

    private static readonly string[] s_entries =
    [
        "{'Kind':'proxy-defaults','Config':{'protocol':'http'}}",
        "{'Kind':'service-resolver','Name':'bank','DefaultSubset':'marked','Subsets':{'marked':{},'v2':{}}}",
        "{'Kind':'service-splitter','Name':'bank','Splits':[{'Weight':100,'RequestHeaders':{'Set':{'a':'marked'}}}]}",
        "{'Kind':'service-router','Name':'bank','Routes':[{'Match':{'HTTP':{'PathPrefix':'/marked'}},'Destination':{'Service':'marked'}}]}",
        "{'Kind':'service-intentions','Name':'bank','Sources':[{'Name':'marked','Action':'allow'}]}",
    ];

    [Theory]
    [InlineData("bank", "")]
    [InlineData("shop", Redirect)]
    [InlineData("shop", "{'Kind':'service-resolver','Name':'shop','Failover':{'*':{'Service':'bank'}}}")]
    [InlineData("shop", "{'Kind':'service-splitter','Name':'shop','Splits':[{'Weight':50},{'Weight':50,'Service':'bank'}]}")]
    [InlineData("shop", "{'Kind':'service-router','Name':'shop','Routes':[{'Destination':{'Service':'bank'}}]}")]
    public void A_sidecar_learns_nothing_of_a_hidden_service_on_any_way(string upstream, string entry) =>
        AssertHidden(Mesh(Sidecar(upstream), entry), Lacks);

    [Fact]
    public void Routes_to_readable_services_stay_beside_one_to_a_subset_of_a_hidden_service()
    {
        MeshState mesh = Mesh(Sidecar("shop"), """
            {'Kind':'service-router','Name':'shop',
             'Routes':[{'Match':{'HTTP':{'PathPrefix':'/b'}},'Destination':{'Service':'bank','ServiceSubset':'v2'}}]}
            """);

        ProxyPlan plan = Plan(mesh, WithoutBank);

        Assert.Equal(MeshState.Ways(Plan(mesh, WithBank)), MeshState.Ways(plan));
        Assert.Equal("10.0.0.2:21002*1", MeshState.Endpoints(plan, "shop.default.dc1.internal.td.consul"));
        Assert.Equal("", MeshState.Endpoints(plan, "v2.bank.default.dc1.internal.td.consul"));
    }

    [Fact]
    public void An_ingress_gateway_learns_nothing_of_a_hidden_service() => AssertHidden(Mesh(Gateway(ServiceKinds.IngressGateway),
        "{'Kind':'ingress-gateway','Name':'own','Listeners':[{'Port':80,'Protocol':'http','Services':[{'Name':'bank'}]}]}"), Lacks);

    [Fact]
    public void An_api_gateway_learns_nothing_of_a_hidden_service() => AssertHidden(Mesh(Gateway(ServiceKinds.ApiGateway),
        "{'Kind':'api-gateway','Name':'own','Listeners':[{'Name':'l','Port':80,'Protocol':'http'}]}",
        "{'Kind':'bound-api-gateway','Name':'own','Listeners':[{'Name':'l','Routes':[{'Kind':'http-route','Name':'r'}]}]}",
        """
        {'Kind':'http-route','Name':'r','Parents':[{'Name':'own'}],
         'Rules':[{'Services':[{'Name':'bank','Filters':{'Headers':[{'Set':{'b':'marked'}}]}}]}]}
        """), Lacks);

    [Fact]
    public void A_terminating_gateway_learns_nothing_of_a_hidden_service() => AssertHidden(Terminating(), Lacks);

    [Fact]
    public void A_terminating_gateway_learns_no_intentions_that_its_token_may_not_read()
    {
        ProxyPlan plan = Plan(Terminating(), $$"""service "bank" { policy = "read" intentions = "deny" } {{WithBank}}""");

        Assert.DoesNotContain(Marked, MeshState.Json(plan), StringComparison.Ordinal);
        Assert.EndsWith("'intention:read' on \"bank\"", Assert.Single(plan.Problems).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ServiceKinds.ConnectProxy)]
    [InlineData(ServiceKinds.TerminatingGateway)]
    [InlineData(ServiceKinds.MeshGateway)]
    public void A_proxy_for_all_services_does_not_even_learn_the_name_of_a_hidden_destination(string kind)
    {
        var transparent = new ServiceProxy { DestinationServiceName = "own", Mode = "transparent" };
        MeshState mesh = Mesh(
            kind == ServiceKinds.ConnectProxy ? Gateway(kind) with { Proxy = transparent } : Gateway(kind),
            "{'Kind':'service-defaults','Name':'far','Protocol':'tcp','Destination':{'Addresses':['marked.example'],'Port':443}}",
            "{'Kind':'terminating-gateway','Name':'own','Services':[{'Name':'*'}]}");

        string hidden = MeshState.Json(Plan(mesh, $$"""service "far" { policy = "deny" } {{WithoutBank}}"""));

        Assert.Contains("far.default", MeshState.Json(Plan(mesh, WithBank)), StringComparison.Ordinal);
        Assert.DoesNotMatch("far|bank|marked", hidden);
    }

    [Fact]
    public void A_service_identity_gets_the_whole_plan()
    {
        MeshState mesh = Mesh(Sidecar("shop"), Redirect);

        Assert.Equal(MeshState.Json(mesh.Plan("own")), MeshState.Json(Plan(mesh, AclTemplate.Service.Expand("own", []).Rules.Text)));
    }

    [Fact]
    public void An_explanation_ends_at_a_hidden_service()
    {
        var call = new CallQuestion("own", "shop", "/", "GET", "dc1", IntentionDecision.Default("", aclAllows: true));

        CallExplanation explanation = CallExplainer.Explain(Visible(Mesh(Sidecar("shop"), Redirect), WithoutBank), call);

        Assert.DoesNotMatch("marked|/bank|21001", CompactJson.Of(json =>
        {
            json.BeginObject();
            explanation.WriteMembers(json);
            json.EndObject();
        }));
        Assert.Equal(["the way ends at bank, which the token may not read"], explanation.Obstacles);
    }

    private static void AssertHidden(MeshState mesh, string problem)
    {
        ProxyPlan plan = Plan(mesh, WithoutBank);

        Assert.Contains(Marked, MeshState.Json(Plan(mesh, WithBank)), StringComparison.Ordinal);
        Assert.DoesNotMatch("marked|21001", MeshState.Json(plan));
        Assert.Equal(problem, Assert.Single(plan.Problems).Text);
    }

    private static MeshState Terminating() =>
        Mesh(Gateway(ServiceKinds.TerminatingGateway), "{'Kind':'terminating-gateway','Name':'own','Services':[{'Name':'bank'}]}");

    private static ServiceRecord Gateway(string kind) => new() { Id = "own", Name = "own", Kind = kind, Port = 8443 };

    private static ServiceRecord Sidecar(string upstream) => Gateway(ServiceKinds.ConnectProxy) with
    {
        Proxy = new ServiceProxy { DestinationServiceName = "own", Upstreams = [new() { DestinationName = upstream, LocalBindPort = 1 }] },
    };

    private static MeshState Mesh(ServiceRecord own, params string[] entries)
    {
        var mesh = new MeshState([.. s_entries.Concat(entries).Where(static each => each.Length > 0).Select(Json)]);
        mesh.RegisterSidecar("bank", 21001);
        mesh.RegisterSidecar("shop", 21002);
        mesh.Register(own);
        return mesh;
    }

    private static string Json(string text) => text.Replace('\'', '"');

    private static StateRoot Visible(MeshState mesh, string rules) =>
        mesh.Root.VisibleTo(new RuledCallers(new Dictionary<string, string> { ["t"] = rules }).CallerOf("t")!.Authorizer);

    private static ProxyPlan Plan(MeshState mesh, string rules) =>
        ProxyPlanner.Make(Visible(mesh, rules), new PlanRequest("node-own", "own", "dc1", AllowsByDefault: true)).Plan!;
}
