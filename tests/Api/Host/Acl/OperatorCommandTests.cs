using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>Commands whose meaning depends on what a real server answers.</summary>
public sealed class OperatorCommandTests
{
    [Fact]
    public async Task An_intention_is_created_after_the_UI_has_written_to_its_destination()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        HostedAgent server = agent.Server;
        await server.RunAsync("intention", "create", "-token=root", "web", "db");
        await agent.StoreAsync("PUT", "/v1/connect/intentions/exact?source=checkout&destination=db", """{"Action":"allow"}""");

        Assert.Equal((0, "Created: orders => db (allow)\n", ""),
            await server.RunAsync("intention", "create", "-token=root", "orders", "db"));
        Assert.Equal(
            (1, "", "Error creating intention \"checkout => db (deny)\": it exists already; -replace changes it\n"),
            await server.RunAsync("intention", "create", "-token=root", "-deny", "checkout", "db"));
        foreach (string source in new[] { "web", "checkout", "orders" })
            Assert.Equal((0, "Allowed\n", ""), await server.RunAsync("intention", "check", "-token=root", source, "db"));
    }

    [Theory]
    [InlineData("orders")]
    [InlineData("-replace checkout")]
    public async Task An_intention_with_metadata_is_refused_with_advice_that_works_after_the_UI_has_written(string words)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await agent.StoreAsync("PUT", "/v1/connect/intentions/exact?source=checkout&destination=db", """{"Action":"allow"}""");
        Task<(int Code, string Output, string Error)> CreateAsync(string all) =>
            agent.Server.RunAsync(["intention", "create", "-token=root", .. all.Split(' '), "db"]);

        (int code, _, string error) = await CreateAsync($"-meta=team=a {words}");
        Assert.Equal(1, code);
        Assert.Contains("its intentions share their metadata. Leave out -meta", error, StringComparison.Ordinal);
        Assert.Equal(0, (await CreateAsync(words)).Code);
    }

    [Fact]
    public async Task Feature_gates_are_listed_and_cannot_be_enabled()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        Task<(int Code, string Output, string Error)> RunAsync(string words) =>
            agent.Server.RunAsync(["operator", "feature", .. words.Split(' '), "-token=root"]);

        Assert.Matches("^Name +Stage .*\napi-gateway-upstream-routing +experimental +false +false .*\nlocalized-dns ",
            (await RunAsync("list")).Output);
        Assert.StartsWith("[\n  {\n    \"Name\": \"localized-dns\"", (await RunAsync("get localized-dns -format=json")).Output);
        Assert.Equal(0, (await RunAsync("set localized-dns disabled -cas=1")).Code);
        Assert.Contains("Praetor does not have this feature", (await RunAsync("set localized-dns enabled")).Error);
    }

    [Fact]
    public async Task Logout_says_that_it_opens_no_browser()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();

        Assert.StartsWith("Warning: -open-browser has no effect", (await agent.Server.RunAsync("logout", "-open-browser")).Error);
    }
}
