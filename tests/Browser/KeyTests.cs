using System.Diagnostics;
using System.Net;

namespace Praetor.Tests.Browser;

/// <summary>Keys are read, edited and found (ui 4.6).</summary>
public sealed class KeyTests(Chromium chromium, DevAgent agent) : IClassFixture<DevAgent>
{
    [Fact]
    public async Task Two_people_who_edit_one_key_lose_nothing()
    {
        await agent.PutAsync("kv/shared?flags=7", "a\nb\nc\nd\ne\n");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/key?k=shared");
            await person.ClickAsync("Edit");
            await person.FillAsync("Value of shared", "A\nb\nc\nd\ne\n");
            await agent.PutAsync("kv/shared?flags=7", "a\nb\nc\nd\nE\n");
            await person.SeeAsync("shared changed while you edited");
            await person.ClickAsync("Save");
            await person.SeeAsync("Save these changes?");
            await person.ClickAsync("Save");
            await person.SeeAsync("Nothing was written");
            await person.ClickAsync("Merge");
            await SaveAsync(person);
        });
        Assert.Equal("A\nb\nc\nd\nE\n", await agent.GetAsync("kv/shared?raw"));
        Assert.Contains("\"Flags\": 7,", await agent.GetAsync("kv/shared?pretty"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_older_version_is_restored_and_a_deleted_key_too()
    {
        foreach (string version in new[] { "one", "two", "three" })
            await agent.PutAsync("kv/past", version);
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/key?k=past");
            await person.ClickAsync("History");
            await person.SeeAsync("- three");
            await person.ClickAsync("Restore this version");
            await person.SeeAsync("Saved at index");
            Assert.Equal("two", await agent.GetAsync("kv/past?raw"));
            await person.ClickAsync("Delete");
            await person.SeeAsync("Delete past?");
            await person.ClickAsync("Delete");
            await person.SeeAsync("past is deleted");
            await person.GoAsync("dc1/key?k=past");
            await person.ClickAsync("Was it deleted?");
            await person.ClickAsync("Restore this version");
            await person.WaitAsync(async () => (await agent.GetAsync("kv/?keys")).Contains("\"past\"", StringComparison.Ordinal), "restored key");
        });
    }

    [Fact]
    public async Task A_held_key_is_not_edited_by_accident()
    {
        string session = (await agent.PutAsync("session/create", "{\"Name\": \"leader of web\"}")).Split('"')[3];
        await agent.PutAsync($"kv/held?acquire={session}", "web-3");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/key?k=held");
            await person.SeeAsync("(leader of web)");
            await (await person.FindAsync("field", "Upload")).UploadFileAsync(typeof(KeyTests).Assembly.Location);
            await person.SeeAsync("Overwrite a key that is held?");
            await person.ClickAsync("Cancel");
            await person.ClickAsync("Edit");
            await person.SeeAsync("Edit a key that is held?");
            await person.PressAsync("Escape");
            Assert.False(await person.Page.EvaluateExpressionAsync<bool>("!!document.querySelector('textarea')"));
            await person.ClickAsync("Edit");
            await person.ClickAsync("Edit all the same");
            await person.FindAsync("field", "Value of held");
        });
    }

    [Fact]
    public async Task A_key_in_the_ninth_folder_is_found_by_two_words()
    {
        await agent.PutAsync("kv/one/two/three/four/five/six/seven/eight/nine/timeout%20of%20the%20db", "deep down");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/kv");
            await person.FillAsync("Find keys", "timeout seven");
            await person.ClickAsync("one/two/three");
            await person.SeeAsync("deep down");
        });
    }

    [Theory]
    [InlineData("odd/a % b # c ? d + e & f")]
    [InlineData("odd/\u00e4\u00f6\u00fc \u00df \u20ac")]
    [InlineData("odd/edit")]
    [InlineData("odd/v@1")]
    public async Task A_key_with_any_characters_is_opened_saved_and_linked(string key)
    {
        string path = string.Join('/', key.Split('/').Select(Uri.EscapeDataString));
        await agent.PutAsync($"kv/{path}", "old");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/kv/odd/");
            await person.ClickAsync(key[4..]);
            await person.ClickAsync("Edit");
            await person.FillAsync($"Value of {key}", "new");
            await SaveAsync(person);
            Assert.Equal("new", await agent.GetAsync($"kv/{path}?raw"));
            await person.OpenAsync($"dc1/kv/{path}/edit");
            await person.SeeHeadingAsync(key);
        });
    }

    [Fact]
    public async Task Deleting_a_folder_leaves_keys_whose_names_begin_like_it()
    {
        foreach (string key in new[] { "app/x", "app/y", "apple", "app" })
            await agent.PutAsync($"kv/{key}", "1");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/kv/app/");
            await person.ClickAsync("More");
            await person.ClickAsync("Delete this folder");
            await person.FillAsync("Type app/", "app/");
            await person.ClickAsync("Delete 2 keys");
            await person.SeeAsync("app/ is deleted");
        });
        string keys = await agent.GetAsync("kv/app?keys");
        Assert.Equal(["app", "apple"], keys.Split('"').Where(static (_, i) => i % 2 == 1));
    }

    [Fact]
    public async Task Bytes_are_the_same_after_they_were_uploaded_and_flags_stay()
    {
        string file = Path.GetTempFileName();
        byte[] bytes = [.. Enumerable.Range(0, 256).Select(static value => (byte)value)];
        await File.WriteAllBytesAsync(file, bytes);
        await agent.PutAsync("kv/binary?flags=9", "text");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/key?k=binary");
            await person.SeeAsync("text");
            await (await person.Page.QuerySelectorAsync("input[type=file]")).UploadFileAsync(file);
            await person.SeeAsync("Saved at index");
            await person.SeeAsync("256 B");
            Assert.Equal(bytes, await person.DownloadAsync("Save to a file"));
        });
        File.Delete(file);
        Assert.Contains($"\"Value\": \"{Convert.ToBase64String(bytes)}\"", await agent.GetAsync("kv/binary"), StringComparison.Ordinal);
        Assert.Contains("\"Flags\": 9,", await agent.GetAsync("kv/binary"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_command_beside_a_button_does_the_same()
    {
        await agent.PutAsync("kv/it's%20here", "1");
        string command = "";
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/key?k=it%27s%20here");
            await person.ClickAsync("Delete");
            await person.SeeAsync("The same as a command");
            command = await person.Page.EvaluateExpressionAsync<string>("document.querySelector('dialog .command code').textContent");
            await person.PressAsync("Escape");
        });
        using Process shell = Process.Start("bash", ["-c", command]);
        await shell.WaitForExitAsync();
        Assert.Equal(HttpStatusCode.NotFound, await agent.StatusOfAsync("/v1/kv/it's%20here"));
    }

    [Fact]
    public async Task A_secret_is_deleted_with_its_history()
    {
        await agent.PutAsync("kv/password", "hunter2");
        await agent.PutAsync("kv/password", "changed");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/key?k=password");
            await person.ClickAsync("History");
            await person.SeeAsync("- changed");
            await person.ClickAsync("Delete with all versions");
            await person.SeeAsync("Delete password with all versions?");
            await person.ClickAsync("Delete with all versions");
            await person.SeeAsync("password and its history are deleted");
        });
        Assert.Equal(HttpStatusCode.NotFound, await agent.StatusOfAsync("/v1/kv/password?history"));
    }

    [Fact]
    public async Task A_folder_of_300_keys_is_moved_without_the_held_one()
    {
        string session = (await agent.PutAsync("session/create", "{}")).Split('"')[3];
        await agent.PutAsync($"kv/move/held?acquire={session}", "x");
        for (int i = 0; i < 300; i++)
            await agent.PutAsync($"kv/move/{i}?flags={i}", $"value {i}");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/kv/move/");
            await person.ClickAsync("More");
            await person.ClickAsync("Move or copy this folder");
            await person.FillAsync("New name", "moved/here");
            await person.ClickAsync("Continue");
            await person.SeeAsync("300 keys moved to moved/here/. Held by sessions, and therefore still here: move/held");
        });
        Assert.Equal(["move/held"], (await agent.GetAsync("kv/move/?keys")).Split('"').Where(static (_, i) => i % 2 == 1));
        Assert.Equal(300, (await agent.GetAsync("kv/moved/?keys")).Split("moved/here/").Length - 1);
        Assert.Contains("\"Flags\": 299,", await agent.GetAsync("kv/moved/here/299"), StringComparison.Ordinal);
    }

    [Fact]
    public Task A_move_that_loses_the_agent_loses_no_key_and_says_what_remains_12() => chromium.WalkAsync(agent.Ui, async person =>
    {
        for (int i = 0; i < 100; i++)
            await agent.PutAsync($"kv/cut/from/{i}", "1");
        await person.OpenAsync("dc1/kv/cut/from/");
        // The second transaction is applied, and its answer is lost.
        await person.Page.EvaluateExpressionAsync("{ const send = fetch; let n = 0; window.fetch = async (url, options) => { const answer = await send(url, options); if (/txn/.test(url) && ++n > 1) throw new TypeError(); return answer; }; }");
        await person.ClickAsync("More");
        await person.ClickAsync("Move or copy this folder");
        await person.FillAsync("New name", "cut/to");
        await person.ClickAsync("Continue");
        await person.SeeAsync("42 keys moved, then it stopped");
        string[] names = [.. (await agent.GetAsync("kv/cut/?keys")).Split('"').Where(static (_, i) => i % 2 == 1).Select(static key => key.Split('/')[^1])];
        Assert.Equal((100, 100), (names.Length, names.Distinct().Count()));
    });

    [Fact]
    public Task Flags_of_64_bits_and_line_ends_survive_an_edit_10() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.PutAsync("kv/windows?flags=3304740253564472344", "a\r\nb\r\n");
        await person.OpenAsync("dc1/key?k=windows");
        await person.ClickAsync("Edit");
        await person.FillAsync("Value of windows", "a\nc\n");
        await SaveAsync(person);
        Assert.Equal("a\r\nc\r\n", await agent.GetAsync("kv/windows?raw"));
        Assert.Contains("3304740253564472344", await agent.GetAsync("kv/windows"), StringComparison.Ordinal);
        await person.FindAsync("button", "Copy as command");
        await person.ClickAsync("Undo");
        await person.SeeAsync("The previous value is restored");
        Assert.Equal("a\r\nb\r\n", await agent.GetAsync("kv/windows?raw"));
    });

    [Fact]
    public Task The_value_of_the_chosen_row_stands_beside_the_list() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.PutAsync("kv/side/one", "first value");
        await person.OpenAsync("dc1/kv/side/");
        await person.SeeRowAsync("one 11 B");
        await person.PressAsync("j");
        await person.SeeAsync("first value");
        await agent.PutAsync("kv/side/one", "second value");
        await person.SeeAsync("second value");
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_edited_key_keeps_its_lease_even_if_it_went_meanwhile(bool goes) => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.PutAsync("kv/leased?ttl=1h", "old");
        await person.OpenAsync("dc1/key?k=leased");
        await person.SeeAsync("lease 1h0m0s");
        await person.ClickAsync("Edit");
        await person.FillAsync("Value of leased", "new");
        if (goes)
        {
            await agent.DeleteAsync("kv/leased");
            await person.ClickAsync("Keep mine");
        }

        await person.ClickAsync("Save");
        await person.SeeAsync("Its lease of 1h0m0s begins again");
        await person.ClickAsync("Save");
        await person.SeeAsync("Saved at index");
        Assert.Contains("1h0m0s", await agent.GetAsync("kv/leased"), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_move_leaves_leased_keys_and_says_so_before_and_after() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await Task.WhenAll(agent.PutAsync("kv/crew/anna?ttl=1h"), agent.PutAsync("kv/crew/plan"));
        await person.OpenAsync("dc1/kv/crew/");
        await person.ClickAsync("More");
        await person.ClickAsync("Move or copy");
        await person.SeeAsync("Keys with a lease or a lock are left out");
        await person.FillAsync("New name", "team");
        await person.ClickAsync("Continue");
        await person.SeeAsync("1 key moved to team/. Left out for their leases: crew/anna");
        Assert.Contains("1h0m0s", await agent.GetAsync("kv/crew/anna"), StringComparison.Ordinal);
    });

    [Fact]
    public Task An_import_names_the_leases_that_it_ends_also_outside_the_open_folder() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await Task.WhenAll(agent.PutAsync("kv/in/leased?ttl=1h"), agent.PutAsync("kv/in/same?ttl=1h"), agent.PutAsync("kv/in/flag"));
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, """[{"key": "in/deep/new", "value": ""}, {"key": "in/leased", "value": "MQ=="}, {"key": "in/same", "value": ""}, {"key": "in/flag", "flags": 1, "value": ""}]""");
        await person.OpenAsync("dc1/kv/elsewhere/");
        await person.ClickAsync("More");
        await (await person.FindAsync("field", "Import a file")).UploadFileAsync(file);
        await person.SeeRowAsync("1 new key, 2 changed, 1 the same. The import ends the lease of 1 key, which will then stay for good: in/leased");
        File.Delete(file);
        await person.ClickAsync("Write 3 keys");
        await person.SeeAsync("3 keys written");
        Assert.Equal("1", await agent.GetAsync("kv/in/leased?raw"));
    });

    [Fact]
    public Task Selected_text_of_a_value_stays_selected_while_the_page_is_drawn_again() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.PutAsync("kv/selected", "take me");
        await person.OpenAsync("dc1/key?k=selected");
        await person.SeeAsync("take me");
        await person.Page.EvaluateExpressionAsync("getSelection().selectAllChildren(main.querySelector('pre'))");
        await person.PressAsync(".");
        await person.SeeAsync("paused");
        Assert.Equal("take me", await person.Page.EvaluateExpressionAsync<string>("getSelection().toString()"));
    });

    private static async Task SaveAsync(Person person)
    {
        await person.PressAsync("Control", "s");
        await person.SeeAsync("Save these changes?");
        await person.PressAsync("Enter");
        await person.SeeAsync("Saved at index");
    }
}
