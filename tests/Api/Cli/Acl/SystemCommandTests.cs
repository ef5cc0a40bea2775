namespace Praetor.Tests.Cli.Acl;

/// <summary>acl bootstrap, set-agent-token, explain and audit (acl 5.1, 5.8, 11, ui 4.11).</summary>
public class SystemCommandTests : AclCommandTests
{
    [Fact]
    public async Task Bootstrap_prints_the_first_token()
    {
        var (code, console, agent) = await RunAsync("PUT /v1/acl/bootstrap", PlainToken, "acl", "bootstrap");

        Assert.Equal((0, $"{PrettyPlainToken}\n"), (code, console.Output));
        Assert.Equal("", agent.Bodies[0]);
    }

    [Fact]
    public async Task Bootstrap_takes_a_secret_from_standard_input()
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/acl/bootstrap", PlainToken);
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address)) { Input = $"{Secret}\n" };

        Assert.Equal(0, await console.RunAsync("acl", "bootstrap", "-"));
        Assert.Equal($$"""{"BootstrapSecret":"{{Secret}}"}""", agent.Bodies[0]);
    }

    [Theory]
    [InlineData("agent", "agent")]
    [InlineData("recovery", "agent_recovery")]
    public async Task Set_agent_token_sends_the_token(string type, string path)
    {
        var (code, console, agent) = await RunAsync($"PUT /v1/agent/token/{path}", "", "acl", "set-agent-token", type, Secret);

        Assert.Equal((0, $"ACL token \"{type}\" set successfully\n"), (code, console.Output));
        Assert.Equal($$"""{"Token":"{{Secret}}"}""", agent.Bodies[0]);
    }

    [Theory]
    [InlineData("bootstrap a b", "This command takes up to one argument")]
    [InlineData("bootstrap", "Failed ACL bootstrapping: Unexpected response code: 404 ()")]
    [InlineData("set-agent-token", "Error! Missing TYPE and TOKEN arguments")]
    [InlineData("set-agent-token agent", "Error! Missing TOKEN argument")]
    [InlineData("set-agent-token x", "Error! MISSING TYPE argument")]
    [InlineData("set-agent-token agent x y", "Error! Too many arguments: expected 2 got 3")]
    [InlineData("set-agent-token x y", "Unknown token type")]
    [InlineData("set-agent-token agent x", "Failed to set ACL token \"agent\": Unexpected response code: 404 ()")]
    public async Task What_fails_says_why_with_exit_1(string words, string error)
    {
        var (code, console, _) = await RunAsync([], ["acl", .. words.Split(' ')]);

        Assert.Equal((1, $"{error}\n"), (code, console.Error));
    }

    [Fact]
    public async Task Explain_names_the_rule_that_denies()
    {
        const string answer = """
            {"Allow":false,"Rule":{"Kind":"key_prefix","Label":"app/","Level":"read","Policy":{"ID":"p","Name":"readers"},"Via":["role developers"]},
             "Others":[{"Kind":"key_prefix","Label":"","Level":"write","Policy":{"ID":"q","Name":"legacy"},"Via":[]}],"Default":"deny","Merged":true}
            """;
        var (code, console, agent) = await RunAsync("POST /v1/acl/explain", answer, "acl", "explain", "-token-id", Accessor, "key:write app/x");

        Assert.Equal((2, "Denied: key_prefix \"app/\" = read in policy readers, through role developers\nAlso looked at:\n   key_prefix \"\" = write in policy legacy\n"), (code, console.Output));
        Assert.Equal($$"""{"AccessorID":"{{Accessor}}","Resource":"key","Segment":"app/x","Access":"write"}""", agent.Bodies[0]);
    }

    [Fact]
    public async Task Explain_shows_what_rules_would_change_that_are_not_saved()
    {
        const string answer = """
            {"Allow":true,"Rule":{"Kind":"key","Label":"a","Level":"write","Policy":{"ID":"","Name":""},"Via":[]},"Others":[],"Default":"deny","Merged":false,
             "Now":{"Allow":false,"Rule":null,"Others":[],"Default":"deny","Merged":false}}
            """;
        var (code, console, agent) = await RunAsync("POST /v1/acl/explain", answer, "acl", "explain", "-rules", "key \"a\" { policy = \"write\" }", "key:write a");

        Assert.Equal((0, "Allowed: key \"a\" = write in the new policy\nWithout these rules: Denied: no rule matches, and the default is deny\n"), (code, console.Output));
        Assert.Equal("""{"Resource":"key","Segment":"a","Access":"write","Policy":{"Rules":"key \"a\" { policy = \"write\" }"}}""", agent.Bodies[0]);
    }

    [Fact]
    public async Task Explain_names_the_default_where_no_rule_matches()
    {
        var (code, console, agent) = await RunAsync("POST /v1/acl/explain", """{"Allow":true,"Rule":null,"Others":[],"Default":"allow","Merged":true}""", "acl", "explain", "operator:read");

        Assert.Equal((0, "Allowed: no rule matches, and the default is allow\n"), (code, console.Output));
        Assert.Equal("""{"Resource":"operator","Segment":"","Access":"read"}""", agent.Bodies[0]);
    }

    [Fact]
    public async Task Audit_lists_what_may_do_everything_and_what_is_not_used()
    {
        const string management = """{"ID":"00000000-0000-0000-0000-000000000001","Name":"global-management"}""";
        var (code, console, _) = await RunAsync(
            [
                ("GET /v1/acl/tokens", $$"""
                    [{"AccessorID":"t1","Description":"root","Policies":[{{management}}]},{"AccessorID":"t2","Description":"admin","Roles":[{"ID":"r1","Name":"admins"}]},
                     {"AccessorID":"t3","Description":"reader","Policies":[{"ID":"p1","Name":"used"}]},{"AccessorID":"t4","Description":"empty"},{"AccessorID":"00000000-0000-0000-0000-000000000002","Description":"Anonymous Token"}]
                    """),
                ("GET /v1/acl/policies", $$"""[{{management}},{"ID":"p1","Name":"used"},{"ID":"p2","Name":"unused"},{"ID":"p3","Name":"bound"}]"""),
                ("GET /v1/acl/roles", $$"""[{"ID":"r1","Name":"admins","Policies":[{{management}}]},{"ID":"r2","Name":"team-a"},{"ID":"r3","Name":"other"}]"""),
                ("GET /v1/acl/binding-rules", """[{"ID":"b1","BindType":"policy","BindName":"bound"},{"ID":"b2","BindType":"role","BindName":"team-${value.team}"}]"""),
            ], "acl", "audit");

        Assert.Equal(0, code);
        Assert.Equal("""
            Tokens that may do everything:
               t1 - root
               t2 - admin
            Tokens that may do nothing:
               t4 - empty
            Policies that nothing refers to:
               p2 - unused
            Roles that nothing refers to:
               r3 - other

            """, console.Output);
    }
}
