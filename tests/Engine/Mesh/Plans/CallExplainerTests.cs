using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Why one service reaches another or not (mesh 14).</summary>
public sealed class CallExplainerTests
{
    private const string Http = """{"Kind":"proxy-defaults","Config":{"protocol":"http"}}""";
    private static readonly ServiceProxy s_toApi = new() { Upstreams = [new ServiceUpstream { DestinationName = "api", LocalBindPort = 9100 }] };

    private static CallExplanation Explain(MeshState mesh, string destination = "api", string source = "web") =>
        CallExplainer.Explain(mesh.Root, new(source, destination, "/", "GET", "dc1", IntentionDecision.Default("", aclAllows: true)));

    private static MeshState Mesh(params string[] entries)
    {
        var mesh = new MeshState(entries);
        mesh.RegisterSidecar("web", 21000, proxy: s_toApi);
        mesh.RegisterSidecar("api", 21001);
        return mesh;
    }

    [Theory]
    [InlineData("web", "WEB", false)]
    [InlineData("WEB", "WEB", true)]
    public void The_registered_spelling_of_the_caller_decides_and_not_the_typed_one(string denied, string typed, bool arrives)
    {
        MeshState mesh = Mesh($$"""{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"{{denied}}","Action":"deny"}]}""");

        Assert.Equal(arrives, Explain(mesh, destination: "API", source: typed).Parts[0].Arrives);
    }

    [Fact]
    public void A_call_that_arrives_is_told_with_its_instances_and_its_reason()
    {
        CallExplanation explanation = Explain(Mesh("""{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"web","Action":"allow"}]}"""));

        Assert.True(explanation.Arrives);
        Assert.Empty(explanation.Obstacles);
        Assert.Equal(["service-intentions/api"], explanation.Entries);
        CallPart part = Assert.Single(explanation.Parts);
        Assert.Equal(("api.default.default.dc1", 100, "Matched L4 intention: default/web => default/api (Precedence: 9, Action: ALLOW)"), (part.Target, part.Percent, part.Reason));
        Assert.Equal(new CallInstance("node-api-21001", "api-21001", "10.0.0.1", 21001, true), Assert.Single(part.Instances));
    }

    [Theory]
    [InlineData("api does not allow web: Matched L4 intention: default/web => default/api (Precedence: 9, Action: DENY)", """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"web","Action":"deny"}]}""")]
    [InlineData("other.default.default.dc1 has no instance in the mesh", """{"Kind":"service-resolver","Name":"api","Redirect":{"Service":"other"}}""")]
    [InlineData("discovery chain \"api\" uses a protocol \"tcp\" that does not permit advanced routing or splitting behavior", """{"Kind":"service-router","Name":"api"}""")]
    public void An_obstacle_is_told(string obstacle, string entry)
    {
        CallExplanation explanation = Explain(Mesh(entry));

        Assert.False(explanation.Arrives);
        Assert.Equal(obstacle, Assert.Single(explanation.Obstacles));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Without_the_token_that_an_intention_needs_the_default_decides(bool allowsByDefault)
    {
        MeshState mesh = Mesh(
            Http,
            """{"Kind":"jwt-provider","Name":"login","JSONWebKeySet":{"Remote":{"URI":"https://login.example/keys"}}}""",
            """{"Kind":"service-intentions","Name":"api","JWT":{"Providers":[{"Name":"login"}]},"Sources":[{"Name":"web","Action":"allow"}]}""");

        CallExplanation explanation = CallExplainer.Explain(mesh.Root, new CallQuestion("web", "api", "/", "GET", "dc1", IntentionDecision.Default("", allowsByDefault)));

        Assert.Equal(allowsByDefault, explanation.Arrives);
        Assert.Contains("which needs a JWT", Assert.Single(explanation.Parts).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_deny_holds_without_the_token_that_its_entry_names()
    {
        MeshState mesh = Mesh(
            Http,
            """{"Kind":"jwt-provider","Name":"login","JSONWebKeySet":{"Remote":{"URI":"https://login.example/keys"}}}""",
            """
            {"Kind":"service-intentions","Name":"api","JWT":{"Providers":[{"Name":"login"}]},"Sources":[{"Name":"*","Action":"deny"}]}
            """);

        Assert.False(CallExplainer.Explain(mesh.Root, new("web", "api", "/", "GET", "dc1", IntentionDecision.Default("", true))).Arrives);
    }

    [Fact]
    public void The_caller_needs_a_proxy_that_leads_to_the_service()
    {
        MeshState mesh = Mesh();
        mesh.RegisterSidecar("db", 21002);

        Assert.Equal(["no proxy of web has an upstream db, and none is in transparent mode"], Explain(mesh, destination: "db").Obstacles);
    }

    [Theory]
    [InlineData("ingress-gateway", """{"Kind":"ingress-gateway","Name":"entrance","Listeners":[{"Port":80,"Services":[{"Name":"api"}]}]}""")]
    [InlineData("api-gateway", """{"Kind":"bound-api-gateway","Name":"entrance","Services":{"api":[{"Kind":"tcp-route","Name":"r"}]}}""")]
    public void A_gateway_reaches_the_services_behind_its_listeners(string kind, string entry)
    {
        MeshState mesh = Mesh(entry);
        mesh.RegisterSidecar("db", 21002);
        mesh.Register(new ServiceRecord { Kind = kind, Id = "entrance", Name = "entrance", Port = 80 });

        Assert.True(Explain(mesh, source: "entrance").Arrives);
        Assert.Equal(["no listener of entrance leads to db"], Explain(mesh, source: "entrance", destination: "db").Obstacles);
    }

    [Fact]
    public void What_the_token_may_not_read_is_not_told_to_be_missing()
    {
        var callers = new RuledCallers(new Dictionary<string, string> { ["narrow"] = """service_prefix "" { policy = "read" }""" });
        StateRoot visible = Mesh().Root.VisibleTo(callers.CallerOf("narrow")!.Authorizer);

        CallExplanation explanation = CallExplainer.Explain(visible, new CallQuestion("web", "api", "/", "GET", "dc1", IntentionDecision.Default("", aclAllows: true)));

        Assert.Equal(["web has no proxy in the mesh that the token may read", "api.default.default.dc1 has no instance in the mesh that the token may read"], explanation.Obstacles);
    }

    [Fact]
    public void An_obstacle_for_several_parts_is_told_once()
    {
        MeshState mesh = Mesh(
            Http,
            """{"Kind":"service-resolver","Name":"api","Subsets":{"v1":{},"v2":{}}}""",
            """{"Kind":"service-splitter","Name":"api","Splits":[{"Weight":90,"ServiceSubset":"v1"},{"Weight":10,"ServiceSubset":"v2"}]}""",
            """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"web","Action":"deny"}]}""");

        CallExplanation explanation = Explain(mesh);
        Assert.Equal([90, 10], explanation.Parts.Select(static part => part.Percent));
        Assert.StartsWith("api does not allow web: ", Assert.Single(explanation.Obstacles), StringComparison.Ordinal);
    }

    [Fact]
    public void Unhealthy_instances_do_not_answer_but_their_failover_does()
    {
        MeshState mesh = Mesh();
        mesh.RegisterSidecar("api", 21001, CheckStatus.Critical);
        Assert.Equal(["api.default.default.dc1 has no healthy instance"], Explain(mesh).Obstacles);

        mesh.Write("""{"Kind":"service-resolver","Name":"api","Failover":{"*":{"Service":"spare"}}}""");
        mesh.RegisterSidecar("spare", 21002);

        CallExplanation explanation = Explain(mesh);
        Assert.True(explanation.Arrives);
        Assert.Equal(("spare.default.default.dc1", true), (explanation.Parts[0].Target, explanation.Parts[0].IsFailover));
    }

    [Theory]
    [InlineData("", """{"Kind":"service-resolver","Name":"api","Redirect":{"Datacenter":"dc2"}}""")]
    [InlineData("", """{"Kind":"service-resolver","Name":"api","Failover":{"*":{"Datacenters":["dc2"]}}}""")]
    [InlineData("dc2", Http)]
    public void A_call_into_another_datacenter_is_not_judged_by_the_instances_of_this_one(string datacenter, string entry)
    {
        var mesh = new MeshState(entry);
        mesh.RegisterSidecar("web", 21000, proxy: new() { Upstreams = [s_toApi.Upstreams![0] with { Datacenter = datacenter }] });

        CallExplanation explanation = Explain(mesh);

        Assert.True(explanation is { Arrives: true, Parts: [{ IsRemote: true }] });
        Assert.Equal(["api.default.default.dc2 is not in this datacenter, so its instances are not known here"], explanation.Obstacles);
    }
}
