using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Ads;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>What a stream learns from the JSON of a resource, to send it in the right order (dataplane 2.3).</summary>
public sealed class AdsResourcesTests
{
    [Fact]
    public void The_members_of_a_failover_are_clusters_of_the_configuration()
    {
        XdsResource[] all = Of(Scene.Sidecar().InMesh("alt", "10.1.1.1").Resolver("db", "'Failover':{'*':{'Service':'alt'}}"));

        IReadOnlyList<string> members = Assert.Single(all, each => each.Members.Count > 0).Members;
        Assert.Equal(2, members.Count);
        Assert.All(members, member => Assert.Contains(all, each => each.Type == XdsType.Cluster && each.Name == member));
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("http")]
    public void An_intention_changes_the_rules_of_the_public_listener(string protocol)
    {
        Scene scene = Scene.Sidecar().Speaks(protocol).Intentions("{'Name':'a','Action':'allow'}");
        XdsResource allowing = Guarded(scene);

        XdsResource denying = Guarded(scene.Intentions("{'Name':'a','Action':'deny'}"));

        Assert.StartsWith("public_listener", denying.Name, StringComparison.Ordinal);
        Assert.NotEqual(allowing.Rules, denying.Rules);
    }

    [Fact]
    public void A_removed_audience_changes_the_rules_of_the_public_listener()
    {
        static XdsResource With(string audiences) => Guarded(Scene.Sidecar().Speaks("http")
            .Entry("jwt-provider", "p", $"'Issuer':'i','Audiences':[{audiences}],{SidecarScenes.LocalKeys}")
            .Entry("service-intentions", "web", "'JWT':{'Providers':[{'Name':'p'}]},'Sources':[{'Name':'a','Action':'allow'}]"));

        Assert.NotEqual(With("'a','b'").Rules, With("'a'").Rules);
    }

    [Fact]
    public void Another_setting_of_the_public_listener_keeps_its_rules()
    {
        XdsResource before = Guarded(Scene.Sidecar()), after = Guarded(Scene.Sidecar("{'max_inbound_connections':5}"));

        Assert.NotEqual(before.Version, after.Version);
        Assert.Equal(before.Rules, after.Rules);
    }

    [Fact]
    public void A_secret_that_a_user_names_gets_the_one_source_of_all_secrets() =>
        Assert.Equal(VersionWith("{'ads':{},'resourceApiVersion':'V3','initialFetchTimeout':'0s'}"), VersionWith("{'ads':{}}"));

    [Fact]
    public void A_secret_of_another_server_keeps_its_source() =>
        Assert.NotEqual(VersionWith("{'ads':{}}"), VersionWith("{'apiConfigSource':{'apiType':'GRPC'}}"));

    private static XdsResource[] Of(Scene scene) => [.. EnvoyConfiguration.Of(scene.Setup(), "1.36.4", new AdsResources()).Resources];

    private static XdsResource Guarded(Scene scene) => Assert.Single(Of(scene), each => each is { Type: XdsType.Listener, Rules: not 0 });

    private static string VersionWith(string source)
    {
        string cluster = "{'name':'c','transportSocket':{'name':'tls','typedConfig':{"
            + "'@type':'type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext',"
            + "'commonTlsContext':{'tlsCertificateSdsSecretConfigs':[{'name':'leaf','sdsConfig':" + source + "}]}}}}";
        return new AdsResources().Share(XdsType.Cluster, JsonNode.Parse(Scene.Json(cluster))!.AsObject()).Version;
    }
}
