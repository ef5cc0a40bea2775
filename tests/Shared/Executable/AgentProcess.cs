using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>The real executable as a process of its own, on a loopback address of its own, so that the standard ports are free.</summary>
public sealed partial class AgentProcess : IDisposable
{
    private const int SigHup = 1;
    private const int SigInt = 2;
    private const int SigKill = 9;
    private const int SigUsr1 = 10;
    private const int SigTerm = 15;
    private const int SigCont = 18;
    private const int SigStop = 19;

    /// <summary>What a process ends with that died of an unhandled exception.</summary>
    private const int Aborted = 134;

    private readonly Process _process;
    private readonly StringBuilder _output = new();

    private AgentProcess(string address, Process process)
    {
        Address = address;
        _process = process;
        Http = new HttpClient { BaseAddress = new Uri($"http://{address}:8500"), Timeout = TimeSpan.FromSeconds(60) };
    }

    /// <summary>127.x.y.z, where HTTP is on 8500 and DNS on 8600.</summary>
    public string Address { get; }

    public HttpClient Http { get; }

    public int Id => _process.Id;

    public string Output
    {
        get
        {
            lock (_output)
                return _output.ToString();
        }
    }

    /// <summary>Starts a server on a data directory and does not wait.</summary>
    public static AgentProcess Launch(string dataDirectory, string? address = null, params string[] more)
    {
        address ??= Loopback.FreshAddress();
        return LaunchAgent(address, ["-server", "-bootstrap-expect=1", $"-data-dir={dataDirectory}", $"-bind={address}", $"-client={address}", "-node=n1", .. more]);
    }

    /// <summary>Starts an agent with these flags, whose HTTP API will be at an address, and does not wait.</summary>
    public static AgentProcess LaunchAgent(string address, IEnumerable<string> flags, params (string Name, string Value)[] environment) => LaunchThrough([], address, flags, environment);

    /// <summary>The same through another command, which must become the agent (prlimit and the like).</summary>
    public static AgentProcess LaunchThrough(IReadOnlyList<string> command, string address, IEnumerable<string> flags, params (string Name, string Value)[] environment) =>
        Launch([.. command, Repository.Program, "agent", .. flags], address, environment);

    /// <summary>The same with the executable of another release: its native binary, or the launcher beside its praetor.dll.</summary>
    public static AgentProcess LaunchRelease(string program, string address, IEnumerable<string> flags) =>
        Launch([program, "agent", .. flags], address, []);

    /// <summary>Starts another command than <c>agent</c> as a service manager does, without a terminal.</summary>
    public static AgentProcess LaunchService(string address, params string[] words) =>
        Launch(["sh", "-c", "exec \"$@\" </dev/null", "sh", Repository.Program, .. words], address,
            [("CONSUL_HTTP_ADDR", $"{address}:8500")]);

    /// <summary>Starts a command with StartupHook. The native binary loads no hook, so this is always the build's.</summary>
    public static AgentProcess LaunchWithFault(string address, params string[] words) => Launch(
        [Path.Combine(AppContext.BaseDirectory, "praetor"), .. words],
        address,
        [("CONSUL_HTTP_ADDR", $"{address}:8500"), ("DOTNET_STARTUP_HOOKS", typeof(StartupHook).Assembly.Location)]);

    private static AgentProcess Launch(string[] words, string address, (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo(words[0]) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (string argument in words.Skip(1))
            start.ArgumentList.Add(argument);
        // Agents of tests end before the JIT gains from a profile.
        start.Environment["DOTNET_TieredPGO"] = "0";
        foreach ((string name, string value) in environment)
            start.Environment[name] = value;
        var agent = new AgentProcess(address, Process.Start(start)!);
        agent.Collect();
        return agent;
    }

    /// <summary>Starts a server and waits until it has a leader.</summary>
    public static async Task<AgentProcess> StartAsync(string dataDirectory, string? address = null, params string[] more)
    {
        AgentProcess agent = Launch(dataDirectory, address, more);
        await agent.WaitAsync(async () => (await agent.Http.GetStringAsync("/v1/status/leader")).Contains(':', StringComparison.Ordinal), "a leader");
        return agent;
    }

    /// <summary>Asks again until the answer is yes. A refused connection counts as no.</summary>
    public async Task WaitAsync(Func<Task<bool>> condition, string what)
    {
        long started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started) < TimeSpan.FromSeconds(60))
        {
            try
            {
                if (await condition())
                    return;
            }
            catch (Exception gone) when (gone is HttpRequestException or SocketException)
            {
                // Not listening yet.
            }

            Assert.False(_process.HasExited, $"the agent ended while waiting for {what}:\n{Output}");
            await Task.Delay(20);
        }

        Assert.Fail($"no {what}:\n{Output}");
    }

    public async Task<bool> PutAsync(string path, string body)
    {
        using HttpResponseMessage answer = await Http.PutAsync(path, new StringContent(body));
        return answer.StatusCode == HttpStatusCode.OK;
    }

    public void Kill()
    {
        Signal(SigKill);
        _process.WaitForExit();
    }

    public Task<int> TerminateAsync() => EndAsync(SigTerm);

    public Task<int> InterruptAsync() => EndAsync(SigInt);

    /// <summary>Stands still, as on a machine that swaps.</summary>
    public void Pause() => Signal(SigStop);

    public void Resume() => Signal(SigCont);

    public void HangUp() => Signal(SigHup);

    public void AskForMetrics() => Signal(SigUsr1);

    public async Task<int> ExitAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await _process.WaitForExitAsync(limit.Token);
        Assert.True(_process.ExitCode != Aborted && !Output.Contains("Unexpected error: ", StringComparison.Ordinal), Output);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Http.Dispose();
    }

    private async Task<int> EndAsync(int signal)
    {
        Signal(signal);
        return await ExitAsync();
    }

    private void Signal(int signal) => Assert.Equal(0, Kill(_process.Id, signal));

    private void Collect()
    {
        void Add(object sender, DataReceivedEventArgs line)
        {
            lock (_output)
                _output.AppendLine(line.Data);
        }

        _process.OutputDataReceived += Add;
        _process.ErrorDataReceived += Add;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);
}
