using System.Text;
using System.Text.Json;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Jwt;
using Praetor.Core.Mesh.Entries;
using Praetor.Tests.Mesh.Plans;

namespace Praetor.Tests.Proxy;

/// <summary>JSON inside a setting may parse, and fail only when a string is read. That must cost no more than this setting.</summary>
public sealed class BrokenUnicodeTests : ProxyTest
{
    [Theory]
    [InlineData(@"{\'a\':\'\\ud800\'}")]
    [InlineData(@"{\'\\ud800\':1}")]
    public async Task A_log_format_holds_back_no_deny(string format)
    {
        await StartAsync("http", await ServeAsync("db"));

        await WriteAsync("'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http'},"
            + $"'AccessLogs':{{'Enabled':true,'JSONFormat':'{format}'}}");
        await IntendAsync("{'Name':'web','Action':'deny'}");

        Assert.Equal(403, (await CallAsync()).Status);
    }

    [Theory]
    [InlineData("""{"a":"\ud800"}""")]
    [InlineData("""{"\ud800":1}""")]
    public void A_log_format_for_Envoy_is_reported(string format)
    {
        List<string> reports = [];

        Assert.Null(AccessLoggers.Of(new(true, false, "", "", JsonFormat: format, ""), "log", reports.Add));
        Assert.Single(reports);
    }

    [Fact]
    public void A_key_set_for_Envoy_is_reported()
    {
        string keys = Convert.ToBase64String("""{"keys":[{"kty":"\ud800"}]}"""u8);
        var mesh = new MeshState($$"""{"Kind":"jwt-provider","Name":"p","JSONWebKeySet":{"Local":{"JWKS":"{{keys}}"} } }""");

        string? problem = JwtKeys.Add(mesh.Root.ConfigEntries.Find(JwtProvider.Description, "p")!, [], null!);

        Assert.Equal("its JWKS has no keys that Envoy can use", problem);
    }

    [Theory]
    [InlineData(@"\ud800")]
    [InlineData("\u00ff")]
    public void A_key_set_for_tokens_is_refused(string type) => Assert.Throws<AuthRefusedException>(
        () => VerificationKeys.FromKeySet(JsonElement.Parse(Encoding.Latin1.GetBytes($$"""{"keys":[{"kty":"{{type}}"}]}"""))));
}
