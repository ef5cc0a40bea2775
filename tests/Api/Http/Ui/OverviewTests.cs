using System.Text.Json;
using Praetor.Api.Http.Ui.Live;
using Praetor.Api.Http.Ui.Outages;
using Praetor.Core.Acl;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Changes;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Ui;

/// <summary>The topics behind the overview and the map (ui 2.1).</summary>
public sealed class OverviewTests
{
    private const string SeesAll = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_overview_counts_as_the_list_of_services_does(int seed)
    {
        string[] statuses = [CheckStatus.Passing, CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical];
        var random = new Random(seed);
        await using Fleet fleet = await Fleet.StartAsync(30);
        for (int step = 0; step < 60; step++)
        {
            (int node, string service) = (random.Next(30), $"svc{random.Next(15)}");
            fleet.Add(node, service);
            fleet.AddSidecar(node, service);
            (string owner, string id) = random.Next(5) switch
            {
                0 => ("", "disk"),
                1 => ("", CheckRecord.NodeMaintenance),
                2 => (service, service),
                3 => (service, CheckRecord.ServiceMaintenance + service),
                _ => ($"{service}-proxy", $"port of {service}"),
            };
            fleet.Check(node, owner, id, random.GetItems(statuses, 1)[0], "output");
        }

        IEnumerable<string> ofList = (await fleet.RowsAsync(new ServicesTopic { Name = "troubled", IsOnlyTroubled = true }))
            .Select(static row => $"{row[0]} {row[3]} {row[4]} {row[5]} {row[6]}");
        string[] columns = ["name", "instances", "warning", "critical", "maintenance"];

        Assert.Equal(ofList.Order(), (await fleet.OverviewAsync()).GetProperty("services").EnumerateArray()
            .Select(service => string.Join(' ', columns.Select(service.GetProperty))).Order());
    }

    [Fact]
    public async Task What_is_not_listed_is_counted()
    {
        await using Fleet fleet = await Fleet.StartAsync(2);
        for (int service = 0; service < 50; service++)
        {
            fleet.Add(0, $"svc{service}", $"error {service}");
            fleet.Add(1, $"svc{service}");
        }

        JsonElement overview = await fleet.OverviewAsync();

        Assert.Equal(20, overview.GetProperty("services").GetArrayLength());
        Assert.Equal(30, overview.GetProperty("moreServices").GetProperty("partly").GetInt32());
    }

    [Fact]
    public async Task Without_memory_for_all_failures_the_counts_stay_right()
    {
        await using Fleet fleet = await Fleet.StartAsync(10);
        for (int node = 0; node < 10; node++)
            fleet.Add(node, "web", "no database");

        var failures = new Failures((await fleet.RootAsync()).Catalog, roomBytes: 5000);

        Assert.Equal((10, true), (failures.Services.Single().Critical, failures.LacksInstances));
    }

    [Theory]
    [InlineData(null, """["api","web"]""")]
    [InlineData(SeesAll + """ service "api" { policy = "deny" }""", """["web"]""")]
    public async Task A_service_that_is_down_names_the_callers_that_may_reach_it(string? rules, string expected)
    {
        await using Fleet fleet = await StartMeshAsync();

        Assert.Equal(expected, (await fleet.OverviewAsync(rules)).GetProperty("services")[0].GetProperty("callers").GetRawText());
    }

    [Fact]
    public async Task The_map_has_upstreams_and_the_intentions_of_transparent_proxies()
    {
        await using Fleet fleet = await StartMeshAsync();

        Assert.Equal(
            """["api","",1,["db"],[],false] ["cron","",1,["db"],["db"],false] ["db","",1,[],[],false] ["web","",1,["db"],[],false]""",
            string.Join(' ', await fleet.RowsAsync(new CallsTopic(fleet.Mesh) { Name = "calls" })));
    }

    [Fact]
    public async Task A_changed_upstream_replaces_the_kept_one()
    {
        await using Fleet fleet = await StartMeshAsync();
        var topic = new CallsTopic(fleet.Mesh) { Name = "calls" };
        await fleet.RowsAsync(topic);

        fleet.AddSidecar(0, "api", "", "web");

        Assert.Equal("""["web"]""", (await fleet.RowsAsync(topic))[0][3].GetRawText());
    }

    [Fact]
    public void Tokens_that_may_read_the_whole_catalog_share_one_result()
    {
        var topic = new OverviewTopic(null!) { Name = "overview" };

        Assert.Same(topic.RightsFor(Fleet.RightsOf(SeesAll)), topic.RightsFor(Fleet.RightsOf($"{SeesAll} operator = \"read\"")));
    }

    [Fact]
    public async Task A_write_of_a_key_does_not_render_the_overview_again()
    {
        await using Fleet fleet = await Fleet.StartAsync(1);
        var (cache, time, topic) = (new LiveCache(), new ManualTime(), new CountedTopic { Name = "counted" });
        var changes = new RecentChanges(fleet.Server.Runtime, time);
        cache.Get(topic, await fleet.RootAsync(), Authorizer.Everything, changes, time);

        await fleet.Server.Runtime.ProposeAsync(new SetKey("key"u8, 0, null, "x"u8).Encode(), CancellationToken.None);
        cache.Get(topic, await fleet.RootAsync(), Authorizer.Everything, changes, time);

        Assert.Equal(1, topic.Renders);
    }

    [Fact]
    public void Streams_of_one_moment_get_one_state()
    {
        var (shared, time) = (new SharedRoot(TimeSpan.FromSeconds(1)), new ManualTime());
        StateRoot first = StateRoot.Empty with { Index = 1 }, second = StateRoot.Empty with { Index = 2 };
        shared.Take(first, mayLag: true, time);

        Assert.Same(first, shared.Take(second, mayLag: true, time));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Same(second, shared.Take(second, mayLag: true, time));
    }

    [Theory]
    [InlineData(2000, 1, "2000")]
    [InlineData(9, 1, "1 1 1 1 1 1 1 1 1")]
    [InlineData(10, 5000, "1 1 1 1 1 1 1 1 1 1")]
    public void Only_many_quick_writes_of_keys_are_one_line(int keys, int gapMs, string expected)
    {
        IEnumerable<RecentChange> changes = Enumerable.Range(0, keys).Select(key => new RecentChange(keys - key,
            DateTimeOffset.UnixEpoch.AddMilliseconds(-key * gapMs),
            new StateChange(ChangedThing.Key, $"app/{key}", "", "", key % 2 == 0 ? "created" : "written", key)));

        Assert.Equal(expected, string.Join(' ', ChangeRuns.Of(changes).Select(static line => line.Count)));
    }

    /// <summary>The dead db has three callers: api names it, web is transparent and allowed, and cron is denied.</summary>
    private static async Task<Fleet> StartMeshAsync()
    {
        Fleet fleet = await Fleet.StartAsync(1);
        fleet.Add(0, "db", "disk full");
        foreach (string service in new[] { "api", "web", "cron" })
        {
            fleet.Add(0, service);
            fleet.AddSidecar(0, service, service == "web" ? "transparent" : "", service == "web" ? [] : ["DB"]);
        }

        Assert.Equal(200, (await fleet.Server.PutAsync("/v1/config", """
            {"Kind": "service-intentions", "Name": "db",
             "Sources": [{"Name": "web", "Action": "allow"}, {"Name": "cron", "Action": "deny"}]}
            """)).Status);
        return fleet;
    }

    private sealed class CountedTopic : LiveTopic
    {
        public int Renders { get; private set; }

        public override IReadOnlyList<WatchTopic> Watches => [];

        public override string[] Columns => [];

        public override bool IsRenderedWhole => true;

        public override long IndexOf(StateRoot root) => root.Catalog.NodesIndex;

        public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes)
        {
            Renders++;
            return OrderedIndex<LiveRow>.Empty;
        }
    }
}
