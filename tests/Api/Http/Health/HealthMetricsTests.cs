using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Http.Acl;
using Praetor.Tests.Http.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Health;

/// <summary>health/metrics (http-agent 6.2).</summary>
public sealed partial class HealthMetricsTests(GuardedServer guarded) : IClassFixture<GuardedServer>
{
    private const string Metrics = "/v1/health/metrics";

    [Fact]
    public async Task A_service_has_a_series_for_each_status()
    {
        await using TestServer server = await CatalogServer.StartAsync();
        await RegisterAsync(server, "n1", "web", "web1");

        Reply reply = await server.GetAsync(Metrics);

        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", reply.ContentType);
        Assert.Equal("""
            # HELP consul_service_instances The instances of a service that have a status.
            # TYPE consul_service_instances gauge
            consul_service_instances{service="web",status="passing"} 1
            consul_service_instances{service="web",status="warning"} 0
            consul_service_instances{service="web",status="critical"} 0
            consul_service_instances{service="web",status="maintenance"} 0

            """, reply.Body);
    }

    [Fact]
    public async Task The_death_of_a_service_is_in_the_next_scrape()
    {
        await using TestServer server = await CatalogServer.StartAsync();
        await RegisterAsync(server, "n1", "web", "web1");
        await server.GetAsync(Metrics);

        await SetCheckAsync(server, "n1", "", "serfHealth", "critical");

        Assert.Equal(["web critical 1"], Counts(await server.GetAsync(Metrics)));
    }

    [Fact]
    public async Task A_scrape_is_no_stale_read_by_the_setting_for_discovery()
    {
        var options = new TestServerOptions { Http = new HttpOptions { DiscoveryMaxStale = TimeSpan.FromHours(1) } };
        await using TestServer server = await CatalogServer.StartAsync(options);

        Assert.Equal("leader", (await server.GetAsync(Metrics)).Header("X-Consul-Effective-Consistency"));
    }

    [Theory]
    [InlineData("filter=Service.Port==80")]
    [InlineData("peer=east")]
    public async Task A_selection_that_would_be_ignored_is_refused(string query) =>
        Assert.Equal(400, (await guarded.Server.GetAsync($"{Metrics}?{query}")).Status);

    [Fact]
    public async Task A_name_stays_one_label()
    {
        await using TestServer server = await CatalogServer.StartAsync();
        await RegisterAsync(server, "n1", "a\"} 7\n\\\u00e9", "odd");

        Reply reply = await server.GetAsync(Metrics);

        Assert.Contains("{service=\"a\\\"} 7\\n\\\\\u00e9\",status=\"passing\"} 1\n", reply.Body, StringComparison.Ordinal);
    }

    [Slow]
    [Fact]
    public async Task A_long_answer_is_whole_and_keeps_its_type()
    {
        await using TestServer server = await CatalogServer.StartAsync();
        for (int number = 0; number < 1000; number++)
            await RegisterAsync(server, "n1", $"s{number}", $"s{number}");

        Reply reply = await server.GetAsync(Metrics);

        Assert.Null(reply.Header("Content-Length"));
        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", reply.ContentType);
        Assert.Equal(1000, Counts(reply).Length);
    }

    [Theory]
    [InlineData("")]
    [InlineData("root")]
    [InlineData("web")]
    [InlineData("n1")]
    [InlineData("letters")]
    [InlineData("nodes")]
    public async Task A_caller_gets_the_counts_of_the_instances_that_it_may_list(string token)
    {
        Reply listed = await guarded.Server.GetAsync("/v1/health/services", ("X-Consul-Token", token));

        Reply counted = await guarded.Server.GetAsync(Metrics, ("X-Consul-Token", token));

        Assert.Equal(CountsOfList(listed), Counts(counted));
        Assert.Equal(listed.Header("X-Consul-Results-Filtered-By-ACLs"), counted.Header("X-Consul-Results-Filtered-By-ACLs"));
    }

    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_counts_agree_with_the_list_of_instances_after_random_changes(int seed)
    {
        await using TestServer server = await CatalogServer.StartAsync();
        var random = new Random(seed);
        string Any(params string[] choices) => choices[random.Next(choices.Length)];

        for (int step = 0; step < 150; step++)
        {
            string node = Any("n1", "N1", "n2", "n3", "n4");
            string id = Any("a", "A", "b", "c", "\u03c3", "\u03c2");
            string status = Any("passing", "passing", "warning", "critical");
            await RegisterAsync(server, node, Any("web", "Web", "db", "api"), id);
            await (random.Next(8) switch
            {
                0 => CatalogServer.DeregisterAsync(server, JsonSerializer.Serialize(new { Node = node })),
                1 => CatalogServer.DeregisterAsync(server, JsonSerializer.Serialize(new { Node = node, ServiceID = id })),
                2 => SetCheckAsync(server, node, "", "disk", status),
                3 => SetCheckAsync(server, node, id, $"_service_maintenance:{id}", "critical"),
                _ => SetCheckAsync(server, node, id, Any("x", "y", "z"), status),
            });

            Assert.Equal(CountsOfList(await server.GetAsync("/v1/health/services")), Counts(await server.GetAsync(Metrics)));
        }
    }

    private static Task RegisterAsync(TestServer server, string node, string service, string id) => CatalogServer.RegisterAsync(
        server, JsonSerializer.Serialize(new { Node = node, Address = "10.0.0.1", Service = new { ID = id, Service = service } }));

    private static Task SetCheckAsync(TestServer server, string node, string instance, string id, string status) =>
        CatalogServer.RegisterAsync(server, JsonSerializer.Serialize(new
        {
            Node = node,
            SkipNodeUpdate = true,
            Check = new { CheckID = id, Name = id, ServiceID = instance, Status = status },
        }));

    /// <summary>The series that are not zero, as "service status count".</summary>
    private static string[] Counts(Reply reply)
    {
        Assert.Equal(200, reply.Status);
        return [.. Series().Matches(reply.Body).Select(static match => match.Result("$1 $2 $3")).Order(StringComparer.Ordinal)];
    }

    private static string[] CountsOfList(Reply reply)
    {
        using JsonDocument list = JsonDocument.Parse(reply.Body);
        return [.. list.RootElement.EnumerateArray().GroupBy(NameOf, StringComparer.OrdinalIgnoreCase)
            .SelectMany(static service => service.CountBy(StatusOf).Select(count => string.Create(
                CultureInfo.InvariantCulture, $"{service.Select(NameOf).Min(StringComparer.Ordinal)} {count.Key} {count.Value}")))
            .Order(StringComparer.Ordinal)];
    }

    private static string NameOf(JsonElement instance) => instance.GetProperty("Service").GetProperty("Service").GetString()!;

    private static string StatusOf(JsonElement instance)
    {
        string[] found = [.. instance.GetProperty("Checks").EnumerateArray().Select(static check =>
            check.GetProperty("CheckID").GetString()!.StartsWith('_') ? "maintenance" : check.GetProperty("Status").GetString()!)];
        string[] worstFirst = ["maintenance", "critical", "warning"];
        return worstFirst.FirstOrDefault(found.Contains, "passing");
    }

    [GeneratedRegex("""service="(\w+)",status="(\w+)"} (?!0\n)(-?\d+)""")]
    private static partial Regex Series();
}
