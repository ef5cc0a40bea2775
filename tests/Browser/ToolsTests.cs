using System.Diagnostics;
using System.Text.Json;
using Praetor.Tests.Executable;
using Praetor.Tests.Support;

namespace Praetor.Tests.Browser;

/// <summary>The forms and aids of the pages for keys, locks, events, the mesh, access and the agent (ui 4.6, 4.7, 4.8, 4.9, 4.11, 4.14, 4.15).</summary>
public sealed class ToolsTests(Chromium chromium, AccessTests.Staff agent) : IClassFixture<AccessTests.Staff>
{
    [Fact]
    public Task Hits_are_marked_in_the_search_and_in_the_editor() => WalkAsync("kv", async person =>
    {
        await agent.PutAsync("kv/find/C(1)", "pool: 1\nhost: a\nPool: 2");
        await person.FillAsync("Find keys", "c(1");
        Assert.Equal("C(1", await person.ReadAsync("mark"));
        await person.ClickAsync("find/C(1)");
        await person.ClickAsync("Edit");
        await person.ReadAsync("textarea:focus");
        await person.FillAsync("Find in the text", "pool");
        await person.PressAsync("Enter");
        await person.SeeAsync("2 of 2, line 3");
        await person.PressAsync("Escape");
        Assert.Equal(16, await person.Page.EvaluateExpressionAsync<int>("document.activeElement.selectionStart"));
    });

    [Fact]
    public Task The_command_for_a_move_works_when_pasted_26() => WalkAsync("kv/it's/", async person =>
    {
        Assert.SkipUnless(File.Exists("/usr/bin/jq"), "needs jq: apt-get install -y jq");
        await agent.PutAsync("kv/it's/a", "1");
        await agent.PutAsync("kv/it's/leased?ttl=1h");
        await person.ClickAsync("More");
        await person.ClickAsync("Move or copy");
        await person.FillAsync("New name", "there");
        using Process shell = Process.Start("bash", ["-c", $"CONSUL_HTTP_TOKEN={AccessTests.Staff.Root}; {await person.ReadAsync("dialog .command code")}"]);
        await shell.WaitForExitAsync();
        Assert.Equal("1", await agent.GetAsync("kv/there/a?raw"));
        Assert.Equal("it's/leased", (await agent.GetAsync("kv/it's/?keys")).Split('"')[1]);
    });

    [Fact]
    public Task Locks_come_and_go_with_writes_and_rights_and_show_their_delay_6() => WalkAsync("locks?by=key", async person =>
    {
        string policy = await SignInWithAsync(person, "locks", """session_prefix "" { policy = "read" } key_prefix "lock/" { policy = "read" }""");
        string session = await CreateAsync("session/create", """{"Name": "chief", "LockDelay": "60s"}""");
        await agent.PutAsync($"kv/private?acquire={session}");
        await agent.PutAsync($"kv/lock/a?acquire={session}");
        await agent.PutAsync($"kv/lock/b?acquire={session}");
        await person.SeeRowAsync("lock/b chief n1");
        Assert.DoesNotContain("private", await person.TextAsync(), StringComparison.Ordinal);
        await agent.PutAsync($"kv/lock/b?release={session}");
        await person.SeeNoLongerAsync("lock/b");
        await agent.PutAsync($"session/destroy/{session}");
        await person.SeeAsync("free at");
        Assert.DoesNotContain("private", await person.TextAsync(), StringComparison.Ordinal);
        await agent.PutAsync($"acl/policy/{policy}", """{"Name": "locks", "Rules": "key \"private\" { policy = \"read\" }"}""");
        await person.SeeRowAsync("private none");
        await person.SeeNoLongerAsync("lock/a");
    });

    [Fact]
    public Task Selected_keys_and_folders_are_saved_and_deleted_from_the_palette() => WalkAsync("kv/pick/", async person =>
    {
        foreach (string key in new[] { "a/1", "a/2", "ab", "last" })
            await agent.PutAsync($"kv/pick/{key}");
        await person.SeeAsync("last");
        await person.Page.Keyboard.TypeAsync("xjxxjx");
        await person.SeeAsync("2 selected");
        Assert.Empty(await person.FindingsAsync());
        await person.PressAsync("Control", "k");
        await person.ClickAsync("2 selectedDelete keys");
        await person.FillAsync("Type", "3 keys");
        using var copy = JsonDocument.Parse(await person.DownloadAsync("Delete 3 keys"));
        await person.SeeAsync("3 keys deleted");
        Assert.Equal(["pick/a/1", "pick/a/2", "pick/last"], copy.RootElement.EnumerateArray().Select(static each => each.GetProperty("key").GetString()));
        Assert.Equal("pick/ab", (await agent.GetAsync("kv/pick/?keys")).Trim('[', ']', '"', ' ', '\n'));
    });

    [Fact]
    public Task A_folder_without_a_name_is_not_taken_for_its_parent() => WalkAsync("kv", async person =>
    {
        await agent.PutAsync("txn", """[{"KV": {"Verb": "set", "Key": "odd//x"}}, {"KV": {"Verb": "set", "Key": "odd/kept"}}]""");
        await person.GoAsync("dc1/kv/odd/");
        await person.SeeAsync("kept");
        await person.Page.FocusAsync(".table");
        await person.PressAsync("Home");
        await person.PressAsync("x");
        await person.ClickAsync("1 selected");
        await person.ClickAsync("1 selectedDelete keys");

        await person.SeeAsync("A name with an empty part has no address");
    });

    [Fact]
    public Task An_idle_session_is_marked_shows_its_checks_and_is_ended_from_the_palette() => WalkAsync("locks?filter=idler", async person =>
    {
        await agent.RegisterAsync("m7", "queue", "passing", "");
        await agent.PutAsync("session/create", """{"Name": "idler", "Node": "m7", "TTL": "1h", "NodeChecks": [], "ServiceChecks": [{"ID": "queue"}]}""");
        await person.SeeRowAsync("none m7 idler 1h queue");
        await person.Page.EvaluateExpressionAsync("{ const now = Date.now; Date.now = () => now() + 3_700_000; }");
        await agent.RegisterAsync("m7", "queue", "warning", "");
        await person.ReadAsync(".row .status.warning");
        await person.SeeAsync("older than its TTL");
        await person.PressAsync("x");
        await person.ClickAsync("1 selected");
        await person.ClickAsync("1 selectedDestroy sessions");
        await person.FillAsync("Type", "1 session");
        await person.ClickAsync("Destroy 1 session");
        await person.SeeNoLongerAsync("idler");
    });

    [Fact]
    public Task Lists_of_keys_events_and_sessions_say_that_entries_are_hidden() => WalkAsync("kv", async person =>
    {
        foreach (string path in new[] { "kv/part/seen", "kv/part/other", "event/fire/seen", "event/fire/other", "session/create" })
            await agent.PutAsync(path, """{"Name": "seen"}""");
        await LookAsync(isHidden: false);
        await SignInWithAsync(person, "seen", """session "n1" { policy = "read" } key "part/seen" { policy = "read" } event "seen" { policy = "read" }""");
        await LookAsync(isHidden: true);

        async Task LookAsync(bool isHidden)
        {
            foreach (string page in new[] { "kv/part/", "events", "locks" })
            {
                await person.ShowAsync($"dc1/{page}");
                await person.SeeAsync("seen");
                await (isHidden ? person.SeeAsync("are not shown") : person.SeeNoLongerAsync("are not shown"));
            }
        }
    });

    [Fact]
    public Task Old_rows_are_dimmed_during_a_slow_read() => WalkAsync("kv/slow/", async person =>
    {
        const string IsDim = "getComputedStyle(main.querySelector('.row')).color !== getComputedStyle(main).color";
        await agent.PutAsync("kv/slow/first");
        await person.SeeAsync("first");
        await person.Page.EvaluateExpressionAsync("{ const ask = fetch, gate = new Promise(done => window.answer = done); window.fetch = (...all) => gate.then(() => ask(...all)); }");
        await agent.PutAsync("kv/slow/second");
        await person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>(IsDim), "dimmed row");
        await person.Page.EvaluateExpressionAsync("answer()");
        await person.WaitAsync(async () => !await person.Page.EvaluateExpressionAsync<bool>(IsDim), "bright row");
    });

    [Fact]
    public Task Values_are_coloured_only_while_the_setting_is_on() => WalkAsync("kv", async person =>
    {
        await agent.PutAsync("kv/colours.json", """{"pool": 20}""");
        foreach (bool isOn in new[] { false, true })
        {
            await person.ShowAsync("settings");
            await (await person.FindAsync("field", "Colour values")).ClickAsync();
            await person.OpenAsync("dc1/key?k=colours.json");
            await person.SeeAsync("pool");
            Assert.Equal(isOn, await person.Page.EvaluateExpressionAsync<bool>("new Promise(requestAnimationFrame).then(() => CSS.highlights.size > 0)"));
        }
    });

    [Fact]
    public Task Changes_show_no_value_and_no_key_that_the_token_may_not_read_16() => WalkAsync("changes", async person =>
    {
        await SignInWithAsync(person, "changes", """key "open/door" { policy = "read" }""");
        await agent.PutAsync("kv/closed/door", "1");
        await agent.PutAsync("kv/open/door", "sesame");
        await person.SeeAsync("open/door");
        Assert.DoesNotMatch("closed/door|sesame", await person.TextAsync());
    });

    [Fact]
    public Task An_event_counts_the_nodes_that_match() => WalkAsync("events", async person =>
    {
        await agent.PutAsync("agent/service/register", """{"Name": "web", "ID": "web-7", "Tags": ["blue"]}""");
        await person.ClickAsync("Fire an event");
        await person.SeeAsync("1 node matches now");
        await person.FillAsync("Only with service", "-7$");
        await person.FillAsync("Only with tag", "red");
        await person.SeeAsync("0 nodes match now");
        await person.FillAsync("Only with tag", "^bl");
        await person.SeeAsync("1 node matches now");
        await person.FillAsync("Only nodes", "n2");
        await person.SeeAsync("0 nodes match now");
    });

    [Fact]
    public Task Permissions_are_written_with_a_form() => WalkAsync("intentions/create?source=web&destination=db", async person =>
    {
        await agent.PutAsync("config", """{"Kind": "service-defaults", "Name": "db", "Protocol": "http"}""");
        await (await person.FindAsync("field", "Decide by path")).ClickAsync();
        await person.ClickAsync("Add a permission");
        await person.ChooseAsync("Comparison of the path", "PathExact");
        await person.FillAsync("Path", "/rows");
        await person.FillAsync("Methods", "get");
        await person.ClickAsync("Add a header");
        await person.FillAsync("Header", "X-Team");
        await person.FillAsync("Value", "red");
        Assert.Empty(await person.FindingsAsync());
        await person.ClickAsync("Save");
        await person.SeeRowAsync("web 1 permission db");
        Assert.Matches("(?s)PathExact\": \"/rows.*X-Team.*Exact\": \"red.*GET", await agent.GetAsync("config/service-intentions/db"));
    });

    [Fact]
    public Task The_check_of_an_entry_says_what_the_write_says_15() => WalkAsync("config/service-splitter/plain?new=1", static async person =>
    {
        string problem = await person.ReadAsync("main .warn");
        await person.ClickAsync("Write");
        await person.ClickAsync("Write");
        Assert.Contains(problem["Line 1: ".Length..], await person.ReadAsync("#messages .bad"), StringComparison.Ordinal);
    });

    [Fact]
    public Task The_editor_names_the_fields_of_the_object_at_the_cursor() => WalkAsync("config/service-resolver/helped?new=1", static async person =>
    {
        await person.FillAsync("Config entry", """{"Redirect": {"Service": "{"}, "Failover": {"v1": {"targets": [{}, {""");
        await person.SeeRowAsync("Fields of Failover.v1.targets Service string ServiceSubset string");
        await person.FillAsync("Config entry", "{");
        await person.SeeRowAsync("ConnectTimeout duration, default 5s RequestTimeout");
    });

    [Fact]
    public Task An_entry_is_written_in_HCL() => WalkAsync("config/service-defaults/typed?new=1", static async person =>
    {
        await person.FillAsync("Config entry", """kind = "service-defaults" name = "typed" max_inbound_connections = 7""");
        await person.ClickAsync("Write");
        await person.SeeAsync("Write this entry?");
        await person.ClickAsync("Write");
        await person.SeeAsync("The entry is saved.");
        await person.SeeAsync("\"MaxInboundConnections\": 7");
    });

    [Fact]
    public Task A_misspelt_rule_is_marked() => WalkAsync("acls/policies/create", static async person =>
    {
        await person.FillAsync("Rules", "key \"{a\" { policy = \"read\" } # {note\nkeyprefix \"\" { policy = \"deny\" }");
        Assert.Equal("Line 2: \"keyprefix\" is unknown, and has no effect", await person.ReadAsync("main .warn"));
    });

    [Fact]
    public Task A_list_says_that_the_token_sees_only_a_part() => WalkAsync("intentions", async person =>
    {
        foreach (string name in new[] { "seen", "secret" })
            await agent.PutAsync($"connect/intentions/exact?source=caller&destination={name}", """{"Action": "allow"}""");
        await SignInWithAsync(person, "part", """service "seen" { policy = "read" }""");
        await person.SeeRowAsync("caller allow seen 9 Entries that your token may not read are not shown");
    });

    [Fact]
    public Task A_token_is_made_from_a_template() => WalkAsync("acls/tokens/create", static async person =>
    {
        await person.ChooseAsync("Template", "service");
        await person.FillAsync("Name of the service", "shop");
        await person.ClickAsync("Save");
        await person.SeeAsync("Its secret");
        await person.ClickAsync("Close");
        await person.SeeAsync("What may it do?");
        await person.SeeAsync("Grants builtin/service shop");
    });

    [Fact]
    public Task A_denial_is_enforced_as_explained_until_its_rule_is_added_to_a_policy_14() => WalkAsync("acls/explain", async person =>
    {
        string policy = await SignInWithAsync(person, "admins", "acl = \"write\"");
        await person.GoAsync("dc1/key?k=app/color");
        await person.ClickAsync("Why?");
        await person.ClickAsync("Add to a policy");
        await person.ChooseAsync("Policy", policy);
        await person.ClickAsync("Continue");
        await person.ClickAsync("Save");
        await person.SeeRowAsync("may now read key app/color");
        await person.ClickAsync("Save");
        await person.SeeAsync("Saved.");
        await person.GoAsync("dc1/key?k=app/color");
        await person.SeeAsync("blue");
    });

    [Fact]
    public Task Charts_share_a_cursor_and_grow_with_a_click() => WalkAsync("agent", static async person =>
    {
        await person.ClickAsync("Chart of HTTP requests");
        Assert.Equal("api.http", await person.ReadAsync(".large code"));
        await person.PressAsync("ArrowLeft");
        await person.ReadAsync(".charts > :not(.large) .cursor[d]");
        await person.SeeAsync("Applied log entries");
        await person.SeeAsync("p99, from 0 to");
        await person.SeeRowAsync($"Machine System {Environment.MachineName},");
    });

    [Fact]
    public Task Parameters_of_a_request_are_a_form() => WalkAsync("api", static async person =>
    {
        await person.FillAsync("Find an endpoint", "leader");
        await person.SeeRowAsync(
            "operator POST operator/raft/transfer-leader Hands the leadership to another server. status GET status/leader");
        await person.FillAsync("Path", "kv/?raw");
        await person.FillAsync("Name in the path", "app/color");
        await person.FillAsync("dc", "dc1");
        await person.SeeAsync("kv/app/color?raw=&dc=dc1");
        await person.ClickAsync("Send");
        Assert.Equal("blue", await person.ReadAsync("pre.output"));
    });

    [Fact]
    public async Task A_reload_shows_what_waits_for_a_restart()
    {
        string address = Loopback.FreshAddress(), file = Path.GetTempFileName();
        try
        {
            using AgentProcess other = AgentProcess.LaunchAgent(address, ["-dev", $"-bind={address}", $"-client={address}", "-config-format=hcl", $"-config-file={file}"]);
            await other.WaitAsync(async () => (await other.Http.GetStringAsync("/v1/status/leader")).Contains(':', StringComparison.Ordinal), "a leader");
            await chromium.WalkAsync($"http://{address}:8500/ui/", async person =>
            {
                await File.WriteAllTextAsync(file, "domain = \"other\"");
                await person.OpenAsync("dc1/agent");
                await person.ClickAsync("Reload configuration");
                await person.SeeAsync("waiting for a restart: domain");
            });
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>Begins at a page with all rights, and lets axe look at where the journey ends.</summary>
    private Task WalkAsync(string page, Func<Person, Task> journey) => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.OpenAsync("dc1/acls");
        await person.SignInAsync(AccessTests.Staff.Root);
        await person.SeeAsync("anna");
        await person.ShowAsync($"dc1/{page}");
        await journey(person);
        Assert.Empty(await person.FindingsAsync());
    });

    /// <summary>Changes to a token with these rules, and returns the id of their policy.</summary>
    private async Task<string> SignInWithAsync(Person person, string name, string rules)
    {
        string policy = await CreateAsync("acl/policy", $$"""{"Name": "{{name}}", "Rules": {{DevAgent.TextOf(rules)}}}""");
        string secret = await CreateAsync("acl/token", $$"""{"Description": "guest", "Policies": [{"ID": "{{policy}}"}]}""", "SecretID");
        await person.ClickAsync("Initial Management Token");
        await person.FillAsync("Token", secret);
        await person.PressAsync("Enter");
        await person.WaitAsync(async () => (await person.ReadAsync("header")).Contains("guest", StringComparison.Ordinal), "other token");
        return policy;
    }

    private async Task<string> CreateAsync(string path, string body, string field = "ID")
    {
        using var made = JsonDocument.Parse(await agent.PutAsync(path, body));
        return made.RootElement.GetProperty(field).GetString()!;
    }
}
