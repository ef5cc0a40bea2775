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

    [Theory]
    [InlineData(96, null, "104000")]
    [InlineData(96, "20000", "20000")]
    [InlineData(256, null, null)]
    public async Task Buffers_of_answers_are_no_large_objects_in_a_small_heap_unless_the_operator_says_so(
        int heapMiB, string? own, string? expected)
    {
        const string Variable = "DOTNET_GCLOHThreshold";
        using var data = new TemporaryDirectory();
        string address = Loopback.FreshAddress();
        string[] flags = ["-server", "-bootstrap", $"-data-dir={data.Path}", $"-bind={address}", $"-client={address}"];
        (string, string)[] settings = own is null ? [] : [(Variable, own)];
        using var server = AgentProcess.LaunchAgent(address, flags, [("DOTNET_GCHeapHardLimit", $"{heapMiB << 20:X}"), .. settings]);

        await server.WaitAsync(() => server.PutAsync("/v1/kv/started", ""), "accepted write");

        string[] variables = (await File.ReadAllTextAsync($"/proc/{server.Id}/environ")).Split('\0');
        Assert.Equal(expected, variables.Select(static one => one.Split('=')).SingleOrDefault(static one => one[0] == Variable)?[1]);
    }
}
