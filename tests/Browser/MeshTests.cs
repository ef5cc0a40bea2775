namespace Praetor.Tests.Browser;

/// <summary>Who may call whom is asked, seen and changed (ui 4.9).</summary>
public sealed class MeshTests(Chromium chromium, MeshTests.Mesh agent) : IClassFixture<MeshTests.Mesh>
{
    [Fact]
    public async Task A_denied_call_is_allowed_and_other_rules_stay()
    {
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/intentions");
            await person.FillAsync("source", "web");
            await person.FillAsync("destination", "db");
            await person.ClickAsync("Ask");
            await person.SeeAsync("Denied by * -> db (deny)");
            await person.ClickAsync("Allow");
            await person.SeeHeadingAsync("web -> db");
            await person.ClickAsync("Save");
            await person.SeeHeadingAsync("Intentions");
            await person.ClickAsync("Ask");
            await person.SeeAsync("Allowed by web -> db (allow)");
        });
        string entry = await agent.GetAsync("config/service-intentions/db");
        Assert.Contains("\"PathPrefix\": \"/v1\"", entry, StringComparison.Ordinal);
        Assert.Contains("\"Name\": \"*\"", entry, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_page_of_a_service_shows_what_its_proxy_reports()
    {
        string address = new Uri(agent.Ui).Host;
        await agent.PutAsync("agent/service/register", $$"""
            { "Name": "shop", "Address": "{{address}}", "Port": 1, "Connect": { "SidecarService": { "Proxy": { "Upstreams": [{ "DestinationName": "db", "LocalBindPort": 8500 }] } } } }
            """);
        await chromium.WalkAsync(agent.Ui, async person =>
        {
            await person.OpenAsync("dc1/services/shop/proxies");
            await person.SeeAsync("Certificate leaf/shop expires in");
            await person.SeeAsync("port 8500 belongs to the agent");
            await person.SeeAsync("db.default.dc1");
            Assert.Empty(await person.FindingsAsync());
            await person.ClickAsync("Topology");
            await person.SeeAsync("CR 0.");
        });
    }

    [Fact]
    public Task A_new_intention_joins_those_of_a_destination_that_was_typed() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/intentions/create");
        await person.FillAsync("Source", "shop");
        await person.FillAsync("Peer", "east");
        await person.FillAsync("Destination", "db");
        await person.ClickAsync("Save");
        await person.SeeRowAsync("shop east allow db");
        await person.SeeRowAsync("api 1 permission db");
        await person.ClickAsync("Matrix");
        await person.SeeRowAsync("shop of east allow");
        Assert.Empty(await person.FindingsAsync());
    });

    [Fact]
    public Task A_denial_names_the_callers_that_it_cuts_off() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.RegisterAsync("m1", "queue", "passing", "");
        await agent.PutAsync("agent/service/register", """{"Name": "mail", "Port": 1, "Connect": {"SidecarService": {"Proxy": {"Upstreams": [{"DestinationName": "queue", "LocalBindPort": 2}]}}}}""");
        await person.OpenAsync("dc1/intentions/create?source=*&destination=queue");
        await (await person.FindAsync("field", "Deny all calls")).ClickAsync();
        await person.ClickAsync("Save");
        await person.SeeAsync("1 of 1 current callers lose access: mail");
    });

    [Fact]
    public Task A_request_is_tried_against_the_routes() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.RegisterAsync("m1", "db", "passing", "");
        await agent.PutAsync("config", """{"Kind": "service-defaults", "Name": "next", "Protocol": "http"}""");
        await agent.PutAsync("config", """{"Kind": "service-router", "Name": "db", "Routes": [{"Match": {"HTTP": {"PathPrefix": "/v2", "Header": [{"Name": "X-New", "Exact": "1"}]}}, "Destination": {"Service": "next"}}]}""");
        await person.OpenAsync("dc1/services/db/routing");
        await person.FillAsync("Path", "/v2/rows");
        await person.SeeAsync("It should go to db in dc1.");
        await person.FillAsync("Headers", "x-new: 1");
        await person.SeeAsync("It should go to next in dc1.");
    });

    [Fact]
    public Task A_prepared_query_is_made_changed_run_and_deleted() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1/queries");
        await person.ClickAsync("New query");
        await person.ClickAsync("Save");
        await person.ClickAsync("Edit");
        await person.FillAsync("Definition", """{"Name": "web", "Service": {"Service": "consul"}}""");
        await person.ClickAsync("Save");
        await person.ClickAsync("Run");
        await person.SeeAsync("\"Node\": \"n1\"");
        await person.ClickAsync("Delete");
        await person.ClickAsync("Delete");
        await person.SeeAsync("There are no prepared queries");
    });

    /// <summary>An agent where nobody may call db, but api with some paths.</summary>
    public sealed class Mesh : DevAgent
    {
        protected override async Task FillAsync()
        {
            await PutAsync("config", """{"Kind": "service-defaults", "Name": "db", "Protocol": "http"}""");
            await PutAsync("config", """
                {
                  "Kind": "service-intentions", "Name": "db",
                  "Sources": [{ "Name": "*", "Action": "deny" }, { "Name": "api", "Permissions": [{ "Action": "allow", "HTTP": { "PathPrefix": "/v1" } }] }]
                }
                """);
        }
    }
}
