using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Api.AuthMethods;
using Praetor.Api.Jwt;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.AuthMethods;

/// <summary>What a login would have with unverified claims (ui 4.11).</summary>
public class EstimateTests
{
    private static string Estimate(string type, string claims)
    {
        using X509Certificate2 certificate = Probe.Certificate([]);
        string config = type switch
        {
            "jwt" => JsonSerializer.Serialize(new { JWTValidationPubKeys = new[] { TestTokens.PublicPem }, ClaimMappings = new { team = "team" }, ListClaimMappings = new { groups = "groups" } }),
            "kubernetes" => JsonSerializer.Serialize(new { Host = "h", CACert = certificate.ExportCertificatePem(), ServiceAccountJWT = TestTokens.Sign("{}") }),
            _ => """{"BoundIAMPrincipalARNs":"arn:aws:iam::1:role/*","EnableIAMEntityDetails":true,"IAMEntityTags":"team"}""",
        };
        (var fields, string refusal) = new LoginMethods(new ManualTime()).Estimate(type, config, claims);
        return string.Join(' ', [.. fields?.Named().Select(static field => $"{field.Name}={string.Join('+', field.Texts)}") ?? [], refusal]).TrimEnd();
    }

    [Theory]
    [InlineData("jwt", """{"iat":1,"exp":9999999999,"team":"Web","groups":["a","b"]}""", "value.team=Web list.groups=a+b")]
    [InlineData("jwt", """{"exp":1,"team":"Web"}""", "value.team=Web error validating claims: validation failed, token is expired (exp)")]
    [InlineData("jwt", "{}", "no issue time, notbefore, or expiration time encoded in token")]
    [InlineData("jwt", """{"team":{}}""", "claim 'team' is neither a string nor a number nor a boolean")]
    [InlineData("jwt", "[]", "error parsing token: the claims are not a JSON object")]
    [InlineData("kubernetes", """{"sub":"system:serviceaccount:prod:web","kubernetes.io":{"serviceaccount":{"uid":"u"}}}""", "serviceaccount.namespace=prod serviceaccount.name=web serviceaccount.uid=u")]
    [InlineData("kubernetes", """{"sub":"admin"}""", "lookup failed: unexpected username format")]
    [InlineData("aws-iam", """{"Arn":"arn:aws:sts::1:assumed-role/web/i-0","UserId":"A:i-0","Account":"1","Tags":[{"Key":"team","Value":"red"}]}""", "entity_name=web entity_id=A account_id=1 entity_path= entity_tags.team=red")]
    [InlineData("aws-iam", "{}", "not the ARN of a role or user: \"\"")]
    public void Claims_give_the_fields_that_binding_rules_use(string type, string claims, string expected) => Assert.Equal(expected, Estimate(type, claims));

    [Fact]
    public void Endless_claims_are_refused() => Assert.Equal("error parsing token: the claims are too long", Estimate("jwt", $$"""{"a":"{{new string('a', SignedToken.MaxChars)}}"}"""));
}
