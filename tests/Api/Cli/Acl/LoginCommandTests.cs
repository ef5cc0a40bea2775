using System.Text;
using System.Text.Json;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Cli.Acl;

/// <summary>acl auth-method and binding-rule, login and logout (acl 5.5, 5.6, 5.7, 11, cli 8.12, 8.13).</summary>
public sealed class LoginCommandTests : AclCommandTests, IDisposable
{
    private const string Method = """{"MaxTokenTTL":"5m0s","Name":"j","Type":"jwt","DisplayName":"J","Description":"d","TokenLocality":"local","Config":{"BoundAudiences":["a"]},"CreateIndex":20,"ModifyIndex":21}""";

    private const string RuleId = "43cb72df-9c6f-4315-ac8a-01a9d98155ef";

    private const string Rule = $$$"""{"ID":"{{{RuleId}}}","Description":"d","AuthMethod":"j","Selector":"value.team==x","BindType":"templated-policy","BindName":"builtin/service","BindVars":{"name":"v"},"CreateIndex":7,"ModifyIndex":8}""";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task An_auth_method_is_printed_with_its_configuration()
    {
        (string, string)[] answers = [("GET /v1/acl/auth-method/j", Method), ("GET /v1/acl/auth-methods", $"[{Method}]")];
        var (_, one, _) = await RunAsync(answers, "acl", "auth-method", "read", "-name=j", "-meta");
        var (_, list, _) = await RunAsync(answers, "acl", "auth-method", "list", "-meta");

        Assert.Equal("Name:          j\nType:          jwt\nDisplayName:   J\nDescription:   d\nMaxTokenTTL:   5m0s\nTokenLocality: local\nCreate Index:  20\nModify Index:  21\n"
            + "Config:\n{\n  \"BoundAudiences\": [\n    \"a\"\n  ]\n}\n", one.Output);
        Assert.Equal("j:\n   Type:         jwt\n   DisplayName:  J\n   Description:  d\n   Create Index: 20\n   Modify Index: 21\n\n", list.Output);
    }

    [Fact]
    public async Task An_auth_method_as_json_begins_with_the_lifetime_of_its_tokens()
    {
        (string, string)[] answers = [("GET /v1/acl/auth-method/j", Method), ("GET /v1/acl/auth-methods", $"[{Method}]")];
        var (_, one, _) = await RunAsync(answers, "acl", "auth-method", "read", "-name=j", "-format=json");
        var (_, list, _) = await RunAsync(answers, "acl", "auth-method", "list", "-format=json");

        Assert.Equal("""
            {
                "MaxTokenTTL": "5m0s",
                "Name": "j",
                "Type": "jwt",
                "DisplayName": "J",
                "Description": "d",
                "TokenLocality": "local",
                "Config": {
                    "BoundAudiences": [
                        "a"
                    ]
                },
                "CreateIndex": 20,
                "ModifyIndex": 21
            }

            """, one.Output);
        Assert.DoesNotContain("Config", list.Output, StringComparison.Ordinal);
        Assert.StartsWith("[\n    {\n        \"MaxTokenTTL\": \"5m0s\",\n", list.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Auth_method_create_sends_what_the_flags_say()
    {
        var (code, _, agent) = await RunAsync("PUT /v1/acl/auth-method", Method, "acl", "auth-method", "create", "-type=kubernetes", "-name=k", "-display-name=K", "-max-token-ttl=5m", "-token-locality=global",
            "-kubernetes-host=https://h", "-kubernetes-ca-cert=PEM", "-kubernetes-service-account-jwt=a.b.c");

        Assert.Equal(0, code);
        Assert.Equal("""{"Name":"k","Type":"kubernetes","DisplayName":"K","MaxTokenTTL":"5m0s","TokenLocality":"global","Config":{"CACert":"PEM","Host":"https://h","ServiceAccountJWT":"a.b.c"}}""", agent.Bodies[0]);
    }

    [Theory]
    [InlineData("-description=new", ""","DisplayName":"J","Description":"new","MaxTokenTTL":"5m0s","TokenLocality":"local","Config":{"BoundAudiences":["a"]}}""")]
    [InlineData("""-no-merge -config={"b":1}""", ""","Config":{"b":1}}""")]
    public async Task Auth_method_update_merges_unless_it_is_told_not_to(string flags, string body)
    {
        var (_, _, agent) = await RunAsync([("GET /v1/acl/auth-method/j", Method), ("PUT /v1/acl/auth-method/j", Method)], ["acl", "auth-method", "update", "-name=j", .. flags.Split(' ')]);

        Assert.Equal($$"""{"Name":"j","Type":"jwt"{{body}}""", agent.Bodies[^1]);
    }

    [Fact]
    public async Task A_binding_rule_is_printed_with_its_variable()
    {
        (string, string)[] answers = [($"GET /v1/acl/binding-rule/{RuleId}", Rule), ("GET /v1/acl/binding-rules", $"[{Rule}]")];
        var (_, one, _) = await RunAsync(answers, "acl", "binding-rule", "read", "-id=43cb");
        var (_, list, agent) = await RunAsync(answers, "acl", "binding-rule", "list", "-method=j", "-meta");

        Assert.Equal($"ID:           {RuleId}\nAuthMethod:   j\nDescription:  d\nBindType:     templated-policy\nBindName:     builtin/service\nBindVars:     \n     - Name: v\nSelector:     value.team==x\n\n", one.Output);
        Assert.Equal($"{RuleId}:\n   AuthMethod:   j\n   Description:  d\n   BindType:     templated-policy\n   BindName:     builtin/service\n   BindVars:     \n      - Name: v\n   Selector:     value.team==x\n"
            + "   Create Index: 7\n   Modify Index: 8\n\n", list.Output);
        Assert.Equal(["GET /v1/acl/binding-rules?authmethod=j"], agent.Requests);
    }

    [Fact]
    public async Task A_binding_rule_as_json_spells_its_variable_as_the_client_does()
    {
        var (_, console, _) = await RunAsync($"GET /v1/acl/binding-rule/{RuleId}", Rule, "acl", "binding-rule", "read", "-format=json", "-id", RuleId);

        Assert.Equal($$"""
            {
                "ID": "{{RuleId}}",
                "Description": "d",
                "AuthMethod": "j",
                "Selector": "value.team==x",
                "BindType": "templated-policy",
                "BindName": "builtin/service",
                "BindVars": {
                    "Name": "v"
                },
                "CreateIndex": 7,
                "ModifyIndex": 8
            }

            """, console.Output);
    }

    [Fact]
    public async Task A_new_binding_rule_gives_a_service_identity_unless_a_type_is_given()
    {
        var (_, _, agent) = await RunAsync("PUT /v1/acl/binding-rule", Rule, "acl", "binding-rule", "create", "-method=j", "-bind-name=${value.team}", "-selector=a==b");

        Assert.Equal("""{"Description":"","AuthMethod":"j","Selector":"a==b","BindType":"service","BindName":"${value.team}"}""", agent.Bodies[0]);
    }

    [Fact]
    public async Task Binding_rule_update_keeps_what_is_not_given()
    {
        var (_, _, agent) = await RunAsync([($"GET /v1/acl/binding-rule/{RuleId}", Rule), ($"PUT /v1/acl/binding-rule/{RuleId}", Rule)], "acl", "binding-rule", "update", "-id", RuleId, "-selector=");

        Assert.Equal($$$"""{"ID":"{{{RuleId}}}","Description":"d","AuthMethod":"j","Selector":"","BindType":"templated-policy","BindName":"builtin/service","BindVars":{"Name":"v"}}""", agent.Bodies[^1]);
    }

    [Theory]
    [InlineData("acl auth-method create -type=jwt -name=j -config={} -kubernetes-host=h", "Cannot use command line arguments with '-config' flags")]
    [InlineData("acl auth-method read -name=x", "Auth method not found with name \"x\"")]
    [InlineData("acl binding-rule create -method=j -bind-vars=name=x", "Cannot specify -bind-vars when -bind-type is not templated-policy")]
    [InlineData("acl binding-rule read -id=43cb72df-9c6f-4315-ac8a-01a9d98155ef", "Binding rule not found with ID \"43cb72df-9c6f-4315-ac8a-01a9d98155ef\"")]
    [InlineData("acl binding-rule delete -id=x", "Error determining binding rule ID: no such rule ID with prefix: x: ACL not found")]
    [InlineData("login x", "Should have no non-flag arguments.")]
    [InlineData("login", "Missing required '-method' flag")]
    [InlineData("login -method=j", "Missing required '-token-sink-file' flag")]
    [InlineData("login -method=j -token-sink-file=s", "Missing required '-bearer-token-file' flag")]
    [InlineData("login -method=j -token-sink-file=s -bearer-token-file=/dev/null", "No bearer token found in /dev/null")]
    [InlineData("logout x", "Should have no non-flag arguments.")]
    [InlineData("logout", "Error destroying token: Unexpected response code: 404 ()")]
    public async Task What_fails_says_why_with_exit_1(string words, string error)
    {
        var (code, console, _) = await RunAsync("GET /v1/acl/binding-rules", $"[{Rule}]", words.Split(' '));

        Assert.Equal((1, $"{error}\n"), (code, console.Error));
    }

    [Fact]
    public async Task Login_writes_the_secret_for_its_owner_alone_and_sends_no_token()
    {
        string bearer = Path.Combine(_directory.Path, "jwt");
        string sink = Path.Combine(_directory.Path, "new", "token");
        await File.WriteAllTextAsync(bearer, "a.b.c\n", TestContext.Current.CancellationToken);

        var (code, console, agent) = await RunAsync("POST /v1/acl/login", PlainToken, "login", "-method=j", "-token=old", "-token-file=/nowhere", "-meta=k=v", "-token-sink-file", sink, "-bearer-token-file", bearer);

        Assert.Equal((0, ""), (code, console.Output));
        Assert.Equal("Warning: -token has no effect on this command\nWarning: -token-file has no effect on this command\n", console.Error);
        Assert.Equal("""{"AuthMethod":"j","BearerToken":"a.b.c","Meta":{"k":"v"}}""", agent.Bodies[0]);
        Assert.DoesNotContain(agent.Headers, static header => header.StartsWith("X-Consul-Token", StringComparison.OrdinalIgnoreCase));
        Assert.Equal(Secret, await File.ReadAllTextAsync(sink, TestContext.Current.CancellationToken));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(sink));
    }

    /// <summary>What the server of an aws-iam method reads (acl 5.5).</summary>
    [Theory]
    [InlineData("eu-north-1", "https://iam.amazonaws.com/", "us-east-1")]
    [InlineData("us-gov-east-1", "https://iam.us-gov.amazonaws.com/", "us-gov-west-1")]
    [InlineData("eu-north-1", "https://iam.example/", "us-east-1", "https://iam.example")]
    public async Task Login_with_an_AWS_identity_sends_signed_requests(string region, string iam, string iamRegion, string endpoint = "")
    {
        await using var sts = new CannedServer(static _ => CannedServer.Answer("200 OK",
            "<GetCallerIdentityResponse><GetCallerIdentityResult><Arn>arn:aws:sts::1234:assumed-role/web/i-0a1b</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>"));

        var (code, console, agent) = await RunAsync("POST /v1/acl/login", PlainToken, "login", "-method=aws", "-token-sink-file", Path.Combine(_directory.Path, "token"), "-aws-auto-bearer-token",
            "-aws-include-entity", $"-aws-region={region}", "-aws-sts-endpoint", sts.Url, $"-aws-iam-endpoint={endpoint}",
            "-aws-access-key-id=AKID", "-aws-secret-access-key=TOPSECRET", "-aws-server-id-header-value=consul.example");

        Assert.Equal((0, ""), (code, console.Error));
        Assert.DoesNotContain("TOPSECRET", agent.Bodies[0], StringComparison.Ordinal);
        using JsonDocument login = JsonDocument.Parse(agent.Bodies[0]);
        using JsonDocument bearer = JsonDocument.Parse(login.RootElement.GetProperty("BearerToken").GetString()!);
        string Part(string name) => Encoding.UTF8.GetString(bearer.RootElement.GetProperty(name).GetBytesFromBase64());
        Assert.Equal(("POST", new Uri(sts.Url).AbsoluteUri, "Action=GetCallerIdentity&Version=2011-06-15"),
            (bearer.RootElement.GetProperty("iam_http_request_method").GetString(), Part("iam_request_url"), Part("iam_request_body")));
        using JsonDocument headers = JsonDocument.Parse(Part("iam_request_headers"));
        string? Header(string name) => headers.RootElement.GetProperty(name)[0].GetString();
        Assert.Equal(("consul.example", "Action=GetRole&RoleName=web&Version=2010-05-08", "POST", iam),
            (Header("X-Consul-Iam-Serverid"), Header("X-Consul-Iam-Getentity-Body"), Header("X-Consul-Iam-Getentity-Method"), Header("X-Consul-Iam-Getentity-Url")));
        Assert.Contains("SignedHeaders=content-type;host;x-amz-date;x-consul-iam-getentity-body;x-consul-iam-getentity-headers;x-consul-iam-getentity-method;x-consul-iam-getentity-url;x-consul-iam-serverid,",
            Header("Authorization"), StringComparison.Ordinal);
        Assert.Matches($@"Credential=AKID/\d+/{iamRegion}/iam/", Header("X-Consul-Iam-Getentity-Headers"));
    }

    [Fact]
    public async Task Logout_destroys_the_token_that_it_is_sent_with()
    {
        var (code, console, agent) = await RunAsync("POST /v1/acl/logout", "true", "logout", "-token=secret");

        Assert.Equal((0, "", ""), (code, console.Output, console.Error));
        Assert.Contains("X-Consul-Token: secret", agent.Headers);
    }
}
