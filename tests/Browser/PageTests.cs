using PuppeteerSharp;

namespace Praetor.Tests.Browser;

/// <summary>Every page can be used by everybody: no finding of axe-core, in light and dark, and nothing lost on a narrow screen (ui 1.7).</summary>
public sealed class PageTests(Chromium chromium, StatusTests.Shop agent) : IClassFixture<StatusTests.Shop>
{
    private static readonly string[] s_pages =
    [
        "dc1", "dc1/services", "dc1/services/db", "dc1/services/db/checks", "dc1/services/db/dns", "dc1/services/db/tags", "dc1/services/db/m1/db-1", "dc1/nodes", "dc1/nodes/n1", "dc1/nodes/n1/lock-sessions",
        "dc1/kv", "dc1/key?k=a/b", "dc1/kv/create", "dc1/locks", "dc1/events", "dc1/changes", "dc1/intentions", "dc1/intentions/create", "dc1/config", "dc1/gateways", "dc1/acls", "dc1/acls/explain", "dc1/peers",
        "dc1/queries", "dc1/operator", "dc1/agent", "dc1/api", "settings", "dc1/nowhere", "dc1/services/db/topology", "dc1/services/db/intentions", "dc1/services/db/routing", "dc1/services/db/changes",
        "dc1/map", "dc1/nodes/m1/service-instances", "dc1/config/service-defaults/db?new=1", "*/",
    ];

    [Theory]
    [InlineData("light")]
    [InlineData("dark")]
    public Task Axe_finds_nothing(string theme) => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.PreferAsync(MediaFeature.PrefersColorScheme, theme);
        await person.OpenAsync("");
        foreach (string path in s_pages)
        {
            await person.ShowAsync(path);
            Assert.Empty((await person.FindingsAsync()).Select(found => $"{path}: {found}"));
        }
    });

    [Theory]
    [InlineData(320, 640)]
    [InlineData(640, 380)]
    public Task A_narrow_or_zoomed_screen_is_wide_enough(int width, int height) => chromium.WalkAsync(agent.Ui, async person =>
    {
        // The same as 1280 pixels at 400 % and at 200 %.
        await person.ResizeAsync(width, height);
        await person.PreferAsync(MediaFeature.PrefersReducedMotion, "reduce");
        await person.OpenAsync("");
        foreach (string path in s_pages)
        {
            await person.ShowAsync(path);
            Assert.Equal($"{path}: 0", $"{path}: {await person.Page.EvaluateExpressionAsync<int>("Math.max(document.documentElement.scrollWidth - innerWidth, main.scrollWidth - main.clientWidth, 0)")}");
        }

        await person.ClickAsync("Menu");
        await person.ClickAsync("Services");
        await person.SeeHeadingAsync("Services");
    });
}
