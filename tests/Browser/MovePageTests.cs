using PuppeteerSharp;

namespace Praetor.Tests.Browser;

/// <summary>The page of the move from Consul (ui 4.17), with planted answers.</summary>
public sealed class MovePageTests(Chromium chromium, DevAgent agent) : IClassFixture<DevAgent>
{
    private const string Address = "../v1/operator/move/ui";

    /// <summary>Answers one route with <c>window.planted</c>, if the request has the token <c>secret</c>.</summary>
    private const string Plant = """
        (route, planted, secret) => {
          const { fetch: send } = window;
          window.planted = planted;
          window.fetch = async (url, options) => new URL(url).pathname !== route ? send(url, options)
            : (options.headers['X-Consul-Token'] ?? '') !== secret ? new Response('Permission denied', { status: 403 })
            : new Response(window.planted || 'The leader is gone.', { status: window.planted ? 200 : 500 });
        }
        """;

    private const string Stopped = """
        {"Phase":"copying","CopyIndex":812,"CopiedAt":"2026-03-01T10:00:00Z","Attempt":2,"Abort":"<i>late","HoldMs":340,"Next":"Go on.",
         "Hosts":[{"Node":"s1","Address":"10.0.0.1","Server":true,"State":"front"},{"Node":"<b>c2","Address":"10.0.0.3","State":"consul"}],
         "Obstacles":[{"Subject":"<b>c2","Text":"<img src=x> is old.","Remedy":"Renew it.","CanGiveUp":true}]}
        """;

    [Fact]
    public Task It_asks_for_a_token_and_shows_the_status_as_text() => WalkAsync(Stopped, "root", static async person =>
    {
        await person.SeeAsync("Permission denied");
        Assert.Empty(await person.FindingsAsync());
        await person.FillAsync("Token", "root");
        await person.PressAsync("Enter");

        await person.SeeRowAsync("Phase copying Hosts 1 front, 1 consul");
        await person.SeeRowAsync("Aborted attempt 2: <i>late Hold attempt 2 held writes for 340 ms Next Go on.");
        await person.SeeRowAsync("1 obstacle <b>c2 <img src=x> is old. Remedy: Renew it. Or name it in -give-up.");
        await person.SeeRowAsync("need attention <b>c2 consul client at 10.0.0.3");
        foreach (string scheme in new[] { "light", "dark" })
        {
            await person.PreferAsync(MediaFeature.PrefersColorScheme, scheme);
            Assert.Empty(await person.FindingsAsync());
        }
    });

    [Fact]
    public Task It_asks_again_and_marks_a_status_that_may_be_old() => WalkAsync(Stopped, "", static async person =>
    {
        await person.SeeAsync("copying");

        await person.Page.EvaluateExpressionAsync("planted = ''");

        await person.SeeRowAsync("The leader is gone. This is the last known status. Phase copying");
    });

    [Fact]
    public Task Of_5000_hosts_it_lists_20()
    {
        string hosts = string.Join(',', Enumerable.Range(0, 5000).Select(static i => $$"""{"Node":"n{{i}}","State":"front"}"""));
        return WalkAsync($$"""{"Phase":"switched","Hosts":[{{hosts}}]}""", "", static person => person.SeeAsync("And 4,980 more"));
    }

    [Fact]
    public Task The_finding_of_the_overview_leads_to_it() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.Page.EvaluateFunctionOnNewDocumentAsync(Plant, "/v1/operator/doctor",
            """{"Findings":[{"Severity":"warning","Topic":"move","Text":"Not finished.","Remedy":"Finish."}]}""", "");
        await person.OpenAsync("dc1");

        await person.ClickAsync("Show the move");

        await person.SeeHeadingAsync("The move from Consul");
    });

    private Task WalkAsync(string status, string secret, Func<Person, Task> journey) => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.Page.EvaluateFunctionOnNewDocumentAsync(Plant, "/v1/operator/move", status, secret);
        await person.OpenAsync(Address);
        await journey(person);
    });
}
