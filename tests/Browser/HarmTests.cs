using System.Net;
using System.Net.Sockets;

namespace Praetor.Tests.Browser;

/// <summary>All pages agree on what is broken, and the overview ranks it by harm (ui 4.1).</summary>
public sealed class HarmTests(Chromium chromium, HarmTests.Outage agent) : IClassFixture<HarmTests.Outage>
{
    [Fact]
    public Task The_overview_ranks_by_harm_and_maintenance_is_not_red() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1");
        await person.SeeRowAsync("door api gateway at 1 of 1 proxy");
        await person.SeeRowAsync("5 services need attention Down payments 0 of 2 ok http: no database");
        await person.SeeRowAsync("Partly down search 1 of 2 ok http: no index");
        await person.SeeRowAsync("In maintenance reviews 0 of 1 ok Maintenance: new disk");
        const string Names = "[...main.querySelectorAll('.troubles b a')].map(each => each.text).join(' ')";
        await person.WaitAsync(
            async () => await person.Page.EvaluateExpressionAsync<string>(Names) == "payments search redis door kafka reviews", "order");
        Assert.Equal("in maintenance", await StatusAsync(person, ".troubles li", "reviews"));
        Assert.Empty(await person.FindingsAsync());
    });

    [Fact]
    public Task Overview_and_lists_count_alike_and_mark_the_mesh() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1");
        await person.SeeRowAsync("Services 9 3 failing Instances 11 Nodes 3");
        await person.ClickAsync("Services");
        await person.SeeAsync("9 of 9");
        await person.SeeRowAsync("web mesh 1");
        await person.WaitAsync(async () => (await person.Page.GetTitleAsync()).StartsWith("(3) ", StringComparison.Ordinal), "three red");
    });

    [Fact]
    public Task A_live_node_is_not_red_for_a_failing_service() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/nodes");
        await person.SeeAsync("0 of 2 ok. payments: http: no database");
        Assert.Equal("passing", await StatusAsync(person, ".row", "m1"));
    });

    [Fact]
    public Task The_list_of_nodes_and_the_page_of_one_count_alike() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/nodes");
        await person.SeeRowAsync("leader 6 3 of 6 ok.");
        await person.OpenAsync("dc1/nodes/n1/service-instances");
        await person.SeeAsync("3 of 6 instances ok");
        const string Names = "[...main.querySelectorAll('.row [data-name=service]')].map(each => each.innerText).join(' ')";
        await person.WaitAsync(
            async () => await person.Page.EvaluateExpressionAsync<string>(Names) == "redis door reviews consul files web", "order");
        await person.ClickAsync("Sidecars");
        await person.SeeAsync("web-sidecar-proxy");
    });

    [Fact]
    public Task An_instance_with_a_report_is_ok_on_no_page() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/services");
        await person.SeeRowAsync("redis mesh 0 of 1 ok");
        await person.ShowAsync("dc1/services/redis");
        await person.SeeAsync("0 of 1 instance ok");
        await person.ShowAsync("dc1/services/web/topology");
        await person.SeeRowAsync("redis 0 of 1 ok");
        await person.ShowAsync("dc1/gateways");
        await person.SeeAsync("0 of 1 ok");
    });

    [Fact]
    public Task A_gateway_with_a_problem_is_green_nowhere_and_names_its_services() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/gateways");
        await person.SeeAsync("belongs to the agent");
        await person.ReadAsync(".card .list [href$='services/web']");
        foreach ((string path, string part) in new[] { ("gateways", "h2"), ("services", ".row"), ("services/web/topology", "li") })
        {
            await person.ShowAsync($"dc1/{path}");
            Assert.Equal((path, "warning"), (path, await StatusAsync(person, part, "door")));
        }

        await person.ShowAsync("dc1/services/door");
        await person.SeeAsync("belongs to the agent");
        Assert.Equal(0, await person.Page.EvaluateExpressionAsync<int>("main.querySelectorAll('.status.passing').length"));
    });

    [Fact]
    public Task The_topology_is_red_where_calls_fail() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/services/web/topology");
        await person.SeeAsync("Called by web");
        Assert.Matches(@"connections/s\s+[\d.]+ % fail", await person.ReadAsync(".up li:has([href$='/redis']) .arrow.bad:has(p + p)"));
        Assert.Empty(await person.FindingsAsync());
    });

    [Fact]
    public Task The_map_marks_a_call_that_fails_although_all_checks_pass() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/map");
        await person.SeeRowAsync("web -> redis failing");
        await person.ReadAsync(".map [href$='door/topology']");
    });

    [Fact]
    public Task The_answer_about_a_call_begins_with_what_happens() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/intentions");
        await person.FillAsync("source", "web");
        await person.FillAsync("destination", "redis");
        await person.ClickAsync("Ask");
        Assert.Contains("redis", await person.ReadAsync(".card .banner.bad b"), StringComparison.Ordinal);
        Assert.StartsWith("Allowed", (await person.ReadAsync(".card .banner.bad ~ p")).Trim(), StringComparison.Ordinal);
    });

    [Fact]
    public Task Named_ports_are_on_the_pages_of_service_node_and_instance() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/services/files");
        await person.SeeAsync("http 8080, admin 9090");
        await person.ShowAsync("dc1/nodes/n1/service-instances");
        await person.SeeAsync("http 8080, admin 9090");
        await person.GoAsync("dc1/services/files/n1/files");
        await person.SeeRowAsync("Port http 8080 (default) Port admin 9090");
    });

    [Fact]
    public Task Registrations_take_one_line_that_leads_to_each() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1");
        await person.ClickAsync(await person.ReadAsync(".changes [href*='kind=service'][href*='filter=registered']"));
        await person.SeeRowAsync("kafka registered (m2)");
    });

    [Fact]
    public Task On_a_telephone_the_reason_is_in_sight() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        const string InSight = """
            [...main.querySelectorAll('.row [data-name=why]')].some(cell => cell.innerText.includes('no database')
              && cell.getBoundingClientRect().right <= innerWidth && cell.scrollHeight <= cell.clientHeight)
            """;
        await person.ResizeAsync(390, 760);
        foreach (string path in new[] { "dc1/services", "dc1/nodes" })
        {
            await person.OpenAsync(path);
            await person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>(InSight), "whole reason");
        }
    });

    [Fact]
    public Task On_a_telephone_ports_are_in_sight() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        const string InSight = """
            [...main.querySelectorAll('.table')].some(table => table.innerText.includes('admin 9090')
              && table.scrollWidth <= table.clientWidth && table.scrollHeight <= table.clientHeight)
            """;
        await person.ResizeAsync(390, 760);
        await person.OpenAsync("dc1/services/files");
        await person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>(InSight), "ports without scrolling");
    });

    /// <summary>The name of the shape in the first part of the page that links to a service or node.</summary>
    private static async Task<string> StatusAsync(Person person, string part, string name)
    {
        string shape = $"main {part}:has([href$='/{name}']) .status";
        await person.ReadAsync(shape);
        return await person.Page.EvaluateFunctionAsync<string>("shape => document.querySelector(shape).ariaLabel", shape);
    }

    /// <summary>An agent with one harm of each kind. Its service web keeps calling redis, which has no check and does not listen.</summary>
    public sealed class Outage : DevAgent
    {
        /// <summary>The address is this agent's own, so that the port is free.</summary>
        private const int UpstreamPort = 9191;

        private readonly CancellationTokenSource _end = new();
        private Task _calls = Task.CompletedTask;

        public override async ValueTask DisposeAsync()
        {
            await _end.CancelAsync();
            await _calls;
            _end.Dispose();
            await base.DisposeAsync();
        }

        protected override async Task FillAsync()
        {
            string address = Process.Address;
            await PutAsync("catalog/register", """{"Node": "m1", "Address": "10.0.0.1", "Check": {"Name": "ping", "Status": "passing"}}""");
            await RegisterAsync("m1", "payments", "critical", "no database");
            await RegisterAsync("m2", "payments", "critical", "no database");
            await RegisterAsync("m1", "search", "critical", "no index");
            await RegisterAsync("m2", "search", "passing", "");
            await RegisterAsync("m2", "kafka", "warning", "slow");
            await PutAsync("agent/service/register", """{"Name": "reviews", "Check": {"TTL": "1h"}}""");
            await PutAsync("agent/service/maintenance/reviews?enable=true&reason=new+disk");
            await PutAsync("agent/service/register", """
                {"Name": "files", "Ports": [{"Name": "http", "Port": 8080, "Default": true}, {"Name": "admin", "Port": 9090}]}
                """);
            await PutAsync("agent/service/register", $$"""
                {"Name": "redis", "Address": "{{address}}", "Port": 1, "Connect": {"SidecarService": {"Check": {{Passing}} } } }
                """);
            await PutAsync("agent/service/register", $$"""
                {"Name": "web", "Address": "{{address}}", "Port": 2, "Connect": {"SidecarService": {"Check": {{Passing}}, "Proxy": {
                  "Upstreams": [{"DestinationName": "redis", "LocalBindAddress": "{{address}}", "LocalBindPort": {{UpstreamPort}} }] } } } }
                """);
            await PutAsync("config", """
                {"Kind": "api-gateway", "Name": "door", "Listeners": [{"Name": "in", "Port": 8500, "Protocol": "tcp"}]}
                """);
            await PutAsync("config", """
                {"Kind": "tcp-route", "Name": "in", "Parents": [{"Name": "door"}], "Services": [{"Name": "web"}]}
                """);
            await PutAsync("agent/service/register", $$"""{"Kind": "api-gateway", "Name": "door", "Address": "{{address}}"}""");
            _calls = CallAsync(new IPEndPoint(IPAddress.Parse(address), UpstreamPort));
            await Process.WaitAsync(async () => await IsTroubledAsync("redis") && await IsTroubledAsync("door"), "reports");
        }

        private async Task<bool> IsTroubledAsync(string service) =>
            (await GetAsync("internal/mesh/troubles")).Contains($"\"Service\": \"{service}\"", StringComparison.Ordinal);

        private static string Passing => """{"TTL": "1h", "Status": "passing"}""";

        private async Task CallAsync(IPEndPoint upstream)
        {
            while (!_end.IsCancellationRequested)
            {
                using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
                try
                {
                    await Task.Delay(200, _end.Token);
                    await client.ConnectAsync(upstream, _end.Token);
                    await client.ReceiveAsync(new byte[1], _end.Token);
                }
                catch (Exception e) when (e is SocketException or OperationCanceledException)
                {
                    // These calls are meant to fail.
                }
            }
        }
    }
}
