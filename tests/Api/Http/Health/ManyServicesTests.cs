using Praetor.Tests.Http.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Health;

/// <summary>health/services (http-agent 6.1).</summary>
public class ManyServicesTests(CatalogServer catalog) : IClassFixture<CatalogServer>
{
    [Theory]
    [InlineData("", "api db web1 web2 web1-proxy")]
    [InlineData("passing", "api db web1 web1-proxy")]
    [InlineData("service=web&service=DB&service=Web&service=none", "db web1 web2")]
    [InlineData("service=api", "api")]
    [InlineData("tag=v2", "web2")]
    [InlineData("node-meta=env:prod", "web1 web1-proxy")]
    [InlineData("filter=Service.Port==90+or+Checks.Status==warning", "api web2")]
    public async Task Parameters_select_among_the_instances_of_all_services(string query, string ids) =>
        Assert.Equal(ids, CatalogServer.Pluck(await catalog.Server.GetAsync("/v1/health/services?" + query), "Service.ID"));

    [Fact]
    public async Task Rows_are_those_of_the_read_of_one_service() =>
        Assert.Equal((await catalog.Server.GetAsync("/v1/health/service/web")).Body, (await catalog.Server.GetAsync("/v1/health/services?service=web")).Body);

    [Fact]
    public async Task The_number_of_names_is_limited() =>
        Assert.Equal(400, (await catalog.Server.GetAsync("/v1/health/services?" + string.Join('&', Enumerable.Range(0, 257).Select(static i => $"service=s{i}")))).Status);

    [Fact]
    public async Task Prometheus_gets_targets_with_the_labels_of_its_Consul_discovery()
    {
        await using TestServer server = await CatalogServer.StartAsync();
        await CatalogServer.RegisterAsync(server, """
            {"Node":"n","Address":"10.0.0.1","NodeMeta":{"rack-id":"a"},"TaggedAddresses":{"wan.x":"192.0.2.1"},"Check":{"Name":"c","Status":"warning"},
             "Service":{"ID":"w1","Service":"web","Address":"fd00::1","Port":80,"Tags":["a","b"],"Meta":{"metrics-path":"/m"}}}
            """);

        Assert.Equal("""
            [{"targets":["[fd00::1]:80"],"labels":{"__meta_consul_address":"10.0.0.1","__meta_consul_dc":"dc1","__meta_consul_health":"warning","__meta_consul_node":"n",
            "__meta_consul_service":"web","__meta_consul_service_address":"fd00::1","__meta_consul_service_id":"w1","__meta_consul_service_port":"80","__meta_consul_tags":",a,b,",
            "__meta_consul_metadata_rack_id":"a","__meta_consul_service_metadata_metrics_path":"/m","__meta_consul_tagged_address_wan_x":"192.0.2.1"}}]
            """.ReplaceLineEndings(""), (await server.GetAsync("/v1/health/services?format=prometheus")).Body);
    }
}
