using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>Policies and roles, line by line (acl 5.3, 5.4).</summary>
public sealed class PolicyTests : IAsyncLifetime
{
    private AclServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await AclServer.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task A_policy_is_shown_as_it_is_stored()
    {
        const string Fields = "\"ID\":\"11111111-1111-1111-1111-000000000001\",\"Name\":\"P1\",\"Description\":\"d\"";
        Reply created = await _server.Server.PutAsync("/v1/acl/policy", """{"name": "P1", "Description": "d", "Rules": "acl = \"read\"", "Datacenters": ["dc1"], "Hash": "x", "CreateIndex": 7}""");
        string index = $"\"CreateIndex\":{_server.Server.Runtime.Root.Index},\"ModifyIndex\":{_server.Server.Runtime.Root.Index}";

        Assert.StartsWith($$"""{{{Fields}},"Rules":"acl = \"read\"","Datacenters":["dc1"],"Hash":""", created.Body, StringComparison.Ordinal);
        Assert.EndsWith($$""",{{index}}}""", created.Body, StringComparison.Ordinal);
        foreach (string target in new[] { "policy/11111111-1111-1111-1111-000000000001", "policy/name/p1", "policy/name/%50%2531" })
            Assert.Equal(created.Body, (await _server.Server.GetAsync($"/v1/acl/{target}")).Body);
        string list = (await _server.Server.GetAsync("/v1/acl/policies")).Body;
        Assert.Contains($$"""{{{Fields}},"Datacenters":["dc1"],"Hash":""", list, StringComparison.Ordinal);
        Assert.Contains("\"Name\":\"global-management\",\"Description\":\"A built-in policy that grants read and write access to all Consul features\",\"Datacenters\":null,", list, StringComparison.Ordinal);
        Assert.DoesNotContain("Rules", list, StringComparison.Ordinal);
    }

    [Fact]
    public Task Policies_answer_as_the_reference_says() => _server.AssertAllAsync("""
        GET /v1/acl/policy/||400|=Missing policy ID
        GET /v1/acl/policy/name/||400|=Missing policy Name
        GET /v1/acl/policy/x||500|=failed acl policy lookup: index error: UUID must be 36 characters
        GET /v1/acl/policy/22222222-1111-1111-1111-000000000001||404|=Requested policy does not exist: ACL not found
        GET /v1/acl/policy/name/x||404|=Requested policy does not exist: ACL not found
        PUT /v1/acl/policy||400|=Policy decoding failed: EOF
        PUT /v1/acl/policy|{"X": 1}|400|=Policy decoding failed: json: unknown field "X"
        PUT /v1/acl/policy|{"Namespace": "a"}|400|=Policy decoding failed: json: unknown field "Namespace" - Namespaces are a Consul Enterprise feature
        PUT /v1/acl/policy|{"ID": "x"}|400|=Cannot specify the ID when creating a new policy
        PUT /v1/acl/policy|{}|500|=Invalid Policy: no Name is set
        PUT /v1/acl/policy|{"Name": "/a"}|500|=Invalid Policy: invalid Name. Names cannot be prefixed with '/' or 'builtin/'
        PUT /v1/acl/policy|{"Name": "builtin/a"}|500|=Invalid Policy: invalid Name. Names cannot be prefixed with '/' or 'builtin/'
        PUT /v1/acl/policy|{"Name": "a b"}|500|=Invalid Policy: invalid Name. Only alphanumeric characters, a single '/', '-' and '_' are allowed
        PUT /v1/acl/policy|{"Name": "a", "Rules": "acl = \"list\""}|500|=Invalid acl policy: "list"
        PUT /v1/acl/policy/|{"Name": "a/b"}|200|"ID":"11111111-1111-1111-1111-00000000000
        PUT /v1/acl/policy|{"Name": "A/b"}|500|=Invalid Policy: A Policy with Name "A/b" already exists
        PUT /v1/acl/policy/11111111-1111-1111-1111-000000000099|{"Name": "x"}|500|=cannot find policy 11111111-1111-1111-1111-000000000099
        PUT /v1/acl/policy/x|{"Name": "x"}|500|=Policy ID invalid UUID
        PUT /v1/acl/policy/x|{"ID": "y"}|400|=Policy ID in URL and payload do not match
        PUT /v1/acl/policy/00000000-0000-0000-0000-000000000001|{"Name": "m", "Datacenters": []}|500|=Changing the Datacenters of the global-management policy is not permitted
        PUT /v1/acl/policy/00000000-0000-0000-0000-000000000001|{"Name": "m"}|500|=Changing the Rules for the builtin global-management policy is not permitted
        DELETE /v1/acl/policy/||400|=Missing policy ID
        DELETE /v1/acl/policy/00000000-0000-0000-0000-000000000001||500|=Delete operation not permitted on the builtin global-management policy
        DELETE /v1/acl/policy/11111111-1111-1111-1111-000000000099||404|=Cannot find policy to delete
        GET /v1/acl/policies?ns=a||400|=Invalid query parameter: "ns" - Namespaces are a Consul Enterprise feature
        GET /v1/acl/create||404|
        """);

    [Fact]
    public async Task Roles_answer_as_the_reference_says()
    {
        await _server.AssertAllAsync("""
            GET /v1/acl/roles||200|=[]
            GET /v1/acl/role/||400|=Missing role ID
            GET /v1/acl/role/name/||400|=Missing role Name
            GET /v1/acl/role/name/x||404|=Requested role does not exist: ACL not found
            PUT /v1/acl/role|{"ID": "x"}|400|=Role ID in URL and payload do not match
            PUT /v1/acl/role|{}|500|=Invalid Role: no Name is set
            PUT /v1/acl/role|{"Name": "a/b"}|500|=Invalid Role: invalid Name. Only alphanumeric characters, '-' and '_' are allowed
            PUT /v1/acl/role|{"Name": "r", "Policies": [{"Name": "x"}]}|500|=No such ACL policy with name "x"
            PUT /v1/acl/role|{"Name": "r", "Policies": [{"ID": "x"}]}|500|=Failed to apply role upsert request: No such policy with ID: x
            PUT /v1/acl/role|{"Name": "r", "Policies": [{"X": "x"}]}|400|=Role decoding failed: json: unknown field "X"
            PUT /v1/acl/role|{"Name": "r", "Roles": []}|400|=Role decoding failed: json: unknown field "Roles"
            PUT /v1/acl/role|{"Name": "r", "ServiceIdentities": [{}]}|500|=Service identity is missing the service name field on this role
            PUT /v1/acl/role|{"Name": "r", "TemplatedPolicies": [{}]}|500|=templated policy is missing the template name field on this role
            PUT /v1/acl/role|{"Name": "r", "TemplatedPolicies": [{"TemplateName": "x"}]}|500|=templated policy with an invalid templated name: x for this role
            PUT /v1/acl/role|{"Name": "r", "TemplatedPolicies": [{"TemplateName": "builtin/api-gateway"}]}|500|=encountered role with invalid templated policy: 1 error occurred:<LF><TAB>* Invalid type. Expected: object, given: null<LF><LF>
            PUT /v1/acl/role/x|{"Name": "r"}|500|=Role ID invalid UUID
            PUT /v1/acl/role/11111111-1111-1111-1111-000000000099|{"Name": "r"}|500|=cannot find role 11111111-1111-1111-1111-000000000099
            DELETE /v1/acl/role/11111111-1111-1111-1111-000000000099||404|=Cannot find role to delete
            PUT /v1/acl/policy|{"Name": "p"}|200|
            """);

        string role = (await _server.JsonAsync("PUT", "/v1/acl/role", """{"Name": "Ops", "Policies": [{"Name": "P"}, {"Name": "p"}], "NodeIdentities": [{"NodeName": "n", "Datacenter": "dc1"}]}""")).GetRawText();
        Assert.Matches("""^{"ID":"[0-9-]+","Name":"Ops","Description":"","Policies":\[{"ID":"[0-9-]+","Name":"p"}],"NodeIdentities":\[{"NodeName":"n","Datacenter":"dc1"}],"Hash":""", role);
        await _server.AssertAsync($"GET /v1/acl/role/name/ops||200|={role}");
        string policy = _server.Server.Runtime.Root.Acl.FindPolicyByName("p")!.Id;
        await _server.AssertAsync($"GET /v1/acl/roles?policy={policy}||200|=[{role}]");
        await _server.AssertAsync($"GET /v1/acl/roles?policy={AclServer.Id(999)}||200|=[]");

        // Links to deleted objects vanish (acl 5.3).
        await _server.AssertAsync($"DELETE /v1/acl/policy/{policy}||200|=true");
        Assert.DoesNotContain("Policies", (await _server.JsonAsync("GET", "/v1/acl/role/name/ops")).GetRawText(), StringComparison.Ordinal);
    }
}
