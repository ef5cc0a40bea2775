using System.Text;
using System.Text.Json;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Jwt;
using Praetor.Core.Mesh.Entries;
using Praetor.Tests.Mesh.Plans;

namespace Praetor.Tests.Proxy;

/// <summary>The servers accept these settings, and a proxy cannot use them. That must not stop its updates.</summary>
public sealed class UnusableSettingTests : ProxyTest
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
    [InlineData("""{"a":1e999}""")]
    [InlineData("""{"a":[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]}""")]
    public void A_log_format_for_Envoy_is_reported(string format)
    {
        List<string> reports = [];

        Assert.Null(AccessLoggers.Of(new(true, false, "", "", JsonFormat: format, ""), "log", reports.Add));
        Assert.Single(reports);
    }

    [Fact]
    public void A_log_format_for_Envoy_may_have_usual_numbers() =>
        Assert.NotNull(AccessLoggers.Of(new(true, false, "", "", JsonFormat: """{"a":[1,-2.5e9]}""", ""), "log", Assert.Fail));

    [Theory]
    // This is {"keys":[{"kty":"\ud800"}]}.
    [InlineData("'Local':{'JWKS':'eyJrZXlzIjpbeyJrdHkiOiJcdWQ4MDAifV19'}", "no keys")]
    [InlineData("'Remote':{'URI':'https://idp.example','JWKSCluster':{'TLSCertificates':{'TrustedCA':{'InlineBytes':'!'}}}}", "TrustedCA")]
    [InlineData("'Remote':{'URI':'http://a\u05d0.example'}", "its URI")]
    public void A_key_set_for_Envoy_is_reported(string keys, string problem)
    {
        var mesh = new MeshState($"{{'Kind':'jwt-provider','Name':'p','JSONWebKeySet':{{{keys}}}}}".Replace('\'', '"'));

        Assert.Contains(problem, JwtKeys.Add(mesh.Root.ConfigEntries.Find(JwtProvider.Description, "p")!, [], new()));
    }

    [Theory]
    [InlineData(@"\ud800")]
    [InlineData("\u00ff")]
    public void A_key_set_for_tokens_is_refused(string type) => Assert.Throws<AuthRefusedException>(
        () => VerificationKeys.FromKeySet(JsonElement.Parse(Encoding.Latin1.GetBytes($$"""{"keys":[{"kty":"{{type}}"}]}"""))));
}
