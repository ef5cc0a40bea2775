using Praetor.Api.Hosting;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Config;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

/// <summary>Headers that hold any text (http-core 1.5).</summary>
public class HeaderTests
{
    [Fact]
    public async Task Configured_headers_with_line_breaks_and_other_letters_are_sent()
    {
        HttpOptions options = HttpApi.OptionsOf(ConfigHarness.Good("""{"http_config":{"response_headers":{"Content-Security-Policy":"default-src a;\nframe-ancestors b\n","X-Team":"Gr\u00f6\u00dfe"}}}"""));
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Http = options });
        Reply reply = await server.RawAsync("PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv");
        Assert.Equal((200, "true"), (reply.Status, reply.Body));
        Assert.Equal("default-src a; frame-ancestors b", reply.Header("Content-Security-Policy"));
        Assert.Equal("Gr\u00c3\u00b6\u00c3\u009fe", reply.Header("X-Team"));
    }

    [Fact]
    public async Task A_header_may_hold_any_text_of_the_request()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Http = new HttpOptions { AllowUnprintablePath = true },
            Map = static (routes, _) => routes.Map("GET", "/v1/name/", static request =>
            {
                request.SetHeader("X-Name", request.Tail);
                return request.RespondEmptyAsync();
            }, RouteRules.None),
        });
        Assert.Equal("a b\u00c3\u00b6 c", (await server.RawAsync("GET /v1/name/a%0ab%C3%B6%01c HTTP/1.1\r\nHost: x\r\n\r\n")).Header("X-Name"));
    }
}
