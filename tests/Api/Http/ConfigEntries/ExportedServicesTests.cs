using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Core.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.ConfigEntries;

/// <summary><c>/v1/exported-services</c> (mesh 10).</summary>
public sealed class ExportedServicesTests
{
    [Fact]
    public async Task Services_are_listed_by_name_with_their_peers()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Supported,
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                ConfigEntryEndpoints.Map(routes);
            },
        });
        await server.AssertAllAsync("""
            GET /v1/exported-services||200|=[]
            PUT /v1/catalog/register|{"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "consul"}}|200|=true
            PUT /v1/catalog/register|{"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "api"}}|200|=true
            PUT /v1/catalog/register|{"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "gw", "Kind": "mesh-gateway", "Port": 1}}|200|=true
            PUT /v1/config|{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{"Peer": "b"}, {"Peer": "a"}]}, {"Name": "*", "Consumers": [{"Peer": "c"}]}, {"Name": "api", "Consumers": [{"Peer": "a"}]}]}|200|=true
            GET /v1/exported-services||200|=[{"Service":"api","Consumers":{"Peers":["a","c"]}},{"Service":"web","Consumers":{"Peers":["a","b"]}}]
            GET /v1/exported-services?filter=%22b%22+in+Consumers.Peers||200|=[{"Service":"web","Consumers":{"Peers":["a","b"]}}]
            GET /v1/exported-services?filter=Foo==a||500|=Failed to create boolean expression evaluator: Selector "Foo" is not valid
            """);
    }
}
