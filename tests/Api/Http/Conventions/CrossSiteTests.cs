using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

/// <summary>Pages of other sites cannot use an agent in the name of the person who has them open (ui 1.6, ui 1.8).</summary>
public sealed class CrossSiteTests
{
    private const string Site = "Sec-Fetch-Site";

    [Theory]
    [InlineData("PUT", "cross-site", 403)]
    [InlineData("PUT", "same-site", 403)]
    [InlineData("DELETE", "cross-site", 403)]
    [InlineData("GET", "cross-site", 404)]
    [InlineData("PUT", "same-origin", 200)]
    [InlineData("PUT", "none", 200)]
    public async Task Writes_of_other_sites_are_refused(string method, string site, int status)
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions());
        Reply reply = await server.SendAsync(method, "/v1/kv/a", method == "GET" ? null : "1", (Site, site));
        Assert.Equal(status, reply.Status);
        if (status == 403)
            Assert.Equal("Cross-site request refused", reply.Body);
    }

    [Fact]
    public async Task A_site_with_a_token_or_with_permission_may_write()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions());
        Assert.Equal(200, (await server.SendAsync("PUT", "/v1/kv/a", "1", (Site, "cross-site"), ("X-Consul-Token", "a"))).Status);
        await using TestServer open = await TestServer.StartAsync(new TestServerOptions { Http = new HttpOptions { ResponseHeaders = new Dictionary<string, string> { ["Access-Control-Allow-Origin"] = "*" } } });
        Assert.Equal(200, (await open.SendAsync("PUT", "/v1/kv/a", "1", (Site, "cross-site"))).Status);
    }

    [Fact]
    public async Task No_answer_can_be_loaded_as_a_script()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions());
        foreach (string path in new[] { "/v1/status/leader", "/v1/kv/missing" })
            Assert.Equal("nosniff", (await server.GetAsync(path)).Header("X-Content-Type-Options"));
    }
}
