using System.Text.Json;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Health;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Health;

/// <summary>What Consul does not have: how the status of a service's checks has changed.</summary>
public sealed class CheckHistoryTests
{
    [Fact]
    public async Task The_status_changes_of_a_services_checks_are_listed()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Floor,
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                HealthEndpoints.Map(routes);
            },
        });
        DateTime earliest = DateTime.UtcNow.AddMinutes(-1);
        await server.Runtime.ProposeAsync(new LimitHistory(1 << 20).Encode(), CancellationToken.None);
        foreach ((string service, string status, string output) in new[] { ("web", "critical", "refused"), ("web", "critical", "still refused"), ("db", "warning", "slow"), ("web", "passing", "200 OK") })
        {
            Assert.Equal(200, (await server.PutAsync("/v1/catalog/register",
                $$$"""{"Node": "n1", "Address": "a", "Service": {"Service": "{{{service}}}"}, "Check": {"CheckID": "{{{service}}}", "ServiceID": "{{{service}}}", "Name": "http", "Status": "{{{status}}}", "Output": "{{{output}}}"}}""")).Status);
        }

        JsonElement[] changes = [.. JsonDocument.Parse((await server.GetAsync("/v1/health/checks/web?history")).Bytes).RootElement.EnumerateArray()];

        Assert.Equal(["n1 web http critical refused", "n1 web http passing 200 OK"],
            changes.Select(static change => string.Join(' ', new[] { "Node", "CheckID", "Name", "Status", "Output" }.Select(name => change.GetProperty(name).GetString()))));
        Assert.All(changes, change => Assert.InRange(change.GetProperty("Time").GetDateTime(), earliest, DateTime.UtcNow));
        Assert.Equal("[]", (await server.GetAsync("/v1/health/checks/none?history")).Body);
    }
}
