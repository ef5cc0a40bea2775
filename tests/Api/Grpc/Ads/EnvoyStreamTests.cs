using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Schema;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>What an Envoy gets from running agents. Rows are those of the checklist (dataplane 14).</summary>
[Slow]
public sealed class EnvoyStreamTests(EnvoyMesh mesh) : IClassFixture<EnvoyMesh>
{
    public static TheoryData<Place> Places => [Place.Client, Place.Server, Place.Catalog];

    /// <summary>Rows 3 and 4.</summary>
    [Theory]
    [MemberData(nameof(Places))]
    public async Task An_unknown_proxy_waits_in_silence_and_gets_its_resources_when_it_is_registered(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place);
        await using ScriptedEnvoy envoy = web.Connect();
        await envoy.SubscribeAsync(XdsType.Cluster);
        // Its line in the log shows that the first request has been dealt with.
        await envoy.SendAsync(new DeltaDiscoveryRequest { TypeUrl = "unknown" });
        await mesh.LinesAsync(web.Id, "unknown type");

        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await envoy.StartAsync();

        Assert.Equal(("00000001", 2), (envoy.Responses[0].Nonce, envoy.Responses[0].Resources.Count));
        Assert.Equal(
            ["Cluster", "ClusterLoadAssignment", "Listener"], envoy.Responses.Select(TypeOf).Where(static type => type != "Secret"));
        Assert.Equal(["pay", "public_listener"], envoy.Names(XdsType.Listener).Select(static name => name.Split(':')[0]));
        Assert.Contains("PRIVATE KEY", envoy.Text(XdsType.Secret, "leaf"), StringComparison.Ordinal);
        Assert.DoesNotContain("BEGIN", envoy.Text(XdsType.Listener) + envoy.Text(XdsType.Cluster), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Places))]
    public async Task A_changed_instance_goes_as_one_resource_to_its_callers_only(Place place)
    {
        (string pay, string stock) = (EnvoyMesh.Fresh("pay"), EnvoyMesh.Fresh("stock"));
        (MeshedProxy web, MeshedProxy other) = (await mesh.ProxyAsync(place), await mesh.ProxyAsync(place));
        await web.RegisterAsync(MeshedProxy.Upstreams(pay, stock));
        await other.RegisterAsync(MeshedProxy.Upstreams(stock));
        await using ScriptedEnvoy caller = await web.StartAsync(), bystander = await other.StartAsync();

        await mesh.InstanceAsync(pay, "10.1.1.7");
        List<DeltaDiscoveryResponse> got = await caller.UntilAsync(() => caller.Text(XdsType.Endpoints, pay).Contains("10.1.1.7"));
        await mesh.InstanceAsync(stock, "10.1.1.8");
        List<DeltaDiscoveryResponse> seen = await bystander.UntilAsync(() => bystander.Text(XdsType.Endpoints).Contains("10.1.1.8"));

        Assert.StartsWith($"{pay}.default.dc1.internal.", Assert.Single(Assert.Single(got).Resources).Name, StringComparison.Ordinal);
        Assert.StartsWith(stock, Assert.Single(Assert.Single(seen).Resources).Name, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task Changes_that_are_a_part_of_a_cluster_arrive_in_the_cluster(Place place)
    {
        string pay = EnvoyMesh.Fresh("pay");
        MeshedProxy web = await mesh.ProxyAsync(place);
        await web.RegisterAsync(MeshedProxy.Upstreams(pay));
        await using ScriptedEnvoy envoy = await web.StartAsync();

        await mesh.InstanceAsync(pay, "pay.example");
        await envoy.UntilAsync(() => envoy.Text(XdsType.Cluster, pay).Contains("pay.example"));
        await web.RegisterAsync(MeshedProxy.Upstreams(pay) + ",'LocalServiceAddress':'127.0.0.77','LocalServicePort':80");
        await envoy.UntilAsync(() => envoy.Text(XdsType.Cluster, "local_app").Contains("127.0.0.77"));

        Assert.DoesNotContain("pay.example", envoy.Text(XdsType.Endpoints), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task A_new_intention_changes_the_public_listener_alone(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place);
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await using ScriptedEnvoy envoy = await web.StartAsync();

        await mesh.Server.EntryAsync("service-intentions", web.Service, "'Sources':[{'Name':'friend','Action':'allow'}]");
        List<DeltaDiscoveryResponse> got = await envoy.UntilAsync(() => envoy.Text(XdsType.Listener).Contains("svc/friend"));

        Assert.StartsWith("public_listener", Assert.Single(Assert.Single(got).Resources).Name, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task A_deny_of_requests_reaches_the_routes_of_an_older_listener_too_and_waits_for_no_answer(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place);
        await mesh.Server.EntryAsync("service-defaults", web.Service, "'Protocol':'http'");
        await mesh.Server.EntryAsync("service-intentions", web.Service,
            "'Sources':[{'Name':'friend','Permissions':[{'Action':'allow','HTTP':{'Header':[{'Name':'x','Exact':'one'}]}}]}]");
        await web.RegisterAsync();
        await using ScriptedEnvoy envoy = await web.StartAsync();
        await envoy.UntilAsync(() => envoy.Text(XdsType.Route).Contains("svc/friend"));
        string older = envoy.Names(XdsType.Route)[^1];
        envoy.Ignore = static _ => true;

        await mesh.Server.EntryAsync("service-intentions", web.Service, "'Sources':[{'Name':'other','Action':'allow'}]");
        List<DeltaDiscoveryResponse> got = await envoy.UntilAsync(() => TypeOf(envoy.Responses[^1]) == "Listener"
            && ScriptedEnvoy.TextOf(envoy.Responses[^1].Resources[0]).Contains("svc/other"));

        string routes = ScriptedEnvoy.TextOf(got[^2].Resources.Single(each => each.Name == older));
        Assert.Equal((true, false), (routes.Contains("svc/other"), routes.Contains("svc/friend")));
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task The_instances_of_a_failover_go_alone_and_never_under_the_name_of_another_target(Place place)
    {
        (string pay, string blue, string green) = (EnvoyMesh.Fresh("pay"), EnvoyMesh.Fresh("blue"), EnvoyMesh.Fresh("green"));
        MeshedProxy web = await mesh.ProxyAsync(place);
        await mesh.Server.EntryAsync("service-resolver", pay, $"'Failover':{{'*':{{'Service':'{blue}'}} }}");
        await web.RegisterAsync(MeshedProxy.Upstreams(pay));
        await using ScriptedEnvoy envoy = await web.StartAsync();
        await mesh.InstanceAsync(blue, "10.1.1.7");
        List<DeltaDiscoveryResponse> got = await envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints).Contains("10.1.1.7"));
        string ofBlue = Assert.Single(Assert.Single(got).Resources).Name;

        await mesh.Server.EntryAsync("service-resolver", pay, $"'Failover':{{'*':{{'Service':'{green}'}} }}");
        await mesh.InstanceAsync(green, "10.1.1.8");
        await envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints).Contains("10.1.1.8"));

        Assert.Contains("10.1.1.7", envoy.Text(XdsType.Endpoints, ofBlue), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task A_prepared_query_gives_its_instances_and_their_identity(Place place)
    {
        (string pay, MeshedProxy web) = (EnvoyMesh.Fresh("pay"), await mesh.ProxyAsync(place));
        await mesh.InstanceAsync(pay, "10.1.1.7");
        await mesh.Server.WriteAsync("/v1/query", $"{{'Name':'near-{pay}','Service':{{'Service':'{pay}'}} }}", method: "POST");
        await web.RegisterAsync(
            $"'Upstreams':[{{'DestinationType':'prepared_query','DestinationName':'near-{pay}','LocalBindPort':9100}}]");

        await using ScriptedEnvoy envoy = await web.StartAsync();
        await envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints).Contains("10.1.1.7"));

        Assert.Contains($"/dc/dc1/svc/{pay}", envoy.Text(XdsType.Cluster), StringComparison.Ordinal);
    }

    /// <summary>Row 6. A new root is the only way to a renewal within seconds.</summary>
    [Theory]
    [InlineData(Place.Client, 384)]
    [InlineData(Place.Catalog, 521)]
    public async Task A_renewed_leaf_sends_one_secret_and_no_listener_or_cluster(Place place, int bits)
    {
        (string pay, MeshedProxy web) = (EnvoyMesh.Fresh("pay"), await mesh.ProxyAsync(place));
        await web.RegisterAsync(MeshedProxy.Upstreams(pay));
        await using ScriptedEnvoy envoy = await web.StartAsync();
        (string key, int before) = (KeyIn(envoy.Text(XdsType.Secret, "leaf")), envoy.Responses.Count);
        string listener = envoy.Text(XdsType.Listener, "public_listener");

        await mesh.Server.WriteAsync("/v1/connect/ca/configuration",
            $"{{'Provider':'consul','Config':{{'PrivateKeyType':'ec','PrivateKeyBits':{bits} }} }}");
        await envoy.UntilAsync(() => KeyIn(envoy.Text(XdsType.Secret, "leaf")) != key);
        // All that the renewal has caused comes before these endpoints.
        await mesh.InstanceAsync(pay, "10.1.1.7");
        await envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints).Contains("10.1.1.7"));

        // At a server, a new root gives the same listener a new mark, which drains nothing.
        IEnumerable<string> sent = envoy.Responses[before..^1].SelectMany(static each => each.Resources)
            .Where(each => place != Place.Catalog || ScriptedEnvoy.TextOf(each) != listener).Select(static each => each.Name);
        Assert.Equal(["leaf"], sent.Where(static name => name != "roots"));
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task A_deny_arrives_although_a_response_with_clusters_has_no_answer(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place);
        await mesh.Server.EntryAsync("service-intentions", web.Service, "'Sources':[{'Name':'friend','Action':'allow'}]");
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await using ScriptedEnvoy envoy = await web.StartAsync();
        Assert.Contains("svc/friend", envoy.Text(XdsType.Listener), StringComparison.Ordinal);
        envoy.Ignore = static response => TypeOf(response) == "Cluster";
        await web.RegisterAsync(MeshedProxy.Upstreams("pay", "stock"));
        await envoy.UntilAsync(() => envoy.Ignore(envoy.Responses[^1]));

        await mesh.Server.EntryAsync("service-intentions", web.Service, "'Sources':[{'Name':'friend','Action':'deny'}]");
        await envoy.UntilAsync(() => !envoy.Text(XdsType.Listener).Contains("svc/friend"));

        Assert.Equal(["pay", "public_listener"], envoy.Names(XdsType.Listener).Select(static name => name.Split(':')[0]));
    }

    [Fact]
    public async Task The_proxies_of_one_service_share_their_leaf_whatever_their_tokens()
    {
        MeshedProxy one = await mesh.ProxyAsync(Place.Catalog);
        MeshedProxy two = one with { Node = one.Node + "b", Token = (await EnvoyMesh.TokenAsync(mesh.Server, one.Service)).Secret };
        await one.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await two.RegisterAsync(MeshedProxy.Upstreams("pay"));

        await using ScriptedEnvoy first = await one.StartAsync(), second = await two.StartAsync();

        Assert.Equal(KeyIn(first.Text(XdsType.Secret, "leaf")), KeyIn(second.Text(XdsType.Secret, "leaf")));
    }

    /// <summary>Row 8.</summary>
    [Fact]
    public async Task An_Envoy_that_reconnects_keeps_its_clusters_and_listeners()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Client);
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await using ScriptedEnvoy before = await web.StartAsync();
        await before.Call.CompleteAsync();
        Assert.Equal(StatusCode.OK, (await before.EndAsync()).Code);

        await using var after = new ScriptedEnvoy(GrpcCall.At(web.Agent), web.Id, web.Token) { Held = before.Held };
        await after.StartAsync();

        Assert.Equal([0, 0], after.Responses.Where(static each => TypeOf(each) is "Cluster" or "Listener")
            .Select(static each => each.Resources.Count + each.RemovedResources.Count));
    }

    /// <summary>Row 13.</summary>
    [Theory]
    [MemberData(nameof(Places))]
    public async Task A_deregistered_proxy_keeps_its_stream_and_its_resources(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place);
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await using ScriptedEnvoy envoy = await web.StartAsync();

        await web.DeregisterAsync();
        await mesh.Server.UntilAsync(
            async () => (await mesh.Server.GetAsync($"/v1/catalog/service/{web.Id}")).Body.Trim() == "[]", "removal");
        await web.RegisterAsync(MeshedProxy.Upstreams("pay", "stock"));
        List<DeltaDiscoveryResponse> got = await envoy.UntilAsync(() => envoy.Names(XdsType.Listener).Length == 3);

        Assert.Empty(got.SelectMany(static each => each.RemovedResources));
    }

    [Fact]
    public async Task Envoy_reads_the_certificates_of_an_api_gateway_that_are_files()
    {
        MeshedProxy gateway = await mesh.ProxyAsync(Place.Client);
        await mesh.Server.EntryAsync("file-system-certificate", gateway.Service, "'Certificate':'/none/a.pem','PrivateKey':'/none/a.key'");
        string tls = $"'TLS':{{'Certificates':[{{'Kind':'file-system-certificate','Name':'{gateway.Service}'}}]}}";
        await mesh.Server.EntryAsync("api-gateway", gateway.Service, $"'Listeners':[{{'Name':'l','Port':8444,'Protocol':'tcp',{tls} }}]");
        await mesh.Server.EntryAsync(
            "tcp-route", gateway.Service, $"'Parents':[{{'Name':'{gateway.Service}'}}],'Services':[{{'Name':'pay'}}]");
        await (gateway with { RegistrationToken = "root" }).RegisterGatewayAsync("api");
        await using ScriptedEnvoy envoy = gateway.Connect();

        await envoy.UntilAsync(() => envoy.Names(XdsType.Listener).Length > 0);
        await envoy.StartAsync();

        Assert.Contains("/none/a.key", envoy.Text(XdsType.Secret), StringComparison.Ordinal);
        Assert.DoesNotContain(mesh.Log.All, line => line.Contains(gateway.Id) && line.Contains("problem="));
    }

    [Theory]
    [InlineData(Place.Client, "sidecar")]
    [InlineData(Place.Catalog, "sidecar")]
    [InlineData(Place.Client, "ingress")]
    [InlineData(Place.Catalog, "ingress")]
    [InlineData(Place.Client, "mesh")]
    public async Task All_that_crosses_the_wire_passes_Envoys_own_schema(Place place, string kind)
    {
        RealSchema schema = RealSchema.Installed;
        (string pay, MeshedProxy proxy) = (EnvoyMesh.Fresh("pay"), await mesh.ProxyAsync(place));
        await mesh.Server.EntryAsync("service-defaults", pay, "'Protocol':'http'");
        await mesh.Server.EntryAsync(
            "service-router", pay, "'Routes':[{'Match':{'HTTP':{'PathPrefix':'/a'}},'Destination':{'NumRetries':2}}]");
        await mesh.InstanceAsync(pay, "10.1.1.9");
        if (kind == "ingress")
        {
            string listener = $"{{'Port':8080,'Protocol':'http','Services':[{{'Name':'{pay}'}}]}}";
            await mesh.Server.EntryAsync("ingress-gateway", proxy.Service, $"'TLS':{{'Enabled':true}},'Listeners':[{listener}]");
        }

        await (kind == "sidecar" ? proxy.RegisterAsync(MeshedProxy.Upstreams(pay)) : proxy.RegisterGatewayAsync(kind));
        await using ScriptedEnvoy envoy = await proxy.StartAsync();
        List<string> faults = [];
        JsonNode Decode(IMessage message, string name)
        {
            string type = $".envoy.service.discovery.v3.{name}";
            return new RealJson(schema, new Dictionary<string, string>(), faults)
                .Message(type, new RealDecoder(schema, faults).Message(type, message.ToByteString(), "$"), "$");
        }

        Assert.Equal(kind == "mesh" ? 0 : 1, envoy.Names(XdsType.Route).Length);
        string all = string.Concat(envoy.Responses.Select(each => Decode(each, nameof(DeltaDiscoveryResponse)).ToJsonString()));
        string asked = string.Concat(envoy.Requests.Select(each => Decode(each, nameof(DeltaDiscoveryRequest)).ToJsonString()));
        Assert.Empty(faults);
        Assert.Contains("10.1.1.9", all, StringComparison.Ordinal);
        Assert.Contains("\"nonce\":\"00000001\"", all, StringComparison.Ordinal);
        Assert.Matches("response_?[nN]once\":\"00000001\"", asked);
        Assert.Matches("minor_?[nN]umber\":\"?35", asked);
    }

    private static string TypeOf(DeltaDiscoveryResponse response) => response.TypeUrl.Split('.')[^1];

    private static string KeyIn(string text) => text.Split("PRIVATE KEY-----")[1];
}
