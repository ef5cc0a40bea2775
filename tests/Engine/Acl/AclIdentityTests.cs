using Praetor.Core.Acl;
using Praetor.Core.State.Acl;

namespace Praetor.Tests.Acl;

/// <summary>Built-in policies, templates, and texts of denial (acl 2, 4, 6).</summary>
public class AclIdentityTests
{
    [Fact]
    public void Built_in_policies_have_their_known_hashes()
    {
        Assert.Equal("+TzVGrd3uSVx3Bl8FV5O0BsKc1idAee6ZpEw9WDfaW8=", AclPolicyRecord.Of(AclBuiltIn.GlobalManagement).Hash);
        Assert.Equal("4jtyawyzzig+Ys5HfPI91O3UHLHiXtPlNG7aHEmlesk=", AclPolicyRecord.Of(AclBuiltIn.GlobalReadOnly).Hash);
        Assert.Equal("00000000-0000-0000-0000-000000000001", AclBuiltIn.GlobalManagement.Id);
        Assert.Equal("00000000-0000-0000-0000-000000000002", AclBuiltIn.GlobalReadOnly.Id);
        Assert.Equal("RNVFSWnfd5DUOuB8vplp+imivlIna3fKQVnkUHh21cA=", AclHash.Of(["Anonymous Token", "global"]));
        Assert.Equal("X2AgaFhnQGRhSSF/h0m6qpX1wj/HJWbyXcxkEM/5GrY=", AclHash.Of(["Bootstrap Token (Global Management)", "global", AclBuiltIn.GlobalManagement.Id]));
    }

    [Fact]
    public void Built_in_policies_cover_every_resource()
    {
        var management = new Authorizer([AclBuiltIn.GlobalManagement], allowsByDefault: false);
        var readOnly = new Authorizer([AclBuiltIn.GlobalReadOnly], allowsByDefault: false);
        foreach (AclResource resource in Enum.GetValues<AclResource>())
        {
            Assert.True(management.Allows(new AclRight(resource, AclLevel.Write, "x")), $"{resource}");
            Assert.True(readOnly.Allows(new AclRight(resource, AclLevel.Read, "x")), $"{resource}");
            Assert.False(readOnly.Allows(new AclRight(resource, AclLevel.Write, "x")), $"{resource}");
        }
    }

    [Fact]
    public void An_explanation_names_the_template_of_a_generated_policy() => Assert.Equal(
        "'service:write' on \"db\" is denied by service_prefix \"\" = read in policy builtin/service",
        new Authorizer([AclTemplate.Service.Expand("web", [])], allowsByDefault: false).Explain(new AclRight(AclResource.Service, AclLevel.Write, "db")).ToString());

    [Fact]
    public void Recovery_token_rules_its_agent_and_sees_nodes()
    {
        var authorizer = new Authorizer([AclBuiltIn.AgentRecovery("n\"1")], allowsByDefault: false);
        Assert.True(authorizer.Allows(AuthorizerTests.Right("agent:write n\"1")) && authorizer.NodeReadAll && !authorizer.Allows(AuthorizerTests.Right("agent:read n2")) && !authorizer.KeyRead("x"u8));
    }

    [Theory]
    [InlineData("a1", AclResource.Service, AclLevel.Read, "web", AclScope.One, "Permission denied: token with AccessorID 'a1' lacks permission 'service:read' on \"web\"")]
    [InlineData("a1", AclResource.Operator, AclLevel.Read, "", AclScope.One, "Permission denied: token with AccessorID 'a1' lacks permission 'operator:read'")]
    [InlineData("", AclResource.Operator, AclLevel.Read, "", AclScope.One, "Permission denied: token with AccessorID '' lacks permission 'operator:read'")]
    [InlineData(AclBuiltIn.AnonymousAccessor, AclResource.Key, AclLevel.Read, "x", AclScope.One,
        "Permission denied: anonymous token lacks permission 'key:read' on \"x\". The anonymous token is used implicitly when a request does not specify a token.")]
    [InlineData("a1", AclResource.Node, AclLevel.Read, "", AclScope.All, "Permission denied: token with AccessorID 'a1' lacks permission 'node:read' on \"all nodes\"")]
    [InlineData("a1", AclResource.Service, AclLevel.Read, "", AclScope.All, "Permission denied: token with AccessorID 'a1' lacks permission 'service:read' on \"all services\"")]
    [InlineData("a1", AclResource.Service, AclLevel.Write, "", AclScope.Any, "Permission denied: token with AccessorID 'a1' lacks permission 'service:write' on \"any service\"")]
    [InlineData("a1", AclResource.Key, AclLevel.Write, "f", AclScope.Tree, "Permission denied: token with AccessorID 'a1' lacks permission 'key:write' on \"f\"")]
    public void Denials_have_the_texts_of_the_reference(string accessor, AclResource resource, AclLevel access, string name, AclScope scope, string expected) =>
        Assert.Equal(expected, new AclRight(resource, access, name, scope).Denial(accessor));

    [Fact]
    public void Service_identity_registers_itself_and_its_sidecar_and_sees_the_rest()
    {
        AclPolicy policy = AclTemplate.Service.Expand("web", ["dc1"]);
        var authorizer = new Authorizer([policy], allowsByDefault: false);
        Assert.Equal(["web", "web-sidecar-proxy"], new[] { "web", "web-sidecar-proxy", "web2" }.Where(name => authorizer.Allows(AuthorizerTests.Right($"service:write {name}"))));
        Assert.True(authorizer.ServiceReadAll && authorizer.NodeReadAll && !authorizer.Allows(AuthorizerTests.Right("intention:write web")) && !authorizer.KeyRead("web"u8));
        Assert.True(AclPolicyRecord.Of(policy).CountsIn("dc1") && !AclPolicyRecord.Of(policy).CountsIn("dc2"));
        Assert.Equal("synthetic policy generated from templated policy: builtin/service", policy.Description);
        Assert.Equal("synthetic-policy-" + policy.Id, policy.Name);
        Assert.StartsWith("0a7365727669636520227765622220", policy.Id, StringComparison.Ordinal);
        Assert.EndsWith("7d6c62272e07bb014262b821756295c58d", policy.Id, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("builtin/service", 3, "\nservice \"x\" {\n\tpolicy = \"write\"\n}\nservice \"x-sidecar-proxy\" {\n\tpolicy = \"write\"\n}\nservice_prefix \"\" {\n\tpolicy = \"read\"\n}\nnode_prefix \"\" {\n\tpolicy = \"read\"\n}")]
    [InlineData("builtin/node", 4, "\nnode \"x\" {\n\tpolicy = \"write\"\n}\nservice_prefix \"\" {\n\tpolicy = \"read\"\n}")]
    [InlineData("builtin/dns", 5, "\nnode_prefix \"\" {\n\tpolicy = \"read\"\n}\nservice_prefix \"\" {\n\tpolicy = \"read\"\n}\nquery_prefix \"\" {\n\tpolicy = \"read\"\n}")]
    [InlineData("builtin/nomad-server", 6, "\nacl = \"write\"\nagent_prefix \"\" {\n  policy = \"read\"\n}\nnode_prefix \"\" {\n  policy = \"read\"\n}\nservice_prefix \"\" {\n  policy = \"write\"\n}")]
    [InlineData("builtin/api-gateway", 8, "mesh = \"read\"\nnode_prefix \"\" {\n\tpolicy = \"read\"\n}\nservice_prefix \"\" {\n\tpolicy = \"read\"\n}\nservice \"x\" {\n\tpolicy = \"write\"\n}")]
    [InlineData("builtin/nomad-client", 9, "agent_prefix \"\" {\n  policy = \"read\"\n}\nnode_prefix \"\" {\n  policy = \"read\"\n}\nservice_prefix \"\" {\n  policy = \"write\"\n}\nkey_prefix \"\" {\n  policy = \"read\"\n}")]
    public void Templates_expand_to_rules(string name, int id, string expected)
    {
        AclTemplate template = Assert.Single(AclTemplate.All, template => template.Name == name);
        Assert.Equal($"00000000-0000-0000-0000-00000000000{id}", template.Id);
        Assert.Equal(expected, template.Expand("x", []).Rules.Text);
        Assert.Equal(template.HasVariable, template.Schema.Length > 0);
    }

    [Theory]
    [InlineData("builtin/service", "web_1-a", null)]
    [InlineData("builtin/service", "Web", "service identity \"Web\" has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed")]
    [InlineData("builtin/service", "web\n", "service identity \"web\\n\" has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed")]
    [InlineData("builtin/node", "-n", "node identity \"-n\"  has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed")]
    [InlineData("builtin/node", null, "1 error occurred:\n\t* Invalid type. Expected: object, given: null\n\n")]
    [InlineData("builtin/api-gateway", "", "1 error occurred:\n\t* name is required\n\n")]
    [InlineData("builtin/api-gateway", "Gate.1", null)]
    [InlineData("builtin/api-gateway", "x\" { policy = \"read\" } acl = \"write\" service \"y", "name \"x\\\" { policy = \\\"read\\\" } acl = \\\"write\\\" service \\\"y\" is invalid. Quotes, backslashes, '$' and control characters are not allowed")]
    [InlineData("builtin/dns", null, null)]
    public void Variables_are_checked(string template, string? name, string? expected) =>
        Assert.Equal(expected, AclTemplate.All.Single(known => known.Name == template).Refusal(name));
}
