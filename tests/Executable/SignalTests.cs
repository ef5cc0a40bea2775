using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using Praetor.Tests.Executable.Datacenters;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Executable;

/// <summary>Commands that scripts start in the background.</summary>
public sealed partial class SignalTests
{
    private const int SigInt = 2;

    [Fact]
    public async Task An_interrupted_background_script_releases_its_lock()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess agent = await AgentProcess.StartAsync(Path.Combine(data.Path, "data"));
        await agent.UntilAsync("GET health/node/n1", "serfHealth");
        string held = Path.Combine(data.Path, "held");
        // As shells do it for jobs that end in '&'.
        string script = $"trap '' INT; exec '{AgentProcess.Program}' lock -http-addr={agent.Address}:8500 job 'touch {held}; sleep 600'";
        using Process command = Process.Start("sh", ["-c", script]);
        await agent.WaitAsync(() => Task.FromResult(File.Exists(held)), "child");
        Assert.Equal(HttpStatusCode.OK, (await agent.Http.GetAsync("/v1/kv/job/.lock")).StatusCode);

        Assert.Equal(0, Kill(command.Id, SigInt));

        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await command.WaitForExitAsync(limit.Token);
        Assert.Equal(HttpStatusCode.NotFound, (await agent.Http.GetAsync("/v1/kv/job/.lock")).StatusCode);
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);
}
