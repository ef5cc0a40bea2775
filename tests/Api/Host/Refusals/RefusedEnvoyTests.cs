using Grpc.Core;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host.Gateways;
using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Host.Refusals;

/// <summary>Envoys with two tokens, gateways, and Envoys at servers, when a token ends (dataplane 11.5).</summary>
[Slow]
public sealed class RefusedEnvoyTests(EnvoyMesh mesh) : IClassFixture<EnvoyMesh>
{
    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Server)]
    public async Task If_only_the_token_of_the_registration_ends_the_stream_goes_on_with_its_own(Place place)
    {
        MeshedProxy web = await AllowingAsync(place);
        await web.RegisterAsync();
        await using LiveEnvoy envoy = await StartAsync(web, (await EnvoyMesh.TokenAsync(mesh.Server, web.Service)).Secret);

        await DeleteAsync(web);
        await IntendAsync(web.Service, "deny");

        await UntilAsync(envoy, 403);
    }

    [Fact]
    public async Task What_the_token_of_the_stream_may_not_read_stays_as_last_known_until_the_registration_has_a_new_one()
    {
        string pay = EnvoyMesh.Fresh("pay");
        MeshedProxy web = await AllowingAsync(Place.Client);
        await mesh.InstanceAsync(pay, "10.1.1.7");
        await web.RegisterAsync(MeshedProxy.Upstreams(pay));
        await using LiveEnvoy envoy = await StartAsync(web, await NarrowTokenAsync(web.Service));
        string[] before = [envoy.Text(XdsType.Cluster), envoy.Text(XdsType.Endpoints)];
        Assert.Contains("10.1.1.7", before[1], StringComparison.Ordinal);

        await DeleteAsync(web);
        await IntendAsync(web.Service, "deny");
        await UntilAsync(envoy, 403);
        await envoy.BreakAsync();
        await mesh.InstanceAsync(pay, "10.1.1.8");
        await IntendAsync(web.Service, "allow");
        await UntilAsync(envoy, 200);

        await mesh.Server.UntilReportedAsync(web.Service, "stays as last known");
        Assert.Equal(before, new[] { envoy.Text(XdsType.Cluster), envoy.Text(XdsType.Endpoints) });

        await (web with { RegistrationToken = "root" }).RegisterAsync(MeshedProxy.Upstreams(pay));
        await MeshSteps.UntilTextAsync(() => Task.FromResult(envoy.Text(XdsType.Endpoints)), "10.1.1.8");
    }

    [Fact]
    public async Task A_terminating_gateway_closes_at_a_deny_for_one_of_its_services()
    {
        string db = EnvoyMesh.Fresh("db");
        MeshedProxy gateway = await mesh.ProxyAsync(Place.Client);
        (string secret, string accessor) = await EnvoyMesh.TokenAsync(mesh.Server, gateway.Service, db);
        gateway = gateway with { Token = secret, Accessor = accessor, RegistrationToken = "root" };
        await mesh.Server.EntryAsync("service-defaults", db, "'Protocol':'http'");
        await mesh.Server.EntryAsync("terminating-gateway", gateway.Service, $"'Services':[{{'Name':'{db}'}}]");
        await IntendAsync(db, "allow");
        await gateway.RegisterGatewayAsync("terminating");
        await using LiveEnvoy envoy = await StartAsync(gateway);

        await DeleteAsync(gateway);
        await IntendAsync(db, "deny");

        await UntilAsync(envoy, 0);
        Assert.Equal(503, envoy.Call("caller", isPooled: true));
    }

    [Fact]
    public async Task An_API_gateway_stays_open()
    {
        MeshedProxy gateway = await mesh.ProxyAsync(Place.Client) with { RegistrationToken = "root" };
        await mesh.Server.EntryAsync("api-gateway", gateway.Service, "'Listeners':[{'Name':'l','Port':8080,'Protocol':'tcp'}]");
        await mesh.Server.EntryAsync("tcp-route", gateway.Service,
            $"'Parents':[{{'Kind':'api-gateway','Name':'{gateway.Service}'}}],'Services':[{{'Name':'any'}}]");
        await gateway.RegisterGatewayAsync("api");
        await using var envoy = new LiveEnvoy(GrpcCall.At(mesh.Client), gateway.Id, gateway.Token);
        string before = await MeshSteps.UntilTextAsync(() => Task.FromResult(envoy.Text(XdsType.Listener)), "8080");

        await DeleteAsync(gateway);
        await envoy.BreakAsync();

        await mesh.Server.UntilReportedAsync(gateway.Service, "\"Protection\":\"Callees\"");
        Assert.Equal(before, envoy.Text(XdsType.Listener));
    }

    [Fact]
    public async Task An_Envoy_of_the_catalog_is_closed_by_any_server()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(3, 0, EnvoyMesh.Settings);
        HostedAgent first = cluster.Agents[0];
        (string secret, string accessor) = await EnvoyMesh.TokenAsync(first, "db");
        var db = new MeshedProxy(first, "pod-node", "db", secret, accessor);
        await first.EntryAsync("service-intentions", "db", "'Sources':[{'Name':'caller','Action':'allow'}]");
        await db.RegisterAsync();
        await using LiveEnvoy envoy = await StartAsync(db);

        envoy.Address = GrpcCall.At(cluster.Agents[1]);
        await first.WriteAsync($"/v1/acl/token/{accessor}", method: "DELETE");
        await first.EntryAsync("service-intentions", "db", "'Sources':[{'Name':'caller','Action':'deny'}]");

        await UntilAsync(envoy, 0);
    }

    [Fact]
    public async Task A_refused_Envoy_that_is_also_deregistered_still_closes_at_a_deny()
    {
        MeshedProxy web = await AllowingAsync(Place.Client);
        await web.RegisterAsync();
        await using LiveEnvoy envoy = await StartAsync(web);

        await DeleteAsync(web);
        await web.DeregisterAsync();
        await envoy.BreakAsync();
        await IntendAsync(web.Service, "deny");

        await UntilAsync(envoy, 0);
    }

    [Fact]
    public async Task An_Envoy_whose_registration_cannot_return_to_the_catalog_closes_at_a_deny()
    {
        MeshedProxy web = await AllowingAsync(Place.Client);
        await web.RegisterAsync();
        await using LiveEnvoy envoy = await StartAsync(web, "root");

        await DeleteAsync(web);
        await mesh.Server.WriteAsync("/v1/catalog/deregister", $"{{'Node':'{mesh.Client.Name}','ServiceID':'{web.Id}'}}");
        await IntendAsync(web.Service, "deny");
        await UntilAsync(envoy, 0);

        await (web with { RegistrationToken = "root" }).RegisterAsync();
        await UntilAsync(envoy, 403);
    }

    [Fact]
    public async Task The_mark_of_another_proxy_makes_a_stranger_learn_nothing()
    {
        MeshedProxy own = await AllowingAsync(Place.Client);
        MeshedProxy victim = await AllowingAsync(Place.Client);
        await own.RegisterAsync();
        await victim.RegisterAsync();
        await using ScriptedEnvoy rightful = await own.StartAsync();
        await IntendAsync(own.Service, "deny");
        await using var stranger = new ScriptedEnvoy(GrpcCall.At(mesh.Client), victim.Id, "invented") { Held = rightful.Held };

        await stranger.SubscribeAsync(XdsType.Listener);
        await mesh.Server.UntilReportedAsync(victim.Service, "no deny can arrive");
        await stranger.Call.CompleteAsync();

        Assert.Equal((StatusCode.OK, 0), ((await stranger.EndAsync()).Code, stranger.Responses.Count));
    }

    [Fact]
    public async Task An_Envoy_that_has_nothing_is_refused_at_once()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        await web.RegisterAsync();
        await using ScriptedEnvoy envoy = web.Connect("invented");

        Assert.Equal((StatusCode.Unauthenticated, "unauthenticated: ACL not found"), await envoy.EndAsync());
    }

    private static async Task<LiveEnvoy> StartAsync(MeshedProxy proxy, string? token = null)
    {
        var envoy = new LiveEnvoy(GrpcCall.At(proxy.Agent), proxy.Id, token ?? proxy.Token, proxy.Node);
        await UntilAsync(envoy, 200);
        return envoy;
    }

    private static Task UntilAsync(LiveEnvoy envoy, int status) =>
        GatewaySteps.UntilAsync($"{status}", () => Task.FromResult($"{envoy.Call("caller")}"));

    private async Task<MeshedProxy> AllowingAsync(Place place)
    {
        MeshedProxy proxy = await mesh.ProxyAsync(place);
        await IntendAsync(proxy.Service, "allow");
        return proxy;
    }

    private Task IntendAsync(string service, string action) =>
        mesh.Server.EntryAsync("service-intentions", service, $"'Sources':[{{'Name':'caller','Action':'{action}'}}]");

    private Task DeleteAsync(MeshedProxy proxy) => mesh.Server.WriteAsync($"/v1/acl/token/{proxy.Accessor}", method: "DELETE");

    private async Task<string> NarrowTokenAsync(string service)
    {
        await mesh.Server.WriteAsync("/v1/acl/policy", $@"{{'Name':'{service}','Rules':'service \'{service}\' {{ policy = \'write\' }}'}}");
        string secret = Guid.NewGuid().ToString();
        await mesh.Server.WriteAsync("/v1/acl/token", $"{{'SecretID':'{secret}','Policies':[{{'Name':'{service}'}}]}}");
        return secret;
    }
}
