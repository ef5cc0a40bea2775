namespace Praetor.Tests.Browser;

/// <summary>Several datacenters through the agent of one (ui 4.0, 4.12).</summary>
public sealed class DatacenterTests(Chromium chromium, DatacenterTests.Sites sites) : IClassFixture<DatacenterTests.Sites>
{
    [Fact]
    public Task Another_datacenter_keeps_the_page_and_each_tab_follows_its_own() => chromium.WalkAsync(sites[1].Ui, async person =>
    {
        await person.OpenAsync("dc1/services?filter=only");
        await person.SeeAsync("only-1");
        await person.ChooseAsync("Datacenter", "dc2");
        await person.SeeAsync("only-2");
        Assert.EndsWith("/dc2/services?filter=only", person.Page.Url, StringComparison.Ordinal);
        Person other = await person.NewTabAsync();
        await other.OpenAsync("dc1/services");
        await other.SeeAsync("only-1");
        await sites[2].RegisterAsync("m1", "only-2", "critical", "far trouble");
        await person.SeeAsync("far trouble");
        Assert.DoesNotContain("only-1", await person.TextAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain("only-2", await other.TextAsync(), StringComparison.Ordinal);
    });

    [Fact]
    public Task All_datacenters_are_shown_and_followed_at_once() => chromium.WalkAsync(sites[1].Ui, async person =>
    {
        await person.OpenAsync("");
        await person.ChooseAsync("Datacenter", "*");
        await person.SeeRowAsync("Datacenter Health Leader");
        await person.SeeNoLongerAsync("no answer");
        for (int site = 1; site <= Sites.Count; site++)
        {
            await sites[site].RegisterAsync("m1", "shared", "critical", $"trouble {site}");
            await person.SeeRowAsync($"shared dc{site} 0 of 1 ok http: trouble {site}");
        }

        Assert.Empty(await person.FindingsAsync());
        await person.ClickAsync("Services");
        await person.SeeRowAsync("only-1 dc1");
        await person.ClickAsync("only-4");
        await person.SeeAsync("1 of 1 instance ok");
        Assert.EndsWith("/dc4/services/only-4", person.Page.Url, StringComparison.Ordinal);
    });

    [Fact]
    public Task An_instance_is_deregistered_in_the_shown_datacenter_only() => chromium.WalkAsync(sites[1].Ui, async person =>
    {
        await Task.WhenAll(sites[1].RegisterAsync("m1", "twin", "passing", ""), sites[2].RegisterAsync("m1", "twin", "passing", ""));
        await person.OpenAsync("dc2/services/twin/m1/twin-1");
        await person.ClickAsync("Deregister");
        await person.SeeAsync("Its node has no agent");
        await person.ClickAsync("Deregister");
        await person.SeeAsync("no longer registered");
        Assert.Contains("twin-1", await sites[1].GetAsync("catalog/service/twin"), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_config_entry_is_changed_from_a_secondary() => chromium.WalkAsync(sites[2].Ui, async person =>
    {
        await sites[1].PutAsync("config", """{"Kind": "service-defaults", "Name": "db", "Protocol": "http"}""");
        await person.OpenAsync("dc2/config");
        await person.ClickAsync("db");
        await person.ClickAsync("Edit");
        await person.FillAsync("Config entry", """{"Kind": "service-defaults", "Name": "db", "Protocol": "grpc"}""");
        await person.ClickAsync("Write");
        await person.SeeAsync("written in the primary datacenter dc1");
        await person.ClickAsync("Write");
        await person.SeeAsync("The entry is saved");
        Assert.Contains("grpc", await sites[1].GetAsync("config/service-defaults/db"), StringComparison.Ordinal);
    });

    [Fact]
    public Task Each_secondary_says_whether_it_follows_the_primary() => chromium.WalkAsync(sites[1].Ui, static async person =>
    {
        await person.OpenAsync("dc1/peers");
        await person.SeeRowAsync("dc2 1 of 1 n1");
        await person.SeeAsync("follows dc1");
        await person.SeeAsync("cannot copy");
        Assert.Empty(await person.FindingsAsync());
        await person.GoAsync("dc2/peers");
        await person.SeeRowAsync("shared/ of dc1 up to date");
        await person.GoAsync("dc4/acls");
        await person.SeeAsync("dc4 cannot copy");
    });

    [Fact]
    public Task A_silent_datacenter_keeps_its_rows_with_their_age_and_the_others_go_on() => chromium.WalkAsync(sites[1].Ui, async person =>
    {
        await person.OpenAsync("dc3/services");
        await person.SeeAsync("only-3");
        sites[3].Process.Pause();
        try
        {
            await person.SeeAsync("dc3 does not answer. What you see of it is");
            await person.SeeAsync("only-3");
            await person.ChooseAsync("Datacenter", "*");
            await person.SeeAsync("only-2");
            await person.SeeAsync("dc3 does not answer.");
        }
        finally
        {
            sites[3].Process.Resume();
        }

        await person.SeeNoLongerAsync("does not answer");
    });

    /// <summary>One datacenter more than the UI holds streams. The last has a wrong replication token.</summary>
    public sealed class Sites : IAsyncLifetime
    {
        public const int Count = 4;

        private const string Root = "11111111-1111-1111-1111-111111111111";

        private readonly List<DevAgent> _agents = [];

        public DevAgent this[int number] => _agents[number - 1];

        public async ValueTask InitializeAsync()
        {
            for (int site = 1; site <= Count; site++)
            {
                string token = site == 1 ? $"initial_management = \"{Root}\"" : $"replication = \"{(site == Count ? Guid.NewGuid() : Root)}\"";
                string join = site == 1 ? "" : $"retry_join_wan = [\"{this[1].Process.Address}\"]";
                string copies = site == 2 ? """kv_replication { prefix = "shared/" source_datacenter = "dc1" }""" : "";
                _agents.Add(await DevAgent.StartAsync($$"""datacenter = "dc{{site}}" primary_datacenter = "dc1" {{join}} {{copies}} acl { enabled = true default_policy = "allow" tokens { {{token}} } }"""));
                await this[site].Process.WaitAsync(async () => (await this[1].GetAsync($"catalog/nodes?dc=dc{site}")).Contains("n1", StringComparison.Ordinal), "way from the primary");
                await this[site].RegisterAsync("m1", $"only-{site}", "passing", "");
            }
        }

        public async ValueTask DisposeAsync()
        {
            foreach (DevAgent agent in _agents)
                await agent.DisposeAsync();
        }
    }
}
