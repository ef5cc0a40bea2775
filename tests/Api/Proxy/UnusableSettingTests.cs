using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Jwt;
using Praetor.Api.Proxy.Observing;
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

    [Fact]
    public async Task A_log_pipe_without_a_reader_holds_back_no_deny_and_later_gets_its_line()
    {
        string pipe = Path.Combine(Folder, "pipe");
        using (var mkfifo = Process.Start("mkfifo", pipe))
            mkfifo.WaitForExit();
        await StartAsync("http", await ServeAsync("db"));

        await Task.Run(() => WriteAsync("'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http'},"
            + $"'AccessLogs':{{'Enabled':true,'Type':'file','Path':'{pipe}','TextFormat':'%RESPONSE_CODE%'}}")).WaitAsync(Wire.Patience);
        await IntendAsync("{'Name':'web','Action':'deny'}");

        Assert.Equal(403, (await CallAsync()).Status);
        Assert.Equal("403", await Task.Run(() => File.ReadLines(pipe).First()).WaitAsync(Wire.Patience));
    }

    [Fact]
    public async Task A_log_file_that_cannot_be_opened_is_tried_again_with_the_next_plan()
    {
        string path = Path.Combine(Folder, "later", "log");
        var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var log = new AccessLog(new(true, false, "file", path, "", ""), _ => failed.TrySetResult());
        log.Open();
        await failed.Task.WaitAsync(Wire.Patience);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);

        log.Open();

        await UntilAsync(() => File.Exists(path));
    }

    [Theory]
    [InlineData("""{"a":"\ud800"}""", "surrogate")]
    [InlineData("""{"\ud800":1}""", "surrogate")]
    [InlineData("""{"a":1e999}""", "too large")]
    [InlineData("""{"a":[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]}""", "28")]
    public void A_log_format_for_Envoy_is_reported(string format, string reason)
    {
        List<string> reports = [];

        Assert.Null(AccessLoggers.Of(new(true, false, "", "", JsonFormat: format, ""), "log", reports.Add));
        Assert.Contains(reason, Assert.Single(reports));
    }

    [Fact]
    public void A_log_format_for_Envoy_may_have_usual_numbers() =>
        Assert.NotNull(AccessLoggers.Of(new(true, false, "", "", JsonFormat: """{"a":[1,-2.5e9]}""", ""), "log", Assert.Fail));

    [Theory]
    // This is {"keys":[{"kty":"\ud800"}]}.
    [InlineData("'Local':{'JWKS':'eyJrZXlzIjpbeyJrdHkiOiJcdWQ4MDAifV19'}", "no keys")]
    [InlineData("'Remote':{'URI':'https://idp.example','JWKSCluster':{'TLSCertificates':{'TrustedCA':{'InlineBytes':'!'}}}}", "base64")]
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
