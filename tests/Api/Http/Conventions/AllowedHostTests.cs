using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

/// <summary>http_config.allowed_hosts.</summary>
public class AllowedHostTests
{
    [Theory]
    [InlineData("Host: localhost:8500", 200)]
    [InlineData("Host: [::1]:8500", 200)]
    [InlineData("Host: LOCALHOST\r\nOrigin: http://localhost:8500", 200)]
    [InlineData("Host: rebound.example:8500", 403)]
    [InlineData("Host: localhost:8500\r\nOrigin: https://page.example", 403)]
    [InlineData("Host: localhost:8500\r\nOrigin: null", 403)]
    [InlineData("Host:", 403)]
    public async Task Only_the_allowed_names_are_served(string headers, int status)
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Http = new HttpOptions { AllowedHosts = ["localhost", "::1"] } });
        Assert.Equal(status, (await server.RawAsync($"GET /v1/status/leader HTTP/1.1\r\n{headers}\r\n\r\n")).Status);
    }
}
