using Praetor.Api.Grpc.Ads;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>A required guard that nobody has touched, and that a change of the mesh breaks.</summary>
public sealed class WorkingPatchesTests
{
    private const string AsksDb = "'Config':{'GrpcService':{'Target':{'Service':{'Name':'db'}}}}";
    private const string AfterTokens =
        "'InsertOptions':{'Location':'AfterFirstMatch','FilterName':'envoy.filters.http.jwt_authn'}," + AsksDb;
    private const string AllowsA = "{'Name':'a','Action':'allow'}";
    private const string AllowsB = "{'Name':'b','Action':'allow'}";
    private const string ByToken =
        "{'Name':'a','Permissions':[{'JWT':{'Providers':[{'Name':'p'}]},'Action':'allow','HTTP':{'PathPrefix':'/'}}]}";

    private readonly WorkingPatches _patches = new();
    private readonly AdsResources _shared = new();

    [Theory]
    [InlineData("http")]
    [InlineData("tcp")]
    public void Its_listener_stays_as_it_is_when_its_upstream_goes(string protocol)
    {
        EnvoyConfiguration before = Choose(protocol, AsksDb, AllowsA);

        EnvoyConfiguration after = Choose(protocol, AsksDb, AllowsA, hasUpstream: false);

        Assert.Same(PublicOf(before), PublicOf(after));
        Assert.Equal([ProblemKind.Broken], after.Problems.Select(static each => each.Kind));
    }

    [Fact]
    public void The_cluster_that_it_calls_stays()
    {
        Choose("tcp", AsksDb, AllowsA);

        EnvoyConfiguration after = Choose("tcp", AsksDb, AllowsA, hasUpstream: false);

        Assert.Equal([XdsType.Cluster, XdsType.Endpoints],
            after.Resources.Where(static each => each.Name.StartsWith("db.", StringComparison.Ordinal)).Select(static each => each.Type));
    }

    [Fact]
    public void Its_listener_gets_the_new_rules_by_its_routes_when_the_filter_before_it_goes()
    {
        EnvoyConfiguration before = Choose("http", AfterTokens, ByToken);

        EnvoyConfiguration after = Choose("http", AfterTokens, AllowsB);

        Assert.Same(PublicOf(before), PublicOf(after));
        string routes = Simulation.RealForms.Read(RoutesOf(after)).Content!.ToJsonString();
        Assert.Contains("svc/b", routes, StringComparison.Ordinal);
        Assert.DoesNotContain("svc/a", routes, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tcp", AllowsB)]
    [InlineData("http", ByToken)]
    public void Its_listener_closes_for_intentions_that_it_cannot_follow(string protocol, string sources)
    {
        EnvoyConfiguration before = Choose(protocol, AsksDb, AllowsA);

        EnvoyConfiguration after = Choose(protocol, AsksDb, sources, hasUpstream: false);

        Assert.Null(PublicOf(after));
        Assert.Contains(after.Problems, each => each.Kind == ProblemKind.Bind && each.Subject == PublicOf(before)!.Name);
    }

    [Theory]
    [InlineData("permissive", true)]
    [InlineData("strict", false)]
    public void Its_permissive_listener_stays_only_while_that_is_the_mode(string mode, bool stays)
    {
        Choose("tcp", AsksDb, AllowsA, mode: "permissive");

        EnvoyConfiguration after = Choose("tcp", AsksDb, AllowsA, hasUpstream: false, mode);

        Assert.Equal(stays, PublicOf(after) is not null);
    }

    [Fact]
    public void A_chain_from_before_the_guard_gets_other_routes_than_after_its_removal()
    {
        XdsResource older = RoutesOf(Choose("http", arguments: null, AllowsA));
        Choose("http", AfterTokens, ByToken);

        XdsResource narrowed = Choose("http", AfterTokens, AllowsB).StandIns!(new(older.Name, older))!;

        Assert.NotEqual(narrowed.Version, RoutesOf(Choose("http", arguments: null, AllowsB)).Version);
    }

    private static XdsResource RoutesOf(EnvoyConfiguration built) => built.Find(XdsType.Route, PublicOf(built)!.Children[0])!;

    private static XdsResource? PublicOf(EnvoyConfiguration built) =>
        built.Resources.SingleOrDefault(static each => each is { Type: XdsType.Listener, Rules: not 0 });

    private EnvoyConfiguration Choose(string protocol, string? arguments, string sources, bool hasUpstream = true, string mode = "")
    {
        string guard = arguments is null ? "" : $"{{'Name':'builtin/ext-authz','Required':true,'Arguments':{{{arguments}}}}}";
        Scene scene = mode.Length > 0 ? Scene.Sidecar().Transparent() : Scene.Sidecar();
        ProxySetup setup = scene.Proxy(proxy => hasUpstream ? proxy : proxy with { Upstreams = [] })
            .Entry("jwt-provider", "p", $"'Issuer':'p',{SidecarScenes.LocalKeys}")
            .Entry("service-defaults", "web", $"'Protocol':'{protocol}','MutualTLSMode':'{mode}','EnvoyExtensions':[{guard}]")
            .Intentions(sources).Setup();
        return _patches.Choose(setup.Plan.Envoy!, patches => EnvoyConfiguration.Of(setup, "1.40.2", _shared, patches)).Built;
    }
}
