using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

public sealed class YoungHeapTests
{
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
