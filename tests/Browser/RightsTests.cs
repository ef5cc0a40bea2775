using System.Text;
using System.Text.Json;
using Praetor.Tests.Executable;
using Praetor.Tests.Support;

namespace Praetor.Tests.Browser;

/// <summary>Access control: nothing vanishes, each refusal is explained, and tokens stay where they belong (ui 1.8, ui 4.11).</summary>
public sealed class RightsTests(Chromium chromium, RightsTests.Guarded agent) : IClassFixture<RightsTests.Guarded>
{
    private const string Manager = "11111111-1111-1111-1111-111111111111";
    private const string TeamOne = "22222222-2222-2222-2222-222222222222";
    private const string Reader = "33333333-3333-3333-3333-333333333333";

    [Fact]
    public Task A_token_for_one_folder_works_there_and_is_told_why_not_elsewhere() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.OpenAsync("");
        await person.SeeAsync("Sign in to see all services and nodes");
        await person.SignInAsync(TeamOne);
        await person.SeeAsync("team one");
        await person.SeeAsync("No failures among the services and nodes that your token can read");
        Assert.Null(await person.Page.QuerySelectorAsync("main .status.critical"));
        foreach (string item in new[] { "Services", "Nodes", "Locks", "Events", "Operator", "Agent", "API", "Access", "Key/Value" })
        {
            await person.ClickAsync(item);
            await person.WaitAsync(async () => (await person.HeadingAsync()).StartsWith(item, StringComparison.Ordinal), item);
        }

        await person.ClickAsync("New key");
        await person.FillAsync("Name", "team1/x");
        await person.ClickAsync("Continue");
        await person.FillAsync("Value of team1/x", "ours");
        await person.ClickAsync("Save");
        await person.SeeAsync("Create this key?");
        await person.PressAsync("Enter");
        await person.SeeAsync("Saved at index");
        await person.GoAsync("dc1/key?k=other/x");
        await person.SeeAsync("lacks permission 'key:read' on \"other/x\"");
        await person.ClickAsync("Why?");
        await person.SeeAsync("Denied");
        await person.SeeAsync("key \"other/x\" { policy = \"read\" }");
    });

    [Fact]
    public Task Deleted_keys_come_back_as_far_as_the_token_may_write_them() => chromium.WalkAsync(agent.Ui, async person =>
    {
        const string Secret = "44444444-4444-4444-4444-444444444444";
        const string Rules = """key_prefix "mix/" { policy = "write" } key "mix/r" { policy = "read" } key "mix/x" { policy = "deny" }""";
        await agent.PutAsync("acl/policy", $$"""{"Name": "mix", "Rules": {{DevAgent.TextOf(Rules)}}}""");
        await agent.PutAsync("acl/token", $$"""{"SecretID": "{{Secret}}", "Description": "mixer", "Policies": [{"Name": "mix"}]}""");
        await Task.WhenAll(agent.PutAsync("kv/mix/r"), agent.PutAsync("kv/mix/w"), agent.PutAsync("kv/mix/x"));
        await agent.DeleteAsync("kv/mix/?recurse");
        await person.OpenAsync("");
        await person.SignInAsync(Secret);
        await person.SeeAsync("mixer");
        await person.GoAsync("dc1/kv/mix/");
        await person.ClickAsync("Bring back all");
        await person.ClickAsync("Bring back 2 keys");
        await person.SeeAsync("1 key brought back. Refused: mix/r. Permission denied");
        Assert.DoesNotContain("mix/x", await person.TextAsync(), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_key_that_may_not_be_listed_is_opened_by_its_name_and_is_not_among_the_changes() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.PutAsync("kv/known/name", "its value");
        await agent.PutAsync("kv/team1/listed");
        await person.OpenAsync("dc1/kv");
        await person.SignInAsync(TeamOne);
        await person.SeeAsync("team one");
        await person.ShowAsync("dc1/kv/known/");
        await person.FillAsync("Name of a key", "known/name");
        await person.PressAsync("Enter");
        await person.SeeAsync("its value");
        foreach (string page in new[] { "dc1", "dc1/changes" })
        {
            await person.ShowAsync(page);
            await person.SeeAsync("team1/listed");
            Assert.DoesNotContain("known/name", await person.TextAsync(), StringComparison.Ordinal);
        }
    });

    [Fact]
    public async Task A_service_whose_calls_to_another_team_fail_is_red_and_the_other_is_not_named()
    {
        string secret = Guid.NewGuid().ToString();
        string rules = DevAgent.TextOf("""service_prefix "ours" { policy = "read" } node_prefix "" { policy = "read" }""");
        await agent.PutAsync("acl/policy", $$"""{"Name": "ours", "Rules": {{rules}} }""");
        await agent.PutAsync("acl/token", $$"""{"SecretID": "{{secret}}", "Description": "our team", "Policies": [{"Name": "ours"}]}""");
        var estate = new Estate(agent);
        estate.AddNode(0);
        estate.AddToMesh(0, "ours-web", "ours-cache", "theirs");
        estate.AddToMesh(0, "ours-cache");
        await estate.WriteAsync();
        try
        {
            await chromium.WalkAsync(agent.Ui, async person =>
            {
                await person.OpenAsync("dc1/map");
                await person.SignInAsync(secret);
                await person.SeeAsync("our team");
                await agent.PutAsync("internal/mesh/report/ours-web-proxy?node=m0", """
                    {"Upstreams": [{"Name": "theirs.default.dc1", "Service": "theirs", "CallsPerSecond": 2, "FailuresPerSecond": 2,
                      "Failing": "all", "Cause": "errors", "LastError": "theirs says no"}]}
                    """);
                await person.ReadAsync(".map li.critical:has([title=ours-web])");
                Assert.DoesNotContain("theirs", await person.Page.GetContentAsync(), StringComparison.Ordinal);
                await person.ShowAsync("dc1");
                await person.SeeAsync("all calls fail to a service that your token may not read");
                Assert.DoesNotContain("theirs", await person.Page.GetContentAsync(), StringComparison.Ordinal);
            });
        }
        finally
        {
            await agent.PutAsync("catalog/deregister", """{"Node": "m0"}""");
        }
    }

    [Fact]
    public async Task Local_checks_tell_no_hidden_name_and_no_credentials()
    {
        string secret = Guid.NewGuid().ToString();
        await agent.PutAsync("acl/policy", """{"Name": "front", "Rules": "service \"front\" { policy = \"read\" } node \"n1\" { policy = \"read\" }"}""");
        await agent.PutAsync("acl/token", $$"""{"SecretID": "{{secret}}", "Policies": [{"Name": "front"}]}""");
        await agent.PutAsync("agent/service/register", """{"ID": "vault@1", "Name": "vault", "Check": {"TCP": "127.0.0.1:2", "Interval": "1h"}}""");
        await agent.PutAsync("agent/service/register", """{"Name": "front", "Checks": [{"AliasService": "vault@1"}, {"AliasNode": "m9"}, {"TCP": "u:secret@127.0.0.1:1", "Interval": "1h"}]}""");

        Assert.Equal(["127.0.0.1:1", "127.0.0.1:2", "m9", "vault@1"], await TargetsAsync(Reader));
        Assert.Equal(["", "", "127.0.0.1:1"], await TargetsAsync(secret));
        Assert.Empty(await TargetsAsync(TeamOne));
        await agent.PutAsync("agent/service/deregister/front");
        await agent.PutAsync("agent/service/deregister/vault@1");

        async Task<List<string>> TargetsAsync(string token)
        {
            using var checks = JsonDocument.Parse(await agent.GetAsync($"internal/ui/local-checks?token={token}"));
            return [.. checks.RootElement.EnumerateObject().Select(static check => check.Value.GetProperty("target").GetString()!).Order(StringComparer.Ordinal)];
        }
    }

    [Fact]
    public async Task The_first_token_has_a_page_and_stays_until_it_is_saved()
    {
        await using DevAgent fresh = await DevAgent.StartAsync("""acl { enabled = true default_policy = "deny" }""");
        await chromium.WalkAsync(fresh.Ui, static async person =>
        {
            await person.OpenAsync("");
            await person.ClickAsync("Set it up");
            await person.SeeAsync("never bootstrapped");
            Assert.Empty(await person.FindingsAsync());
            await person.ClickAsync("Create the first token");
            string secret = await person.ReadAsync("dialog:has(.main:disabled) pre");
            await person.PressAsync("Escape");
            await person.PressAsync("Escape");
            Assert.Equal(secret, Encoding.UTF8.GetString(await person.DownloadAsync("Save to a file")));
            await person.ClickAsync("Sign in");
            await person.SeeAsync("Bootstrap Token");
            await person.ShowAsync("dc1/acls/bootstrap");
            await person.SeeAsync("None can be created here");
        });
    }

    [Fact]
    public Task Signing_in_and_out_reaches_all_tabs_and_leaves_no_secret_behind() => chromium.WalkAsync(agent.Ui, async person =>
    {
        Person other = await person.NewTabAsync();
        await person.OpenAsync("dc1/services");
        await person.SignInAsync("99999999-2222-2222-2222-222222222222");
        await person.SeeAsync("There is no such token");
        await person.FillAsync("Token", Reader);
        await person.PressAsync("Enter");
        await person.SeeAsync("anna");
        await person.SeeAsync("consul");
        await other.OpenAsync("dc1/services");
        await other.SeeAsync("anna");
        Assert.DoesNotContain(Reader, await person.Page.EvaluateExpressionAsync<string>("JSON.stringify(localStorage) + document.cookie + location.href"), StringComparison.Ordinal);
        await person.Page.ReloadAsync();
        await person.SeeAsync("anna");
        await other.ClickAsync("anna");
        await other.ClickAsync("Sign out");
        await person.SeeAsync("Sign in");
        await person.SeeAsync("Your token sees no service");
    });

    [Fact]
    public Task A_deleted_token_is_replaced_without_leaving_the_page() => chromium.WalkAsync(agent.Ui, async person =>
    {
        using JsonDocument made = JsonDocument.Parse(await agent.PutAsync("acl/token", "{\"Description\": \"short-lived\", \"Policies\": [{\"Name\": \"readers\"}]}"));
        await person.OpenAsync("dc1/services");
        await person.SignInAsync(made.RootElement.GetProperty("SecretID").GetString()!);
        await person.SeeAsync("short-lived");
        await agent.DeleteAsync($"acl/token/{made.RootElement.GetProperty("AccessorID").GetString()}");
        await person.SeeAsync("does not exist any longer");
        await person.FillAsync("Token", Reader);
        await person.PressAsync("Enter");
        await person.SeeAsync("anna");
        await person.SeeHeadingAsync("Services");
    });

    [Fact]
    public Task A_token_warns_of_its_end_and_is_refused_after_it() => chromium.WalkAsync(agent.Ui, async person =>
    {
        string secret = Guid.NewGuid().ToString();
        await person.OpenAsync("dc1/services");
        await agent.PutAsync("acl/token", $$"""{"SecretID": "{{secret}}", "ExpirationTTL": "61s"}""");
        await person.SignInAsync(secret);
        await person.SeeAsync("expires in");
        // No token lives less than a minute, and one wait does not last that long.
        await person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>("/expires in [1-3]?\\d s|has "
            + "expired/.test(document.body.innerText)"), "half of its time");
        await person.SeeAsync("does not exist any longer");
    });

    [Fact]
    public async Task Signing_in_works_at_an_address_that_browsers_do_not_trust_24()
    {
        await using PrefixProxy proxy = await PrefixProxy.StartAsync(new Uri(agent.Ui));
        await chromium.WalkAsync(proxy.Ui.Replace("127.0.0.1", Chromium.UnsafeHost, StringComparison.Ordinal), async person =>
        {
            await person.OpenAsync("dc1/services");
            await person.SignInAsync(Reader);
            await person.SeeAsync("consul");
            await agent.RegisterAsync("m1", "late", "passing", "");
            await person.SeeAsync("late");
        });
    }

    [Fact]
    public async Task Through_a_client_agent_the_overview_shows_only_the_troubles_that_the_token_may_read()
    {
        await using var server = new Guarded();
        await server.InitializeAsync();
        await server.RegisterAsync("m1", "pay", "critical", "no money");
        await server.RegisterAsync("m1", "vault", "critical", "sealed");
        string rules = DevAgent.TextOf("""service "pay" { policy = "read" } node_prefix "" { policy = "read" }""");
        await server.PutAsync("acl/policy", $$"""{"Name": "pay", "Rules": {{rules}}}""");
        using JsonDocument made = JsonDocument.Parse(await server.PutAsync("acl/token", """{"Policies": [{"Name": "pay"}]}"""));
        string address = Loopback.FreshAddress(), data = Directory.CreateTempSubdirectory("praetor-browser-").FullName;
        string[] flags =
        [
            "-ui", $"-data-dir={data}", $"-bind={address}", $"-client={address}", "-node=c1", $"-retry-join={server.Process.Address}",
            """-hcl=acl { enabled = true default_policy = "deny" }""",
        ];
        try
        {
            using AgentProcess client = AgentProcess.LaunchAgent(address, flags);
            await client.WaitAsync(async () => (await client.Http.GetStringAsync("/v1/status/leader")).Length > 3, "a leader");
            await chromium.WalkAsync($"http://{address}:8500/ui/", async person =>
            {
                await person.OpenAsync("");
                await person.SignInAsync(made.RootElement.GetProperty("SecretID").GetString()!);
                await person.SeeRowAsync("1 service needs attention Down pay 0 of 1 ok http: no money");
                await person.SeeNoLongerAsync("report is not known");
                Assert.DoesNotContain("vault", await person.TextAsync(), StringComparison.Ordinal);
            });
        }
        finally
        {
            Directory.Delete(data, recursive: true);
        }
    }

    [Fact]
    public async Task A_long_name_of_a_writer_is_cut_with_a_mark_and_has_a_title()
    {
        const string Name = "The token of the nightly deployment of team one";
        using JsonDocument made = JsonDocument.Parse(await agent.PutAsync("acl/token", $$"""
            {"Description": "{{Name}}", "Policies": [{"Name": "team1"}]}
            """));
        using var write = new HttpRequestMessage(HttpMethod.Put, "/v1/kv/team1/nightly");
        write.Headers.Add("X-Consul-Token", made.RootElement.GetProperty("SecretID").GetString());
        (await agent.Process.Http.SendAsync(write)).Dispose();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            await person.OpenAsync("dc1/changes");
            await person.SignInAsync(Manager);
            Assert.Equal("The token of the nightly depl...", await person.ReadAsync($"main [title='{Name}']"));
        });
    }

    /// <summary>An agent that denies what no token allows.</summary>
    public sealed class Guarded : DevAgent
    {
        protected override string Token => Manager;

        protected override string Configuration => $$"""acl { enabled = true default_policy = "deny" enable_key_list_policy = true tokens { initial_management = "{{Token}}" } }""";

        protected override async Task FillAsync()
        {
            await PutAsync("acl/policy", $$"""{"Name": "team1", "Rules": {{TextOf("key_prefix \"team1/\" { policy = \"write\" } key_prefix \"known/\" { policy = \"read\" }")}}}""");
            await PutAsync("acl/policy", $$"""{"Name": "readers", "Rules": {{TextOf("service_prefix \"\" { policy = \"read\" } node_prefix \"\" { policy = \"read\" }")}}}""");
            await PutAsync("acl/token", $$"""{"SecretID": "{{TeamOne}}", "Description": "team one", "Policies": [{"Name": "team1"}]}""");
            await PutAsync("acl/token", $$"""{"SecretID": "{{Reader}}", "Description": "anna", "Policies": [{"Name": "readers"}]}""");
        }
    }
}
