using System.Security.Cryptography.X509Certificates;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>Auth methods and binding rules, line by line (acl 5.5, 5.6).</summary>
public sealed class AuthMethodTests : IAsyncLifetime
{
    private const string Unknown = "22222222-2222-2222-2222-222222222222";

    /// <summary>Settings that are accepted, in the form that they are shown in.</summary>
    private static readonly string s_jwt = $"\"JWTValidationPubKeys\":[{Json(TestTokens.PublicPem)}]";

    private AclServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await AclServer.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private static string Json(string pem) => $"\"{pem.Replace("\n", "\\n", StringComparison.Ordinal)}\"";

    [Fact]
    public async Task Auth_methods_answer_as_the_reference_says()
    {
        const string Fields = """{"MaxTokenTTL":"5m0s","Name":"j","Type":"jwt","DisplayName":"J","Description":"d","TokenLocality":"local",""";
        await _server.AssertAllAsync($$$$"""
            GET /v1/acl/auth-methods||200|=[]
            GET /v1/acl/auth-method/||400|=Missing auth method name
            GET /v1/acl/auth-method/j||404|=Requested auth method does not exist: ACL not found
            DELETE /v1/acl/auth-method/j||404|=Cannot find auth method to delete
            PUT /v1/acl/auth-method|{"NamespaceRules": []}|400|=AuthMethod decoding failed: json: unknown field "NamespaceRules"
            PUT /v1/acl/auth-method|{}|500|=Invalid Auth Method: no Name is set
            PUT /v1/acl/auth-method|{"Name": "a b"}|500|=Invalid Auth Method: invalid Name. Only alphanumeric characters, '-' and '_' are allowed
            PUT /v1/acl/auth-method|{"Name": "j", "Type": "oidc"}|500|=Invalid Auth Method: Type should be one of: [aws-iam jwt kubernetes]
            PUT /v1/acl/auth-method|{"Name": "j", "Type": "jwt", "MaxTokenTTL": "1s"}|500|=MaxTokenTTL 1s cannot be less than 1m0s
            PUT /v1/acl/auth-method|{"Name": "j", "Type": "jwt", "TokenLocality": "x"}|500|=Invalid Auth Method: TokenLocality should be one of 'local' or 'global'
            PUT /v1/acl/auth-method/k|{"Name": "j"}|400|=AuthMethod Name in URL and payload do not match
            PUT /v1/acl/auth-method/j|{"Type": "jwt", "DisplayName": "J", "Description": "d", "MaxTokenTTL": "5m", "TokenLocality": "local", "Config": {"BoundAudiences": ["a"], {{{{s_jwt}}}}}}|200|{{{{Fields}}}}"Config":{"BoundAudiences":["a"],{{{{s_jwt}}}}},"CreateIndex":
            GET /v1/acl/auth-method/J||200|{{{{Fields}}}}"Config":{"BoundAudiences":["a"],{{{{s_jwt}}}}},"CreateIndex":
            GET /v1/acl/auth-methods||200|[{{{{Fields}}}}"CreateIndex":
            PUT /v1/acl/auth-method/j|{"Type": "aws-iam", "Config": {"BoundIAMPrincipalARNs": "arn:aws:iam::1:role/r"}}|500|=the Type field of an Auth Method is immutable
            PUT /v1/acl/auth-method/j|{"Description": "only"}|500|=Invalid Auth Method: exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type "jwt"
            PUT /v1/acl/auth-method/j|{"Description": "only", "Config": {{{{{s_jwt}}}}}}|200|{"Name":"j","Type":"jwt","Description":"only","Config":{{{{{s_jwt}}}}},"CreateIndex":
            DELETE /v1/acl/auth-method/j||200|=true
            """);
    }

    [Fact]
    public async Task Binding_rules_answer_as_the_reference_says()
    {
        using X509Certificate2 certificate = Probe.Certificate([]);
        await _server.AssertAllAsync($$$$"""
            PUT /v1/acl/auth-method|{"Name": "j", "Type": "jwt", "Config": {"ClaimMappings": {"sub": "name"}, {{{{s_jwt}}}}}}|200|
            PUT /v1/acl/auth-method|{"Name": "k", "Type": "kubernetes", "Config": {"Host": "h", "CACert": {{{{Json(certificate.ExportCertificatePem())}}}}, "ServiceAccountJWT": "{{{{TestTokens.Sign("{}")}}}}"}}|200|
            PUT /v1/acl/binding-rule/x|{}|500|=Binding Rule ID invalid UUID
            PUT /v1/acl/binding-rule/x|{"ID": "y"}|400|=BindingRule ID in URL and payload do not match
            PUT /v1/acl/binding-rule/{{{{Unknown}}}}|{}|500|=cannot find binding rule {{{{Unknown}}}}
            PUT /v1/acl/binding-rule|{}|500|=Invalid Binding Rule: no AuthMethod is set
            PUT /v1/acl/binding-rule|{"AuthMethod": "x"}|500|=cannot find auth method with name "x"
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "Selector": "bogus"}|500|invalid Binding Rule: Selector is invalid: 
            PUT /v1/acl/binding-rule|{"AuthMethod": "k", "Selector": "bogus==a"}|500|=invalid Binding Rule: Selector is invalid: Selector "bogus" is not valid
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "Selector": "value.foo is empty"}|500|Invalid match operator "Is Empty" for selector "value.foo"
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "Selector": "\"g\" in list.groups"}|500|=Invalid Binding Rule: no BindType is set
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "service"}|500|=Invalid Binding Rule: no BindName is set
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "service", "BindName": "x", "BindVars": {"name": "y"}}|500|=invalid Binding Rule: BindVars cannot be set when bind type is not templated-policy.
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "zzz", "BindName": "x"}|500|=Invalid Binding Rule: invalid BindName or BindVars: invalid Binding Rule: unknown BindType "zzz"
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "service", "BindName": "a-${value.nope}"}|500|=Invalid Binding Rule: invalid BindName or BindVars: failed to validate bindType "service": error interpreting template: 1:5: unknown variable accessed: value.nope
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "service", "BindName": "X"}|500|=Invalid Binding Rule: invalid BindName or BindVars: failed to validate bindType "service": invalid bind name: "X"
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "role", "BindName": "a/b"}|500|=Invalid Binding Rule: invalid BindName or BindVars: failed to validate bindType "role": invalid bind name: "a/b"
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "templated-policy", "BindName": "x"}|500|=Invalid Binding Rule: invalid BindName or BindVars: failed to validate bindType "templated-policy": Bind name for templated-policy bind type does not match existing template name: x
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "templated-policy", "BindName": "builtin/service"}|500|failed to validate bindType "templated-policy": templated policy failed validation: 
            PUT /v1/acl/binding-rule|{"AuthMethod": "k", "BindType": "service", "BindName": "${serviceaccount.name}", "Selector": "serviceaccount.namespace==default and serviceaccount.name!=vault"}|200|
            PUT /v1/acl/binding-rule|{"AuthMethod": "j", "BindType": "templated-policy", "BindName": "builtin/service", "BindVars": {"name": "${value.name}"}, "Description": "d"}|200|"Description":"d","AuthMethod":"j","Selector":"","BindType":"templated-policy","BindName":"builtin/service","BindVars":{"name":"${value.name}"},"CreateIndex":
            GET /v1/acl/binding-rules?authmethod=x||200|=[]
            GET /v1/acl/binding-rule/||400|=Missing binding rule ID
            GET /v1/acl/binding-rule/{{{{Unknown}}}}||404|=Requested binding rule does not exist: ACL not found
            DELETE /v1/acl/binding-rule/{{{{Unknown}}}}||404|=Cannot find binding rule to delete
            """);
        string id = (await _server.JsonAsync("GET", "/v1/acl/binding-rules?authmethod=k"))[0].GetProperty("ID").GetString()!;
        await _server.AssertAllAsync($$"""
            PUT /v1/acl/binding-rule/{{id}}|{"AuthMethod": "j", "BindType": "role", "BindName": "r"}|500|=the AuthMethod field of an Binding Rule is immutable
            PUT /v1/acl/binding-rule/{{id}}|{"BindType": "role", "BindName": "r"}|200|{"ID":"{{id}}","Description":"","AuthMethod":"k","Selector":"","BindType":"role","BindName":"r","CreateIndex":
            DELETE /v1/acl/auth-method/k||200|=true
            GET /v1/acl/binding-rule/{{id}}||404|=Requested binding rule does not exist: ACL not found
            """);
    }
}
