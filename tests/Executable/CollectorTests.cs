using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

public sealed class CollectorTests
{
    [Theory]
    [InlineData("8", "-server", true)]
    [InlineData("4", "-server", false)]
    [InlineData("8", "-server=false", false)]
    public async Task Only_a_server_with_many_cores_gets_the_server_collector(string cores, string role, bool isChosen)
    {
        using var data = new TemporaryDirectory();
        string address = Loopback.FreshAddress();
        string[] flags = [role, $"-bind={address}", $"-client={address}", $"-data-dir={data.Path}"];
        using AgentProcess agent = AgentProcess.LaunchAgent(
            address, flags, ("DOTNET_PROCESSOR_COUNT", cores), ("DOTNET_GCTotalPhysicalMemory", "0x200000000"));

        await agent.WaitAsync(() => Task.FromResult(agent.Output.Contains("agent running!", StringComparison.Ordinal)), "start");

        Assert.Equal(isChosen, File.ReadAllText($"/proc/{agent.Id}/environ").Contains("DOTNET_gcServer=", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_proxy_starts_anew_with_a_small_young_heap_under_its_id_and_with_its_arguments()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess agent = await AgentProcess.StartAsync(Path.Combine(data.Path, "data"));
        string[] words = ["connect", "proxy", "-service=web", $"-upstream=db:{agent.Address}:9191", "-token", ""];
        using AgentProcess proxy = AgentProcess.LaunchService(agent.Address, words);

        await proxy.WaitAsync(async () => (await ListAsync("environ")).Contains("DOTNET_GCgen0size=200000"), "second start");

        Assert.Equal(words, (await ListAsync("cmdline")).TakeLast(words.Length));

        async Task<string[]> ListAsync(string name) => (await File.ReadAllTextAsync($"/proc/{proxy.Id}/{name}")).Split('\0')[..^1];
    }
}
