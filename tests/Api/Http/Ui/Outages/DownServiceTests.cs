using System.Text.Json;
using Praetor.Api.Http.Ui.Outages;

namespace Praetor.Tests.Http.Ui.Outages;

/// <summary>Which services are down, and which of them leads (ui 4.1).</summary>
public sealed class DownServiceTests
{
    private const string AllNodes = """node_prefix "" { policy = "read" } """;

    /// <summary>Each service is its name, the minute of its failure, and its callers.</summary>
    [Theory]
    [InlineData("api 1 web shop app, web 1, shop 1, db 2 api", "db api web shop")]
    [InlineData("web 2, api 3, db 1", "db web api")]
    [InlineData("web 62, old 1, db 61", "db web old")]
    [InlineData("api 2 db web, db 1 api, web 3", "db api web")]
    [InlineData("cron 1, cache 2 a b c, db 3 web, web 4", "db web cache cron")]
    public void What_the_others_call_leads_and_otherwise_what_failed_first(string services, string expected)
    {
        DownService[] down = [.. services.Split(", ").Select(static line => line.Split(' '))
            .Select(static words => new DownService(words[0], words[2..], 60_000 * long.Parse(words[1], provider: null), Index: 0))];

        Assert.Equal(expected, string.Join(' ', DownOrder.Of(down).Select(static each => each.Name)));
    }

    [Theory]
    [InlineData("1 62 61", 61)]
    [InlineData("3 1 2", 1)]
    [InlineData("1 70", 70)]
    public void A_service_is_dated_by_its_first_failure_in_the_latest_outage(string minutes, long expected)
    {
        IEnumerable<long> failures = minutes.Split(' ').Select(static minute => long.Parse(minute, provider: null));

        Assert.Equal(expected, DownOrder.FirstOfLatest(failures, static minute => (60_000 * minute, 0)));
    }

    [Fact]
    public async Task A_down_service_shows_the_check_that_failed_first_and_not_that_of_its_first_node()
    {
        await using Fleet fleet = await Fleet.StartAsync(2);
        fleet.Add(1, "db", "disk full");
        await fleet.RootAsync();
        fleet.Add(0, "db", "too many connections");

        JsonElement database = (await fleet.OverviewAsync()).GetProperty("services")[0];

        Assert.Contains("disk full", database.GetProperty("why").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cron", 2)]
    [InlineData("web", 1)]
    public async Task A_gone_service_leads_only_if_a_caller_is_down(string failing, int rank)
    {
        await using Fleet fleet = await StartCallerAsync();
        fleet.Add(0, failing, "refused");

        Assert.Equal(rank, (await fleet.OverviewAsync()).GetProperty("gone")[0].GetProperty("rank").GetInt32());
    }

    [Fact]
    public async Task A_database_on_a_lost_node_leads_the_services_that_name_its_address()
    {
        await using Fleet fleet = await Fleet.StartAsync(5);
        for (int node = 1; node < 5; node++)
            fleet.Add(node, $"svc{node}", $"dial tcp {Fleet.AddressOf(0)}:5432: time-out");
        fleet.Add(0, "db");
        fleet.Fail(0);

        Assert.Equal("db", (await fleet.OverviewAsync()).GetProperty("services")[0].GetProperty("name").GetString());
    }

    [Theory]
    [InlineData(null, "db")]
    [InlineData(AllNodes + """service_prefix "" { policy = "read" } service "x" { policy = "deny" }""", "db")]
    [InlineData(AllNodes + """service_prefix "web" { policy = "read" }""", "")]
    [InlineData(AllNodes + """service_prefix "db" { policy = "read" }""", "")]
    [InlineData("""node "n0" { policy = "read" } service_prefix "" { policy = "read" }""", "")]
    public async Task A_called_service_without_instances_is_gone_for_a_reader_who_would_see_them(string? rules, string expected)
    {
        await using Fleet fleet = await StartCallerAsync();

        Assert.Equal(expected, GoneOf(await fleet.OverviewAsync(rules)));
    }

    [Theory]
    [InlineData("'Kind':'service-resolver','Name':'db','ConnectTimeout':'1s'", "db")]
    [InlineData("'Kind':'service-resolver','Name':'db','Redirect':{'Service':'cache'}", "")]
    [InlineData("'Kind':'service-resolver','Name':'db','Failover':{'*':{'Service':'cache'}}", "")]
    [InlineData("'Kind':'terminating-gateway','Name':'out','Services':[{'Name':'db'}]", "")]
    [InlineData("'Kind':'service-intentions','Name':'db','Sources':[{'Name':'web','Action':'deny'}]", "")]
    public async Task A_name_whose_calls_go_elsewhere_or_are_denied_is_not_gone(string entry, string expected)
    {
        await using Fleet fleet = await StartCallerAsync();

        Assert.Equal(200, (await fleet.Server.PutAsync("/v1/config", $"{{{entry.Replace('\'', '"')}}}")).Status);

        Assert.Equal(expected, GoneOf(await fleet.OverviewAsync()));
    }

    private static string GoneOf(JsonElement overview) =>
        string.Join(' ', overview.GetProperty("gone").EnumerateArray().Select(static each => each.GetProperty("name")));

    /// <summary>The service web calls cache, which runs, and db, which is not registered.</summary>
    private static async Task<Fleet> StartCallerAsync()
    {
        Fleet fleet = await Fleet.StartAsync(1);
        fleet.Add(0, "web");
        fleet.Add(0, "cache");
        fleet.AddSidecar(0, "web", "", "db", "cache");
        return fleet;
    }
}
