using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Mesh;
using Praetor.Core.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Mesh;

/// <summary><c>/v1/discovery-chain</c>, line by line (mesh 5).</summary>
public sealed class DiscoveryChainTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync(new TestServerOptions
    {
        FeatureLevel = FeatureLevel.Floor,
        Map = static (routes, _) =>
        {
            CatalogEndpoints.Map(routes);
            ConfigEntryEndpoints.Map(routes);
            DiscoveryChainEndpoints.Map(routes);
        },
    });

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public Task Requests_are_read_and_refused_as_the_reference_says() => _server.AssertAllAsync("""
        GET /v1/discovery-chain/||400|=Missing chain name
        POST /v1/discovery-chain/web||400|=Request decoding failed: EOF
        POST /v1/discovery-chain/web|{"OverrideConnectTimeout": "x"}|400|Request decoding failed: time: invalid duration "x"
        POST /v1/discovery-chain/web|{"OverrideMeshGateway": {"Mode": "x"}}|400|=Invalid OverrideMeshGateway.Mode parameter
        POST /v1/discovery-chain/web|{"Other": 1}|200|"Default":true
        POST /v1/discovery-chain/web|{"OverrideMeshGateway": {"Mode": "local"}, "OverrideProtocol": "grpc", "OverrideConnectTimeout": "22s"}|200|"CustomizationHash":"98809527"
        POST /v1/discovery-chain/web|{"override_mesh_gateway": {"mode": "local"}, "override_protocol": "grpc", "override_connect_timeout": "22s"}|200|"CustomizationHash":"98809527"
        GET /v1/discovery-chain/web?compile-dc=dc9||200|"StartNode":"resolver:web.default.default.dc9"
        GET /v1/discovery-chain/web||200|"AutoVirtualIPs":null,"ManualVirtualIPs":null}}
        """);

    [Fact]
    public async Task Virtual_addresses_are_those_of_the_service()
    {
        await RegisterProxyAsync("web");
        await _server.AssertAllAsync("""
            GET /v1/discovery-chain/web||200|"AutoVirtualIPs":["240.0.0.1"],"ManualVirtualIPs":[]}}
            PUT /v1/internal/service-virtual-ip|{"Service": "web", "ManualVIPs": ["10.0.0.9"]}|200|
            GET /v1/discovery-chain/web||200|"AutoVirtualIPs":["240.0.0.1"],"ManualVirtualIPs":["10.0.0.9"]}}
            """);
    }

    [Fact]
    public async Task A_wait_ends_only_when_the_chain_changes()
    {
        await SetAsync("""{"Kind": "service-defaults", "Name": "other"}""");
        await SetAsync("""{"Kind": "service-defaults", "Name": "web"}""");
        Reply first = await _server.GetAsync("/v1/discovery-chain/web");
        Task<Reply> waiting = _server.GetAsync($"/v1/discovery-chain/web?index={first.Index}");
        await _server.WaitForWaitersAsync(3);
        await SetAsync("""{"Kind": "service-defaults", "Name": "other", "Protocol": "http"}""");
        // Limits are not part of a chain.
        await SetAsync("""{"Kind": "service-defaults", "Name": "web", "MaxInboundConnections": 7}""");
        await SetAsync("""{"Kind": "service-resolver", "Name": "web", "Redirect": {"Service": "api"}}""");
        Reply answer = await waiting;

        Assert.Contains("\"StartNode\":\"resolver:api.default.default.dc1\"", answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wait_ends_when_an_operator_gives_the_service_an_address_and_not_for_another_service()
    {
        await SetAsync("""{"Kind": "service-defaults", "Name": "web"}""");
        await SetAsync("""{"Kind": "service-defaults", "Name": "other"}""");
        Reply first = await _server.GetAsync("/v1/discovery-chain/web");
        Task<Reply> waiting = _server.GetAsync($"/v1/discovery-chain/web?index={first.Index}");
        await _server.WaitForWaitersAsync(3);
        await _server.PutAsync("/v1/internal/service-virtual-ip", """{"Service": "other", "ManualVIPs": ["10.0.0.8"]}""");
        await _server.PutAsync("/v1/internal/service-virtual-ip", """{"Service": "web", "ManualVIPs": ["10.0.0.9"]}""");
        Reply answer = await waiting;

        Assert.Contains("\"ManualVirtualIPs\":[\"10.0.0.9\"]", answer.Body, StringComparison.Ordinal);
        Assert.Equal(_server.Runtime.Root.Index, answer.Index);
    }

    private async Task SetAsync(string entry) => Assert.Equal((200, "true"), await _server.PutAsync("/v1/config", entry) is var reply ? (reply.Status, reply.Body) : default);

    private async Task RegisterProxyAsync(string service) => Assert.Equal(200, (await _server.PutAsync("/v1/catalog/register",
        $$$"""{"Node": "n1", "Address": "10.0.0.1", "Service": {"Kind": "connect-proxy", "Service": "{{{service}}}-proxy", "Port": 21000, "Proxy": {"DestinationServiceName": "{{{service}}}"} } }""")).Status);
}
