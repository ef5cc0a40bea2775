using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.AuthMethods;
using Praetor.Core.State.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.AuthMethods;

/// <summary>Logins with tokens that keys in the settings verify (acl 5.5).</summary>
public class JwtLoginTests
{
    private static async Task<LoginAnswer> LoginAsync(string token, string config = "{}", string? pem = null)
    {
        JsonObject settings = JsonNode.Parse(config)!.AsObject();
        settings["JWTValidationPubKeys"] = new JsonArray(pem ?? TestTokens.PublicPem);
        var methods = new LoginMethods(new ManualTime());
        Assert.Null(await methods.RefusalAsync("jwt", settings.ToJsonString()));
        return await methods.LoginAsync("jwt", settings.ToJsonString(), token, TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData("RS256")]
    [InlineData("RS384")]
    [InlineData("RS512")]
    [InlineData("PS256")]
    [InlineData("PS384")]
    [InlineData("PS512")]
    [InlineData("ES256")]
    [InlineData("ES384")]
    [InlineData("ES512")]
    [InlineData("EdDSA")]
    public async Task Each_algorithm_verifies_its_own_signature_alone(string algorithm)
    {
        (string pem, Func<byte[], byte[]> sign) = TestTokens.Key(algorithm);
        string token = TestTokens.Sign(TestTokens.Claims(), $$"""{"alg":"{{algorithm}}"}""", sign);
        string changed = $"{token.Split('.')[0]}.{TestTokens.Encode(TestTokens.Claims("\"admin\":true"))}.{token.Split('.')[2]}";

        Assert.Equal("", (await LoginAsync(token, pem: pem)).Refusal);
        Assert.Equal("no known key successfully validated the token signature", (await LoginAsync(changed, pem: pem)).Refusal);
    }

    [Fact]
    public async Task Claims_are_mapped_to_fields()
    {
        const string Config = """
            {"BoundAudiences":["a","b"],"ClaimMappings":{"s":"text","/deep/x~1y":"deep","flag":"flag","n":"number","big":"big","none":"none","nothing":"nothing"},
             "ListClaimMappings":{"groups":"groups","one":"one","gone":"gone"}}
            """;
        string claims = TestTokens.Claims("""
            "aud":["x","b"],"s":"Web","deep":{"x/y":"d"},"flag":true,"n":12.9,"big":9007199254740993,"nothing":null,"groups":["g",1,"",false],"one":"single"
            """);

        LoginAnswer answer = await LoginAsync(TestTokens.Sign(claims), Config);

        Assert.Equal(
            "list.groups=g+1+false list.one=single value.big=9007199254740993 value.deep=d value.flag=true value.number=12 value.text=Web",
            string.Join(' ', answer.Fields!.Named().Select(static field => $"{field.Name}={string.Join('+', field.Texts)}").Order()));
    }

    [Theory]
    [InlineData("svc in value", false)]
    [InlineData("svc not in value", true)]
    [InlineData("first in value", false)]
    [InlineData("blank in value", true)]
    [InlineData("groups in list", false)]
    [InlineData("list.groups is empty", true)]
    [InlineData("value.svc == ``", true)]
    [InlineData("value.svc != ``", false)]
    [InlineData("value.svc matches `^admin`", false)]
    public async Task An_absent_claim_is_not_among_the_fields_and_passes_no_test_for_content(string selector, bool matches) =>
        Assert.Equal(matches, LoginGrants.Matches(selector, await WithAbsentClaimsAsync()));

    [Fact]
    public async Task An_absent_claim_is_empty_in_a_bind_name()
    {
        var rule = new BindingRule { BindType = "service", BindName = "a${value.svc}b" };

        Assert.True(LoginBinding.TryBind(rule, await WithAbsentClaimsAsync(), out LoginBinding? binding, out _));
        Assert.Equal("ab", binding.Name);
    }

    private static async Task<LoginFields> WithAbsentClaimsAsync()
    {
        const string Config = """{"ClaimMappings":{"svc":"svc","blank":"blank","/l/0":"first"},"ListClaimMappings":{"groups":"groups"}}""";
        return (await LoginAsync(TestTokens.Sign(TestTokens.Claims("\"blank\":\"\",\"l\":[null]")), Config)).Fields!;
    }

    /// <summary>Times are seconds from now.</summary>
    [Theory]
    [InlineData("{}", "{}", "no issue time, notbefore, or expiration time encoded in token")]
    [InlineData("""{"exp":-59}""", "{}", "")]
    [InlineData("""{"exp":-61}""", "{}", "error validating claims: validation failed, token is expired (exp)")]
    [InlineData("""{"exp":-1}""", """{"ClockSkewLeeway":-1}""", "error validating claims: validation failed, token is expired (exp)")]
    [InlineData("""{"exp":-100}""", """{"ClockSkewLeeway":120000000000}""", "")]
    [InlineData("""{"iat":-200}""", "{}", "")]
    [InlineData("""{"iat":-220}""", "{}", "error validating claims: validation failed, token is expired (exp)")]
    [InlineData("""{"iat":-300,"nbf":-100}""", "{}", "")]
    [InlineData("""{"iat":-70}""", """{"ExpirationLeeway":-1}""", "error validating claims: validation failed, token is expired (exp)")]
    [InlineData("""{"exp":200}""", "{}", "")]
    [InlineData("""{"exp":220}""", "{}", "error validating claims: validation failed, token not valid yet (nbf)")]
    [InlineData("""{"exp":220}""", """{"NotBeforeLeeway":300000000000}""", "")]
    [InlineData("""{"iat":70,"nbf":-5,"exp":90}""", "{}", "error validating claims: validation failed, token issued in the future (iat)")]
    [InlineData("""{"exp":9,"iss":"a"}""", """{"BoundIssuer":"a"}""", "")]
    [InlineData("""{"exp":9,"iss":"b"}""", """{"BoundIssuer":"a"}""", "error validating claims: validation failed, invalid issuer claim (iss)")]
    [InlineData("""{"exp":9}""", """{"BoundIssuer":"a"}""", "error validating claims: validation failed, invalid issuer claim (iss)")]
    [InlineData("""{"exp":9,"aud":"a"}""", "{}", "error validating claims: audience claim found in JWT but no audiences are bound")]
    [InlineData("""{"exp":9,"aud":"a"}""", """{"BoundAudiences":["b"]}""", "error validating claims: aud claim does not match any bound audience")]
    [InlineData("""{"exp":9}""", """{"BoundAudiences":["b"]}""", "error validating claims: aud claim does not match any bound audience")]
    public async Task Claims_decide_whether_a_signed_token_counts(string claims, string config, string expected)
    {
        JsonObject absolute = JsonNode.Parse(claims)!.AsObject();
        foreach (string name in new[] { "iat", "nbf", "exp" })
        {
            if (absolute[name] is { } relative)
                absolute[name] = relative.GetValue<int>() + TestTokens.Now;
        }

        Assert.Equal(expected, (await LoginAsync(TestTokens.Sign(absolute.ToJsonString()), config)).Refusal);
    }

    [Theory]
    [InlineData(".25")]
    [InlineData("e0")]
    public async Task Times_may_be_fractions(string end) => Assert.Equal("", (await LoginAsync(TestTokens.Sign($$"""{"exp":{{TestTokens.Now}}{{end}}}"""))).Refusal);

    [Fact]
    public async Task Without_a_token_there_is_no_login() => Assert.Equal("missing jwt", (await LoginAsync("")).Refusal);

    public static TheoryData<string, string> HostileTokens()
    {
        const string Unsigned = "no known key successfully validated the token signature";
        string good = TestTokens.Sign(TestTokens.Claims());
        string Shared(string secret) => TestTokens.Sign(TestTokens.Claims(), """{"alg":"HS256"}""", bytes => HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), bytes));
        using var other = RSA.Create(2048);
        string Foreign(string header) => TestTokens.Sign(TestTokens.Claims(), header, bytes => other.SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
        string ownKey = TestTokens.KeySet("own", other)["""{"keys":[""".Length..^2];
        return new TheoryData<string, string>
        {
            { TestTokens.Sign(TestTokens.Claims(), """{"alg":"none"}""", static _ => []), Unsigned },
            { TestTokens.Sign(TestTokens.Claims(), """{"alg":"nOnE"}"""), Unsigned },
            { TestTokens.Sign(TestTokens.Claims(), """{"alg":"HS256"}"""), Unsigned },
            { Shared(TestTokens.PublicPem), Unsigned },
            { Shared(TestTokens.PublicPem + "\n"), Unsigned },
            { Foreign("""{"alg":"RS256"}"""), Unsigned },
            { Foreign($$"""{"alg":"RS256","kid":"own","jwk":{{ownKey}}}"""), Unsigned },
            { Foreign("""{"alg":"RS256","jku":"http://127.0.0.1:1/keys","x5u":"http://127.0.0.1:1/cert"}"""), Unsigned },
            { TestTokens.Sign(TestTokens.Claims(), """{"alg":"RS256","crit":["b64"],"b64":false}"""), "error parsing token: it has a critical header that is not supported" },
            { good[..good.LastIndexOf('.')], "error parsing token: a signed JWT has three parts" },
            { good + ".a.b", "error parsing token: a signed JWT has three parts" },
            { good[..(good.LastIndexOf('.') + 1)], Unsigned },
            { "..", "error parsing token: header or claims are malformed" },
            { "\u20ac.\ud800.\0", "error parsing token: header or claims are malformed" },
            { TestTokens.Sign(new string('[', 10_000)), "error parsing token: header or claims are malformed" },
            { TestTokens.Sign("[]"), "error parsing token: header or claims are malformed" },
            { TestTokens.Sign(TestTokens.Claims($"\"a\":\"{new string('a', 1_000_000)}\"")), "error parsing token: the token is too long" },
            { TestTokens.Sign("""{"exp":"soon"}"""), "error parsing token: header or claims are malformed" },
            { TestTokens.Sign("""{"exp":true}"""), "error parsing token: header or claims are malformed" },
            { TestTokens.Sign("""{"exp":[9e9]}"""), "error parsing token: header or claims are malformed" },
            { TestTokens.Sign("""{"exp":{}}"""), "error parsing token: header or claims are malformed" },
            { TestTokens.Sign("""{"exp":1e999}"""), "error parsing token: header or claims are malformed" },
        };
    }

    [Theory]
    [MemberData(nameof(HostileTokens))]
    public async Task Hostile_tokens_prove_nothing(string token, string expected) => Assert.Equal(expected, (await LoginAsync(token)).Refusal);

    /// <summary>Whatever bytes change, the answer is a refusal and no exception. Bits of the last character that carry nothing may change.</summary>
    [Slow]
    [Fact]
    public async Task Damaged_tokens_are_refused()
    {
        const int Seed = 1;
        var random = new Random(Seed);
        string good = TestTokens.Sign(TestTokens.Claims());
        for (int round = 0; round < 300; round++)
        {
            char[] damaged = good.ToCharArray();
            damaged[random.Next(damaged.Length - 1)] = (char)random.Next(32, 127);
            string token = new(damaged);
            if (token != good)
                Assert.NotEqual("", (await LoginAsync(token)).Refusal);
        }
    }
}
