using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Handover;
using Praetor.Api.Hosting.Move;
using Praetor.Api.Logging;
using Praetor.Api.Move;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Cli.Agent;

/// <summary>A process in front of Consul: it starts Consul, passes signals to it, and ends with its exit code (cli 7.5).</summary>
/// <param name="program">Consul's program.</param>
/// <param name="words">The arguments of <c>agent</c>, as they were given.</param>
/// <param name="input">What this program understands of them.</param>
/// <param name="unknownFlags">The names of the others.</param>
internal sealed class FrontProcess(string program, IReadOnlyList<string> words, ConfigInput input, IReadOnlyList<string> unknownFlags)
{
    /// <summary>Only the front talks to systemd.</summary>
    private static readonly string[] s_withheld = [ChildPlan.Variable, "NOTIFY_SOCKET"];

    /// <summary>Runs until Consul has ended; returns the exit code.</summary>
    public async Task<int> RunAsync(CliIo io)
    {
        if (!OperatingSystem.IsLinux())
            return io.Fail($"==> {ChildPlan.Variable} works only on Linux");
        if (!Path.IsPathRooted(program))
            return io.Fail($"==> {ChildPlan.Variable} must be the absolute path of Consul's program");
        ConfigLoad load = Load();
        if (load.Config is not { } config)
            return io.Fail($"==> {load.Error}");
        using var signals = new AgentSignals();
        LogLevel level = LogLevels.TryParse(config.Log.Level, out LogLevel given) ? given : LogLevel.Information;
        using var output = new AgentLog([io.StandardOutput], level, config.Log.Json, TimeProvider.System);
        output.Start();
        ILogger log = output.CreateLogger("agent");
        var failures = new AgentFailures(log, TimeProvider.System);
        failures.TakeOverProcess(output);
        foreach (string finding in Findings())
            MoveLog.Finding(log, finding);
        var setup = new AgentSetup(config, output, TimeProvider.System, Load, SetLevel)
        {
            ConfigPaths = input.Paths,
            Joined = new Systemd(io.Environment).Ready,
        };
        try
        {
            if (IsThisProgram())
                throw new ChildStartException($"{program} is Praetor itself. Name a copy of the program that this host ran before");
            string pidPath = config.PidFile.Length > 0 ? Path.GetFullPath(config.PidFile) : "";
            await using var front = new FrontHost(setup);
            ChildPlan plan = front.Start();
            if (PidFile.Write(pidPath, Environment.ProcessId, out PidFile? pidFile) is { } unwritten)
                throw new AgentStartException(unwritten);
            using (pidFile)
            {
                await using TiedProcess consul = StartConsul(plan);
                MoveLog.Started(log, BuildStamp.Current.Release, program, consul.Id);
                return await WatchAsync(front, consul, signals, failures.Fatal, log).ConfigureAwait(false);
            }
        }
        catch (Exception cause) when (cause is AgentStartException or ChildStartException or IOException or UnauthorizedAccessException)
        {
            ProcessLog.StartFailed(log, cause is ChildStartException ? $"{ChildPlan.Variable}: {cause.Message}" : cause.Message);
            return ExitCode.Failure;
        }

        void SetLevel(string name) => output.Level = LogLevels.TryParse(name, out LogLevel changed) ? changed : output.Level;
    }

    private static async Task<int> WatchAsync(FrontHost front, TiedProcess consul, AgentSignals signals, Task fatal, ILogger log)
    {
        Task<int> ended = consul.WaitForExitAsync();
        while (await Task.WhenAny(ended, fatal, signals.Arrived.WaitToReadAsync().AsTask()).ConfigureAwait(false) != ended)
        {
            if (fatal.IsCompleted)
                return ExitCode.Failure;
            if (!signals.Arrived.TryRead(out PosixSignal signal))
                continue;
            consul.Signal(ProcessSignals.NumberOf(signal));
            if (signal == PosixSignal.SIGHUP && front.Reload() is { } error)
                ProcessLog.ReloadFailed(log, error);
        }

        int code = await ended.ConfigureAwait(false);
        if (code < 0)
            MoveLog.Killed(log);
        else
            MoveLog.Ended(log, code);
        return code < 0 ? ExitCode.Failure : code;
    }

    private TiedProcess StartConsul(ChildPlan plan)
    {
        lock (ChildConnections.WorkingDirectory)
            return TiedProcess.Start([program, "agent", .. words, .. plan.Overrides()], s_withheld);
    }

    /// <summary>After the installation, <c>consul</c> and a new copy of it are this program, which would leave the cluster.</summary>
    private bool IsThisProgram()
    {
        static long SizeOf(string path) => ((FileInfo?)File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path)).Length;
        return File.Exists(program) && SizeOf(program) == SizeOf(Environment.ProcessPath!);
    }

    private ConfigLoad Load() => ConfigLoader.LoadListeners(input, HostFacts.OfThisMachine());

    private IEnumerable<string> Findings() => unknownFlags.Select(static name => $"flag provided but not defined: -{name}")
        .Append(ConfigLoader.Load(input, HostFacts.OfThisMachine()).Error).OfType<string>();
}
