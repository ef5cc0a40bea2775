using Grpc.Core;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>Rights and bad input at running agents (dataplane 2.4).</summary>
[Slow]
public sealed class EnvoyRefusalTests(EnvoyMesh mesh) : IClassFixture<EnvoyMesh>
{
    internal const string AuthorizerWithoutUpstream = """
        'EnvoyExtensions':[{'Name':'builtin/ext-authz','Required':true,
        'Arguments':{'Config':{'GrpcService':{'Target':{'Service':{'Name':'opa'}}}}}}]
        """;

    public static TheoryData<Place> Places => [Place.Client, Place.Server, Place.Catalog];

    [Theory]
    [MemberData(nameof(Places))]
    public async Task A_token_that_may_not_write_the_service_gets_nothing(Place place)
    {
        (MeshedProxy web, MeshedProxy other) = (await mesh.ProxyAsync(place), await mesh.ProxyAsync(place));
        await web.RegisterAsync();
        await using ScriptedEnvoy rightful = await web.StartAsync();

        foreach (string token in new[] { other.Token, "" })
        {
            await using ScriptedEnvoy envoy = web.Connect(token);
            (StatusCode code, string text) = await envoy.EndAsync();

            Assert.Equal((StatusCode.PermissionDenied, 0), (code, envoy.Responses.Count));
            Assert.Contains($"lacks permission 'service:write' on \"{web.Service}\"", text, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task An_id_that_is_registered_anew_for_another_service_gives_the_old_token_no_keys(Place place)
    {
        (MeshedProxy web, MeshedProxy other) = (await mesh.ProxyAsync(place), await mesh.ProxyAsync(place));
        await web.RegisterAsync();
        await using ScriptedEnvoy envoy = await web.StartAsync();
        int before = envoy.Responses.Count;

        await (other with { Id = web.Id, Node = web.Node, RegistrationToken = "root" }).RegisterAsync();

        Assert.Equal((StatusCode.PermissionDenied, before), ((await envoy.EndAsync()).Code, envoy.Responses.Count));
    }

    [Fact]
    public async Task A_terminating_gateway_gets_the_keys_of_only_those_services_that_its_stream_may_write()
    {
        (string db, string secret) = (EnvoyMesh.Fresh("db"), EnvoyMesh.Fresh("secret"));
        MeshedProxy gateway = await mesh.ProxyAsync(Place.Client) with { RegistrationToken = "root" };
        await mesh.Server.EntryAsync("terminating-gateway", gateway.Service, $"'Services':[{{'Name':'{db}'}},{{'Name':'{secret}'}}]");
        await gateway.RegisterGatewayAsync("terminating");

        await using ScriptedEnvoy whole = await gateway.StartAsync("root");
        await using ScriptedEnvoy part = await gateway.StartAsync((await EnvoyMesh.TokenAsync(mesh.Server, gateway.Service, db)).Secret);

        static int Keys(ScriptedEnvoy envoy) => envoy.Text(XdsType.Secret, "leaf/").Split("BEGIN EC PRIVATE KEY").Length - 1;
        Assert.Equal((2, 1), (Keys(whole), Keys(part)));
        Assert.Single(await mesh.LinesAsync(gateway.Id, "may not have the key", secret));
    }

    [Fact]
    public async Task An_unknown_token_is_refused_before_any_request()
    {
        await using GrpcCall call = GrpcCall.Open(GrpcCall.At(mesh.Client), ScriptedEnvoy.Method, "no-such-token");

        GrpcReply end = await call.EndAsync();

        Assert.Equal((StatusCode.Unauthenticated, "unauthenticated: ACL not found"), (end.Code, end.Text));
    }

    /// <summary>Row 12 of the checklist.</summary>
    [Theory]
    [MemberData(nameof(Places))]
    public async Task A_deleted_token_ends_the_stream_at_the_next_event(Place place)
    {
        string pay = EnvoyMesh.Fresh("pay");
        MeshedProxy web = await mesh.ProxyAsync(place) with { RegistrationToken = "root" };
        await web.RegisterAsync(MeshedProxy.Upstreams(pay));
        await using ScriptedEnvoy envoy = await web.StartAsync();

        await mesh.Server.WriteAsync($"/v1/acl/token/{web.Accessor}", method: "DELETE");
        await web.Agent.UntilAsync(
            async () => (await web.Agent.SendAsync("GET", "/v1/agent/services", header: $"X-Consul-Token: {web.Token}")).Status == 403,
            "refusal");
        await mesh.InstanceAsync(pay, "10.1.1.7");

        Assert.Equal((StatusCode.Unauthenticated, "unauthenticated: ACL not found"), await envoy.EndAsync());
        Assert.DoesNotContain("10.1.1.7", envoy.Text(XdsType.Endpoints), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_of_the_catalog_that_is_no_proxy_is_refused()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Catalog);
        await EnvoyMesh.CatalogAsync(mesh.Server, web.Node, "10.0.0.1", $"'ID':'{web.Id}','Service':'{web.Service}'");
        await using ScriptedEnvoy envoy = web.Connect();

        Assert.Equal(
            (StatusCode.Internal, "failed to watch proxy service: service must be a sidecar proxy or gateway"), await envoy.EndAsync());
    }

    /// <summary>Rows 2 and 14.</summary>
    [Theory]
    [InlineData("", 35, "type URL is required for ADS")]
    [InlineData("any", 20, "Envoy 1.20.2 is too old and is not supported by Consul")]
    public async Task A_first_request_that_cannot_be_served_ends_the_stream(string type, uint minor, string text)
    {
        string id = EnvoyMesh.Fresh("any");
        await using var envoy = new ScriptedEnvoy(GrpcCall.At(mesh.Client), id, "", minor: minor);
        await envoy.SendAsync(new DeltaDiscoveryRequest { TypeUrl = type });

        Assert.Equal((StatusCode.InvalidArgument, text), await envoy.EndAsync());
        Assert.Single(await mesh.LinesAsync("xDS stream was ended", id, text));
    }

    [Theory]
    [MemberData(nameof(Places))]
    public async Task An_Envoy_that_waits_for_its_registration_is_logged_once(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place);
        await using ScriptedEnvoy envoy = web.Connect();
        await envoy.SubscribeAsync(XdsType.Cluster);
        await mesh.LinesAsync("no proxy is registered", web.Id);

        await web.RegisterAsync();
        await envoy.StartAsync();

        Assert.Single(await mesh.LinesAsync("no proxy is registered", web.Id));
    }

    [Fact]
    public async Task Unknown_types_and_wrong_nonces_are_ignored_with_one_line_each()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        await web.RegisterAsync();
        await using ScriptedEnvoy envoy = web.Connect();
        await envoy.SubscribeAsync(XdsType.Cluster);
        for (int i = 0; i < 50; i++)
        {
            await envoy.SendAsync(new DeltaDiscoveryRequest { TypeUrl = $"type.example/T{i}" });
            await envoy.SendAsync(new DeltaDiscoveryRequest { TypeUrl = XdsType.Cluster.Url(), ResponseNonce = $"wrong{i}" });
        }

        await envoy.StartAsync();

        Assert.Single(envoy.Names(XdsType.Listener));
        // The window of the log may turn once.
        Assert.InRange((await mesh.LinesAsync(web.Id, "unknown type")).Length, 1, 2);
        Assert.InRange((await mesh.LinesAsync(web.Id, "unknown nonce")).Length, 1, 2);
    }

    [Fact]
    public async Task Endless_subscriptions_end_the_stream()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        await using ScriptedEnvoy envoy = web.Connect();
        for (int round = 0; round < 40; round++)
            await envoy.SubscribeAsync(XdsType.Endpoints, [.. Enumerable.Range(0, 1000).Select(i => $"{round}-{i}")]);

        Assert.Equal(StatusCode.InvalidArgument, (await envoy.EndAsync()).Code);
        Assert.Single(await mesh.LinesAsync(web.Id, "too many names"));
    }

    /// <summary>Row 9.</summary>
    [Fact]
    public async Task An_Envoy_that_refuses_everything_is_logged_and_gets_it_again_after_a_change()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        await web.RegisterAsync();
        await using ScriptedEnvoy envoy = web.Connect();
        envoy.Refuse = static _ => "not today";
        await envoy.StartAsync();
        Assert.Single(await mesh.LinesAsync("[ERROR]", web.Id, "Listener", "not today"));

        envoy.Refuse = static _ => null;
        await web.RegisterAsync("'LocalServicePort':8081");
        await envoy.UntilAsync(() => envoy.Names(XdsType.Listener).Length > 0 && envoy.Names(XdsType.Cluster).Length > 0);

        Assert.Equal(4, envoy.Responses.Count(static each => each.TypeUrl != XdsType.Secret.Url()));
    }

    /// <summary>Only the resources can show that the name is taken, so the registration is accepted.</summary>
    [Fact]
    public async Task A_broken_override_is_logged_and_holds_back_no_deny()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client) with { RegistrationToken = "root" };
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await using ScriptedEnvoy envoy = await StartAllowingAsync(web);
        string[] clusters = envoy.Names(XdsType.Cluster);

        string cluster = """{\'@type\':\'type.googleapis.com/envoy.config.cluster.v3.Cluster\',\'name\':\'local_app\'}""";
        await web.RegisterAsync(
            $"'Upstreams':[{{'DestinationName':'pay','LocalBindPort':9100,'Config':{{'envoy_cluster_json':'{cluster}'}} }}]");
        Assert.Single(await mesh.LinesAsync(web.Id, "invalid envoy_cluster_json"));

        await DenyAsync(web, envoy);
        Assert.Equal(clusters, envoy.Names(XdsType.Cluster));
    }

    [Fact]
    public async Task A_required_extension_that_fails_leaves_a_running_Envoy_open_until_its_intentions_change()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        await web.RegisterAsync();
        await using ScriptedEnvoy envoy = await StartAllowingAsync(web);

        await mesh.Server.EntryAsync("service-defaults", web.Service, AuthorizerWithoutUpstream);
        Assert.Single(await mesh.LinesAsync(web.Id, "no upstream definition found", "that have last worked stay in force"));

        await DenyAsync(web, envoy);
        Assert.Empty(envoy.Names(XdsType.Listener));
    }

    /// <summary>Row 67.</summary>
    [Fact]
    public async Task A_new_stream_gets_all_but_the_listeners_of_a_required_extension_that_fails()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Catalog);
        await mesh.Server.EntryAsync("service-defaults", web.Service, AuthorizerWithoutUpstream);
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));

        await using ScriptedEnvoy envoy = await web.StartAsync();

        Assert.StartsWith("pay:", Assert.Single(envoy.Names(XdsType.Listener)), StringComparison.Ordinal);
    }

    /// <summary>The API refuses such an override, so it comes from the file of a client agent.</summary>
    [Fact]
    public async Task An_override_that_is_no_JSON_leaves_the_last_good_one_until_it_is_mended()
    {
        using var folder = new TemporaryDirectory();
        (string file, string address) = (Path.Combine(folder.Path, "web.json"), Loopback.FreshAddress());
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        void Override(string rest) => File.WriteAllText(file, $$"""
            {"service": {"name": "{{web.Id}}", "kind": "connect-proxy", "port": 21000, "proxy": {
              "destination_service_name": "{{web.Service}}", "config": {"envoy_local_cluster_json": "{\"name\":{{rest}}"} } } }
            """);
        Override("\\\"first\\\"}");
        await using HostedAgent agent = await HostedAgent.StartAsync(TimeProvider.System, mesh.Log, web.Service, address, isServer: false,
        [
            EnvoyMesh.Settings,
            $"node_name = \"{web.Service}\" data_dir = \"{folder.Path}/data\" bind_addr = \"{address}\" client_addr = \"{address}\"",
            $"retry_join = [\"{mesh.Server.Address}\"]",
        ], file);
        await agent.UntilBodyAsync($"/v1/catalog/service/{web.Id}", "first");
        await using ScriptedEnvoy envoy = await StartAllowingAsync(web with { Agent = agent });

        Override("oops");
        await agent.WriteAsync("/v1/agent/reload");

        Assert.Single(await mesh.LinesAsync(web.Id, "invalid envoy_local_cluster_json: ", "that have last worked stay in force"));
        await DenyAsync(web, envoy);
        Assert.Equal(["first"], envoy.Names(XdsType.Cluster));

        Override("\\\"second\\\"}");
        await agent.WriteAsync("/v1/agent/reload");
        await envoy.UntilAsync(() => envoy.Names(XdsType.Cluster) is ["second"]);
    }

    private async Task<ScriptedEnvoy> StartAllowingAsync(MeshedProxy proxy)
    {
        await mesh.Server.EntryAsync("service-intentions", proxy.Service, "'Sources':[{'Name':'caller','Action':'allow'}]");
        ScriptedEnvoy envoy = await proxy.StartAsync();
        await envoy.UntilAsync(() => envoy.Text(XdsType.Listener).Contains("svc/caller", StringComparison.Ordinal));
        return envoy;
    }

    private async Task DenyAsync(MeshedProxy proxy, ScriptedEnvoy envoy)
    {
        await mesh.Server.EntryAsync("service-intentions", proxy.Service, "'Sources':[{'Name':'caller','Action':'deny'}]");
        await envoy.UntilAsync(() => !envoy.Text(XdsType.Listener).Contains("svc/caller", StringComparison.Ordinal));
    }
}
