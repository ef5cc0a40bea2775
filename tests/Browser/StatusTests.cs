using System.Net;

namespace Praetor.Tests.Browser;

/// <summary>What an engineer sees when something breaks, and how to get there (ui 7).</summary>
public sealed class StatusTests(Chromium chromium, StatusTests.Shop agent) : IClassFixture<StatusTests.Shop>
{
    /// <summary>Paths of Consul's UI and of ours, with their headings (ui 3.7).</summary>
    private static readonly (string Path, string Heading)[] s_pages =
    [
        ("dc1", "Overview"), ("dc1/services", "Services"), ("dc1/overview", "Overview"), ("dc1/overview/server-status", "Operator"), ("dc1/overview/license", "Overview"),
        ("dc1/services/db/instances", "db"), ("dc1/services/db/topology", "db"), ("dc1/services/db/upstreams", "db"), ("dc1/services/db/intentions/create", "db"),
        ("dc1/services/db/instances/m1/db-1/health-checks", "db-1"), ("dc1/services/db/m1/db-1", "db-1"), ("dc1/nodes", "Nodes"), ("dc1/nodes/m1/round-trip-time", "m1"),
        ("dc1/kv", "Key/Value"), ("dc1/kv/a/", "Key/Value / a"), ("dc1/kv/a/b/edit", "a/b"), ("dc1/kv/a/create", "New key"), ("dc1/kv/create", "New key"), ("dc1/key?k=a/edit", "a/edit"),
        ("dc1/intentions", "Intentions"), ("dc1/intentions/create", "New intention"), ("dc1/intentions/default:default:web:default:default:db", "web -> db"),
        ("dc1/acls", "Access"), ("dc1/acls/tokens", "Access"), ("dc1/acls/explain", "Why is this denied?"), ("dc1/peers", "Peers and datacenters"), ("dc1/peers/east/addresses", "Peers / east"),
        ("dc1/routing-config/db", "Config entries of db"), ("settings", "Settings"), ("setting", "Settings"), ("~default/dc1/nodes", "Nodes"), ("_default/~default/dc1/nodes", "Nodes"),
        ("~other/dc1/nodes", "Not part of this edition"), ("dc9/services", "There is no datacenter dc9"), ("dc1/nowhere", "Nothing is here"), ("dc1/locks", "Locks and sessions"),
        ("dc1/events", "Events"), ("dc1/config", "Config entries"), ("dc1/gateways", "Gateways"), ("dc1/queries", "Prepared queries"), ("dc1/changes", "Recent changes"),
        ("dc1/operator", "Operator"), ("dc1/agent", "Agent n1"), ("dc1/api", "API"),
    ];

    [Fact]
    public Task A_failing_check_joins_the_troubles_with_its_output() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.OpenAsync("");
        await person.SeeAsync("db");
        await person.Page.EvaluateExpressionAsync("window.isSame = true");
        await agent.RegisterAsync("m1", "shop", "critical", "out of money");
        await person.SeeAsync("http: out of money");
        string troubles = await person.Page.EvaluateExpressionAsync<string>("document.querySelector('.troubles').innerText");
        Assert.Contains("shop", troubles, StringComparison.Ordinal);
        Assert.Contains("bf1f2a", await person.Page.EvaluateExpressionAsync<string>("document.querySelector('link[rel=icon]').href"), StringComparison.Ordinal);
        Assert.StartsWith("(", await person.Page.GetTitleAsync(), StringComparison.Ordinal);
        await agent.RegisterAsync("m1", "shop", "passing", "paid");
        await person.SeeNoLongerAsync("out of money");
        Assert.True(await person.Page.EvaluateExpressionAsync<bool>("window.isSame"));
    });

    [Fact]
    public Task A_service_that_goes_leaves_its_last_state_on_its_page() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.RegisterAsync("m1", "brief", "passing", "");
        await person.OpenAsync("dc1/services/brief");
        await person.SeeAsync("brief-1");
        await agent.PutAsync("catalog/deregister", """{"Node": "m1", "ServiceID": "brief-1"}""");
        await person.SeeAsync("This service is gone");
        await person.SeeAsync("brief-1");
    });

    [Fact]
    public Task Every_address_of_consuls_ui_has_its_page() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.OpenAsync("");
        await person.SeeHeadingAsync("Overview");
        foreach ((string path, string heading) in s_pages)
        {
            Assert.Equal(HttpStatusCode.OK, await agent.StatusOfAsync($"/ui/{path}"));
            await person.GoAsync(path);
            await person.SeeHeadingAsync(heading);
        }
    });

    [Fact]
    public async Task The_page_of_a_service_tells_what_dns_answers_and_who_is_left_out()
    {
        await agent.RegisterAsync("m1", "mail", "passing", "sent", "v1");
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/services/mail/dns");
            await person.SeeAsync("mail.service.consul. 0 IN SRV 1 1 8080 m1.node.dc1.consul.");
            await agent.RegisterAsync("m1", "mail", "critical", "no stamps", "v1");
            await person.SeeAsync("Left out: 1 instance");
            await person.SeeAsync("critical: http");
            await person.FillAsync("Name", "m1.node.consul");
            await person.PressAsync("Enter");
            await person.SeeAsync("The name exists, but has no record of this type");
            await person.FillAsync("Name", "example.com");
            await person.PressAsync("Enter");
            await person.SeeAsync("REFUSED");
        });
    }

    [Fact]
    public async Task The_ui_works_behind_a_proxy_that_adds_a_prefix()
    {
        await using PrefixProxy proxy = await PrefixProxy.StartAsync(new Uri(agent.Ui));
        await chromium.WalkAsync(proxy.Ui, async person =>
        {
            await person.OpenAsync("dc1/services/db/dns");
            await person.SeeAsync("db.service.consul");
            await person.SeeAsync("live");
            await person.ClickAsync("Nodes");
            await person.SeeAsync("m1");
            Assert.Equal($"{proxy.Ui}dc1/nodes", person.Page.Url);
        });
    }

    /// <summary>Companies reach agents at http:// and a private address, where browsers have no clipboard for pages.</summary>
    [Fact]
    public async Task The_ui_works_at_an_address_that_browsers_do_not_trust()
    {
        await using PrefixProxy proxy = await PrefixProxy.StartAsync(new Uri(agent.Ui));
        await chromium.WalkAsync(proxy.Ui.Replace("127.0.0.1", Chromium.UnsafeHost, StringComparison.Ordinal), async person =>
        {
            await person.OpenAsync("dc1/services/db");
            Assert.False(await person.Page.EvaluateExpressionAsync<bool>("isSecureContext"));
            await person.SeeAsync("connection refused");
            await person.SeeAsync("live");
            await person.ClickAsync("Copy output");
            await person.SeeAsync("Copied");
        });
    }

    [Fact]
    public async Task Ten_tabs_share_one_stream()
    {
        await using PrefixProxy proxy = await PrefixProxy.StartAsync(new Uri(agent.Ui));
        await chromium.WalkAsync(proxy.Ui, async person =>
        {
            var tabs = new List<Person> { person };
            while (tabs.Count < 10)
                tabs.Add(await person.NewTabAsync());
            string[] paths = ["", "dc1/services", "dc1/services/db"];
            foreach ((int i, Person tab) in tabs.Index())
                await tab.OpenAsync(paths[i % paths.Length]);
            foreach (Person tab in tabs)
                await tab.SeeAsync("db");
            await person.WaitAsync(() => Task.FromResult(proxy.OpenStreams == 1), "single stream");
        });
    }

    [Fact]
    public Task Everything_is_reached_with_the_keyboard_alone() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.OpenAsync("");
        await person.SeeAsync("db");
        await person.PressAsync("Control", "k");
        await person.FindAsync("field", "Find anything");
        await person.Page.Keyboard.TypeAsync("db");
        await person.FindAsync("button", "service");
        await person.PressAsync("Enter");
        await person.FindAsync("button", "Copy output");
        await person.SeeAsync("connection refused");
        for (int i = 0; i < 60 && await person.Page.EvaluateExpressionAsync<string>("document.activeElement.textContent") != "Copy output"; i++)
            await person.PressAsync("Tab");
        await person.PressAsync("Enter");
        await person.SeeAsync("Copied");
        await person.PressAsync("g");
        await person.PressAsync("s");
        await person.SeeHeadingAsync("Services");
        await person.PressAsync("j");
        await person.PressAsync("Enter");
        await person.SeeHeadingAsync("db");
        await person.PressAsync("Control", "k");
        await person.FillAsync("Find anything", ">go to nodes");
        await person.SeeAsync("go to Nodes");
        await person.PressAsync("Enter");
        await person.SeeHeadingAsync("Nodes");
    });

    [Fact]
    public async Task List_page_and_overview_count_alike_below_another_content_path_5_7()
    {
        await using DevAgent own = await DevAgent.StartAsync("""ui_config { content_path = "/a/b/" }""");
        await Task.WhenAll(own.RegisterAsync("m1", "web", "critical", "down"), own.RegisterAsync("m2", "web", "warning", "slow"), own.RegisterAsync("m3", "web", "passing", ""));
        await chromium.WalkAsync(own.Ui.Replace("/ui/", "/a/b/", StringComparison.Ordinal), static async person =>
        {
            await person.OpenAsync("dc1/services/web");
            await person.SeeAsync("1 of 3 instances ok");
            await person.ClickAsync("Services");
            await person.SeeRowAsync("web 1 of 3 ok http: down");
            await person.ClickAsync("Overview");
            await person.SeeRowAsync("web 1 of 3 ok http: down");
        });
    }

    /// <summary>An agent with one service that fails.</summary>
    public sealed class Shop : DevAgent
    {
        protected override async Task FillAsync()
        {
            await PutAsync("catalog/register", "{\"Node\": \"m1\", \"Address\": \"10.0.0.1\"}");
            await RegisterAsync("m1", "db", "critical", "dial tcp 10.0.3.7:5432: connection refused", "v1");
            await PutAsync("kv/a/b", "value");
            await PutAsync("kv/a/edit", "value");
        }
    }
}
