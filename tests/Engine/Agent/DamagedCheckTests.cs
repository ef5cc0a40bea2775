using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Store;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Agent;

/// <summary>A check whose file is unreadable fails, so that its service does not pass unchecked (http-agent 2.11).</summary>
public sealed class DamagedCheckTests : IAsyncDisposable
{
    private readonly TemporaryDirectory _data = new();
    private FileAgentStore? _store;

    public async ValueTask DisposeAsync()
    {
        await CloseStoreAsync();
        _data.Dispose();
    }

    [Theory]
    [InlineData("", 0, "web")]
    [InlineData("own-id", 120, "web")]
    [InlineData("own-id", 0, "")]
    public async Task A_cut_file_becomes_a_critical_check_of_its_service_or_else_of_the_node(string id, int keptBytes, string service)
    {
        await DamageAsync(id, keptBytes);

        await using AgentHarness agent = await StartAsync();

        CheckRecord check = Assert.Single(agent.Agent.Snapshot.Checks.Values).Record;
        Assert.Equal(("critical", service), (check.Status, check.ServiceId));
        Assert.Contains(CheckFile(), check.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Registering_the_service_again_repairs_its_check()
    {
        await DamageAsync("", 0);
        await using (AgentHarness damaged = await StartAsync())
            await damaged.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl(600)));

        await using AgentHarness agent = await StartAsync();

        Assert.Equal("ttl", Assert.Single(agent.Agent.Snapshot.Checks.Values).Record.Type);
    }

    private async Task<AgentHarness> StartAsync()
    {
        await CloseStoreAsync();
        return await AgentHarness.StartAsync(store: _store = new FileAgentStore(_data.Path, NullLogger.Instance));
    }

    /// <summary>The store has a thread that may still be writing when its agent has stopped.</summary>
    private ValueTask CloseStoreAsync() => _store?.DisposeAsync() ?? ValueTask.CompletedTask;

    private string CheckFile() => Directory.GetFiles(Path.Join(_data.Path, "checks")).Single();

    private async Task DamageAsync(string id, int keptBytes)
    {
        await using (AgentHarness first = await StartAsync())
            await first.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl(600) with { CheckId = id }));
        await CloseStoreAsync();
        using FileStream file = File.OpenWrite(CheckFile());
        file.SetLength(keptBytes);
    }
}
