namespace Praetor.Tests.Browser;

/// <summary>Every list that can grow has all its rows within reach, and only a screenful in the document (ui 3.5).</summary>
public sealed class LongListTests(Chromium chromium, LongListTests.Crowd agent) : IClassFixture<LongListTests.Crowd>
{
    private const string ToTheEnd = "(table => !!table && (table.scrollTop = 1e9, table.scrollTop > 0))(document.querySelector('.table:has(.row)'))";

    [Fact]
    public Task The_last_row_is_reached_and_the_document_stays_small_9() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("");
        string[] paths =
        [
            "services/web", "services/web/checks", "services/web/intentions", "nodes/m1/service-instances", "nodes/n1/lock-sessions?sort=name", "locks?sort=name", "locks?by=key",
            "acls/tokens?sort=Description", "acls/policies?sort=Name", "intentions", "config/service-defaults", "queries?sort=name", "events?sort=Name",
        ];
        foreach (string path in paths)
        {
            await person.ShowAsync($"dc1/{path}");
            await ScrollAsync(person);
            await person.SeeAsync("row-149");
            Assert.InRange(await person.Page.EvaluateExpressionAsync<int>("main.querySelectorAll('[role=row], tr, .card').length"), 2, 120);
            Assert.Empty(await person.FindingsAsync());
        }
    });

    [Fact]
    public Task Instances_are_filtered_and_further_reasons_come_on_request() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/services/web");
        await person.SeeAsync("147 not shown");
        await person.ClickAsync("Show more");
        await person.SeeAsync("reason 005");
        await person.FillAsync("Filter", "row-140");
        await person.SeeRowAsync("m1 row-140");
        await person.FillAsync("Filter", "absent");
        await person.ClickAsync("Clear");
        await person.SeeRowAsync("m1 row-000");
    });

    [Fact]
    public Task A_new_key_waits_and_further_pages_stay_while_the_list_is_scrolled() => chromium.WalkAsync(agent.Ui, async person =>
    {
        foreach (int[] keys in Enumerable.Range(0, 600).Chunk(100))
            await agent.PutAsync("txn", $"[{string.Join(',', keys.Select(static key => $$$"""{"KV": {"Verb": "set", "Key": "many/key-{{{key:000}}}"}}"""))}]");
        await person.OpenAsync("dc1/kv/many/");
        await ScrollAsync(person);
        await person.SeeAsync("key-499");
        await person.ClickAsync("More than 500");
        await person.SeeAsync("key-500");
        await ScrollAsync(person);
        await person.SeeAsync("key-599");
        await agent.PutAsync("kv/many/key-598b");
        await person.SeeAsync("1 new");
        Assert.DoesNotContain("key-598b", await person.TextAsync(), StringComparison.Ordinal);
        await person.ClickAsync("1 new");
        await person.SeeAsync("key-598b");
    });

    [Fact]
    public Task A_change_behind_hundreds_of_others_is_found_by_its_kind() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1");
        await person.ClickAsync("Changes: Nodes");
        await person.SeeRowAsync("n1 became the leader");
    });

    private static Task ScrollAsync(Person person) => person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>(ToTheEnd), "list that scrolls");

    /// <summary>An agent with more of everything than a document may hold.</summary>
    public sealed class Crowd : DevAgent
    {
        protected override string Token => "11111111-1111-1111-1111-111111111111";

        protected override string Configuration => $$"""acl { enabled = true tokens { initial_management = "{{Token}}" default = "{{Token}}" } }""";

        protected override async Task FillAsync()
        {
            await Process.WaitAsync(async () => (await GetAsync("health/node/n1")).Contains("serfHealth", StringComparison.Ordinal), "a node for sessions");
            for (int i = 0; i < 150; i++)
            {
                string name = $"row-{i:000}", named = $$"""{"Name": "{{name}}"}""";
                await PutAsync("catalog/register", $$"""
                    {"Node": "m1", "Address": "10.0.0.1", "Service": {"Service": "web", "ID": "{{name}}"}, "Check": {"Name": "{{name}}", "ServiceID": "{{name}}", "Output": "reason {{i:000}}"} }
                    """);
                await PutAsync($"kv/{name}?acquire={(await PutAsync("session/create", named)).Split('"')[3]}");
                await PutAsync("acl/policy", named);
                await PutAsync("acl/token", $$"""{"Description": "{{name}}"}""");
                await PutAsync($"connect/intentions/exact?source={name}&destination=web", """{"Action": "allow"}""");
                await PutAsync("config", $$"""{"Kind": "service-defaults", "Name": "{{name}}"}""");
                await PutAsync($"event/fire/{name}");
                using var query = new StringContent($$"""{"Name": "{{name}}", "Service": {"Service": "web"} }""");
                (await Process.Http.PostAsync("/v1/query", query)).Dispose();
            }
        }
    }
}
