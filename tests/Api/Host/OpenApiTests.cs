using System.Text.Json;
using Praetor.Tests.Manual;

namespace Praetor.Tests.Host;

/// <summary>/v1/openapi.json, which Consul does not have: it tells of what is there and of nothing else.</summary>
public sealed class OpenApiTests(SharedCluster cluster) : IClassFixture<SharedCluster>
{
    [Fact]
    public async Task A_server_and_an_agent_describe_the_same_endpoints()
    {
        Assert.Equal(await PathsAsync(cluster.Agents[0]), await PathsAsync(cluster.Client));
    }

    [Fact]
    public async Task Every_described_operation_exists()
    {
        JsonElement description = await cluster.Client.JsonAsync("/v1/openapi.json");

        Assert.Equal("3.1.0", description.GetProperty("openapi").GetString());
        foreach (IGrouping<string, string> route in ApiContract.RoutesOf(description).GroupBy(each => each.Path, each => each.Method))
        {
            string target = route.Key.Replace(ApiContract.Rest, "x", StringComparison.Ordinal);
            foreach (string method in ((string[])["GET", "PUT", "POST", "DELETE"]).Except(route))
                Assert.Equal(405, (await cluster.Client.SendAsync(method, target, "")).Status);
        }
    }

    [Fact]
    public async Task The_document_has_the_version_of_the_product_and_no_routes_that_are_turned_off()
    {
        JsonElement description = await cluster.Client.JsonAsync("/v1/openapi.json");

        Assert.Equal(Core.ProductVersion.Own, description.GetProperty("info").GetProperty("version").GetString());
        Assert.DoesNotContain("/v1/acl/tokens", await PathsAsync(cluster.Client));
    }

    private static async Task<string[]> PathsAsync(HostedAgent agent) =>
        [.. (await agent.JsonAsync("/v1/openapi.json")).GetProperty("paths").EnumerateObject().Select(static path => path.Name)];
}
