using System.Text.Json;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>Tokens, line by line (acl 5.2).</summary>
public sealed class TokenTests : IAsyncLifetime
{
    private const string Accessor = "aaaaaaaa-1111-1111-1111-111111111111";
    private const string Secret = "bbbbbbbb-1111-1111-1111-111111111111";

    private readonly ManualTime _time = new();
    private AclServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await AclServer.StartAsync(time: _time);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task A_token_is_shown_with_the_names_of_its_links()
    {
        await _server.AssertAllAsync("""
            PUT /v1/acl/policy|{"Name": "p"}|200|
            PUT /v1/acl/role|{"Name": "r"}|200|
            """);
        string created = (await _server.JsonAsync("PUT", "/v1/acl/token", $$$$"""
            {"AccessorID": "{{{{Accessor}}}}", "SecretID": "{{{{Secret}}}}", "Description": "d", "Policies": [{"Name": "p"}, {"ID": "{{{{AclServer.Id(1)}}}}"}], "Roles": [{"Name": "R"}],
             "ServiceIdentities": [{"ServiceName": "web", "Datacenters": ["dc2"]}, {"ServiceName": "db"}, {"ServiceName": "web", "Datacenters": ["dc1"]}],
             "NodeIdentities": [{"NodeName": "n1", "Datacenter": "dc1"}], "ExpirationTTL": "2m",
             "TemplatedPolicies": [{"TemplateName": "builtin/service", "TemplateVariables": {"Name": "api"}}, {"TemplateName": "builtin/dns"}]}
            """)).GetRawText();

        long index = _server.Server.Runtime.Root.Index;
        string now = GoTime.Format(_time.GetUtcNow());
        string hash = _server.Server.Runtime.Root.Acl.FindToken(Accessor)!.Hash;
        Assert.Equal($$$$"""
            {"AccessorID":"{{{{Accessor}}}}","SecretID":"{{{{Secret}}}}","Description":"d","Policies":[{"ID":"{{{{AclServer.Id(1)}}}}","Name":"p"}],"Roles":[{"ID":"{{{{AclServer.Id(2)}}}}","Name":"r"}],
            "ServiceIdentities":[{"ServiceName":"web","Datacenters":["dc1","dc2"]},{"ServiceName":"db"}],"NodeIdentities":[{"NodeName":"n1","Datacenter":"dc1"}],
            "TemplatedPolicies":[{"TemplateID":"00000000-0000-0000-0000-000000000003","TemplateName":"builtin/service","TemplateVariables":{"name":"api"}},
            {"TemplateID":"00000000-0000-0000-0000-000000000005","TemplateName":"builtin/dns"}],
            "Local":false,"ExpirationTime":"{{{{GoTime.Format(_time.GetUtcNow().AddMinutes(2))}}}}","CreateTime":"{{{{now}}}}","Hash":"{{{{hash}}}}","CreateIndex":{{{{index}}}},"ModifyIndex":{{{{index}}}}}
            """.Replace("\n", "", StringComparison.Ordinal), created);
        await _server.AssertAsync($"GET /v1/acl/token/{Accessor}||200|={created}");
        await _server.AssertAsync($"GET /v1/acl/token/self?token={Secret}||200|={created}");
        await _server.AssertAsync($"GET /v1/acl/tokens?policy={AclServer.Id(1)}||200|=[{created}]");

        _time.Advance(TimeSpan.FromMinutes(2));
        await _server.AssertAllAsync($$"""
            GET /v1/acl/token/{{Accessor}}||403|=token has expired: ACL not found
            PUT /v1/acl/token/{{Accessor}}/clone|{}|403|=token is expired: ACL not found
            PUT /v1/acl/token/{{Accessor}}|{}|500|=Cannot find token "{{Accessor}}"
            GET /v1/acl/tokens||200|=[]
            """);
    }

    [Fact]
    public async Task New_tokens_answer_as_the_reference_says()
    {
        await _server.AssertAllAsync($$$$"""
            PUT /v1/acl/token|{"AccessorID": "{{{{Accessor}}}}", "SecretID": "{{{{Secret}}}}"}|200|
            PUT /v1/acl/token||400|=Token decoding failed: EOF
            PUT /v1/acl/token|{"Rules": ""}|400|=Token decoding failed: json: unknown field "Rules"
            PUT /v1/acl/token|{"Policies": [{"Rules": ""}]}|400|=Token decoding failed: json: unknown field "Rules"
            PUT /v1/acl/token|{"AccessorID": "x"}|500|=Invalid Token: AccessorID - not a valid UUID
            PUT /v1/acl/token|{"SecretID": "x"}|500|=Invalid Token: SecretID - not a valid UUID
            PUT /v1/acl/token|{"AccessorID": "00000000-0000-0000-0000-000000000012"}|500|=Invalid Token: AccessorID - UUIDs with the prefix "00000000-0000-0000-0000-0000000000" are reserved
            PUT /v1/acl/token|{"AccessorID": "{{{{Secret}}}}"}|500|=Invalid Token: AccessorID is already in use
            PUT /v1/acl/token|{"SecretID": "{{{{Accessor}}}}"}|500|=Invalid Token: SecretID is already in use
            PUT /v1/acl/token|{"Policies": [null]}|500|=No such ACL policy with name ""
            PUT /v1/acl/token|{"Policies": [{"Name": "x"}]}|500|=No such ACL policy with name "x"
            PUT /v1/acl/token|{"Policies": [{"ID": "x", "Name": "global-management"}]}|500|=No such ACL policy with ID "x"
            PUT /v1/acl/token|{"Roles": [{"Name": "x"}]}|500|=No such ACL role with name "x"
            PUT /v1/acl/token|{"Roles": [{"ID": "x"}]}|500|=No such ACL role with ID "x"
            PUT /v1/acl/token|{"ExpirationTTL": "-1s"}|500|=Token Expiration TTL '-1s' should be > 0
            PUT /v1/acl/token|{"ExpirationTTL": "1h", "ExpirationTime": "2126-01-01T00:00:00Z"}|500|=Token Expiration TTL and Expiration Time cannot both be set
            PUT /v1/acl/token|{"ExpirationTime": "1999-01-01T00:00:00.123456789+01:00"}|500|=ExpirationTime cannot be before CreateTime
            PUT /v1/acl/token|{"ExpirationTTL": 1000000000}|500|=ExpirationTime cannot be less than 1m0s in the future (was 1s)
            PUT /v1/acl/token|{"ExpirationTTL": "59s"}|500|=ExpirationTime cannot be less than 1m0s in the future (was 59s)
            PUT /v1/acl/token|{"ExpirationTTL": "60s"}|200|
            PUT /v1/acl/token|{"AuthMethod": "m"}|500|=AuthMethod field is disallowed outside of login
            PUT /v1/acl/token|{"ServiceIdentities": [{}]}|500|=Service identity is missing the service name field on this token
            PUT /v1/acl/token|{"ServiceIdentities": [{"ServiceName": "X"}]}|500|=Service identity "X" has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed
            PUT /v1/acl/token|{"Local": true, "ServiceIdentities": [{"ServiceName": "x", "Datacenters": ["dc1"]}]}|500|=Service identity "x" cannot specify a list of datacenters on a local token
            PUT /v1/acl/token|{"NodeIdentities": [{}]}|500|=Node identity is missing the node name field on this token
            PUT /v1/acl/token|{"NodeIdentities": [{"NodeName": "n"}]}|500|=Node identity is missing the datacenter field on this token
            PUT /v1/acl/token|{"NodeIdentities": [{"NodeName": "N", "Datacenter": "dc1"}]}|500|=Node identity has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed
            PUT /v1/acl/token|{"TemplatedPolicies": [{}]}|500|=templated policy is missing the template name field on this token
            PUT /v1/acl/token|{"TemplatedPolicies": [{"TemplateName": "x"}]}|500|=no such ACL templated policy with Name "x"
            PUT /v1/acl/token|{"TemplatedPolicies": [{"TemplateName": "builtin/service", "TemplateVariables": {"name": "X"}}]}|500|=validation error for templated policy "builtin/service": service identity "X" has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed
            """);
        Assert.Equal(2, _server.Server.Runtime.Root.Acl.Tokens.Count);
    }

    [Fact]
    public Task Changes_of_tokens_answer_as_the_reference_says() => _server.AssertAllAsync($$"""
        PUT /v1/acl/token|{"AccessorID": "{{Accessor}}", "SecretID": "{{Secret}}", "Local": true, "Description": "d", "Policies": [{"Name": "global-management"}]}|200|
        PUT /v1/acl/token/x|{"AccessorID": "y"}|400|=Token Accessor ID in URL and payload do not match
        PUT /v1/acl/token/x|{}|500|=AccessorID is not a valid UUID
        PUT /v1/acl/token/{{Secret}}|{}|500|=Cannot find token "<hidden>": this is a SecretID, not an AccessorID
        PUT /v1/acl/token/{{Accessor}}|{"Local": true, "SecretID": "{{Accessor}}"}|500|=Changing a token's SecretID is not permitted
        PUT /v1/acl/token/{{Accessor}}|{}|500|=Cannot toggle local mode of {{Accessor}}
        PUT /v1/acl/token/{{Accessor}}|{"Local": true, "AuthMethod": "m"}|500|=Cannot change AuthMethod of {{Accessor}}
        PUT /v1/acl/token/{{Accessor}}|{"Local": true, "ExpirationTTL": "1h"}|500|=Cannot change expiration time of {{Accessor}}
        PUT /v1/acl/token/{{Accessor}}/clone||400|=Token decoding failed: EOF
        PUT /v1/acl/token/{{Secret}}/clone|{}|403|=token does not exist: ACL not found
        PUT /v1/acl/token/{{Accessor}}/clone|{"Description": "copy"}|200|"Description":"copy","Policies":[{"ID":"00000000-0000-0000-0000-000000000001","Name":"global-management"}],"Local":true,
        PUT /v1/acl/token/{{Accessor}}/clone|{}|200|"Description":"d"
        PUT /v1/acl/token/{{Accessor}}|{"Local": true}|200|"SecretID":"{{Secret}}","Description":"","Local":true,"CreateTime"
        GET /v1/acl/token/||400|=Missing token AccessorID
        GET /v1/acl/token/x||500|=failed acl token lookup: index error: UUID must be 36 characters
        GET /v1/acl/token/{{Secret}}||403|=token does not exist: ACL not found
        GET /v1/acl/token/self||403|=token does not exist: ACL not found
        GET /v1/acl/token/self?token=x||403|=token does not exist: ACL not found
        GET /v1/acl/tokens?policy=x||500|=failed acl token lookup: index error: UUID must be 36 characters
        GET /v1/acl/tokens?policy=x&role=y||500|=can only filter by one of policy, role, serviceName, or methodName at a time
        GET /v1/acl/tokens?authmethod=m||200|=[]
        DELETE /v1/acl/token/||400|=Missing token AccessorID
        DELETE /v1/acl/token/x||500|=Accessor ID is missing or an invalid UUID
        DELETE /v1/acl/token/00000000-0000-0000-0000-000000000002||500|=Delete operation not permitted on the anonymous token
        DELETE /v1/acl/token/{{Secret}}||404|=Cannot find token to delete
        DELETE /v1/acl/token/{{Accessor}}||200|=true
        """);

    [Theory]
    [InlineData("servicename=WEB", "a b")]
    [InlineData("servicename=x", "")]
    [InlineData("authmethod=M", "c")]
    [InlineData("role=11111111-1111-1111-1111-000000000001", "d")]
    public async Task Lists_are_filtered_and_in_the_order_of_secrets(string filter, string expected)
    {
        await _server.AssertAsync("""PUT /v1/acl/role|{"Name": "r"}|200|""");
        ServiceIdentity web = new("web", []);
        foreach (AclToken token in new[]
        {
            new AclToken { Description = "b", ServiceIdentities = [web] },
            new AclToken { Description = "a", TemplatedPolicies = [new(AclTemplate.Service.Id, AclTemplate.Service.Name, "web", [])] },
            new AclToken { Description = "c", AuthMethod = "m" },
            new AclToken { Description = "d", RoleIds = [AclServer.Id(1)] },
        })
            await _server.Server.Runtime.ProposeAsync(new SetToken(token with { AccessorId = $"accessor {token.Description}", SecretId = token.Description }, AclWrite.Put).Encode(), CancellationToken.None);

        Assert.Equal(expected, string.Join(' ', (await _server.JsonAsync("GET", $"/v1/acl/tokens?{filter}")).EnumerateArray().Select(static token => token.GetProperty("Description").GetString())));
    }

    [Fact]
    public async Task An_expanded_token_says_all_that_it_grants()
    {
        await _server.AssertAllAsync($$"""
            PUT /v1/acl/policy|{"Name": "p", "Rules": "operator = \"read\""}|200|
            PUT /v1/acl/role|{"Name": "r", "Policies": [{"Name": "p"}], "NodeIdentities": [{"NodeName": "n", "Datacenter": "dc1"}]}|200|
            PUT /v1/acl/token|{"AccessorID": "{{Accessor}}", "Policies": [{"Name": "p"}], "Roles": [{"Name": "r"}], "ServiceIdentities": [{"ServiceName": "web"}]}|200|
            """);

        JsonElement token = await _server.JsonAsync("GET", $"/v1/acl/token/{Accessor}?expanded=false");

        Assert.Equal(["", "synthetic policy generated from templated policy: builtin/service", "synthetic policy generated from templated policy: builtin/node"],
            token.GetProperty("ExpandedPolicies").EnumerateArray().Select(static policy => policy.GetProperty("Description").GetString()));
        Assert.Equal("r", Assert.Single(token.GetProperty("ExpandedRoles").EnumerateArray()).GetProperty("Name").GetString());
        Assert.EndsWith("\"NamespaceDefaultPolicyIDs\":null,\"NamespaceDefaultRoleIDs\":null,\"AgentACLDefaultPolicy\":\"deny\",\"AgentACLDownPolicy\":\"extend-cache\",\"ResolvedByAgent\":\"n1\"}",
            token.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_list_waits_for_the_next_change_of_a_token()
    {
        long index = (await _server.Server.GetAsync("/v1/acl/tokens")).Index;
        Task<Reply> waiting = _server.Server.GetAsync($"/v1/acl/tokens?index={index}&wait=60s");
        await _server.Server.WaitForWaitersAsync(1);
        await _server.AssertAsync("""PUT /v1/acl/policy|{"Name": "other-table"}|200|""");
        await _server.AssertAsync("""PUT /v1/acl/token|{"Description": "new"}|200|""");
        Assert.Contains("\"Description\":\"new\"", (await waiting).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_may_only_read_sees_no_secrets_and_deletes_nothing()
    {
        Assert.True(AclRules.TryParse("acl = \"read\"", out AclRules? rules, out _));
        await using AclServer server = await AclServer.StartAsync(new Caller(Accessor, new Authorizer([new AclPolicy("", "", "", rules, [])], allowsByDefault: false)));
        await server.Server.Runtime.ProposeAsync(new SetToken(new AclToken { AccessorId = Accessor, SecretId = Secret }, AclWrite.Create).Encode(), CancellationToken.None);

        const string Denied = $"=Permission denied: token with AccessorID '{Accessor}' lacks permission 'acl:write'";
        await server.AssertAllAsync($$"""
            GET /v1/acl/token/{{Accessor}}||200|"SecretID":"\u003chidden\u003e"
            GET /v1/acl/tokens||200|"SecretID":"\u003chidden\u003e"
            GET /v1/acl/token/self?token={{Secret}}||200|"SecretID":"{{Secret}}"
            PUT /v1/acl/token|{}|403|{{Denied}}
            DELETE /v1/acl/token/{{Accessor}}||403|{{Denied}}
            PUT /v1/acl/policy|{}|403|{{Denied}}
            PUT /v1/acl/role|{}|403|{{Denied}}
            PUT /v1/acl/auth-method|{}|403|{{Denied}}
            PUT /v1/acl/binding-rule|{}|403|{{Denied}}
            """);
    }

    [Fact]
    public async Task The_token_of_a_request_does_not_delete_itself()
    {
        await using AclServer server = await AclServer.StartAsync(new Caller(Accessor, Authorizer.Everything));
        await server.AssertAsync($"DELETE /v1/acl/token/{Accessor}||500|=Deletion of the request's authorization token is not permitted");
    }
}
