namespace Praetor.Tests.Cli.Acl;

/// <summary>acl policy, role and templated-policy (acl 5.3, 5.4, 6, 11).</summary>
public class PolicyCommandTests : AclCommandTests
{
    private const string Policy = $$"""{"ID":"{{PolicyId}}","Name":"foo","Description":"d","Rules":"acl = \"read\"","Datacenters":["dc1","dc2"],"Hash":"YWJj","CreateIndex":3,"ModifyIndex":4}""";

    private const string PrettyPolicy = $"ID:           {PolicyId}\nName:         foo\nDescription:  d\nDatacenters:  dc1, dc2\nRules:\nacl = \"read\"\n";

    private const string Role = $$"""{"ID":"{{RoleId}}","Name":"admin","Description":"d","Policies":[{"ID":"{{PolicyId}}","Name":"foo"}],"Hash":"YWJj","CreateIndex":3,"ModifyIndex":4}""";

    private const string ServiceTemplate = """{"TemplateName":"builtin/service","Schema":"{}","Template":"T","Description":"D"}""";

    [Theory]
    [InlineData("-id=beb04680-815b-4d7c-9e33-3d707c24672c")]
    [InlineData("-name=foo")]
    public async Task A_policy_is_read_by_id_or_name(string flag)
    {
        var (code, console, _) = await RunAsync([($"GET /v1/acl/policy/{PolicyId}", Policy), ("GET /v1/acl/policy/name/foo", Policy)], "acl", "policy", "read", flag);

        Assert.Equal((0, PrettyPolicy), (code, console.Output));
    }

    [Fact]
    public async Task A_list_of_policies_has_their_names_as_titles()
    {
        var (_, console, _) = await RunAsync("GET /v1/acl/policies", $$"""[{{Policy}},{"ID":"p2","Name":"bar","Description":"","Datacenters":null,"Hash":"YWJj","CreateIndex":3,"ModifyIndex":4}]""", "acl", "policy", "list", "-meta");

        Assert.Equal($"foo:\n   ID:           {PolicyId}\n   Description:  d\n   Datacenters:  dc1, dc2\n   Hash:         616263\n   Create Index: 3\n   Modify Index: 4\n"
            + "bar:\n   ID:           p2\n   Description:  \n   Datacenters:  \n   Hash:         616263\n   Create Index: 3\n   Modify Index: 4\n\n", console.Output);
    }

    [Fact]
    public async Task Policies_as_json_always_have_datacenters()
    {
        var (_, console, _) = await RunAsync("GET /v1/acl/policy/name/a%2Fb", """{"ID":"p","Name":"a/b","Description":"","Rules":"","Hash":"YWJj","CreateIndex":3,"ModifyIndex":4}""", "acl", "policy", "read", "-name=a/b", "-format=json");

        Assert.Equal("{\n    \"ID\": \"p\",\n    \"Name\": \"a/b\",\n    \"Description\": \"\",\n    \"Rules\": \"\",\n    \"Datacenters\": null,\n    \"Hash\": \"YWJj\",\n    \"CreateIndex\": 3,\n    \"ModifyIndex\": 4\n}\n",
            console.Output);
    }

    [Fact]
    public async Task Policy_create_takes_rules_from_a_file()
    {
        using var directory = new Storage.TemporaryDirectory();
        string path = Path.Combine(directory.Path, "rules.hcl");
        await File.WriteAllTextAsync(path, "acl = \"read\"", TestContext.Current.CancellationToken);

        var (code, console, agent) = await RunAsync("PUT /v1/acl/policy", Policy, "acl", "policy", "create", "-name=foo", "-description=d", $"-rules=@{path}", "-valid-datacenter=dc1", "-valid-datacenter=dc2");

        Assert.Equal((0, PrettyPolicy), (code, console.Output));
        Assert.Equal("""{"Name":"foo","Description":"d","Rules":"acl = \"read\"","Datacenters":["dc1","dc2"]}""", agent.Bodies[0]);
    }

    [Theory]
    [InlineData("-name=foo -description=new", ""","Name":"foo","Description":"new","Rules":"acl = \"read\"","Datacenters":["dc1","dc2"]}""")]
    [InlineData("-id=beb04680-815b-4d7c-9e33-3d707c24672c -name=bar", ""","Name":"bar","Description":"d","Rules":"acl = \"read\"","Datacenters":["dc1","dc2"]}""")]
    [InlineData("-name=foo -no-merge -rules=x", ""","Name":"foo","Description":"","Rules":"x"}""")]
    public async Task Policy_update_merges_unless_it_is_told_not_to(string flags, string body)
    {
        var (_, _, agent) = await RunAsync([($"GET /v1/acl/policy/{PolicyId}", Policy), ("GET /v1/acl/policy/name/foo", Policy), ($"PUT /v1/acl/policy/{PolicyId}", Policy)], ["acl", "policy", "update", .. flags.Split(' ')]);

        Assert.Equal($$"""{"ID":"{{PolicyId}}"{{body}}""", agent.Bodies[^1]);
    }

    [Theory]
    [InlineData("policy", "-id=beb", "Policy")]
    [InlineData("policy", "-name=foo", "Policy")]
    [InlineData("role", "-id=beb", "Role")]
    [InlineData("role", "-name=foo", "Role")]
    public async Task Delete_names_what_it_has_deleted(string kind, string flag, string title)
    {
        string list = kind == "policy" ? "policies" : "roles";
        var (code, console, _) = await RunAsync([($"GET /v1/acl/{list}", $"[{Policy}]"), ($"GET /v1/acl/{kind}/name/foo", Policy), ($"DELETE /v1/acl/{kind}/{PolicyId}", "true")], "acl", kind, "delete", flag);

        Assert.Equal((0, $"{title} \"{PolicyId}\" deleted successfully\n"), (code, console.Output));
    }

    [Fact]
    public async Task A_role_is_printed_like_a_token()
    {
        (string, string)[] answers = [("GET /v1/acl/role/name/admin", Role), ("GET /v1/acl/roles", $"[{Role}]")];
        var (_, one, _) = await RunAsync(answers, "acl", "role", "read", "-name=admin", "-meta");
        var (_, list, _) = await RunAsync(answers, "acl", "role", "list");

        Assert.Equal($"ID:           {RoleId}\nName:         admin\nDescription:  d\nHash:         616263\nCreate Index: 3\nModify Index: 4\nPolicies:\n   {PolicyId} - foo\n\n", one.Output);
        Assert.Equal($"admin:\n   ID:           {RoleId}\n   Description:  d\n   Policies:\n      {PolicyId} - foo\n\n", list.Output);
    }

    [Theory]
    [InlineData("", ""","Name":"admin","Description":"d","Policies":[{"ID":"beb04680-815b-4d7c-9e33-3d707c24672c","Name":"foo"},{"ID":"","Name":"x"}],"ServiceIdentities":[{"ServiceName":"web"}]}""")]
    [InlineData("-no-merge -name=new", ""","Name":"new","Description":"","Policies":[{"ID":"","Name":"x"}],"ServiceIdentities":[{"ServiceName":"web"}]}""")]
    public async Task Role_update_merges_unless_it_is_told_not_to(string flags, string body)
    {
        var (code, _, agent) = await RunAsync([($"GET /v1/acl/role/{RoleId}", Role), ($"PUT /v1/acl/role/{RoleId}", Role)],
            ["acl", "role", "update", "-id", RoleId, "-policy-name=x", "-service-identity=web", .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

        Assert.Equal(0, code);
        Assert.Equal($$"""{"ID":"{{RoleId}}"{{body}}""", agent.Bodies[^1]);
    }

    [Fact]
    public async Task Role_create_sends_what_the_flags_say()
    {
        var (_, _, agent) = await RunAsync("PUT /v1/acl/role", Role, "acl", "role", "create", "-name=admin", "-description=d", "-node-identity=n:dc1");

        Assert.Equal("""{"Name":"admin","Description":"d","NodeIdentities":[{"NodeName":"n","Datacenter":"dc1"}]}""", agent.Bodies[0]);
    }

    [Theory]
    [InlineData("policy update", "Must specify either the -id or -name parameters")]
    [InlineData("policy read", "Must specify either the -id or -name parameters")]
    [InlineData("policy read -name=x", "Error policy not found: x")]
    [InlineData("policy read -id=beb04680-815b-4d7c-9e33-3d707c24672c", "Error reading policy \"id:beb04680-815b-4d7c-9e33-3d707c24672c\": Unexpected response code: 404 ()")]
    [InlineData("policy read -id=global-management", "Error reading policy \"id:00000000-0000-0000-0000-000000000001\": Unexpected response code: 404 ()")]
    [InlineData("role update", "Cannot update a role without specifying the -id parameter")]
    [InlineData("role read -id=beb04680-815b-4d7c-9e33-3d707c24672c", "Role not found with ID \"beb04680-815b-4d7c-9e33-3d707c24672c\"")]
    [InlineData("role read -name=x", "Role not found with name \"x\"")]
    [InlineData("templated-policy read -name=x -format=yaml", "unknown format: \"yaml\"")]
    [InlineData("templated-policy preview -name=x -file=y", "Can only preview a single templated policy at a time.")]
    public async Task What_fails_says_why_with_exit_1(string words, string error)
    {
        var (code, console, _) = await RunAsync([], ["acl", .. words.Split(' ')]);

        Assert.Equal((1, $"{error}\n"), (code, console.Error));
    }

    [Theory]
    [InlineData("policy create", "Missing required '-name' flag")]
    [InlineData("role create", "Missing required '-name' flag")]
    [InlineData("auth-method create", "Missing required '-type' flag")]
    [InlineData("auth-method create -type=kubernetes -name=k", "Missing required '-kubernetes-host' flag")]
    [InlineData("binding-rule create", "Missing required '-method' flag")]
    public async Task A_missing_flag_is_told_with_the_help(string words, string error)
    {
        var (code, console, _) = await RunAsync([], ["acl", .. words.Split(' ')]);

        Assert.Equal(1, code);
        Assert.StartsWith($"{error}\n\nUsage: consul acl ", console.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Templated_policies_are_listed_by_name()
    {
        var (_, console, _) = await RunAsync("GET /v1/acl/templated-policies", $$"""{"builtin/service":{{ServiceTemplate}},"builtin/dns":{} }""", "acl", "templated-policy", "list");

        Assert.Equal("builtin/dns\nbuiltin/service\n\n", console.Output);
    }

    [Theory]
    [InlineData("builtin/service", "Input variables:\n\tName: String - Required - The name of the service.\nExample usage:\n\tconsul acl token create -templated-policy builtin/service -var name:api\n")]
    [InlineData("builtin/dns", "Input variables: None\nExample usage:\n\tconsul acl token create -templated-policy builtin/dns\n")]
    public async Task A_templated_policy_tells_how_it_is_used(string name, string expected)
    {
        var (_, console, _) = await RunAsync($"GET /v1/acl/templated-policy/name/{name}", ServiceTemplate.Replace("builtin/service", name, StringComparison.Ordinal), "acl", "templated-policy", "read", "-meta", "-name", name);

        Assert.Equal($"Name:            {name}\nDescription:     D\n{expected}Schema:\n{{}}\n\nRaw Template:\nT\n\n", console.Output);
    }

    [Fact]
    public async Task A_preview_is_a_policy()
    {
        var (_, console, agent) = await RunAsync("POST /v1/acl/templated-policy/preview/builtin/service", Policy, "acl", "templated-policy", "preview", "-name=builtin/service", "-var=name:api");

        Assert.Equal(PrettyPolicy, console.Output);
        Assert.Equal("""{"Name":"api"}""", agent.Bodies[0]);
    }
}
