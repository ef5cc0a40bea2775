using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Ui;

namespace Praetor.Tests.Ui;

/// <summary>How a front serves the page of the move (ui 4.17).</summary>
public sealed class MovePageRouteTests
{
    [Theory]
    [InlineData("ui", 200, "text/html")]
    [InlineData("ui/", 200, "text/html")]
    [InlineData("ui/core/html.js", 200, "text/javascript")]
    [InlineData("ui/index.html", 404, "text/plain")]
    public async Task A_path_gets_its_file_with_the_policy_of_the_ui(string path, int status, string type)
    {
        using HttpResponseMessage answer = await GetAsync(path, new HttpOptions { UiEnabled = true });

        Assert.Equal((status, type), ((int)answer.StatusCode, answer.Content.Headers.ContentType?.MediaType));
        Assert.Equal(status == 200, answer.Headers.Contains("Content-Security-Policy"));
    }

    [Fact]
    public async Task An_agent_without_a_ui_has_no_page()
    {
        using HttpResponseMessage answer = await GetAsync("ui/", new HttpOptions());

        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
    }

    [Fact]
    public async Task A_configured_header_replaces_that_of_the_ui()
    {
        var headers = new Dictionary<string, string> { ["Content-Security-Policy"] = "default-src 'self'" };
        using HttpResponseMessage answer = await GetAsync("ui/", new HttpOptions { UiEnabled = true, ResponseHeaders = headers });

        Assert.Equal("default-src 'self'", Assert.Single(answer.Headers.GetValues("Content-Security-Policy")));
    }

    private static async Task<HttpResponseMessage> GetAsync(string path, HttpOptions options)
    {
        var services = new ApiServices(null, options, TimeProvider.System, NullLoggerFactory.Instance);
        var routes = new RouteTable();
        MovePage.Map(routes);
        await using var server = new HttpServer(services, routes);
        server.Start([new IPEndPoint(IPAddress.Loopback, 0)]);
        using var client = new HttpClient();
        return await client.GetAsync($"http://{server.EndPoints[0]}/v1/operator/move/{path}", TestContext.Current.CancellationToken);
    }
}
