using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>Real processes that lack threads or memory.</summary>
public sealed class ShortageTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly string _address = Loopback.FreshAddress();

    private string[] Flags => ["-server", "-bootstrap", $"-data-dir={_directory.Path}/data", $"-bind={_address}", $"-client={_address}"];

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_server_with_too_few_threads_ends_with_a_line_that_names_the_limit()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/usr/bin/setpriv"), "needs root and setpriv");
        // The limit does not hold for root, and counts all processes of a user. The capability lets a new one use root's files.
        string[] limited =
        [
            "setpriv", $"--reuid={1_000_000 + Environment.ProcessId}", "--inh-caps=+dac_override", "--ambient-caps=+dac_override",
            "prlimit", "--nproc=12",
        ];
        using var server = AgentProcess.LaunchThrough(limited, _address, Flags);

        await EndsWithAsync(server, "the user's limit of 12 threads");
    }

    [Fact]
    public async Task A_server_whose_state_exceeds_its_heap_ends_with_a_line_that_names_the_limit()
    {
        using (var first = AgentProcess.LaunchAgent(_address, Flags))
        {
            await first.WaitAsync(() => first.PutAsync("/v1/kv/started", ""), "accepted write");
            for (int batch = 0; batch < 200; batch++)
            {
                var keys = Enumerable.Range(0, 64).Select(i => $"{batch}/{i}/".PadRight(4000, 'k'));
                var sets = keys.Select(key => new { KV = new { Verb = "set", Key = key } });
                Assert.True(await first.PutAsync("/v1/txn", JsonSerializer.Serialize(sets)), first.Output);
            }
        }

        using var server = AgentProcess.LaunchAgent(_address, Flags, ("DOTNET_GCHeapHardLimit", $"{32 << 20:X}"));

        await EndsWithAsync(server, "the heap may use 32 MiB, as DOTNET_GCHeapHardLimit says");
    }

    [Fact]
    public async Task A_short_command_offers_itself_to_the_kernel_and_the_agent_does_not()
    {
        Assert.SkipUnless(Environment.GetEnvironmentVariable("PRAETOR_BINARY") is { Length: > 0 }, "needs the native binary");
        using AgentProcess agent = await AgentProcess.StartAsync(_directory.Path, _address);
        using var command = AgentProcess.LaunchService(_address, "monitor");

        await command.WaitAsync(async () => await ScoreAsync(command.Id) == "1000\n", "raised score");

        Assert.Equal(await ScoreAsync(Environment.ProcessId), await ScoreAsync(agent.Id));

        static Task<string> ScoreAsync(int process) => File.ReadAllTextAsync($"/proc/{process}/oom_score_adj");
    }

    private static async Task EndsWithAsync(AgentProcess server, string limit)
    {
        Assert.Equal(1, await server.ExitAsync());
        Assert.Single(server.Output.Split('\n'), line => line.Contains(limit, StringComparison.Ordinal));
    }
}
