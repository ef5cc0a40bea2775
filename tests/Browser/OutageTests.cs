using System.Text.Json;

namespace Praetor.Tests.Browser;

/// <summary>In a large outage, the first screen names the cause and each service that is down (ui 4.1).</summary>
public sealed class OutageTests(Chromium chromium)
{
    /// <summary>The text that is seen without scrolling.</summary>
    private const string FirstScreen = """
        () => {
          const texts = [], nodes = document.createTreeWalker(main, NodeFilter.SHOW_TEXT), range = new Range();
          while (nodes.nextNode()) {
            range.selectNode(nodes.currentNode);
            if (range.getBoundingClientRect().bottom <= innerHeight) texts.push(nodes.currentNode.data);
          }
          return texts.join('').replace(/\s+/g, ' ');
        }
        """;

    [Fact]
    public async Task A_lost_rack_is_one_line_below_the_services_that_went_with_it()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        await Estate.WithLostRackAsync(agent);
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            string screen = await FirstScreenAsync(person, "42 services and 40 nodes need attention");
            Assert.Matches("cart-db.*0 of 40 ok.*Called by basket, checkout.*api.*0 of 1 ok.*40 of 40 nodes with rack=r7 are down", screen);
            Assert.DoesNotContain("m281", await person.TextAsync(), StringComparison.Ordinal);
            await person.ClickAsync("Show the nodes");
            await person.SeeAsync("40 of 2,001");
        });
    }

    [Fact]
    public async Task The_list_of_services_begins_with_the_largest_lost_share()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var estate = new Estate(agent);
        for (int node = 0; node < 4; node++)
        {
            estate.AddNode(node);
            foreach ((string service, int lost) in new[] { ("a", 1), ("b", 4), ("c", 3) })
                estate.Add(node, service, node < lost ? "refused" : null);
        }

        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            await person.OpenAsync("dc1/services");
            await person.SeeAsync("4 of 4");
            Assert.Matches(@"(?s)\bb\s+0 of 4 ok.*\bc\s+1 of 4 ok.*\ba\s+3 of 4 ok", await person.TextAsync());
            Assert.Equal("0 of 4 ok", await person.ReadAsync(".row b.bad"));
        });
    }

    [Fact]
    public async Task A_bad_deploy_is_named_by_its_tag()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var estate = new Estate(agent);
        for (int node = 0; node < 200; node++)
        {
            bool isNew = node % 9 == 1;
            estate.AddNode(node);
            estate.Add(node, $"svc-{node % 20}");
            estate.Add(node, "web", isNew ? $"dial tcp {Estate.AddressOf(node)}:80: connection refused" : null, isNew ? "v2" : "v1");
        }

        estate.Add(1, "web-admin", "no such template", "v2");
        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            string screen = await FirstScreenAsync(person, "2 services need attention");
            Assert.Matches(@"web-admin.*0 of 1 ok.*23 of 23 instances of web with tag v2 fail.*dial tcp \*: connection refused", screen);
            await person.ShowAsync("dc1/services/web");
            await person.SeeAsync("on 23 instances");
        });
    }

    [Fact]
    public async Task A_database_leads_the_twenty_services_that_it_takes_with_it()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var estate = new Estate(agent);
        estate.AddNode(0);
        estate.Add(0, "postgres", "could not write to file: no space left on device");
        for (int node = 1; node < 400; node++)
        {
            string output = $"HTTP GET http://{Estate.AddressOf(node)}/health: 503 Output: dial tcp 10.0.0.1:5432: connection refused";
            estate.AddNode(node);
            estate.Add(node, $"service-{node % 100:00}", node % 5 == 1 ? output : null);
        }

        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            string screen = await FirstScreenAsync(person, "21 services need attention");
            Assert.Matches("Down ?postgres.*80 instances of 20 services fail alike.*10.0.0.1:5432.*the address of postgres", screen);
            Assert.All(Enumerable.Range(0, 20), at => Assert.Contains($"service-{(at * 5) + 1:00}", screen, StringComparison.Ordinal));
        });
    }

    [Fact]
    public async Task The_end_of_a_chain_of_calls_leads_although_its_caller_has_more_callers()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var estate = new Estate(agent);
        estate.AddNode(0);
        foreach (string line in new[] { "web api", "shop api", "mobile api", "api store", "store" })
        {
            estate.AddToMesh(0, line.Split(' ')[0], line.Split(' ')[1..]);
            estate.Add(0, line.Split(' ')[0], "broken");
        }

        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
            Assert.Matches("Down ?store.*Called by api ?api", await FirstScreenAsync(person, "5 services need attention")));
    }

    [Fact]
    public async Task Two_hundred_unrelated_failures_get_no_cause()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var (estate, random) = (new Estate(agent), new Random(1));
        int[] nodes = [.. Enumerable.Range(0, 2000)];
        random.Shuffle(nodes);
        foreach ((int at, int node) in nodes.Index())
        {
            string[] outputs = [$"dial tcp {Estate.AddressOf(node)}:80: connection refused", "TTL expired", $"queue has {at} items"];
            estate.AddNode(node);
            estate.Add(node, $"svc-{random.Next(400)}", at < 200 ? outputs[at % 3] : null, $"v{random.Next(2)}");
        }

        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            Assert.Contains("Partly down", await FirstScreenAsync(person, "services need attention"), StringComparison.Ordinal);
            Assert.DoesNotContain("Causes", await person.TextAsync(), StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Markup_in_meta_and_outputs_stays_text()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        var estate = new Estate(agent);
        for (int node = 0; node < 50; node++)
        {
            estate.AddNode(node, isDown: node < 5, node < 5 ? Estate.Markup : "good");
            estate.Add(node, Estate.Markup, node % 8 == 7 ? $"10.9.9.9:1 says {Estate.Markup}" : null);
        }

        await estate.WriteAsync();
        await chromium.WalkAsync(agent.Ui, static async person =>
        {
            string screen = await FirstScreenAsync(person, $"with rack={Estate.Markup} are down");
            Assert.Contains($"instances of {Estate.Markup} fail alike", screen, StringComparison.Ordinal);
            Assert.Equal(0, await person.Page.EvaluateExpressionAsync<int>("main.querySelectorAll('img').length"));
        });
    }

    [Fact]
    public async Task An_import_is_one_line_and_hides_no_earlier_change()
    {
        await using DevAgent agent = await DevAgent.StartAsync("");
        await agent.PutAsync("config", """{"Kind": "service-defaults", "Name": "earlier"}""");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1");
            await person.SeeAsync("service-defaults/earlier");
            foreach (int[] keys in Enumerable.Range(0, 2000).Chunk(100))
            {
                var writes = keys.Select(static key => new { KV = new { Verb = "set", Key = $"k{key}" } });
                await agent.PutAsync("txn", JsonSerializer.Serialize(writes));
            }

            await person.SeeAsync("2,000 keys written");
            await person.SeeAsync("service-defaults/earlier");
            await person.ClickAsync("2,000 keys written");
            await person.SeeAsync("900 not shown");
        });
    }

    private static async Task<string> FirstScreenAsync(Person person, string headline)
    {
        await person.OpenAsync("dc1");
        await person.SeeAsync(headline);
        await person.AssertAccessibleAsync();
        return await person.Page.EvaluateFunctionAsync<string>(FirstScreen);
    }
}
