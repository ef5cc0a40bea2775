namespace Praetor.Tests.Browser;

/// <summary>The map of the whole mesh (ui 4.16).</summary>
public sealed class MapTests(Chromium chromium)
{
    private const string Boxes = "[...main.querySelectorAll('.map li')]";

    [Fact]
    public async Task A_small_mesh_is_shown_whole_with_its_failing_and_denied_calls()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        await Estate.WithShopAsync(agent);
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/map");
            await person.SeeAsync("11 services, 13 calls.");
            await person.SeeRowAsync("payments, stock -> db failing db has no healthy instance");
            await person.SeeRowAsync("mail -> users denied");
            Assert.Equal((3, 1), (await ArrowsAsync(person, "failing"), await ArrowsAsync(person, "denied")));
            await person.AssertAccessibleAsync();
            await agent.PutAsync("connect/intentions/exact?source=mail&destination=users", """{"Action": "allow"}""");
            await person.SeeNoLongerAsync("no intention allows it");
        });
    }

    [Fact]
    public async Task A_large_mesh_folds_and_starts_at_what_is_hurt()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var (estate, random) = (new Estate(agent), new Random(1));
        estate.AddNode(0);
        for (int service = 0; service < 500; service++)
            estate.AddToMesh(0, $"svc-{service}", [.. Enumerable.Range(0, 3).Select(_ => $"svc-{random.Next(500)}").Distinct()]);
        estate.Add(0, "svc-417", "out of memory");
        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            await person.OpenAsync("dc1/map");
            await person.SeeAsync("services folded");
            Assert.Contains("svc-417", await person.ReadAsync(".map li.critical"), StringComparison.Ordinal);
            Assert.InRange(await person.Page.EvaluateExpressionAsync<int>($"{Boxes}.length"), 20, 80);
            Assert.True(await person.Page.EvaluateExpressionAsync<bool>($$"""
                {{Boxes}}.map(box => box.getBoundingClientRect()).every((box, _, all) =>
                  box.bottom <= innerHeight && box.right <= innerWidth
                  && all.filter(other => other.left === box.left && Math.abs(other.top - box.top) < box.height).length === 1)
                """), "boxes are in sight, and do not overlap");
            await person.AssertAccessibleAsync();
            await person.FillAsync("Start at a service", "svc-3");
            await person.PressAsync("Enter");
            await person.SeeAsync("Around svc-3.");
            Assert.Contains("svc-3", await person.ReadAsync(".map li[aria-current]"), StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_service_that_misses_some_instances_is_not_as_red_as_a_lost_one()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var estate = new Estate(agent);
        for (int node = 0; node < 3; node++)
        {
            estate.AddNode(node);
            estate.AddToMesh(node, "web", "db");
        }

        estate.Add(0, "web", "slow");
        estate.Add(0, "db", "disk full");
        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            await person.OpenAsync("dc1/map");
            Assert.Matches(@"web\s+2 of 3 ok", await person.ReadAsync(".map li.partly:has([aria-label='partly down'])"));
            Assert.Matches(@"db\s+0 of 1 ok", await person.ReadAsync(".map li.critical"));
            Assert.Equal(2, await person.Page.EvaluateExpressionAsync<int>(
                $"new Set({Boxes}.map(box => getComputedStyle(box).backgroundColor)).size"));
            await person.AssertAccessibleAsync();
        });
    }

    [Fact]
    public async Task A_deregistered_service_that_is_still_called_is_red_and_leads_those_that_are_down()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var estate = new Estate(agent);
        estate.AddNode(0);
        estate.AddNode(1);
        estate.AddToMesh(0, "web", "db");
        estate.AddToMesh(1, "db");
        estate.Add(0, "web", "no database");
        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/map");
            await person.ReadAsync(".map li.passing");
            await agent.PutAsync("catalog/deregister", """{"Node": "m1"}""");
            await person.SeeRowAsync("web -> db failing db is not registered");
            Assert.Contains("no instance", await person.ReadAsync(".map li.critical:has([title=db])"), StringComparison.Ordinal);
            await person.OpenAsync("dc1");
            await person.SeeRowAsync("2 services need attention Down db no instance Nothing is registered Called by web");
            await person.AssertAccessibleAsync();
        });
    }

    [Fact]
    public async Task Names_stay_text_and_a_circle_is_drawn()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var estate = new Estate(agent);
        estate.AddNode(0);
        estate.AddToMesh(0, Estate.Markup, "__proto__");
        estate.AddToMesh(0, "__proto__", Estate.Markup);
        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            await person.OpenAsync("dc1/map");
            await person.SeeAsync(Estate.Markup);
            Assert.Equal(2, await ArrowsAsync(person, "usual"));
            Assert.Equal(0, await person.Page.EvaluateExpressionAsync<int>("main.querySelectorAll('img').length"));
        });
    }

    private static Task<int> ArrowsAsync(Person person, string kind) =>
        person.Page.EvaluateExpressionAsync<int>($"main.querySelector('.map .{kind} .line').getAttribute('d').split('M').length - 1");
}
