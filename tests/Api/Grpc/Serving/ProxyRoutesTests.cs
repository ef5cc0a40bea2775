using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.MeshTopics;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Grpc.Serving;

/// <summary>Two datacenters with access control, whose default token may do everything. The client agent has a sidecar.</summary>
public sealed class GrpcDatacenters : IAsyncLifetime
{
    internal const string Root = "root";
    internal const string Sidecar = "web-sidecar-proxy";

    private const string Common = """
        'primary_datacenter':'dc1','ports':{'grpc':8502},'gossip_lan':{'probe_interval':'5s','probe_timeout':'3s'},
        'acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root','replication':'root'}}
        """;

    private AgentCluster _near = null!;
    private AgentCluster _far = null!;

    internal HostedAgent Server => _near.Agents[0];

    internal HostedAgent Client => _near.Agents[1];

    internal string TrustDomain { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        _near = await AgentCluster.StartAsync(1, 1, $"{{ {Common} }}".Replace('\'', '"'));
        _far = await AgentCluster.StartAsync(1, 0,
            $"{{ 'datacenter':'dc2','retry_join_wan':['{Server.Address}'],{Common} }}".Replace('\'', '"'));
        await _far.Agents[0].GatewayAsync("mesh", "gate");
        await Client.UntilBodyAsync("/v1/catalog/services?dc=dc2", "gate");
        await Server.WriteAsync("/v1/query", "{'Name':'near','Service':{'Service':'db'}}", method: "POST");
        await Client.SidecarAsync("web", 1, $"'Upstreams':[{Upstream("db", "'Datacenter':'dc2','MeshGateway':{'Mode':'remote'}")},"
            + $"{Upstream("near", "'DestinationType':'prepared_query'")}]");
        await Client.UntilBodyAsync($"/v1/internal/mesh/plan/{Sidecar}", "leaf/web");
        TrustDomain = (await Server.JsonAsync("/v1/connect/ca/roots")).GetProperty(nameof(TrustDomain)).GetString()!;

        string Upstream(string name, string more) =>
            $"{{'DestinationName':'{name}','LocalBindAddress':'{Client.Address}','LocalBindPort':{MeshSteps.NextPort()},{more} }}";
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_near.DisposeAsync().AsTask(), _far.DisposeAsync().AsTask());
}

/// <summary>The routes of HTTP that a gRPC port answers to a built-in proxy.</summary>
public sealed class ProxyRoutesTests(GrpcDatacenters site) : IClassFixture<GrpcDatacenters>
{
    private const string Sidecar = GrpcDatacenters.Sidecar;
    private const string Root = GrpcDatacenters.Root;
    private const string Sign = "/v1/internal/connect/sign";
    private const string NotPlanned = "403 the plan of this proxy does not call for that";
    private const string OtherParameters = "403 a proxy does not ask with these parameters; use the port of the HTTP API";

    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });

    [Fact]
    public Task A_sidecar_gets_all_that_it_asks_for() => AssertFedAsync(Sidecar,
        "/v1/internal/mesh/plan/", "/v1/connect/ca/roots", Sign, "/v1/query/near/execute", "/v1/health/connect/db",
        "/v1/catalog/services", "/v1/health/service/gate", "/v1/internal/mesh/report/");

    [Fact]
    public async Task An_ingress_gateway_gets_a_certificate_for_its_hosts()
    {
        await site.Server.EntryAsync("service-defaults", "shop", "'Protocol':'http'");
        await site.Server.EntryAsync("ingress-gateway", "door", "'TLS':{'Enabled':true},"
            + $"'Listeners':[{{'Port':{MeshSteps.NextPort()},'Protocol':'http','Services':[{{'Name':'shop','Hosts':['shop.example']}}]}}]");
        await site.Client.GatewayAsync("ingress", "door");

        await AssertFedAsync("door", "/v1/internal/mesh/node/", Sign);
    }

    [Fact]
    public async Task An_API_gateway_gets_its_inline_certificate_and_no_other_proxy_does()
    {
        using var files = new Certificates();
        (string cert, string key) = files.Issue("api.example");
        string pair = $"'Certificate':{JsonSerializer.Serialize(File.ReadAllText(cert))},"
            + $"'PrivateKey':{JsonSerializer.Serialize(File.ReadAllText(key))}";
        await site.Server.EntryAsync("inline-certificate", "shown", pair);
        await site.Server.EntryAsync("api-gateway", "edge", $"'Listeners':[{{'Name':'a','Port':{MeshSteps.NextPort()},'Protocol':'tcp',"
            + "'TLS':{'Certificates':[{'Kind':'inline-certificate','Name':'shown'}]}}]");
        await site.Server.EntryAsync("tcp-route", "way", "'Parents':[{'Kind':'api-gateway','Name':'edge'}],'Services':[{'Name':'web'}]");
        await site.Client.GatewayAsync("api", "edge");

        await AssertFedAsync("edge", "/v1/config/inline-certificate/shown");
        Assert.Equal(NotPlanned, await LineAsync(site.Client, "GET /v1/config/inline-certificate/shown"));
    }

    [Theory]
    [InlineData("GET /")]
    [InlineData("GET /v1/kv/whole/s1")]
    [InlineData("GET /v1/agent/self")]
    [InlineData("GET /v1/agent/connect/ca/leaf/web")]
    [InlineData("GET /v1/connect/ca/configuration")]
    [InlineData("GET /v1/config")]
    [InlineData("GET /v1/config//../kv/whole/s1")]
    [InlineData("DELETE /v1/config/service-defaults/shop")]
    [InlineData("DELETE /v1/query/near")]
    [InlineData("OPTIONS /v1/connect/ca/roots")]
    public async Task Other_routes_and_methods_are_not_found(string request) =>
        Assert.Equal("404 This is a gRPC port of Praetor. The HTTP API has a port of its own.", await LineAsync(site.Client, request));

    [Theory]
    [InlineData("GET /v1/config/service-defaults", NotPlanned)]
    [InlineData("GET /v1/config/inline-certificate", NotPlanned)]
    [InlineData("GET /v1/health/connect/db", NotPlanned)]
    [InlineData("GET /v1/health/connect/other?dc=dc2", NotPlanned)]
    [InlineData("GET /v1/health/service/consul?dc=dc2", NotPlanned)]
    [InlineData("GET /v1/catalog/services?dc=dc2", NotPlanned)]
    [InlineData("GET /v1/query/near/explain?connect=true", NotPlanned)]
    [InlineData("GET /v1/query/near/execute", OtherParameters)]
    [InlineData("GET /v1/health/connect/db?dc=dc2&dc=dc1", OtherParameters)]
    [InlineData("GET /v1/health/connect/db?dc=dc2&peer=east", OtherParameters)]
    [InlineData("GET /v1/internal/mesh/plan/any?service=bank", OtherParameters)]
    [InlineData("GET /v1/internal/mesh/plan/any?dc=dc2", OtherParameters)]
    public async Task A_token_that_may_do_everything_reads_only_what_the_plan_calls_for(string request, string refusal)
    {
        Assert.Equal(refusal, await LineAsync(site.Client, request));
        Assert.Equal(refusal, await LineAsync(site.Server, request, node: site.Client.Name));
    }

    [Fact]
    public async Task Only_the_identity_of_the_proxy_is_signed()
    {
        string web = SpiffeId.OfService(site.TrustDomain, "dc1", "web").ToString();

        Assert.StartsWith("200 ", await SignAsync(web), StringComparison.Ordinal);
        Assert.Equal(NotPlanned, await SignAsync(SpiffeId.OfService(site.TrustDomain, "dc1", "bank").ToString()));
        Assert.Equal(NotPlanned, await SignAsync($"spiffe://{site.TrustDomain}/agent/client/dc/dc1/id/c1"));
        Assert.Equal(NotPlanned, await SignAsync(web, "bank.example"));
        Assert.Equal("400 CSR is not a certificate request in PEM form", await LineAsync(site.Client, $"PUT {Sign}", body: "garbage"));

        Task<string> SignAsync(string uri, params string[] names) => LineAsync(site.Client, $"PUT {Sign}",
            body: PemEncoding.WriteString("CERTIFICATE REQUEST", TestAuthority.Csr(uri, names)));
    }

    [Theory]
    [InlineData("", "403 a gRPC port answers this only to a proxy that names itself in X-Praetor-Proxy")]
    [InlineData("missing", "503 no proxy with ID \"missing\" on node \"c1\"")]
    public async Task A_request_must_name_a_registered_proxy(string proxy, string refusal) =>
        Assert.Equal(refusal, await LineAsync(site.Client, "GET /v1/health/connect/db?dc=dc2", proxy: proxy));

    [Fact]
    public async Task Only_servers_answer_for_the_proxies_of_other_nodes()
    {
        const string Refusal = "403 a client agent serves only the proxies of its own node";

        Assert.StartsWith("200 ", await LineAsync(site.Server, $"GET /v1/internal/mesh/plan/{Sidecar}?node=c1"), StringComparison.Ordinal);
        Assert.Equal("200 []", await LineAsync(site.Server, "GET /v1/health/connect/db?dc=dc2", node: "c1"));
        Assert.Equal(Refusal, await LineAsync(site.Client, $"GET /v1/internal/mesh/plan/{Sidecar}?node=s1"));
        Assert.Equal(Refusal, await LineAsync(site.Client, "GET /v1/health/connect/db?dc=dc2", node: "s1"));
    }

    [Theory]
    [InlineData($"GET /v1/internal/mesh/plan/{Sidecar}")]
    [InlineData("GET /v1/health/connect/db?dc=dc2")]
    public async Task A_request_without_a_token_is_anonymous_although_the_agent_has_a_default_token(string request)
    {
        Assert.StartsWith("200 ", await LineAsync(site.Client, request), StringComparison.Ordinal);
        Assert.StartsWith("403 Permission denied: anonymous token",
            await LineAsync(site.Client, request, token: ""), StringComparison.Ordinal);
        Assert.Contains("ACL not found", await LineAsync(site.Client, request, token: "unknown"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_rules_of_http_config_hold_at_the_gRPC_port()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent agent = await cluster.AddAsync(isServer: false, settings: """
            {"ports": {"grpc": 8502}, "http_config": {"block_endpoints": ["/v1/connect"], "allow_write_http_from": ["192.0.2.0/24"]}}
            """);

        Assert.Equal("403 Endpoint is blocked by agent configuration", await LineAsync(agent, "GET /v1/connect/ca/roots"));
        Assert.Equal("403 Access is restricted", await LineAsync(agent, $"PUT {Sign}", body: "any"));
    }

    private static async Task<string> LineAsync(
        HostedAgent agent, string request, string token = Root, string proxy = Sidecar, string node = "", string body = "")
    {
        var sent =
            new DatacenterRequest(request.Split(' ')[0], request.Split(' ')[1]) { Token = token, Body = Encoding.ASCII.GetBytes(body) };
        DatacenterAnswer answer = await AskAsync(agent, sent, proxy, node, TestContext.Current.CancellationToken);
        return $"{answer.Status} {answer.Text}".Trim();
    }

    private static async Task<DatacenterAnswer> AskAsync(
        HostedAgent agent, DatacenterRequest request, string proxy, string node, CancellationToken cancellation)
    {
        var exact = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        using var sent = new HttpRequestMessage(new HttpMethod(request.Method), new Uri(GrpcCall.At(agent) + request.Target, exact))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = request.Body.IsEmpty ? null : new ReadOnlyMemoryContent(request.Body),
            Headers = { { "X-Consul-Token", request.Token }, { ProxyTopics.ProxyHeader, proxy }, { ProxyTopics.NodeHeader, node } },
        };
        using HttpResponseMessage answer = await s_http.SendAsync(sent, cancellation);
        long index = answer.Headers.TryGetValues("X-Consul-Index", out var given)
            ? long.Parse(given.Single(), CultureInfo.InvariantCulture)
            : 0;
        return new DatacenterAnswer((int)answer.StatusCode, index, await answer.Content.ReadAsByteArrayAsync(cancellation));
    }

    /// <summary>Runs a proxy whose only way to its agent is the gRPC port, until these paths were answered.</summary>
    private async Task AssertFedAsync(string id, params string[] paths)
    {
        await site.Client.UntilBodyAsync($"/v1/internal/mesh/plan/{id}", "\"Entrances\"");
        var answers = new ConcurrentQueue<string>();
        using var meter = new Meter(nameof(ProxyRoutesTests));
        await using var proxy = new FedProxy(new ProxyFence([], static _ => false), TimeProvider.System, NullLoggerFactory.Instance, meter);

        await proxy.FollowAsync(new ProxySource(id, async (request, cancellation) =>
        {
            DatacenterAnswer answer = await AskAsync(site.Client, request with { Token = Root }, id, "", cancellation);
            answers.Enqueue($"{answer.Status} {request.Target}");
            return answer;
        }));

        foreach (string path in paths)
            await MeshSteps.UntilTextAsync(() => Task.FromResult(string.Join('\n', answers)), $"200 {path}");
        Assert.DoesNotContain(answers, static answer => answer.StartsWith('4'));
    }
}
