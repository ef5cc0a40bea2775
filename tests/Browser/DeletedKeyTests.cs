using System.Net;

namespace Praetor.Tests.Browser;

/// <summary>A folder shows its deleted keys, and brings them back (ui 4.6).</summary>
public sealed class DeletedKeyTests(Chromium chromium, DevAgent agent) : IClassFixture<DevAgent>
{
    [Fact]
    public Task An_emptied_folder_shows_its_deleted_keys_and_brings_one_back() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await Task.WhenAll(agent.PutAsync("kv/one/a", "1"), agent.PutAsync("kv/one/ab", "2"));
        await agent.DeleteAsync("kv/one/?recurse");
        await person.OpenAsync("dc1/kv/one/");
        await person.SeeAsync("one/ab");
        await person.AssertAccessibleAsync();
        await person.ClickAsync("Bring back one/a");
        await person.SeeAsync("1 key brought back.");
        await person.SeeAsync("exists again");
        Assert.Equal("1", await agent.GetAsync("kv/one/a?raw"));
        Assert.Equal(HttpStatusCode.NotFound, await agent.StatusOfAsync("/v1/kv/one/ab"));
    });

    [Fact]
    public Task Flags_and_binary_and_long_values_come_back_as_they_were() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.PutAsync("txn", """
            [{"KV": {"Verb": "set", "Key": "exact/binary", "Value": "AP+A/g==", "Flags": 18446744073709551615}}]
            """);
        await agent.PutAsync("kv/exact/long?flags=3304740253564472344", new string('v', 500_000));
        await agent.PutAsync("kv/exact/void");
        string before = await ContentAsync("exact/");
        await agent.DeleteAsync("kv/exact/?recurse");
        await person.OpenAsync("dc1/kv/exact/");
        await person.ClickAsync("Bring back all");
        await person.ClickAsync("Bring back 3 keys");
        await person.SeeAsync("3 keys brought back.");
        Assert.Equal(before, await ContentAsync("exact/"));
    });

    [Fact]
    public Task More_keys_than_a_page_come_back_and_newer_ones_stay() => chromium.WalkAsync(agent.Ui, async person =>
    {
        IEnumerable<string> writes = Enumerable.Range(0, 600).Select(static i => $$$"""{"KV": {"Verb": "set", "Key": "many/{{{i}}}"}}""");
        foreach (string[] some in writes.Chunk(100))
            await agent.PutAsync("txn", $"[{string.Join(',', some)}]");
        await agent.DeleteAsync("kv/many/?recurse");
        await agent.PutAsync("kv/many/7", "newer");
        await person.OpenAsync("dc1/kv/many/");
        await person.ClickAsync("Deleted keys");
        await person.SeeAsync("More than 500");
        await person.ClickAsync("Bring back all");
        await person.ClickAsync("Bring back 599 keys");
        await person.SeeAsync("599 keys brought back. Skipped 1 newer key: many/7.");
        Assert.Equal(600, (await agent.GetAsync("kv/many/?keys")).Split("many/").Length - 1);
        Assert.Equal("newer", await agent.GetAsync("kv/many/7?raw"));
    });

    [Fact]
    public Task A_key_that_is_written_at_the_last_moment_stays() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await Task.WhenAll(agent.PutAsync("kv/race/a", "old"), agent.PutAsync("kv/race/b", "old"));
        await agent.DeleteAsync("kv/race/?recurse");
        await person.OpenAsync("dc1/kv/race/");
        await person.Page.EvaluateExpressionAsync("""
            { const send = fetch; window.fetch = async (url, options) => {
              if (/txn/.test(url)) await send('/v1/kv/race/b', { method: 'PUT', body: 'newer' });
              return send(url, options); }; }
            """);
        await person.ClickAsync("Bring back all");
        await person.ClickAsync("Bring back 2 keys");
        await person.SeeAsync("1 key brought back. Skipped 1 newer key: race/b.");
        Assert.Equal(("old", "newer"), (await agent.GetAsync("kv/race/a?raw"), await agent.GetAsync("kv/race/b?raw")));
    });

    [Fact]
    public Task One_delete_is_undone_without_an_earlier_one() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await Task.WhenAll(agent.PutAsync("kv/two/a/1"), agent.PutAsync("kv/two/a/2"), agent.PutAsync("kv/two/meant"));
        await agent.DeleteAsync("kv/two/meant");
        await agent.DeleteAsync("kv/two/?recurse");
        await person.OpenAsync("dc1/kv/two/");
        await person.ClickAsync("All of this delete");
        await person.ClickAsync("Bring back 2 keys");
        await person.SeeAsync("2 keys brought back.");
        Assert.Equal(HttpStatusCode.NotFound, await agent.StatusOfAsync("/v1/kv/two/meant"));
    });

    [Fact]
    public Task A_folder_that_never_had_keys_says_so() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.OpenAsync("dc1/kv/never/");
        await person.SeeAsync("There are no keys here.");
    });

    /// <summary>The entries of a prefix without their indexes.</summary>
    private async Task<string> ContentAsync(string prefix) => string.Concat(
        (await agent.GetAsync($"kv/{prefix}?recurse&pretty")).Split('\n')
            .Where(static line => !line.Contains("Index\"", StringComparison.Ordinal)));
}
