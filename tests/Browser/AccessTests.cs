using System.Security.Cryptography;
using System.Text.Json;

namespace Praetor.Tests.Browser;

/// <summary>Rights are looked at from all sides before they change: who has them, who would lose them, what a login gets (ui 4.11).</summary>
public sealed class AccessTests(Chromium chromium, AccessTests.Staff agent) : IClassFixture<AccessTests.Staff>
{
    [Fact]
    public Task A_key_leads_to_those_who_may_write_it() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await SignInAsync(person);
        await person.GoAsync("dc1/key?k=app/color");
        await person.SeeAsync("ago by Initial Management Token");
        await person.ClickAsync("Who may write it?");
        await person.SeeAsync("Who may write key app/color");
        await person.SeeAsync("key_prefix \"app/\" = write in policy painters, through role crew");
        Assert.DoesNotContain("reader", await person.TextAsync(), StringComparison.Ordinal);
        Assert.Empty(await person.FindingsAsync());
        await person.ClickAsync("anna");
        await person.SeeHeadingAsync("Access / anna");
    });

    [Fact]
    public Task New_rules_show_who_loses_what_before_they_are_saved() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await SignInAsync(person);
        await person.GoAsync("dc1/acls/policies");
        await person.SeeAsync("cleaners");
        await person.GoAsync($"dc1/acls/policies/{agent.Cleaners}");
        await person.FillAsync("Rules", "key_prefix \"old/\" { policy = \"read\" }");
        await person.ClickAsync("Save");
        await person.SeeAsync("What changes for the 1 token with this policy:");
        Assert.Matches("may no longer\\s+write key old/\\.\\.\\.\\s+ben", await person.TextAsync());
        Assert.Empty(await person.FindingsAsync());
        await person.ClickAsync("Continue editing");
        Assert.Contains("write", await agent.GetAsync($"acl/policy/{agent.Cleaners}"), StringComparison.Ordinal);
        await person.ClickAsync("Save");
        await person.SeeAsync("What changes");
        await person.ClickAsync("Save");
        await person.SeeAsync("Saved.");
        Assert.DoesNotContain("write", await agent.GetAsync($"acl/policy/{agent.Cleaners}"), StringComparison.Ordinal);
    });

    [Fact]
    public Task Binding_rules_are_made_and_tried_with_the_claims_of_a_login() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await SignInAsync(person);
        await person.GoAsync("dc1/acls/auth-methods/builds");
        await person.SeeAsync("Without a binding rule nobody can log in.");
        await person.ClickAsync("New binding rule");
        await person.FillAsync("If", "value.team == web");
        await person.FillAsync("Named", "${value.team}-api");
        await person.PressAsync("Tab");
        await person.ClickAsync("Save");
        await person.SeeAsync("Saved.");
        await person.GoAsync("dc1/acls/auth-methods/builds");
        await person.SeeAsync("value.team == web");
        await person.FillAsync("Try it", "{ \"team\": \"web\", \"iat\": 1, \"exp\": 9999999999 }");
        await person.ClickAsync("Try it");
        await person.SeeAsync("The rules let it in");
        await person.SeeAsync("gives service web-api");
        Assert.Empty(await person.FindingsAsync());
        // A token holds its claims in its middle.
        await person.FillAsync("Try it", $"e30.{Convert.ToBase64String("{\"team\": \"other\"}"u8).TrimEnd('=')}.c2ln");
        await person.ClickAsync("Try it");
        await person.SeeAsync("does not match");
        await person.SeeAsync("no issue time");
    });

    [Fact]
    public Task A_token_is_created_tried_and_explained_and_its_secret_is_hidden_17() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await SignInAsync(person);
        Assert.Empty(await person.FindingsAsync());
        await person.ClickAsync("New");
        await person.FillAsync("Description", "carla");
        await person.PressAsync("Tab");
        await person.ChooseAsync("Policies", "readers");
        await person.ClickAsync("Save");
        string secret = await person.ReadAsync("dialog pre");
        await person.ClickAsync("Close");
        await person.SeeHeadingAsync("Access / carla");
        Assert.DoesNotContain(secret, await person.TextAsync(), StringComparison.Ordinal);
        Assert.Empty(await person.FindingsAsync());
        await person.ClickAsync("Initial Management Token");
        await person.FillAsync("Token", secret);
        await person.PressAsync("Enter");
        await person.SeeAsync("lacks permission 'acl:read'");
        await person.GoAsync("dc1/key?k=app/color");
        await person.SeeAsync("may read this key, but not write it");
        await person.ClickAsync("Why?");
        await person.SeeAsync("Denied by key_prefix \"\" = read in policy readers");
        Assert.DoesNotContain(secret, agent.Process.Output, StringComparison.Ordinal);
    });

    [Fact]
    public Task The_identity_fits_on_a_screen_of_320_pixels() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.ResizeAsync(320, 640);
        await person.OpenAsync("dc1/acls");
        await person.SeeAsync("Sign in");
        Assert.Equal(320, await person.Page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth"));
        await SignInAsync(person);
        Assert.Equal(320, await person.Page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth"));
    });

    private static async Task SignInAsync(Person person)
    {
        await person.OpenAsync("dc1/acls");
        await person.SignInAsync(Staff.Root);
        await person.SeeAsync("anna");
    }

    /// <summary>An agent with a few people, and a way to log in.</summary>
    public sealed class Staff : DevAgent
    {
        public const string Root = "11111111-1111-1111-1111-111111111111";

        /// <summary>Id of a policy that one token has.</summary>
        public string Cleaners { get; private set; } = "";

        protected override string Token => Root;

        protected override string Configuration => $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Root}}" } } telemetry { prometheus_retention_time = "1m" }""";

        protected override async Task FillAsync()
        {
            await PutAsync("kv/app/color", "blue");
            await PolicyAsync("painters", "key_prefix \"app/\" { policy = \"write\" }");
            await PolicyAsync("readers", "key_prefix \"\" { policy = \"read\" }");
            Cleaners = await PolicyAsync("cleaners", "key_prefix \"old/\" { policy = \"write\" }");
            await PutAsync("acl/role", """{"Name": "crew", "Policies": [{"Name": "painters"}]}""");
            await PutAsync("acl/token", """{"Description": "anna", "Roles": [{"Name": "crew"}]}""");
            await PutAsync("acl/token", """{"Description": "ben", "Policies": [{"Name": "cleaners"}]}""");
            await PutAsync("acl/token", """{"Description": "a reader", "Policies": [{"Name": "readers"}]}""");
            using var key = RSA.Create(2048);
            await PutAsync("acl/auth-method", $$"""{"Name": "builds", "Type": "jwt", "Config": {"JWTValidationPubKeys": [{{TextOf(key.ExportSubjectPublicKeyInfoPem())}}], "ClaimMappings": {"team": "team"} } }""");
        }

        private async Task<string> PolicyAsync(string name, string rules)
        {
            using var made = JsonDocument.Parse(await PutAsync("acl/policy", $$"""{"Name": "{{name}}", "Rules": {{TextOf(rules)}}}"""));
            return made.RootElement.GetProperty("ID").GetString()!;
        }
    }
}
