using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Health;
using Praetor.Core.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Catalog;

/// <summary>Gateways in the catalog: which services they lead to, and where lookups in the mesh find them (mesh 4.7, 6).</summary>
public sealed class GatewayReadsTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Supported,
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                HealthEndpoints.Map(routes);
                ConfigEntryEndpoints.Map(routes);
            },
        });
        foreach (string service in new[]
        {
            """{"Service":"db","Port":5432}""", """{"Service":"web","Port":80}""", """{"Service":"api","Port":81,"Connect":{"Native":true}}""",
            """{"Service":"web-proxy","Kind":"connect-proxy","Port":21000,"Proxy":{"DestinationServiceName":"web"}}""",
            """{"Service":"out","Kind":"terminating-gateway","Port":8443}""", """{"Service":"in","Kind":"ingress-gateway","Port":8080}""",
        })
            await CatalogServer.RegisterAsync(_server, $$"""{"Node":"n1","Address":"10.0.0.1","Service":{{service}}}""");
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task A_terminating_gateway_leads_to_the_services_of_its_entry()
    {
        await SetAsync("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db","CAFile":"ca.pem","SNI":"db.example"},{"Name":"far","DisableAutoHostRewrite":true},{"Name":"ext"}]}""");
        await SetAsync("""{"Kind":"service-defaults","Name":"ext","Destination":{"Addresses":["1.2.3.4"],"Port":443}}""");
        Reply reply = await _server.GetAsync("/v1/catalog/gateway-services/out");
        Assert.Equal("""
            [{"Gateway":{"Name":"out"},"Service":{"Name":"db"},"GatewayKind":"terminating-gateway","CAFile":"ca.pem","SNI":"db.example","ServiceKind":"service","CreateIndex":#,"ModifyIndex":#,"AutoHostRewrite":true},
            {"Gateway":{"Name":"out"},"Service":{"Name":"ext"},"GatewayKind":"terminating-gateway","ServiceKind":"destination","CreateIndex":#,"ModifyIndex":#,"AutoHostRewrite":true},
            {"Gateway":{"Name":"out"},"Service":{"Name":"far"},"GatewayKind":"terminating-gateway","CreateIndex":#,"ModifyIndex":#}]
            """.ReplaceLineEndings(""), CatalogServer.Masked(reply));
    }

    [Fact]
    public async Task An_ingress_gateway_leads_to_the_services_of_its_listeners()
    {
        await SetAsync("""{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
        await SetAsync("""{"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"web","Hosts":["a.example"]}]},{"Port":81,"Services":[{"Name":"db"}]}]}""");
        Assert.Equal("""
            [{"Gateway":{"Name":"in"},"Service":{"Name":"db"},"GatewayKind":"ingress-gateway","Port":81,"Protocol":"tcp","CreateIndex":#,"ModifyIndex":#},
            {"Gateway":{"Name":"in"},"Service":{"Name":"web"},"GatewayKind":"ingress-gateway","Port":80,"Protocol":"http","Hosts":["a.example"],"CreateIndex":#,"ModifyIndex":#}]
            """.ReplaceLineEndings(""), CatalogServer.Masked(await _server.GetAsync("/v1/catalog/gateway-services/in")));
        Assert.Equal("[]", (await _server.GetAsync("/v1/catalog/gateway-services/other")).Body);
    }

    [Fact]
    public async Task A_wildcard_stands_for_all_services_that_the_gateway_can_lead_to()
    {
        await SetAsync("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"*"},{"Name":"db"}]}""");
        await SetAsync("""{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
        await SetAsync("""{"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"*"}]}]}""");
        Assert.Equal("db web", CatalogServer.Pluck(await _server.GetAsync("/v1/catalog/gateway-services/out"), "Service.Name"));
        Assert.Equal("web", CatalogServer.Pluck(await _server.GetAsync("/v1/catalog/gateway-services/in"), "Service.Name"));
        Assert.Equal("web-proxy out", await NamesAsync("/v1/health/connect/web"));
        Assert.Equal("in", await NamesAsync("/v1/health/ingress/web"));
        Assert.Equal("", await NamesAsync("/v1/health/ingress/db"));
    }

    [Fact]
    public async Task Lookups_in_the_mesh_find_the_gateways_of_a_service()
    {
        await SetAsync("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"},{"Name":"web"}]}""");
        await SetAsync("""{"Kind":"service-defaults","Name":"db"}""");
        Assert.Equal("out", await NamesAsync("/v1/health/connect/db"));
        Assert.Equal("web-proxy out", await NamesAsync("/v1/health/connect/web"));
        Assert.Equal("api", await NamesAsync("/v1/health/connect/api"));
        Assert.Equal("out", CatalogServer.Pluck(await _server.GetAsync("/v1/catalog/connect/db"), "ServiceName"));
        Assert.Contains("\"TaggedAddresses\":{\"consul-virtual:db\":{\"Address\":\"240.0.0.3\",\"Port\":8443},\"consul-virtual:web\":{\"Address\":\"240.0.0.2\",\"Port\":8443}}", (await _server.GetAsync("/v1/health/connect/db")).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/health/connect/db", """{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"}]}""", """{"Kind":"terminating-gateway","Name":"other","Services":[{"Name":"web"}]}""", "out", 2)]
    [InlineData("/v1/catalog/connect/db", """{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"*"}]}""", """{"Kind":"terminating-gateway","Name":"other","Services":[{"Name":"web"}]}""", "out", 2)]
    [InlineData("/v1/health/ingress/web", """{"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":80,"Services":[{"Name":"web"}]}]}""", """{"Kind":"ingress-gateway","Name":"other","Listeners":[{"Port":80,"Services":[{"Name":"db"}]}]}""", "in", 2)]
    [InlineData("/v1/catalog/gateway-services/out", """{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"}]}""", """{"Kind":"terminating-gateway","Name":"other","Services":[{"Name":"db"}]}""", "out", 1)]
    public async Task A_wait_ends_when_a_gateway_is_linked_and_not_when_another_one_is(string target, string entry, string other, string gateway, int topics)
    {
        Task<Reply> waiting = _server.GetAsync($"{target}?index={_server.Runtime.Root.Index}");
        await _server.WaitForWaitersAsync(topics);
        await SetAsync(other);
        await SetAsync(entry);
        Assert.Contains($"\"{gateway}\"", (await waiting).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/health/service/web-proxy")]
    [InlineData("/v1/health/connect/web")]
    [InlineData("/v1/catalog/service/web-proxy")]
    [InlineData("/v1/catalog/node-services/n1")]
    public async Task A_client_can_ask_for_proxies_with_the_settings_of_config_entries(string target)
    {
        Task<Reply> waiting = _server.GetAsync($"{target}?merge-central-config&index={_server.Runtime.Root.Index}");
        while (_server.Runtime.Watches.Count < 3)
            await Task.Delay(1, TestContext.Current.CancellationToken);
        await SetAsync("""{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
        Reply reply = await waiting;
        Assert.Contains("\"Config\":{\"protocol\":\"http\"}", reply.Body, StringComparison.Ordinal);
        Assert.Equal(_server.Runtime.Root.Index, reply.Index);
        Assert.DoesNotContain("protocol", (await _server.GetAsync(target)).Body, StringComparison.Ordinal);
    }

    private async Task SetAsync(string entry) => Assert.Equal("true", (await _server.PutAsync("/v1/config", entry)).Body);

    private async Task<string> NamesAsync(string target) => CatalogServer.Pluck(await _server.GetAsync(target), "Service.Service");
}
