using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Api.AuthMethods;
using Praetor.Api.Jwt;
using Praetor.Runtime.Outbound;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.AuthMethods;

/// <summary>Keys that a provider publishes (acl 5.5).</summary>
public class PublishedKeysTests
{
    private readonly ManualTime _time = new();
    private readonly LoginMethods _methods;

    public PublishedKeysTests() => _methods = new LoginMethods(_time);

    private async Task<string> LoginAsync(string config, string token) => (await _methods.LoginAsync("jwt", config, token, TestContext.Current.CancellationToken)).Refusal;

    private static string Config(string url) => JsonSerializer.Serialize(new { JWKSURL = url });

    private string Token(RSA? key = null)
    {
        long now = _time.GetUtcNow().ToUnixTimeSeconds();
        return TestTokens.Sign($$"""{"iat":{{now}},"exp":{{now + 60}}}""", """{"alg":"RS256"}""", bytes => (key ?? TestTokens.Rsa).SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
    }

    [Slow]
    [Fact]
    public async Task Keys_are_fetched_once_and_again_for_a_new_one()
    {
        using var next = RSA.Create(2048);
        string keys = TestTokens.KeySet("1");
        await using var server = new CannedServer(_ => CannedServer.Answer("200 OK", keys));
        string config = Config(server.Url + "/keys");

        Assert.Null(await _methods.RefusalAsync("jwt", config));
        Assert.Equal("", await LoginAsync(config, Token()));
        Assert.Equal("error verifying token: failed to verify id token signature", await LoginAsync(config, Token(next)));
        Assert.Single(server.Requests);

        keys = TestTokens.KeySet("2", next);
        _time.Advance(KeyCache.Pause);
        Assert.Equal("", await LoginAsync(config, Token(next)));
        Assert.Equal(2, server.Requests.Count);
    }

    [Slow]
    [Fact]
    public async Task A_login_with_a_cached_key_does_not_wait_for_a_provider_that_hangs()
    {
        using var unknown = RSA.Create(2048);
        var hanging = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int asked = 0;
        await using var server = new CannedServer(_ =>
        {
            if (Interlocked.Increment(ref asked) == 1)
                return CannedServer.Answer("200 OK", TestTokens.KeySet("1"));
            hanging.TrySetResult();
            return null;
        });
        string config = Config(server.Url);
        Assert.Equal("", await LoginAsync(config, Token()));
        _time.Advance(KeyCache.Pause);
        Task<string> waiting = LoginAsync(config, Token(unknown));
        await hanging.Task;

        Assert.Equal("", await LoginAsync(config, Token()));

        Assert.False(waiting.IsCompleted);
        _time.Advance(BoundedHttp.Limit);
        Assert.Equal("error verifying token: failed to verify id token signature", await waiting);
    }

    [Fact]
    public async Task An_endless_answer_is_not_read_to_its_end()
    {
        await using var server = new CannedServer(_ => CannedServer.Answer("200 OK", new string(' ', 2_000_000)));

        Assert.Equal($"Invalid Auth Method: error checking JWKSURL: 127.0.0.1:{server.Port}: the answer is too long", await _methods.RefusalAsync("jwt", Config(server.Url)));
    }

    [Fact]
    public async Task A_provider_that_does_not_answer_is_given_up()
    {
        await using var server = new CannedServer(static _ => null);

        Task<string?> refusal = _methods.RefusalAsync("jwt", Config(server.Url));
        await server.FirstRequest.Task;
        _time.Advance(BoundedHttp.Limit);

        Assert.Equal($"Invalid Auth Method: error checking JWKSURL: 127.0.0.1:{server.Port} did not answer in time", await refusal);
    }

    [Fact]
    public async Task Redirects_are_not_followed()
    {
        await using var inside = new CannedServer(_ => CannedServer.Answer("200 OK", TestTokens.KeySet("1")));
        await using var server = new CannedServer(_ => CannedServer.Answer("302 Found", headers: $"Location: {inside.Url}\r\n"));

        Assert.Equal($"Invalid Auth Method: error checking JWKSURL: 127.0.0.1:{server.Port} answered 302", await _methods.RefusalAsync("jwt", Config(server.Url)));
        Assert.Empty(inside.Requests);
    }

    [Fact]
    public async Task Only_the_authority_of_the_settings_is_trusted()
    {
        using X509Certificate2 certificate = Probe.Certificate([], [System.Net.IPAddress.Loopback]);
        using X509Certificate2 other = Probe.Certificate([], [System.Net.IPAddress.Loopback]);
        await using var server = new CannedServer(_ => CannedServer.Answer("200 OK", TestTokens.KeySet("1")), certificate);
        Task<string?> RefusalAsync(X509Certificate2 trusted) =>
            _methods.RefusalAsync("jwt", JsonSerializer.Serialize(new { JWKSURL = $"https://127.0.0.1:{server.Port}", JWKSCACert = trusted.ExportCertificatePem() }));

        Assert.Null(await RefusalAsync(certificate));
        Assert.StartsWith(
            $"Invalid Auth Method: error checking JWKSURL: 127.0.0.1:{server.Port}: "
            + "x509: certificate signed by unknown authority (names withheld)",
            await RefusalAsync(other), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_provider_says_where_its_keys_are()
    {
        string url = "";
        await using var server = new CannedServer(request => CannedServer.Answer("200 OK", request.StartsWith("GET /tenant/.well-known/openid-configuration ", StringComparison.Ordinal)
            ? $$"""{"issuer":"{{url}}/tenant","jwks_uri":"{{url}}/keys"}"""
            : TestTokens.KeySet("1")));
        url = server.Url;
        string config = JsonSerializer.Serialize(new { OIDCDiscoveryURL = $"{url}/tenant" });
        string Signed(string issuer, string algorithm = "RS256") => TestTokens.Sign(TestTokens.Claims($"\"iss\":\"{issuer}\",\"aud\":\"any\""), $$"""{"alg":"{{algorithm}}"}""", TestTokens.Key(algorithm).Sign);

        Assert.Null(await _methods.RefusalAsync("jwt", config));
        Assert.Equal("", await LoginAsync(config, Signed($"{url}/tenant")));
        Assert.Equal("error validating claims: validation failed, invalid issuer claim (iss)", await LoginAsync(config, Signed($"{url}/other")));
        Assert.Equal("error validating signature: id token signed with unsupported algorithm, expected [\"RS256\"]", await LoginAsync(config, Signed($"{url}/tenant", "PS256")));
        Assert.Equal($"Invalid Auth Method: error checking OIDCDiscoveryURL: issuer did not match the issuer returned by provider, expected \"{url}/tenant/\": both must be the same to the last slash",
            await _methods.RefusalAsync("jwt", JsonSerializer.Serialize(new { OIDCDiscoveryURL = $"{url}/tenant/" })));
    }
}
