using System.Text.RegularExpressions;

namespace Praetor.Tests.Cli.Acl;

/// <summary>acl token (acl 5.2, 11).</summary>
public class TokenCommandTests : AclCommandTests
{
    private const string Other = "fbd2ffff-7479-4329-ad13-b021d74f86ba";

    [Fact]
    public async Task Read_prints_a_token_with_all_that_it_is_linked_to()
    {
        var (code, console, agent) = await RunAsync($"GET /v1/acl/token/{Accessor}", Token, "acl", "token", "read", "-meta", "-accessor-id", Accessor);

        Assert.Equal((0, ""), (code, console.Error));
        Assert.Equal($"""
            AccessorID:       {Accessor}
            SecretID:         {Secret}
            Description:      test
            Local:            false
            Auth Method:      j (Namespace: )
            Create Time:      2020-05-22 18:52:31.5 +0000 UTC
            Expiration Time:  2020-05-22 19:52:31.5 +0000 UTC
            Hash:             6162636465666768
            Create Index:     5
            Modify Index:     10
            Policies:
               {PolicyId} - foo
            Roles:
               {RoleId} - admin
            Service Identities:
               web (Datacenters: all)
               db (Datacenters: dc1, dc2)
            Node Identities:
               n1 (Datacenter: dc1)
            Templated Policies:
               builtin/service
                  Name: api
                  Datacenters: all


            """, console.Output);
        Assert.Equal([$"GET /v1/acl/token/{Accessor}"], agent.Requests);
    }

    [Fact]
    public async Task Json_has_the_fields_of_the_client_in_its_order()
    {
        var (_, console, _) = await RunAsync("GET /v1/acl/token/self", PlainToken.Replace("\"Local\"", "\"Policies\":[{\"ID\":\"p\",\"Name\":\"a<b\"}],\"Local\"", StringComparison.Ordinal), "acl", "token", "read", "-self", "-format=json");

        Assert.Equal($$"""
            {
                "CreateIndex": 5,
                "ModifyIndex": 10,
                "AccessorID": "{{Accessor}}",
                "SecretID": "{{Secret}}",
                "Description": "test",
                "Policies": [
                    {
                        "ID": "p",
                        "Name": "a\u003cb"
                    }
                ],
                "Local": true,
                "CreateTime": "2020-05-22T18:52:31Z",
                "Hash": "YWJj"
            }

            """, console.Output);
    }

    [Fact]
    public async Task List_separates_tokens_by_a_blank_line()
    {
        var (_, console, _) = await RunAsync("GET /v1/acl/tokens", $"[{PlainToken},{PlainToken}]", "acl", "token", "list");

        Assert.Equal($"{PrettyPlainToken}\n{PrettyPlainToken}\n", console.Output);
    }

    [Theory]
    [InlineData("pretty", "")]
    [InlineData("json", "[]\n")]
    public async Task An_empty_list_prints_nothing_for_people(string format, string expected)
    {
        var (code, console, _) = await RunAsync("GET /v1/acl/tokens", "[]", "acl", "token", "list", "-format", format);

        Assert.Equal((0, expected), (code, console.Output));
    }

    [Fact]
    public async Task Create_sends_what_the_flags_say()
    {
        var (code, console, agent) = await RunAsync([("PUT /v1/acl/token", PlainToken), ("GET /v1/acl/policies", $$"""[{"ID":"{{PolicyId}}","Name":"foo"}]""")],
            "acl", "token", "create", "-accessor=a", "-secret=s", "-description=d", "-local", "-expires-ttl=90m", "-policy-id=beb0", "-policy-name=p", "-role-id", RoleId, "-role-name=r",
            "-service-identity=web", "-service-identity=db:dc1,dc2", "-node-identity=n1:dc1", "-templated-policy=builtin/service", "-var=name:api");

        Assert.Equal((0, $"{PrettyPlainToken}\n"), (code, console.Output));
        Assert.Equal(["GET /v1/acl/policies", "PUT /v1/acl/token"], agent.Requests);
        Assert.Equal($$"""{"AccessorID":"a","SecretID":"s","Description":"d","Policies":[{"ID":"","Name":"p"},{"ID":"{{PolicyId}}","Name":""}],"Roles":[{"ID":"","Name":"r"},{"ID":"{{RoleId}}","Name":""}]"""
            + ""","ServiceIdentities":[{"ServiceName":"web"},{"ServiceName":"db","Datacenters":["dc1","dc2"]}],"NodeIdentities":[{"NodeName":"n1","Datacenter":"dc1"}]"""
            + ""","TemplatedPolicies":[{"TemplateName":"builtin/service","TemplateVariables":{"Name":"api"}}],"Local":true,"ExpirationTTL":"1h30m0s"}""", agent.Bodies[^1]);
    }

    [Fact]
    public async Task Create_takes_templated_policies_from_a_file()
    {
        using var directory = new Storage.TemporaryDirectory();
        string path = Path.Combine(directory.Path, "templates.hcl");
        await File.WriteAllTextAsync(path, "TemplatedPolicy \"builtin/service\" { Name = \"web\" }\nTemplatedPolicy \"builtin/dns\" {}\n", TestContext.Current.CancellationToken);

        var (_, _, agent) = await RunAsync("PUT /v1/acl/token", PlainToken, "acl", "token", "create", "-templated-policy-file", path);

        Assert.Equal("""{"Description":"","TemplatedPolicies":[{"TemplateName":"builtin/service","TemplateVariables":{"Name":"web"}},{"TemplateName":"builtin/dns"}],"Local":false}""", agent.Bodies[0]);
    }

    [Theory]
    [InlineData("", ""","Policies":[{"ID":"p1","Name":"a"}],"Roles":[{"ID":"r1","Name":"b"}],"TemplatedPolicies":[{"TemplateName":"builtin/dns"}]""")]
    [InlineData("-policy-name=x -service-identity=api", ""","Policies":[{"ID":"","Name":"x"}],"Roles":[{"ID":"r1","Name":"b"}],"ServiceIdentities":[{"ServiceName":"api"}],"TemplatedPolicies":[{"TemplateName":"builtin/dns"}]""")]
    [InlineData("-append-policy-name=x -append-service-identity=api",
        ""","Policies":[{"ID":"p1","Name":"a"},{"ID":"","Name":"x"}],"Roles":[{"ID":"r1","Name":"b"}],"ServiceIdentities":[{"ServiceName":"web"},{"ServiceName":"api"}],"TemplatedPolicies":[{"TemplateName":"builtin/dns"}]""")]
    [InlineData("-merge-policies -policy-name=x -merge-service-identities -replace-templated-policy=builtin/node -var=name:n",
        ""","Policies":[{"ID":"p1","Name":"a"},{"ID":"","Name":"x"}],"Roles":[{"ID":"r1","Name":"b"}],"ServiceIdentities":[{"ServiceName":"web"}],"TemplatedPolicies":[{"TemplateName":"builtin/node","TemplateVariables":{"Name":"n"}}]""")]
    public async Task Update_keeps_links_and_replaces_identities(string flags, string grants)
    {
        const string current = $$"""
            {"AccessorID":"{{Accessor}}","SecretID":"{{Secret}}","Description":"old","Policies":[{"ID":"p1","Name":"a"}],"Roles":[{"ID":"r1","Name":"b"}],"ServiceIdentities":[{"ServiceName":"web"}],
             "TemplatedPolicies":[{"TemplateID":"5","TemplateName":"builtin/dns"}],"Local":true,"CreateTime":"2020-05-22T18:52:31Z","Hash":"YWJj","CreateIndex":5,"ModifyIndex":10}
            """;
        var (code, _, agent) = await RunAsync([($"GET /v1/acl/token/{Accessor}", current), ($"PUT /v1/acl/token/{Accessor}", current)],
            ["acl", "token", "update", "-id", Accessor, .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

        Assert.Equal(0, code);
        Assert.Equal($$"""{"AccessorID":"{{Accessor}}","Description":"old"{{grants}},"Local":true}""", agent.Bodies[^1]);
    }

    [Theory]
    [InlineData("-description=new", true)]
    [InlineData("-append-policy-name=dns", true)]
    [InlineData("-description=new -append-role-name=r", true)]
    [InlineData("-description=new -policy-name=dns", false)]
    [InlineData("-meta", false)]
    public async Task Update_keeps_identities_if_it_only_adds_and_says_when_it_removes_them(string flags, bool keeps)
    {
        const string Current = $$"""
            {"AccessorID":"{{Accessor}}","ServiceIdentities":[{"ServiceName":"web"}],
             "NodeIdentities":[{"NodeName":"n1","Datacenter":"dc1"}],"CreateTime":"2020-05-22T18:52:31Z"}
            """;
        var (code, console, agent) = await RunAsync(
            [($"GET /v1/acl/token/{Accessor}", Current), ($"PUT /v1/acl/token/{Accessor}", Current)],
            ["acl", "token", "update", "-id", Accessor, .. flags.Split(' ')]);

        Assert.Equal(0, code);
        Assert.All(["\"web\"", "\"n1\""], name => Assert.Equal(keeps, agent.Bodies[^1].Contains(name, StringComparison.Ordinal)));
        Assert.Equal(keeps ? 0 : 2, console.Error.Split("identities were removed").Length - 1);
    }

    [Fact]
    public async Task Clone_and_delete_take_a_beginning_of_the_accessor_id()
    {
        (string, string)[] answers =
        [
            ("GET /v1/acl/tokens", $$"""[{{PlainToken}},{"AccessorID":"{{Other}}"}]"""), ($"PUT /v1/acl/token/{Accessor}/clone", PlainToken), ($"DELETE /v1/acl/token/{Accessor}", "true"),
        ];
        var (_, _, cloning) = await RunAsync(answers, "acl", "token", "clone", "-accessor-id=fbd24", "-description=d");
        var (_, console, _) = await RunAsync(answers, "acl", "token", "delete", "-accessor-id=fbd24");

        Assert.Equal("""{"Description":"d"}""", cloning.Bodies[^1]);
        Assert.Equal($"Token \"{Accessor}\" deleted successfully\n", console.Output);
    }

    [Theory]
    [InlineData("delete -accessor-id=fbd2", "Error determining token ID: Partial token ID is not unique")]
    [InlineData("read -accessor-id=x", "Error determining token ID: No such token ID with prefix: x")]
    [InlineData("read", "Must specify the -accessor-id parameter")]
    [InlineData("read -self -expanded", "Cannot use both -expanded and -self. Instead, use -expanded and -accessor-id=<accessor id>.")]
    [InlineData("read -self -format=yaml", "Unknown format: yaml")]
    [InlineData("update", "Cannot update a token without specifying the -accessor-id parameter")]
    [InlineData("create -description=d",
        "Cannot create a token without specifying -policy-name, -policy-id, -role-name, -role-id, -service-identity, -node-identity, -templated-policy, or -templated-policy-file at least once")]
    [InlineData("create -templated-policy=a -templated-policy-file=b",
        "Cannot combine the use of templated-policy flag with templated-policy-file. To create a token with a single templated policy and simple use case, use -templated-policy. For multiple templated policies and more complicated use cases, use -templated-policy-file")]
    [InlineData("create -service-identity=web:", "Malformed -service-identity argument: \"web:\"")]
    [InlineData("create -node-identity=n1", "Malformed -node-identity argument: \"n1\"")]
    [InlineData("create -policy-name=p", "Failed to create new token: Unexpected response code: 404 ()")]
    [InlineData("read -accessor-id=anonymous", "Error reading token \"00000000-0000-0000-0000-000000000002\": Unexpected response code: 404 ()")]
    [InlineData("read -accessor-id=5ec2e700-0000-4000-8000-000000000001",
        "Error reading token \"<hidden>\": Unexpected response code: 404 ()")]
    [InlineData("delete -accessor-id=5ec2e700-0000-4000-8000-000000000001",
        "Error deleting token \"<hidden>\": Unexpected response code: 404 ()")]
    [InlineData("read -accessor-id=my-own-secret", "Error determining token ID: No such token ID with prefix: <hidden>")]
    public async Task What_fails_says_why_with_exit_1(string words, string error)
    {
        var (code, console, _) = await RunAsync("GET /v1/acl/tokens", $$"""[{{PlainToken}},{"AccessorID":"{{Other}}"}]""", ["acl", "token", .. words.Split(' ')]);

        Assert.Equal((1, $"{error}\n", ""), (code, console.Error, console.Output));
    }

    [Fact]
    public async Task Expanded_prints_the_rules_of_all_that_a_token_is_linked_to()
    {
        const string expanded = $$"""
            ,"Policies":[{"ID":"{{PolicyId}}","Name":"foo"}],"ServiceIdentities":[{"ServiceName":"web"}],"Roles":[{"ID":"{{RoleId}}","Name":"admin"}],
             "ExpandedPolicies":[{"ID":"{{PolicyId}}","Name":"foo","Description":"d","Rules":"key \"a\" {\n  policy = \"read\"\n}"},{"ID":"p2","Name":"bar","Description":"e","Rules":"operator = \"write\""}],
             "ExpandedRoles":[{"ID":"{{RoleId}}","Name":"admin","Description":"r","Policies":[{"ID":"p2","Name":"bar"}]}],
             "NamespaceDefaultPolicyIDs":null,"NamespaceDefaultRoleIDs":null,"AgentACLDefaultPolicy":"deny","AgentACLDownPolicy":"extend-cache","ResolvedByAgent":"leader"}
            """;
        var (code, console, agent) = await RunAsync($"GET /v1/acl/token/{Accessor}", PlainToken[..^1] + expanded, "acl", "token", "read", "-expanded", "-accessor-id", Accessor);

        Assert.Equal(0, code);
        Assert.Equal([$"GET /v1/acl/token/{Accessor}?expanded"], agent.Requests);
        Assert.Equal(PrettyPlainToken + $"""
            Policies:
            	Policy Name: foo
            		ID: {PolicyId}
            		Description: d
            		Rules:
            			key "a" {"{"}
            			  policy = "read"
            			{"}"}

            Service Identities:
            	Name: web (Datacenters: all)
            		Description: synthetic policy generated from templated policy: builtin/service
            		Rules:
            {"\t\t\t"}
            			service "web" {"{"}
            				policy = "write"
            			{"}"}
            			service "web-sidecar-proxy" {"{"}
            				policy = "write"
            			{"}"}
            			service_prefix "" {"{"}
            				policy = "read"
            			{"}"}
            			node_prefix "" {"{"}
            				policy = "read"
            			{"}"}

            Roles:
            	Role Name: admin
            		ID: {RoleId}
            		Description: r
            		Policies:
            			Policy Name: bar
            				ID: p2
            				Description: e
            				Rules:
            					operator = "write"

            === End of Authorizer Layer 0: Token ===
            === Start of Authorizer Layer 2: Agent Configuration Defaults (Inherited) ===
            Description: These are settings of the agent named below. Another agent may have other values
            Resolved By Agent: "leader"

            Default Policy: deny
            	Description: Decides when no rule above matches (acl.default_policy)

            Down Policy: extend-cache
            	Description: Decides while the servers that hold the token cannot be reached (acl.down_policy)


            """, console.Output);
    }

    [Fact]
    public async Task Expanded_json_begins_with_policies_and_roles()
    {
        const string expanded = """
            ,"ExpandedPolicies":[{"ID":"p","Name":"n","Description":"","Rules":"","Hash":null,"CreateIndex":1,"ModifyIndex":2}],"ExpandedRoles":null,
             "NamespaceDefaultPolicyIDs":null,"NamespaceDefaultRoleIDs":null,"AgentACLDefaultPolicy":"deny","AgentACLDownPolicy":"extend-cache","ResolvedByAgent":"leader"}
            """;
        var (_, console, _) = await RunAsync($"GET /v1/acl/token/{Accessor}", PlainToken[..^1] + expanded, "acl", "token", "read", "-expanded", "-format=json", "-accessor-id", Accessor);

        Assert.Equal("""{"ExpandedPolicies":[{"ID":"p","Name":"n","Description":"","Rules":"","Datacenters":null,"Hash":null,"CreateIndex":1,"ModifyIndex":2}],"ExpandedRoles":null,"""
            + """
            "NamespaceDefaultPolicyIDs":null,"NamespaceDefaultRoleIDs":null,"AgentACLDefaultPolicy":"deny","AgentACLDownPolicy":"extend-cache","ResolvedByAgent":"leader",
            """.Trim()
            + $$"""
            "CreateIndex":5,"ModifyIndex":10,"AccessorID":"{{Accessor}}","SecretID":"{{Secret}}","Description":"test","Local":true,"CreateTime":"2020-05-22T18:52:31Z","Hash":"YWJj"}
            """, Regex.Replace(console.Output, "\n *", "").Replace("\": ", "\":", StringComparison.Ordinal));
    }
}
