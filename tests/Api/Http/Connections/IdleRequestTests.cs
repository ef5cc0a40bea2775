using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Connections;

/// <summary>What a connection holds between two requests.</summary>
public class IdleRequestTests
{
    [Fact]
    public async Task An_idle_connection_does_not_keep_its_last_body()
    {
        ApiRequest? seen = null;
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Map = (routes, _) => routes.Map("PUT", "/v1/probe", async request =>
            {
                seen = request;
                await request.Body.ReadAsync(1024);
                await request.RespondTextAsync(200, $"{request.Body.AlreadyRead.Length} bytes");
            }, RouteRules.Public),
        });

        Assert.StartsWith("4 bytes", (await server.PutAsync("/v1/probe", "body")).Body, StringComparison.Ordinal);
        await AgentHarness.UntilAsync(() => seen!.Body.AlreadyRead.IsEmpty, "the body is still held");
    }
}
