using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Grpc.Reports;

/// <summary>From the stream of an Envoy to <c>connect explain</c>, at running agents with ACLs (mesh 14).</summary>
[Slow]
public sealed class ExplainedEnvoyTests(EnvoyMesh mesh) : IClassFixture<EnvoyMesh>
{
    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task Explain_follows_an_Envoy_from_its_start_to_its_end(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place);
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await using (ScriptedEnvoy envoy = await web.StartAsync())
        {
            string text = await UntilExplainedAsync(web, "listeners: 2 accepted");
            Assert.Contains($"Envoy 1.35.2 is connected to agent {web.Agent.Name} since", text, StringComparison.Ordinal);
            Assert.Contains("clusters: 2 accepted\n      accepted: local_app, pay.default.dc1\n", text, StringComparison.Ordinal);
        }

        await UntilExplainedAsync(web, $"/{web.Id} is not connected, so it learns of no change");
    }

    [Fact]
    public async Task A_required_extension_is_no_obstacle_where_an_Envoy_applies_it()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        const string Lua =
            "{'Name':'builtin/lua','Required':true,'Arguments':{'ProxyType':'connect-proxy','Listener':'inbound','Script':'-- hi'}}";
        await mesh.Server.EntryAsync("service-defaults", web.Service, $"'Protocol':'http','EnvoyExtensions':[{Lua}]");
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await UntilExplainedAsync(web, "cannot apply the required extension");
        await using ScriptedEnvoy envoy = await web.StartAsync();
        await mesh.Client.UntilReportedAsync(web.Service, "\"Connected\":true");
        Assert.DoesNotContain("cannot apply", await UntilExplainedAsync(web, "listeners: 2 accepted"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_is_shown_without_secrets_and_only_to_readers_of_the_upstreams()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await using ScriptedEnvoy envoy = web.Connect();
        envoy.Refuse = response => response.Resources.Any(static each => each.Name.StartsWith("pay:", StringComparison.Ordinal))
            ? $"cannot bind with {web.Token}: listener {{\n private_key: \"quoted\"\n}}"
            : null;
        // Of a response with several resources, each is offered again alone.
        await envoy.UntilAsync(() => envoy.Names(XdsType.Listener).Length == 1
            && envoy.Requests.Count(static request => request.ErrorDetail is not null) >= 2);

        await UntilExplainedAsync(web, "refused pay:127.0.0.1:9100: cannot bind with <hidden>: listener [...]\n");

        string rules = $@"service \'{web.Service}\' {{ policy = \'read\' }}\nnode_prefix \'\' {{ policy = \'read\' }}";
        await mesh.Server.WriteAsync("/v1/acl/policy", $"{{'Name':'{web.Service}','Rules':'{rules}'}}");
        string reader = Guid.NewGuid().ToString();
        await mesh.Server.WriteAsync("/v1/acl/token", $"{{'SecretID':'{reader}','Policies':[{{'Name':'{web.Service}'}}]}}");
        string seen = (await mesh.Client.GetAsync($"/v1/internal/mesh/live/{web.Service}?token={reader}")).Body;
        Assert.Contains("\"Refused\":1", seen, StringComparison.Ordinal);
        Assert.DoesNotContain("pay", seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explain_says_why_an_override_is_left_out()
    {
        const string Taken = """{\'@type\':\'type.googleapis.com/envoy.config.cluster.v3.Cluster\',\'name\':\'local_app\'}""";
        MeshedProxy web = await mesh.ProxyAsync(Place.Client) with { RegistrationToken = "root" };
        await web.RegisterAsync(
            $"'Upstreams':[{{'DestinationName':'pay','LocalBindPort':9100,'Config':{{'envoy_cluster_json':'{Taken}'}} }}]");
        await using ScriptedEnvoy envoy = await web.StartAsync();

        Assert.Contains("it is left out", await UntilExplainedAsync(web, "invalid envoy_cluster_json"), StringComparison.Ordinal);
    }

    private Task<string> UntilExplainedAsync(MeshedProxy proxy, string part) =>
        MeshSteps.UntilTextAsync(async () => (await mesh.Client.RunAsync("connect", "explain", proxy.Service, "pay")).Output, part);
}
