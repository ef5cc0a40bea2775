using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Patches;
using Praetor.Tests.Grpc.Serving;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>Overrides with new names whose faults only Envoy finds (dataplane 8). Here it refuses the word "faulty".</summary>
[Slow]
public sealed class OverrideTrialTests(EnvoyMesh mesh) : IClassFixture<EnvoyMesh>
{
    [Theory]
    [InlineData(XdsType.Listener, "")]
    [InlineData(XdsType.Listener, "earlier")]
    [InlineData(XdsType.Cluster, "")]
    public async Task What_works_stays_while_its_override_is_refused_and_goes_when_that_is_mended(XdsType type, string earlier)
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client) with { RegistrationToken = "root" };
        await web.RegisterAsync(earlier.Length > 0 ? Override(type, earlier, "sound") : "'LocalServicePort':8080");
        await using ScriptedEnvoy envoy = await web.StartAsync();
        (string[] before, string listeners) = (envoy.Names(type), envoy.Text(XdsType.Listener));
        envoy.Refuse = RefuseFaulty;

        await web.RegisterAsync(Override(type, "own", "faulty"));
        await envoy.UntilAsync(() => Refusals(envoy) > 0);
        await web.RegisterAsync(Override(type, "own", "faulty-too"));
        await envoy.UntilAsync(() => envoy.Responses.Exists(static each => Has(each, "faulty-too")));

        Assert.DoesNotContain(envoy.Responses, each => each.RemovedResources.Contains(before[0]));
        Assert.Equal(listeners, envoy.Text(XdsType.Listener));
        await web.RegisterAsync(Override(type, "own", "sound"));
        await envoy.UntilAsync(() => envoy.Names(type) is ["own"]);
    }

    [Theory]
    [InlineData(XdsType.Listener, "")]
    [InlineData(XdsType.Listener, "earlier")]
    [InlineData(XdsType.Cluster, "earlier")]
    public async Task What_works_from_an_earlier_stream_stays_too(XdsType type, string earlier)
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Catalog);
        await web.RegisterAsync(earlier.Length > 0 ? Override(type, earlier, "sound") : "'LocalServicePort':8080");
        ScriptedEnvoy first = await web.StartAsync();
        await first.DisposeAsync();
        await web.RegisterAsync(Override(type, "own", "faulty"));

        await using var envoy = new ScriptedEnvoy(GrpcCall.At(web.Agent), web.Id, web.Token, web.Node) { Held = first.Held };
        envoy.Refuse = RefuseFaulty;
        await envoy.UntilAsync(() => Refusals(envoy) > 0);

        DeltaDiscoveryResponse[] sent = [.. envoy.Responses.Where(each => each.TypeUrl == type.Url())];
        Assert.Empty(sent.SelectMany(static each => each.RemovedResources));
        Assert.Equal(first.Names(type), sent.SelectMany(static each => each.Resources).Select(static each => each.Name).Distinct());
    }

    [Fact]
    public async Task A_listener_that_is_refused_only_under_its_own_name_keeps_the_old_one()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Catalog);
        await web.RegisterAsync();
        await using ScriptedEnvoy envoy = await web.StartAsync();
        string generated = Assert.Single(envoy.Names(XdsType.Listener));
        envoy.Refuse = RefuseFaulty;

        await web.RegisterAsync(Override(XdsType.Listener, "faulty", "sound"));
        await envoy.UntilAsync(() => Refusals(envoy) >= 2 && envoy.Text(XdsType.Listener).Contains("sound", StringComparison.Ordinal));

        Assert.Equal([generated], envoy.Names(XdsType.Listener));
    }

    [Theory]
    [InlineData("http")]
    [InlineData("tcp")]
    public async Task A_cluster_that_another_override_names_comes_under_its_own_name_at_once(string protocol)
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Catalog);
        await web.RegisterAsync();
        await using ScriptedEnvoy envoy = await web.StartAsync();
        string filter = protocol == "tcp" ? TestProxy.Tcp("mine") : TestProxy.Manager(TestProxy.Inline("mine"));
        // Envoy refuses a listener that leads to a cluster which it lacks.
        envoy.Refuse = response =>
            response.TypeUrl == XdsType.Listener.Url() && Has(response, "mine") && !envoy.Names(XdsType.Cluster).Contains("mine")
                ? "unknown cluster"
                : null;

        string cluster = Setting("envoy_local_cluster_json", "{'name':'mine'}");
        string listener = Setting("envoy_public_listener_json", $"{{'name':'own','filter_chains':[{TestProxy.Chain(filter)}]}}");
        await web.RegisterAsync($"'LocalServicePort':8080,'Config':{{ {cluster},{listener} }}");
        await envoy.UntilAsync(() => envoy.Names(XdsType.Listener) is ["own"] && envoy.Names(XdsType.Cluster) is ["mine"]);

        Assert.Equal(0, Refusals(envoy));
        Assert.DoesNotContain(envoy.Responses.Skip(1).SelectMany(static each => each.Resources), static each => each.Name == "local_app");
    }

    [Fact]
    public async Task A_cluster_that_is_named_like_its_upstream_has_a_trial()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Catalog);
        const string Upstream = "'Upstreams':[{'DestinationName':'pay','LocalBindPort':9100,'Config':{'protocol':'http'";
        await web.RegisterAsync(Upstream + "}}]");
        await using ScriptedEnvoy envoy = await web.StartAsync();
        envoy.Refuse = RefuseFaulty;

        await web.RegisterAsync($"{Upstream},{Setting("envoy_cluster_json", "{'name':'pay','alt_stat_name':'faulty'}")} }} }}]");
        await envoy.UntilAsync(() => Refusals(envoy) > 0);

        Assert.DoesNotContain(envoy.Responses.Where(static each => each.TypeUrl == XdsType.Cluster.Url())
            .SelectMany(static each => each.Resources), static each => each.Name == "pay");
    }

    private static string Setting(string key, string json) => $"'{key}':'{json.Replace("'", "\\'", StringComparison.Ordinal)}'";

    private static bool Has(DeltaDiscoveryResponse response, string word) =>
        response.Resources.Any(each => ScriptedEnvoy.TextOf(each).Contains(word, StringComparison.Ordinal));

    private static string? RefuseFaulty(DeltaDiscoveryResponse response) => Has(response, "faulty") ? "no" : null;

    private static int Refusals(ScriptedEnvoy envoy) => envoy.Requests.Count(static each => each.ErrorDetail is not null);

    private static string Override(XdsType type, string name, string word)
    {
        (string key, string json) = type == XdsType.Cluster
            ? ("envoy_local_cluster_json", $"{{'name':'{name}','alt_stat_name':'{word}'}}")
            : ("envoy_public_listener_json",
                $"{{'name':'{name}','stat_prefix':'{word}','filter_chains':[{TestProxy.Chain(TestProxy.Tcp("local_app"))}]}}");
        return $"'LocalServicePort':8080,'Config':{{ {Setting(key, json)} }}";
    }
}
