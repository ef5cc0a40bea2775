using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Host.Gateways;

/// <summary>A server, and a client agent that runs the HTTP services blue and green. ACLs are on.</summary>
public sealed class GuardedCompany : IAsyncLifetime
{
    private readonly NamedApp _blue = NamedApp.Echoing("blue");
    private readonly NamedApp _green = NamedApp.Echoing("green");
    private AgentCluster? _cluster;

    internal HostedAgent Agent => _cluster!.Agents[1];

    public async ValueTask InitializeAsync()
    {
        _cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, MeshSteps.Settings("""
            'default_intention_policy':'allow',
            'acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},
            """));
        await Agent.WriteAsync(entries: """
            {'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http','envoy_server_header_name':'door'}}
            """);
        await Agent.WriteAsync(entries: "{'Kind':'service-defaults','Name':'blue','Protocol':'http','MaxRequestHeadersKB':96}");
        await GatewaySteps.SidecarAsync(Agent, "blue", 21000, _blue.Port);
        await GatewaySteps.SidecarAsync(Agent, "green", 21001, _green.Port);
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _blue.Dispose();
        _green.Dispose();
    }
}

/// <summary>API gateways with real connections, each with a token from the built-in template (dataplane 7.3).</summary>
public sealed class ApiGatewayTests(GuardedCompany company) : IClassFixture<GuardedCompany>
{
    private const string Secured = "'TLS':{'Enabled':true},";
    private const string ToBlue = "'Rules':[{'Services':[{'Name':'blue'}]}]";

    private HostedAgent Agent => company.Agent;

    [Fact]
    public async Task A_drained_service_gets_no_request()
    {
        await GatewayAsync(8101, "'Rules':[{'Services':[{'Name':'blue','Weight':0},{'Name':'green','Weight':1}]}]");
        await UntilAsync("200 green /", () => CallAsync(8101));
        for (int i = 0; i < 20; i++)
            Assert.Equal("200 green /", await CallAsync(8101));
    }

    [Fact]
    public async Task An_inverted_match_takes_the_other_requests()
    {
        await GatewayAsync(8102, """
            'Rules':[{'Services':[{'Name':'blue'}]},
            {'Matches':[{'Headers':[{'Name':'x-tier','Match':'exact','Value':'gold','Invert':true}]}],'Services':[{'Name':'green'}]}]
            """);
        await UntilAsync("200 green /", () => CallAsync(8102, header: "x-tier: tin"));
        await UntilAsync("200 blue /", () => CallAsync(8102, header: "x-tier: gold"));
    }

    [Fact]
    public async Task A_rewrite_to_the_root_makes_no_double_slash()
    {
        await GatewayAsync(8103, """
            'Rules':[{'Matches':[{'Path':{'Match':'prefix','Value':'/old'}}],'Filters':{'URLRewrite':{'Path':'/'}},
            'Services':[{'Name':'blue'}]}]
            """);
        await UntilAsync("200 blue /a?b", () => CallAsync(8103, "/old/a?b"));
        Assert.Equal("200 blue /", await CallAsync(8103, "/old"));
    }

    [Fact]
    public async Task Enabled_tls_shows_a_leaf_for_the_names_of_the_gateway_and_offers_http2()
    {
        await GatewayAsync(8104, "'Hostnames':['shop.example:8104']," + ToBlue, Secured);
        string[] names = [];
        var tls = Tls("shop.example", leaf =>
            names = [.. leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>().Single().EnumerateDnsNames().Order()]);

        await UntilAsync("200 blue /", () => GatewaySteps.CallAsync(Agent, 8104, host: "shop.example:8104", secure: tls));
        Assert.Equal(["*.api-gateway.consul", "*.api-gateway.dc1.consul", "shop.example"], names);
        Assert.Equal(Closed, await CallAsync(8104));
        using HttpClient browser = Http2Client();
        using HttpResponseMessage answer = await browser.GetAsync(new Uri("https://shop.example:8104/page"));
        Assert.Equal(("blue /page", "door"), (await answer.Content.ReadAsStringAsync(), answer.Headers.Server.ToString()));
    }

    [Theory]
    [InlineData(8105, "http", "https")]
    [InlineData(8106, "grpc", "https")]
    [InlineData(8107, "http2", "http")]
    public async Task A_grpc_call_passes_with_its_trailers(int port, string protocol, string scheme)
    {
        await using WebApplication app = await GrpcServiceAsync();
        await Agent.WriteAsync(entries: $"{{'Kind':'service-defaults','Name':'rpc{port}','Protocol':'grpc'}}");
        await GatewaySteps.SidecarAsync(Agent, $"rpc{port}", port + 13_000, new Uri(app.Urls.Single()).Port);
        await GatewayAsync(port, $"'Rules':[{{'Services':[{{'Name':'rpc{port}'}}]}}]", scheme == "https" ? Secured : "", protocol);
        using HttpClient client = Http2Client();

        await UntilAsync("0 ping", async () =>
        {
            using var message = new StringContent("ping", null, "application/grpc");
            try
            {
                using HttpResponseMessage answer = await client.PostAsync(new Uri($"{scheme}://any:{port}/a.B/C"), message);
                string body = await answer.Content.ReadAsStringAsync();
                return answer.TrailingHeaders.TryGetValues("grpc-status", out var status) ? $"{status.Single()} {body}" : body;
            }
            catch (HttpRequestException failure)
            {
                return failure.Message;
            }
        });
    }

    [Fact]
    public async Task A_large_head_passes_where_listener_and_service_allow_it()
    {
        await GatewayAsync(8108, """
            'Rules':[{'Services':[{'Name':'blue'}]},{'Matches':[{'Path':{'Match':'exact','Value':'/g'}}],'Services':[{'Name':'green'}]}]
            """, listener: ",'MaxRequestHeadersKB':96");
        string header = $"cookie: {new string('a', 80 * 1024)}";
        await UntilAsync("200 blue /", () => CallAsync(8108, header: header));
        await UntilAsync("431", async () => (await CallAsync(8108, "/g", header))[..3]);
    }

    [Fact]
    public async Task The_catalog_lists_the_services_of_the_gateway()
    {
        await GatewayAsync(8109, "'Hostnames':['a.example'],'Rules':[{'Services':[{'Name':'green'}]},{'Services':[{'Name':'blue'}]}]");
        Reply listed = await Agent.UntilBodyAsync("/v1/catalog/gateway-services/api8109", "blue");
        using var rows = JsonDocument.Parse(listed.Body);
        Assert.Equal(["blue api-gateway 8109 http a.example", "green api-gateway 8109 http a.example"], rows.RootElement.EnumerateArray()
            .Select(static row => string.Join(' ', row.GetProperty("Service").GetProperty("Name"), row.GetProperty("GatewayKind"),
                row.GetProperty("Port"), row.GetProperty("Protocol"), row.GetProperty("Hosts")[0])));
    }

    [Fact]
    public async Task An_ingress_gateway_routes_by_the_port_of_a_host_and_leaves_it_out_of_its_leaf()
    {
        await Agent.WriteAsync(entries: """
            {'Kind':'ingress-gateway','Name':'in','TLS':{'Enabled':true},'Listeners':[{'Port':8110,'Protocol':'http','Services':[
            {'Name':'blue','Hosts':['a.example']},{'Name':'green','Hosts':['a.example:8110','b.example:443']}]}]}
            """);
        await GatewaySteps.RegisterAsync(Agent, "in", 1, "'Kind':'ingress-gateway'");
        var tls = Tls("b.example", static leaf => Assert.True(leaf.MatchesHostname("b.example")));

        await UntilAsync("200 green /", () => GatewaySteps.CallAsync(Agent, 8110, host: "a.example:8110", secure: tls));
        await UntilAsync("200 blue /", () => GatewaySteps.CallAsync(Agent, 8110, host: "a.example", secure: tls));
        Assert.Equal("200 green /", await GatewaySteps.CallAsync(Agent, 8110, host: "b.example:443", secure: tls));
    }

    private static async Task<WebApplication> GrpcServiceAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static options =>
            options.Listen(IPAddress.Loopback, 0, static listener => listener.Protocols = HttpProtocols.Http2));
        WebApplication app = builder.Build();
        app.Run(static async context =>
        {
            context.Response.ContentType = "application/grpc";
            await context.Request.Body.CopyToAsync(context.Response.Body);
            context.Response.AppendTrailer("grpc-status", "0");
        });
        await app.StartAsync();
        return app;
    }

    /// <summary>Speaks only HTTP/2, to the agent's address whatever the name, and accepts any certificate.</summary>
    private HttpClient Http2Client() => new(new SocketsHttpHandler
    {
        UseProxy = false,
        SslOptions = { RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null },
        ConnectCallback = async (context, cancellation) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Parse(Agent.Address), context.DnsEndPoint.Port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    })
    {
        DefaultRequestVersion = HttpVersion.Version20,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    private Task<string> CallAsync(int port, string path = "/", string header = "") => GatewaySteps.CallAsync(Agent, port, path, header);

    private async Task GatewayAsync(int port, string route, string gateway = "", string protocol = "http", string listener = "")
    {
        string name = $"api{port}", listeners = $"'Listeners':[{{'Name':'l','Protocol':'{protocol}','Port':{port}{listener}}}]";
        await Agent.EntryAsync("api-gateway", name, gateway + listeners);
        await Agent.EntryAsync("http-route", name, $"'Parents':[{{'Name':'{name}'}}],{route}");
        Reply created = await MeshSteps.WriteAsync(Agent, "/v1/acl/token",
            $"{{'TemplatedPolicies':[{{'TemplateName':'builtin/api-gateway','TemplateVariables':{{'Name':'{name}'}}}}]}}");
        using var token = JsonDocument.Parse(created.Body);
        await MeshSteps.RegisterAsync(
            Agent, name, $"'Kind':'api-gateway','Address':'{Agent.Address}'", token.RootElement.GetProperty("SecretID").GetString()!);
    }
}
