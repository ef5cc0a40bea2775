using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Sync;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>What an alias check with a node reads from a server.</summary>
public sealed class InstanceReadTests
{
    [Theory]
    [InlineData("web", "web", "a-web node")]
    [InlineData("", "", "node")]
    [InlineData("missing", "", "node")]
    public async Task A_reading_has_only_the_instance_and_the_checks_that_count_for_it(string id, string services, string checks)
    {
        await using TestServer server = await TestServer.StartAsync();
        ServerCatalogAccess catalog = await FillAsync(server);

        NodeView view = (await catalog.ReadInstanceAsync("n", id, 0, TimeSpan.Zero, "", CancellationToken.None)).View!;

        Assert.Equal(services, string.Join(' ', view.Services.Select(static service => service.Id)));
        Assert.Equal(checks, string.Join(' ', view.Checks.Select(static check => check.CheckId)));
    }

    [Fact]
    public async Task A_wait_outlasts_changes_of_other_instances_and_ends_with_its_own()
    {
        await using TestServer server = await TestServer.StartAsync();
        ServerCatalogAccess catalog = await FillAsync(server);
        long index = server.Runtime.Root.Catalog.NodeIndex("n");
        Task<NodeReading> wait =
            catalog.ReadInstanceAsync("n", "web", index, TimeSpan.FromMinutes(10), "", CancellationToken.None).AsTask();
        await server.WaitForWaitersAsync(1);

        await SetAsync(catalog, "db", CheckStatus.Critical);
        await SetAsync(catalog, "web", CheckStatus.Warning);

        Assert.Equal(CheckStatus.Warning, (await wait).View!.Checks[0].Status);
    }

    [Theory]
    [InlineData(null, "016e0200")]
    [InlineData("", "016e020000")]
    [InlineData("a", "016e02000161")]
    public void A_request_names_its_instance_last(string? id, string bytes)
    {
        Assert.Equal(bytes, Convert.ToHexStringLower(NodeReadingCodec.EncodeRequest("n", 1, TimeSpan.Zero, id)));
        Assert.Equal(("n", 1, TimeSpan.Zero, id), NodeReadingCodec.DecodeRequest(Convert.FromHexString(bytes)));
    }

    private static async Task<ServerCatalogAccess> FillAsync(TestServer server)
    {
        var catalog = new ServerCatalogAccess(server.Runtime);
        await SetAsync(catalog, "web", CheckStatus.Passing);
        await SetAsync(catalog, "db", CheckStatus.Passing);
        RegisterRequest node = StateHarness.Node("n") with { Checks = [StateHarness.Check("node", CheckStatus.Passing)] };
        Assert.Null(await catalog.RegisterAsync(node, "", CancellationToken.None));
        return catalog;
    }

    private static async Task SetAsync(ServerCatalogAccess catalog, string service, string status)
    {
        CheckRecord check = StateHarness.Check($"a-{service}", status, service);
        RegisterRequest request = StateHarness.Node("n") with { Service = StateHarness.Service(service), Checks = [check] };
        Assert.Null(await catalog.RegisterAsync(request, "", CancellationToken.None));
    }
}
