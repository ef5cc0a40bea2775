using System.Runtime.Versioning;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Data;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>Values, tokens and keys on disk belong to the agent's user alone.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class DataRightsTests : IDisposable
{
    private const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task All_files_of_a_server_are_readable_only_by_its_owner()
    {
        string data = Path.Combine(_directory.Path, "data");
        string address = Loopback.FreshAddress();
        string settings = $$"""{"server": true, "bootstrap": true, "data_dir": "{{data}}", "bind_addr": "{{address}}", "client_addr": "{{address}}", "node_name": "n1", "encrypt": "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="}""";
        await using (HostedAgent agent = await HostedAgent.StartAsync("n1", address, isServer: true, [settings]))
        {
            Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/agent/service/register", """{"Name": "web", "Check": {"TTL": "10s"}}""")).Status);
            Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/agent/check/pass/service:web")).Status);
        }

        string[] all = [data, .. Directory.GetFileSystemEntries(data, "*", SearchOption.AllDirectories)];
        Assert.Contains(all, static path => path.EndsWith(".log", StringComparison.Ordinal));
        Assert.DoesNotContain(all, static path => (File.GetUnixFileMode(path) & Others) != 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_second_agent_with_the_same_directory_names_the_process_that_uses_it(bool isServer)
    {
        string data = Path.Combine(_directory.Path, "data");
        string SettingsAt(string address) => $$"""{"server": {{(isServer ? "true" : "false")}}, "data_dir": "{{data}}", "bind_addr": "{{address}}", "client_addr": "{{address}}", "node_name": "n1"}""";
        string address = Loopback.FreshAddress(), other = Loopback.FreshAddress();
        await using (await HostedAgent.StartAsync("n1", address, isServer, [SettingsAt(address)]))
        {
            AgentStartException refused = await Assert.ThrowsAsync<AgentStartException>(() => HostedAgent.StartAsync("n2", other, isServer, [SettingsAt(other)]));
            Assert.Equal($"the data directory {data} is in use by process {Environment.ProcessId}: stop that agent, or start this one with another data_dir", refused.Message);
        }

        await (await HostedAgent.StartAsync("n2", other, isServer, [SettingsAt(other)])).DisposeAsync();
    }

    [Fact]
    public void Permissions_of_files_from_older_releases_are_restricted_and_foreign_files_stay_unchanged()
    {
        string wal = Path.Combine(_directory.Path, "raft", "wal");
        string[] own = [Path.Combine(wal, "1.log"), Path.Combine(_directory.Path, "server_metadata.json")];
        string other = Path.Combine(_directory.Path, "agent.log");
        Directory.CreateDirectory(wal, (UnixFileMode)0b111_101_101);
        foreach (string path in (string[])[.. own, other])
        {
            File.WriteAllText(path, "x");
            File.SetUnixFileMode(path, (UnixFileMode)0b110_100_100);
        }

        var log = new RecordedLog();
        DataRights.Narrow(_directory.Path, log);

        Assert.All(own, static path => Assert.Equal((UnixFileMode)0b110_000_000, File.GetUnixFileMode(path)));
        Assert.Equal((UnixFileMode)0b111_000_000, File.GetUnixFileMode(wal));
        Assert.Equal((UnixFileMode)0b110_100_100, File.GetUnixFileMode(other));
        Assert.Single(log.Lines);
        DataRights.Narrow(_directory.Path, log);
        Assert.Single(log.Lines);
    }
}
