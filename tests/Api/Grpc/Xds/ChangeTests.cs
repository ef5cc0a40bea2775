using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Which resources a change of the mesh touches. Envoy drains the connections of a changed listener (dataplane 11.4).</summary>
public sealed class ChangeTests
{
    private const string Db = "db.default.dc1.internal.td.consul";

    [Theory]
    [InlineData("Upstreams/failover", "leaf/web", "leaf")]
    [InlineData("Terminating/defaults", "leaf/api", "leaf/api")]
    [InlineData("Mesh/exports-http", "mesh-gateway", "mesh-gateway")]
    [InlineData("Ingress/tls", "leaf/ingress-gateway", "leaf")]
    [InlineData("Api/certificates", "inline-certificate/a", "inline/a")]
    public void A_renewed_certificate_changes_one_secret(string scene, string name, string secret)
    {
        ProxySetup setup = SceneOf(scene).Setup();
        Assert.Equal([$"secrets {secret}"], Changed(setup, With(setup, name, Scene.NewPair())));
    }

    [Theory]
    [InlineData("Upstreams/defaults", "secrets roots")]
    [InlineData("Access/peer", "secrets roots,secrets roots/with/east")]
    [InlineData("Upstreams/peer", "secrets roots")]
    public void A_new_root_changes_only_secrets(string scene, string changed)
    {
        ProxySetup setup = SceneOf(scene).Setup();
        Assert.Equal(changed.Split(','), Changed(setup, setup with { Roots = ["roots", "next"] }));
    }

    [Theory]
    [InlineData("Upstreams/defaults", "db")]
    [InlineData("Transparent/http", "google")]
    public void A_first_redirect_changes_no_listener(string name, string service)
    {
        Scene scene = SceneOf(name).Speaks("http").InMesh("alt", "10.1.1.1");
        string[] changed = Changed(scene.Setup(), scene.Resolver(service, "'Redirect':{'Service':'alt'}").Setup());
        Assert.Contains($"routes {service}", changed);
        Assert.DoesNotContain(changed, static each => each.StartsWith("listeners", StringComparison.Ordinal));
    }

    [Fact]
    public void The_timeout_of_fetches_changes_no_source_of_secrets_or_routes()
    {
        EnvoyResources made = Scene.Sidecar("{'xds_fetch_timeout_ms':5}").Speaks("http").Resources();
        JsonObject[] users = [.. made.Listeners, .. made.Clusters];
        Assert.Equal(
            ["""{"ads":{},"resourceApiVersion":"V3","initialFetchTimeout":"0s"}"""],
            users.All("sdsConfig").Concat(users.All("configSource")).Select(static each => each.ToJsonString()).Distinct());
    }

    [Fact]
    public void An_intention_changes_only_the_public_listener_which_needs_no_cluster_to_be_taken()
    {
        Scene scene = Scene.Sidecar(SidecarScenes.Http).Entry("mesh", "mesh", "'ValidateClusters':true");
        Assert.Equal(
            ["listeners public_listener:0.0.0.0:9999"], Changed(scene.Setup(), scene.Intentions("{'Name':'a','Action':'allow'}").Setup()));
        Assert.Equal(["false"], scene.Resources().Listeners.All("validateClusters").Texts());
    }

    [Fact]
    public void A_leaf_that_does_not_fit_its_key_is_not_sent()
    {
        ProxyCertificate wrong = Scene.Pair with { KeyPem = Scene.NewPair().KeyPem };
        EnvoyResources made = ProxyResources.Of(With(Scene.Sidecar().Setup(), "leaf/web", wrong));
        Assert.Empty(made.Secrets.All("tlsCertificate"));
        Assert.Contains("the certificate \"leaf/web\" does not fit its key", made.Problems);
        Strict.CheckReferences(made);
    }

    [Fact]
    public void Roots_without_a_CA_are_not_sent()
    {
        EnvoyResources made = ProxyResources.Of(SceneOf("Access/peer").Setup() with { Roots = [""] });
        Assert.Empty(made.Secrets);
        Assert.Contains($"cluster {Db} has no endpoints: its TLS cannot be set up", made.Problems);
        Strict.CheckReferences(made);
    }

    [Fact]
    public void No_secret_names_a_watched_folder_since_a_rename_there_can_abort_envoy()
    {
        EnvoyResources made = SceneOf("Api/files")
            .Entry("file-system-certificate", "f", "'Certificate':'/etc/live/f.crt','PrivateKey':'/etc/live/f.key'").Resources();
        Assert.Equal((2, 0), (made.Secrets.All("filename").Count(), made.Secrets.All("watchedDirectory").Count()));
    }

    private static Scene SceneOf(string name) => (SidecarScenes.All.GetValueOrDefault(name) ?? GatewayScenes.All[name])();

    private static ProxySetup With(ProxySetup setup, string name, ProxyCertificate certificate) =>
        setup with { Certificates = new Dictionary<string, ProxyCertificate>(setup.Certificates) { [name] = certificate } };

    /// <summary>The kinds and names of the resources that are new or differ.</summary>
    private static string[] Changed(ProxySetup before, ProxySetup after)
    {
        JsonObject[] old = [.. Strict.KindsOf(ProxyResources.Of(before)).SelectMany(static kind => kind.Items)];
        return
        [
            .. from kind in Strict.KindsOf(ProxyResources.Of(after))
            from item in kind.Items
            where !old.Any(each => JsonNode.DeepEquals(each, item))
            select $"{kind.Kind} {Strict.NameOf(item)}",
        ];
    }
}
