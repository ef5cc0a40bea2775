using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Praetor.Tests.Browser;

/// <summary>A colleague changes the object behind each form, and nothing is lost (ui 3.6).</summary>
public sealed class ConflictTests(Chromium chromium, AccessTests.Staff agent) : IClassFixture<AccessTests.Staff>
{
    private const string Changed = "changed while you edited";

    [Theory]
    [InlineData("role", "roles", """{"Name": "admins", "Policies": [{"Name": "global-management"}, {"Name": "readers"}]}""",
        """{"Policies": [{"Name": "readers"}]}""")]
    [InlineData("token", "tokens", """{"Policies": [{"Name": "global-management"}]}""", """{"Policies": [{"Name": "readers"}]}""")]
    [InlineData("policy", "policies", """{"Name": "wide", "Rules": "acl = \"write\""}""", """{"Rules": "acl = \"read\""}""")]
    [InlineData("auth-method", "auth-methods", """{"Name": "ci", "Description": "first", "Type": "jwt", "Config": CONFIG}""",
        """{"MaxTokenTTL": "5m0s"}""")]
    [InlineData("binding-rule", "binding-rules", """{"AuthMethod": "builds", "BindType": "role", "BindName": "admins"}""",
        """{"BindName": "crew"}""")]
    public Task A_new_description_does_not_undo_the_change_of_a_colleague(string kind, string list, string first, string theirs) =>
        WalkAsync(async person =>
    {
        string id = await CreateAsync(kind, first), path = $"acl/{kind}/{id}";
        await person.GoAsync($"dc1/acls/{list}/{id}");
        await FillAndLeaveAsync(person, "Description", "mine");
        JsonObject expected = await ChangeAsync(path, theirs);

        await SaveInVainAsync(person);
        await person.AssertAccessibleAsync();
        await person.ClickAsync("Merge");
        await person.ClickAsync("Save");
        await person.SeeAsync("Saved.");

        expected["Description"] = "mine";
        Assert.Equal(FieldsOf(expected), FieldsOf(await ReadAsync(path)));
    });

    [Fact]
    public Task A_form_saves_twice_in_a_row() => WalkAsync(async person =>
    {
        string id = await CreateAsync("role", """{"Name": "twice"}""");
        await person.GoAsync($"dc1/acls/roles/{id}");
        await person.ChooseAsync("Policies", "readers");
        await person.ClickAsync("Save");
        await person.SeeAsync("Saved.");
        await FillAndLeaveAsync(person, "Description", "second");
        await person.ClickAsync("Save");
        await person.WaitAsync(async () => (string?)(await ReadAsync($"acl/role/{id}"))["Description"] == "second", "second write");
    });

    [Fact]
    public Task A_token_that_was_deleted_meanwhile_does_not_sign_its_editor_out() => WalkAsync(async person =>
    {
        string id = await CreateAsync("token", "{}");
        await person.GoAsync($"dc1/acls/tokens/{id}");
        await FillAndLeaveAsync(person, "Description", "mine");
        await agent.DeleteAsync($"acl/token/{id}");
        await person.ClickAsync("Save");
        await person.SeeAsync("This token was deleted while you edited");
        Assert.DoesNotContain("does not exist any longer", await person.TextAsync(), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_new_auth_method_does_not_replace_one_of_its_name() => WalkAsync(async person =>
    {
        string before = await agent.GetAsync("acl/auth-method/builds");
        await person.GoAsync("dc1/acls/auth-methods/create");
        await person.FillAsync("Fields", $$"""{"Name": "builds", "Type": "jwt", "Config": {{JwtConfig()}} }""");
        await person.ClickAsync("Save");
        await person.SeeAsync("This auth-method exists already");
        Assert.Equal(before, await agent.GetAsync("acl/auth-method/builds"));
    });

    [Fact]
    public Task A_role_that_has_changed_is_deleted_only_after_its_difference() => WalkAsync(async person =>
    {
        string id = await CreateAsync("role", """{"Name": "unused"}""");
        await person.GoAsync($"dc1/acls/roles/{id}");
        await person.FindAsync("field", "Description");
        await ChangeAsync($"acl/role/{id}", """{"Description": "needed again"}""");
        await DeleteInVainAsync(person, "needed again");
        Assert.Equal("unused", (string?)(await ReadAsync($"acl/role/{id}"))["Name"]);
    });

    [Fact]
    public Task A_config_entry_is_merged() => WalkAsync(async person =>
    {
        await agent.PutAsync("config", """{"Kind": "service-defaults", "Name": "merged", "Protocol": "tcp"}""");
        await person.GoAsync("dc1/config/service-defaults/merged");
        await person.ClickAsync("Edit");
        JsonObject mine = await ReadAsync("config/service-defaults/merged");
        mine["Protocol"] = "http";
        await person.FillAsync("Config entry", FieldsOf(mine));
        await agent.PutAsync("config", """{"Kind": "service-defaults", "Name": "merged", "Protocol": "tcp", "Meta": {"team": "pay"}}""");
        await WriteEntryAsync(person);
        await person.SeeAsync(Changed);
        await person.ClickAsync("Merge");
        await WriteEntryAsync(person);
        await person.SeeAsync("The entry is saved");
        Assert.Matches("(?s)http.*pay|pay.*http", await agent.GetAsync("config/service-defaults/merged"));
    });

    [Fact]
    public Task A_config_entry_that_has_changed_is_deleted_only_after_its_difference() => WalkAsync(async person =>
    {
        await agent.PutAsync("config", """{"Kind": "service-defaults", "Name": "kept"}""");
        await person.GoAsync("dc1/config/service-defaults/kept");
        await person.FindAsync("button", "Edit");
        await agent.PutAsync("config", """{"Kind": "service-defaults", "Name": "kept", "Protocol": "grpc"}""");
        await DeleteInVainAsync(person, "grpc");
        Assert.Contains("grpc", await agent.GetAsync("config/service-defaults/kept"), StringComparison.Ordinal);
    });

    [Fact]
    public Task An_intention_keeps_a_newer_denial_and_a_newer_neighbour() => WalkAsync(async person =>
    {
        await IntendAsync("web", "vault", "allow");
        await person.GoAsync("dc1/intentions/default:default:web:default:default:vault");
        await FillAndLeaveAsync(person, "Description", "mine");
        await IntendAsync("web", "vault", "deny");
        await SaveInVainAsync(person);
        await person.ClickAsync("Merge");
        await IntendAsync("api", "vault", "allow");
        await person.ClickAsync("Save");
        await person.SeeAsync("The intention is saved");
        JsonArray sources = (await ReadAsync("config/service-intentions/vault"))["Sources"]!.AsArray();
        Assert.Equal(["api allow ", "web deny mine"], sources.Select(static s => $"{s!["Name"]} {s["Action"]} {s["Description"]}").Order());
    });

    [Fact]
    public Task A_new_intention_does_not_replace_one_for_the_same_pair() => WalkAsync(async person =>
    {
        await person.GoAsync("dc1/intentions/create");
        await FillAndLeaveAsync(person, "Source", "web");
        await FillAndLeaveAsync(person, "Destination", "bank");
        await IntendAsync("web", "bank", "deny");
        await person.ClickAsync("Save");
        await person.SeeAsync("This intention exists already");
        Assert.Contains("deny", await agent.GetAsync("config/service-intentions/bank"), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_prepared_query_is_merged() => WalkAsync(async person =>
    {
        using var body = new StringContent("""{"Name": "near", "Service": {"Service": "web"}}""");
        using HttpResponseMessage made = await agent.Process.Http.PostAsync("/v1/query", body);
        string path = $"query/{JsonNode.Parse(await made.Content.ReadAsStringAsync())!["ID"]}";
        await person.GoAsync("dc1/queries");
        await person.ClickAsync("Edit");
        string text = await (await person.FindAsync("field", "Definition")).EvaluateFunctionAsync<string>("field => field.value");
        await person.FillAsync("Definition", text.Replace("near", "nearest", StringComparison.Ordinal));
        await agent.PutAsync(path, """{"Name": "near", "Service": {"Service": "web-v2"}}""");
        await SaveInVainAsync(person);
        await person.ClickAsync("Merge");
        await person.ClickAsync("Save");
        await person.SeeAsync("The query is saved");
        Assert.Matches("(?s)nearest.*web-v2", await agent.GetAsync(path));
    });

    [Fact]
    public Task The_settings_of_autopilot_are_merged() => WalkAsync(async person =>
    {
        const string Path = "operator/autopilot/configuration";
        await person.GoAsync("dc1/operator");
        await person.ClickAsync("Change");
        await person.FillAsync("MaxTrailingLogs", "777");
        await ChangeAsync(Path, """{"MinQuorum": 5}""");
        await SaveInVainAsync(person);
        await person.ClickAsync("Merge");
        await person.ClickAsync("Save");
        await person.SeeAsync("The settings of autopilot are changed");
        JsonObject stored = await ReadAsync(Path);
        Assert.Equal((777, 5), ((int)stored["MaxTrailingLogs"]!, (int)stored["MinQuorum"]!));
    });

    [Fact]
    public Task A_draft_remembers_the_version_that_it_began_with() => WalkAsync(async person =>
    {
        await agent.PutAsync("kv/drafted", "host=db1\n\npool=1\n");
        await person.GoAsync("dc1/key?k=drafted");
        await person.ClickAsync("Edit");
        await person.FillAsync("Value of drafted", "host=db1\n\npool=9\n");
        await person.ShowAsync("dc1/nodes");
        await agent.PutAsync("kv/drafted", "host=db2\n\npool=1\n");
        await person.GoAsync("dc1/key?k=drafted");
        await person.ClickAsync("Continue with it");
        await person.SeeAsync(Changed);
        await person.ClickAsync("Merge");
        await person.ClickAsync("Save");
        await person.SeeAsync("Save these changes?");
        await person.ClickAsync("Save");
        await person.SeeAsync("Saved at index");
        Assert.Equal("host=db2\n\npool=9\n", await agent.GetAsync("kv/drafted?raw"));
    });

    [Fact]
    public Task A_draft_keeps_large_flags_and_the_long_value_for_its_undo() => WalkAsync(async person =>
    {
        string longValue = new('x', 200_000);
        await agent.PutAsync("kv/long?flags=3304740253564472344", longValue);
        await person.GoAsync("dc1/key?k=long");
        await person.ClickAsync("Edit");
        await person.FillAsync("Value of long", "short");
        await person.OpenAsync("dc1/key?k=long");
        await person.ClickAsync("Continue with it");
        await person.ClickAsync("Save");
        await person.SeeAsync("Save these changes?");
        await person.ClickAsync("Save");
        await person.ClickAsync("Undo");
        await person.SeeAsync("The previous value is restored");
        Assert.Equal(longValue, await agent.GetAsync("kv/long?raw"));
        Assert.Contains("3304740253564472344", await agent.GetAsync("kv/long"), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("History", "Restore this version")]
    [InlineData("Delete", "Delete")]
    public Task A_write_during_a_dialog_is_shown_before_it_is_replaced(string open, string go) => WalkAsync(async person =>
    {
        await agent.PutAsync($"kv/{open}", "first");
        await agent.PutAsync($"kv/{open}", "second");
        await person.GoAsync($"dc1/key?k={open}");
        await person.SeeAsync("second");
        await person.ClickAsync(open);
        await person.ReadAsync("dialog");
        await agent.PutAsync($"kv/{open}", "of a colleague");
        await person.ClickAsync(go);
        await CancelAtDifferenceAsync(person, "of a colleague");
        Assert.Equal("of a colleague", await agent.GetAsync($"kv/{open}?raw"));
    });

    [Fact]
    public Task An_upload_shows_a_write_that_came_while_the_file_was_chosen() => WalkAsync(async person =>
    {
        await agent.PutAsync("kv/uploaded", "first");
        await person.GoAsync("dc1/key?k=uploaded");
        await person.SeeAsync("first");
        Task<PuppeteerSharp.FileChooser> choosing = person.Page.WaitForFileChooserAsync();
        await person.Page.ClickAsync("label.button");
        PuppeteerSharp.FileChooser chooser = await choosing;
        await agent.PutAsync("kv/uploaded", "of a colleague");
        await person.SeeAsync("of a colleague");
        await chooser.AcceptAsync(typeof(ConflictTests).Assembly.Location);
        await CancelAtDifferenceAsync(person, "of a colleague");
        Assert.Equal("of a colleague", await agent.GetAsync("kv/uploaded?raw"));
    });

    [Fact]
    public Task A_folder_that_has_grown_during_the_question_is_deleted_only_after_its_difference() => WalkAsync(async person =>
    {
        await agent.PutAsync("kv/grown/old");
        await person.GoAsync("dc1/kv/grown/");
        await person.ClickAsync("More");
        await person.ClickAsync("Delete");
        await person.FillAsync("Type", "grown/");
        await agent.PutAsync("kv/grown/new", "fresh");
        await person.ClickAsync("Delete 1 key");
        await CancelAtDifferenceAsync(person, "grown/new");
        Assert.Equal("fresh", await agent.GetAsync("kv/grown/new?raw"));
    });

    [Fact]
    public Task An_import_does_not_replace_a_write_that_came_during_its_question() => WalkAsync(async person =>
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, """[{"key": "imported/a", "value": "MQ=="}]""");
        await person.GoAsync("dc1/kv/imported/");
        await person.ClickAsync("More");
        await (await person.FindAsync("field", "Import a file")).UploadFileAsync(file);
        await person.SeeAsync("1 new key");
        File.Delete(file);
        await agent.PutAsync("kv/imported/a", "of a colleague");
        await person.ClickAsync("Write 1 key");
        await person.ReadAsync("#messages .bad");
        Assert.Equal("of a colleague", await agent.GetAsync("kv/imported/a?raw"));
    });

    [Fact]
    public Task An_export_to_a_peer_does_not_replace_a_newer_one() => WalkAsync(async person =>
    {
        using var body = new StringContent("""{"PeerName": "east"}""");
        (await agent.Process.Http.PostAsync("/v1/peering/token", body)).Dispose();
        await person.GoAsync("dc1/peers/east");
        await person.FillAsync("Service to export", "web");
        await person.ClickAsync("Export");
        await person.SeeAsync("Export web to east?");
        await agent.PutAsync("config", """
            {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "theirs", "Consumers": [{"Peer": "east"}]}]}
            """);
        await person.ClickAsync("Export");
        await person.SeeAsync("Nothing was written");
        Assert.Contains("theirs", await agent.GetAsync("config/exported-services/default"), StringComparison.Ordinal);
    });

    private static async Task FillAndLeaveAsync(Person person, string field, string text)
    {
        await person.FillAsync(field, text);
        await person.PressAsync("Tab");
    }

    private static async Task SaveInVainAsync(Person person)
    {
        await person.ClickAsync("Save");
        await person.SeeAsync(Changed);
        await person.ReadAsync(".banner .diff :is(.add, .remove)");
    }

    private static async Task WriteEntryAsync(Person person)
    {
        await person.ClickAsync("Write");
        await person.SeeAsync("Write this entry?");
        await person.ClickAsync("Write");
    }

    private static async Task DeleteInVainAsync(Person person, string theirs)
    {
        await person.ClickAsync("Delete");
        await person.ReadAsync("dialog");
        await person.ClickAsync("Delete");
        await CancelAtDifferenceAsync(person, theirs);
    }

    private static async Task CancelAtDifferenceAsync(Person person, string theirs)
    {
        await person.SeeAsync("has changed meanwhile");
        Assert.Contains(theirs, await person.ReadAsync("dialog .diff"), StringComparison.Ordinal);
        await person.ClickAsync("Cancel");
    }

    /// <summary>The JSON of an object without what the server sets.</summary>
    private static string FieldsOf(JsonObject stored) => JsonSerializer.Serialize(stored
        .Where(static field => field.Key is not ("CreateIndex" or "ModifyIndex" or "Hash"))
        .OrderBy(static field => field.Key).ToDictionary());

    private static string JwtConfig()
    {
        using var key = RSA.Create(2048);
        return $$"""{"JWTValidationPubKeys": [{{DevAgent.TextOf(key.ExportSubjectPublicKeyInfoPem())}}]}""";
    }

    private Task WalkAsync(Func<Person, Task> journey) => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.OpenAsync("dc1/acls");
        await person.SignInAsync(AccessTests.Staff.Root);
        await person.SeeAsync("anna");
        await journey(person);
    });

    private Task<string> IntendAsync(string source, string destination, string action) =>
        agent.PutAsync($"connect/intentions/exact?source={source}&destination={destination}", $$"""{"Action": "{{action}}"}""");

    private async Task<string> CreateAsync(string kind, string body)
    {
        JsonNode made = JsonNode.Parse(await agent.PutAsync($"acl/{kind}", body.Replace("CONFIG", JwtConfig(), StringComparison.Ordinal)))!;
        return (string)(made["AccessorID"] ?? made["ID"] ?? made["Name"])!;
    }

    private async Task<JsonObject> ReadAsync(string path) => JsonNode.Parse(await agent.GetAsync(path))!.AsObject();

    /// <summary>Replaces some fields of an object, and returns it as it is stored then.</summary>
    private async Task<JsonObject> ChangeAsync(string path, string fields)
    {
        JsonObject stored = await ReadAsync(path);
        foreach ((string name, JsonNode? value) in JsonNode.Parse(fields)!.AsObject())
            stored[name] = value?.DeepClone();
        await agent.PutAsync(path, stored.ToJsonString());
        return await ReadAsync(path);
    }
}
