using Praetor.Api.Http.Ui.Outages;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Http.Ui;

/// <summary>The causes of the overview claim what the catalog shows, and no more (ui 4.1).</summary>
public sealed class CauseTests
{
    private const string Unreachable = "Agent not live or unreachable";

    [Theory]
    [InlineData(70, 10, "10 of 10 nodes with rack=r7 are down")]
    [InlineData(70, 8, "8 of 10 nodes with rack=r7 are down")]
    [InlineData(50, 50, "50 of 50 nodes with zone=z1 are down")]
    [InlineData(70, 20, "10 of 10 nodes with rack=r7 are down", "10 of 10 nodes with rack=r8 are down")]
    [InlineData(60, 31, "10 of 10 nodes with rack=r6 are down", "10 of 10 nodes with rack=r7 are down",
        "10 of 10 nodes with rack=r8 are down")]
    [InlineData(0, 200, "200 of 200 nodes are down")]
    [InlineData(8, 4)]
    public async Task Nodes_are_grouped_by_the_widest_meta_that_has_failed(int first, int count, params string[] expected)
    {
        await using Fleet fleet = await Fleet.StartAsync(200);
        for (int node = first; node < first + count; node++)
            fleet.Fail(node);

        Assert.Equal(expected.Select(static text => $"{text}: {Unreachable}"), await fleet.CausesAsync());
    }

    [Fact]
    public async Task One_node_is_the_cause_of_its_instances_whatever_their_own_checks_say()
    {
        await using Fleet fleet = await Fleet.StartAsync(3);
        foreach (string service in new[] { "a", "b", "c" })
            fleet.Add(1, service, "no database");
        fleet.Fail(1);

        Assert.Equal([$"Node n1 is down: {Unreachable}"], await fleet.CausesAsync());
    }

    [Fact]
    public async Task A_rack_is_also_found_if_its_agents_live()
    {
        await using Fleet fleet = await Fleet.StartAsync(100);
        for (int node = 0; node < 100; node++)
            fleet.Add(node, $"svc{node % 4}", node / 10 == 3 ? "no route to host" : null);

        Assert.Equal(["Instances fail on 10 of 10 nodes with rack=r3: no route to host"], await fleet.CausesAsync());
    }

    [Fact]
    public async Task A_zone_of_three_living_nodes_is_found_beside_three_that_are_well()
    {
        await using Fleet fleet = await Fleet.StartAsync(0);
        for (int at = 0; at < 6 * 8; at++)
            fleet.Add(47 + (at % 6), $"svc{at / 6}", at % 6 < 3 ? "no route to host" : null);

        Assert.Matches("^Instances fail on 3 of 3 nodes with (zone=z0|rack=r4)", Assert.Single(await fleet.CausesAsync()));
    }

    [Theory]
    [InlineData("dial tcp 10.9.9.9:5432: refused", 10, "110 instances of 11 services fail alike")]
    [InlineData("dial tcp 10.9.9.9:5432: refused", 8, "88 instances of 11 services fail alike")]
    [InlineData("no database", 10, "110 instances of 11 services fail alike")]
    public async Task Where_the_failing_services_run_is_not_why_they_fail(string output, int failing, string expected)
    {
        await using Fleet fleet = await Fleet.StartAsync(50);
        for (int at = 0; at < 10 * 11; at++)
            fleet.Add(at % 10, $"svc{at / 10}", (at + (at / 10)) % 10 < failing ? output : null);
        for (int node = 0; node < 50; node++)
            fleet.Add(node, "exporter");

        Assert.Equal([$"{expected}: {output}"], await fleet.CausesAsync());
    }

    [Fact]
    public async Task Lost_nodes_whose_services_run_nowhere_else_are_only_counted()
    {
        await using Fleet fleet = await Fleet.StartAsync(50);
        for (int node = 0; node < 10; node++)
        {
            fleet.Add(node, "web");
            fleet.Fail(node);
        }

        Assert.Equal([$"10 of 50 nodes are down: {Unreachable}"], await fleet.CausesAsync());
    }

    [Fact]
    public async Task A_lost_node_is_not_blamed_for_services_that_fail_on_living_ones_too()
    {
        await using Fleet fleet = await Fleet.StartAsync(2);
        foreach (string service in new[] { "a", "b" })
        {
            fleet.Add(0, service, $"no {service}");
            fleet.Add(1, service);
        }

        fleet.Fail(1);

        Assert.Empty(await fleet.CausesAsync());
    }

    [Fact]
    public async Task Instances_in_maintenance_are_no_control_for_a_tag()
    {
        await using Fleet fleet = await Fleet.StartAsync(30);
        for (int node = 0; node < 30; node++)
        {
            fleet.Add(node, "other");
            fleet.Add(node, "web", node % 5 == 0 ? "refused" : null, node % 5 == 0 ? "v2" : "v1");
            if (node % 5 != 0)
                fleet.Check(node, "web", $"{CheckRecord.ServiceMaintenance}web", CheckStatus.Critical, "");
        }

        Assert.Equal(["6 of 30 instances of web fail alike: refused"], await fleet.CausesAsync());
    }

    [Theory]
    [InlineData(false, "6 of 6 instances of web with tag v2 fail: dial tcp *: refused")]
    [InlineData(true, "30 of 30 instances of web fail alike: dial tcp *: refused")]
    public async Task A_tag_is_a_cause_only_while_the_others_are_well(bool doAllFail, string expected)
    {
        await using Fleet fleet = await Fleet.StartAsync(30);
        for (int node = 0; node < 30; node++)
        {
            fleet.Add(node, "other");
            bool isNew = node % 5 == 0;
            fleet.Add(node, "web", isNew || doAllFail ? $"dial tcp {Fleet.AddressOf(node)}:80: refused" : null, "eu", isNew ? "v2" : "v1");
        }

        Assert.Equal([expected], await fleet.CausesAsync());
    }

    [Theory]
    [InlineData("dial tcp 10.0.0.1:5432: refused")]
    [InlineData("dial tcp db.service.consul:5432: refused")]
    public async Task Services_that_name_one_address_have_one_cause_and_its_owner_leads(string output)
    {
        await using Fleet fleet = await Fleet.StartAsync(100);
        fleet.Add(0, "db", "disk full");
        for (int node = 1; node <= 20; node++)
            fleet.Add(node * 4, $"svc{node}", $"HTTP GET http://{Fleet.AddressOf(node * 4)}/health: 503 Output: {output}");

        var overview = await fleet.OverviewAsync();

        Assert.Equal([$"20 instances of 20 services fail alike: {output}"], await fleet.CausesAsync());
        Assert.Equal("db", overview.GetProperty("causes")[0].GetProperty("addressOf").GetString());
        Assert.Equal("db", overview.GetProperty("services")[0].GetProperty("name").GetString());
    }

    [Fact]
    public async Task A_text_without_an_address_is_a_cause_if_it_takes_most_of_what_is_down()
    {
        await using Fleet fleet = await Fleet.StartAsync(100);
        for (int node = 0; node < 23; node++)
            fleet.Add(node * 4, $"svc{node}", node < 20 ? "no database" : "out of memory");

        Assert.Equal(["20 instances of 20 services fail alike: no database"], await fleet.CausesAsync());
    }

    [Slow]
    [Theory]
    [InlineData("dial tcp {0}:8080: connect: connection refused")]
    [InlineData("Get \"http://127.0.0.1:8080/health\": context deadline exceeded")]
    [InlineData("TTL expired")]
    [InlineData("Service Unavailable")]
    [InlineData("error {1}")]
    [InlineData("")]
    public async Task Unrelated_failures_have_no_cause_even_if_they_sound_alike(string output)
    {
        await using Fleet fleet = await Fleet.StartAsync(2000);
        var random = new Random(output.Length);
        for (int node = 0; node < 2000; node++)
        {
            string text = output.Replace("{0}", Fleet.AddressOf(node), StringComparison.Ordinal)
                .Replace("{1}", $"{node}", StringComparison.Ordinal);
            fleet.Add(node, $"svc{random.Next(500)}", random.Next(10) == 0 ? text : null, $"v{random.Next(3)}");
        }

        Assert.Empty(await fleet.CausesAsync());
    }

    [Fact]
    public async Task Maintenance_is_no_cause()
    {
        await using Fleet fleet = await Fleet.StartAsync(100);
        for (int node = 0; node < 10; node++)
        {
            fleet.Add(node, "web", "no database");
            fleet.Check(node, "", CheckRecord.NodeMaintenance, CheckStatus.Critical, "new disks");
        }

        Assert.Empty(await fleet.CausesAsync());
    }

    [Fact]
    public async Task Rights_filter_before_anything_is_counted()
    {
        await using Fleet fleet = await Fleet.StartAsync(100);
        for (int node = 70; node < 80; node++)
        {
            fleet.Add(node - 50, "web");
            fleet.Add(node, "secret");
            fleet.Add(node, "web");
            fleet.Fail(node);
        }

        const string Rules = """node_prefix "" { policy = "read" } node "n70" { policy = "deny" } service "web" { policy = "read" }""";

        Assert.Equal([$"9 of 9 nodes with rack=r7 are down: {Unreachable}"], await fleet.CausesAsync(Rules));
        Assert.DoesNotMatch("secret|n70|10 ", (await fleet.OverviewAsync(Rules)).GetRawText());
    }

    [Theory]
    [InlineData("read tcp 10.0.0.9:43122->10.1.1.1:5432: reset after 3.5s", "read tcp *->10.1.1.1:5432: reset after *")]
    [InlineData("dial tcp [fd00::7]:5432: refused", "dial tcp [fd00::7]:5432: refused")]
    [InlineData("database is gone\nstack trace", "database is gone")]
    [InlineData("dial tcp localhost:80: refused at 12:30:45", null)]
    [InlineData("HTTP GET http://10.0.0.9/health: 503 Service Unavailable Output: ", null)]
    [InlineData("1:", "1:")]
    public void Only_what_points_away_from_the_instance_is_specific(string output, string? expected) =>
        Assert.Equal(expected, new OutputPatterns().Of(output, new NodeRecord { Name = "n", Address = "10.0.0.9" }, "10.0.0.9").Specific);
}
