using Praetor.Tests.Storage;

namespace Praetor.Tests.Host.Mesh;

/// <summary>Config entries from files: by command, and by the configuration of a server (cli 8.2, mesh 3).</summary>
public sealed class ConfigEntryCommandTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task An_entry_can_be_written_read_listed_and_deleted_through_every_agent()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);
        HostedAgent agent = cluster.Agents[1];
        string file = Path.Combine(_files.Path, "web.hcl");
        await File.WriteAllTextAsync(file, "kind = \"service-defaults\"\nname = \"web\"\nprotocol = \"http\"", TestContext.Current.CancellationToken);

        Assert.Equal((0, "Config entry written: service-defaults/web\n", ""), await agent.RunAsync("config", "write", file));
        (int code, string entry, _) = await agent.RunAsync("config", "read", "-kind=service-defaults", "-name=web");
        Assert.Equal(0, code);
        Assert.Contains("\n    \"Protocol\": \"http\",\n", entry, StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, entry, TestContext.Current.CancellationToken);
        Assert.Equal((0, "Config entry written: service-defaults/web\n", ""), await agent.RunAsync("config", "write", file));
        Assert.Equal((0, "web\n", ""), await agent.RunAsync("config", "list", "-kind=service-defaults"));
        Assert.Equal((0, "Config entry deleted: service-defaults/web\n", ""), await agent.RunAsync("config", "delete", "-kind=service-defaults", "-name=web"));
        Assert.Equal(
            (1, "", "Error reading config entry service-defaults/web: Unexpected response code: 404 (Config entry not found for \"service-defaults\" / \"web\")\n"),
            await agent.RunAsync("config", "read", "-kind=service-defaults", "-name=web"));
    }

    [Fact]
    public async Task A_new_leader_writes_the_entries_of_its_configuration()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(
            servers: 1, settings: """{"config_entries": {"bootstrap": [{"kind": "proxy-defaults", "config": {"protocol": "http"}}, {"kind": "service-defaults", "name": "web", "protocol": "grpc"}]}}""");
        HostedAgent agent = cluster.Agents[0];
        await agent.UntilAsync(async () => (await agent.GetAsync("/v1/config/service-defaults/web")).Status == 200, "the entries are written");
        Assert.Contains("\"Config\":{\"protocol\":\"http\"}", (await agent.GetAsync("/v1/config/proxy-defaults/global")).Body, StringComparison.Ordinal);
    }
}
