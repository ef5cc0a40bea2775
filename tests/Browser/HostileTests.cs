using System.Net;

namespace Praetor.Tests.Browser;

/// <summary>Stored text stays text, and other sites get nothing done (ui 1.6, 1.8).</summary>
public sealed class HostileTests(Chromium chromium, DevAgent agent) : IClassFixture<DevAgent>
{
    private const string Markup = "<img src=x onerror=alert(1)><script>alert(2)</script>\u202e\"'";

    [Fact]
    public async Task Hostile_data_is_shown_as_text()
    {
        string text = DevAgent.TextOf(Markup), name = Uri.EscapeDataString(Markup), line = Markup.PadRight(500_000, 'x');
        await agent.PutAsync("catalog/register", $$"""
            {"Node": {{text}}, "Address": {{text}}, "NodeMeta": {"a": {{text}}}, "Service": {"Service": {{text}}, "Tags": [{{text}}], "Meta": {"a": {{text}}, "b": "javascript:alert(3)"} },
             "Check": {"CheckID": "c", "Name": {{text}}, "ServiceID": {{text}}, "Status": "critical", "Notes": {{text}}, "Output": {{DevAgent.TextOf(line)}}} }
            """);
        // Paths cannot hold the mark.
        string key = Uri.EscapeDataString(Markup.Replace("\u202e", "", StringComparison.Ordinal));
        await agent.PutAsync($"kv/{key}", line);
        using var broken = new ByteArrayContent([.. "<img src=x>"u8, 0xff, 0xc0]);
        (await agent.Process.Http.PutAsync("/v1/kv/broken", broken)).Dispose();
        await agent.PutAsync("event/fire/evil", Markup);
        await agent.PutAsync("session/create", $$"""{"Name": {{text}}, "Node": {{text}}, "NodeChecks": []}""");
        using var query = new StringContent($$"""{"Name": "q", "Service": {"Service": {{text}}} }""");
        (await agent.Process.Http.PostAsync("/v1/query", query)).Dispose();
        await agent.PutAsync("connect/intentions/exact?source=a&destination=b", $$"""{"Action": "allow", "Description": {{text}}}""");
        string[] paths =
        [
            "", "services", $"services/{name}", $"services/{name}/checks", $"services/{name}/tags", $"services/{name}/topology", $"services/{name}/changes", $"services/{name}/{name}/{name}", "nodes", $"nodes/{name}", $"nodes/{name}/metadata",
            "kv", $"key?k={key}", "key?k=broken", "events", "locks", "queries", "changes", "intentions", "config/service-intentions/b",
        ];
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("");
            foreach (string path in paths)
            {
                await person.ShowAsync($"dc1/{path}");
                await person.SeeAsync("<img src=x");
                Assert.Equal((path, 0), (path, await person.Page.EvaluateExpressionAsync<int>("main.querySelectorAll('img, script, [href^=javascript]').length + main.scrollWidth - main.clientWidth")));
            }
        });
    }

    [Fact]
    public Task A_stored_page_or_script_does_not_run_19() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.PutAsync("kv/page.html", "<!doctype html><script>document.title = 'ran'</script>");
        await person.OpenAsync("/v1/kv/page.html?raw");
        await person.SeeAsync("<script>");
        Assert.NotEqual("ran", await person.Page.GetTitleAsync());
    });

    [Fact]
    public async Task A_page_of_another_site_cannot_write_18()
    {
        await using PrefixProxy site = await PrefixProxy.StartAsync(new Uri(agent.Ui));
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            // Not a tab of the UI: this one may ask other hosts.
            await using PuppeteerSharp.IPage foreign = await person.Page.BrowserContext.NewPageAsync();
            await foreign.GoToAsync(new Uri(new Uri(site.Ui), "../v1/status/leader").AbsoluteUri);
            await foreign.EvaluateFunctionAsync("async (to, body) => { await fetch(to, { method: 'POST', mode: 'no-cors', body }); }", new Uri(new Uri(agent.Ui), "/v1/query").AbsoluteUri, """{"Name": "forged", "Service": {"Service": "x"}}""");
        });
        Assert.Equal(HttpStatusCode.NotFound, await agent.StatusOfAsync("/v1/query/forged/execute"));
    }
}
