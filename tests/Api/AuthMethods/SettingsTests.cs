using System.Text.Json;
using Praetor.Api.AuthMethods;
using Praetor.Tests.Support;

namespace Praetor.Tests.AuthMethods;

/// <summary>Settings of auth methods, as they are refused on write (acl 5.5).</summary>
public class SettingsTests
{
    private const string Decoding = "error decoding config: 1 error(s) decoding:\n\n* ";
    private const string Jwt = "e30.e30.e30";

    [Theory]
    [InlineData("oidc", "{}", "Type should be one of: [aws-iam jwt kubernetes]")]
    [InlineData("jwt", "null", "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type \"jwt\"")]
    [InlineData("jwt", """{"JWKSURL":"http://a","OIDCDiscoveryURL":"http://b"}""", "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type \"jwt\"")]
    [InlineData("jwt", """{"Nope":1,"boundaudiences":"a"}""", Decoding + "'' has invalid keys: Nope")]
    [InlineData("jwt", """{"ExpirationLeeway":"5s"}""", Decoding + "cannot parse 'ExpirationLeeway' as int: strconv.ParseInt: parsing \"5s\": invalid syntax")]
    [InlineData("jwt", """{"JWKSCACert":"x","OIDCDiscoveryURL":"http://b"}""", "'JWKSCACert' should not be set unless 'JWKSURL' is set")]
    [InlineData("jwt", """{"JWTValidationPubKeys":["x"]}""", "error parsing public key JWTValidationPubKeys[0]: no RSA, ECDSA or Ed25519 key in PEM form")]
    [InlineData("jwt", """{"JWKSURL":"http://a","JWTSupportedAlgs":["HS256"]}""", "Invalid supported algorithm: HS256")]
    [InlineData("jwt", """{"JWKSURL":"http://a","ClaimMappings":{"a":"x","b":"x"}}""", "ClaimMappings contains multiple mappings for key \"x\"")]
    [InlineData("jwt", """{"JWKSURL":"file:///etc/passwd"}""", "error checking JWKSURL: JWKSURL is not a URL that begins with https:// or http://")]
    [InlineData("kubernetes", "{}", "Config.Host is required")]
    [InlineData("kubernetes", """{"Host":"h"}""", "Config.CACert is required")]
    [InlineData("kubernetes", """{"Host":"h","CACert":"x"}""", "error parsing kubernetes ca cert: no RSA or ECDSA certificate in PEM form")]
    [InlineData("aws-iam", "{}", "BoundIAMPrincipalARNs: name at least one principal")]
    [InlineData("aws-iam", """{"BoundIAMPrincipalARNs":["arn:aws:iam::1:role/*"]}""", "BoundIAMPrincipalARNs: a pattern with '*' needs EnableIAMEntityDetails")]
    [InlineData("aws-iam", """{"BoundIAMPrincipalARNs":["arn:aws:s3:::b"]}""", "BoundIAMPrincipalARNs: not the ARN of a principal: \"arn:aws:s3:::b\"")]
    [InlineData("aws-iam", """{"BoundIAMPrincipalARNs":["arn:aws:iam::1:role/r"],"IAMEntityTags":["t"]}""", "IAMEntityTags needs EnableIAMEntityDetails")]
    public async Task Wrong_settings_are_refused(string type, string config, string expected) =>
        Assert.Equal("Invalid Auth Method: " + expected, await new LoginMethods(new ManualTime()).RefusalAsync(type, config));

    [Fact]
    public async Task The_token_of_the_method_itself_must_be_one_and_is_not_shown()
    {
        using var certificate = Agent.Checks.Probe.Certificate([], [System.Net.IPAddress.Loopback]);
        string pem = certificate.ExportCertificatePem();
        Task<string?> RefusalAsync(string? token) => new LoginMethods(new ManualTime()).RefusalAsync("kubernetes", JsonSerializer.Serialize(new { Host = "h:6443", CACert = pem, ServiceAccountJWT = token }));

        Assert.Equal("Invalid Auth Method: Config.ServiceAccountJWT is required", await RefusalAsync(null));
        Assert.Equal("Invalid Auth Method: Config.ServiceAccountJWT is not a valid JWT: a signed JWT has three parts", await RefusalAsync("SECRET"));
        Assert.Null(await RefusalAsync(TestTokens.Sign("{}")));
    }

    [Fact]
    public async Task Values_of_other_types_count_if_they_can_be_understood()
    {
        string config = JsonSerializer.Serialize(new { jwtvalidationpubkeys = TestTokens.PublicPem, BoundAudiences = 7, ExpirationLeeway = "1_000", NotBeforeLeeway = true, ClaimMappings = new { a = 1 } });
        var methods = new LoginMethods(new ManualTime());

        Assert.Null(await methods.RefusalAsync("jwt", config));
        Assert.Equal(["1"], methods.ExampleOf("jwt", config).Values.Keys);
    }

    [Fact]
    public void Methods_are_forgotten_when_their_settings_take_too_much_memory()
    {
        var methods = new LoginMethods(new ManualTime());
        string padding = new('a', 500_000);
        string ConfigOf(int number) =>
            JsonSerializer.Serialize(new { JWTValidationPubKeys = TestTokens.PublicPem, BoundIssuer = $"{number}{padding}" });
        methods.ExampleOf("jwt", ConfigOf(0));
        long ofOne = ReachableBytes.Of(methods);

        for (int i = 1; i < 24; i++)
            methods.ExampleOf("jwt", ConfigOf(i));

        Assert.InRange(ReachableBytes.Of(methods), padding.Length, 17 * ofOne);
    }
}
