using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Handover;
using Praetor.Api.Hosting.Move;
using Praetor.Api.Logging;
using Praetor.Api.Move;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Outbound;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Cli.Agent;

/// <summary>
/// A process in front of Consul: it starts Consul, passes signals to it, and ends with its exit code (cli 7.5).
/// After the switch it goes on as an ordinary agent.
/// </summary>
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
        PinDataDirectory();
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
        var setup = new AgentSetup(config, output, TimeProvider.System, Load, SetLevel)
        {
            ConfigPaths = input.Paths,
            Failures = failures,
            Joined = new Systemd(io.Environment).Ready,
            Lookups = SystemResolver.Lookups,
        };
        try
        {
            var kept = new KeptProgram(program, input);
            kept.RefusePraetor();
            string pidPath = config.PidFile.Length > 0 ? Path.GetFullPath(config.PidFile) : "";
            await using var front = new FrontHost(setup, program, overrides => StartConsul(overrides, log))
            {
                LoadAll = LoadAll,
                Validate = kept.ValidateAsync,
            };
            front.Start();
            if (FormerConsul.Matters(config.Keys.Root) && await kept.VersionAsync(setup.Time).ConfigureAwait(false) is { } version
                && FormerConsul.Store(config.Keys.Root, version) is { } unstored)
                MoveLog.Finding(log, unstored);
            foreach (string finding in Findings())
                MoveLog.Finding(log, finding);
            if (PidFile.Write(pidPath, Environment.ProcessId, out PidFile? pidFile) is { } unwritten)
                throw new AgentStartException(unwritten);
            using (pidFile)
            {
                var files = new MoveFiles(config.Keys.Text("data_dir"));
                var move = new MovingHost(files, front, TimeProvider.System, log);
                if (move.RunsConsul)
                    front.Child.Run();
                using var relay = new RelayedLog(output) { IsQuiet = () => !move.IsSwitched };
                using var duties = new Duties(TimeProvider.System);
                var inert = new InertStart(input, unknownFlags, move, files, relay, TimeProvider.System) { Failures = failures };
                Task<(AgentHost Host, AgentStart Start)> own = Task.Run(() => inert.RunAsync(duties.Stopping));
                duties.Track("move", Task.Run(() => move.RunAsync(duties.Stopping)), isVital: true);
                try
                {
                    if (await WatchAsync(front, own, signals, failures.Fatal, log).ConfigureAwait(false) is { } code)
                        return code;
                    (AgentHost host, AgentStart start) = await own.ConfigureAwait(false);
                    return await AgentProcess.ContinueAsync(host, start, relay, signals, failures, io).ConfigureAwait(false);
                }
                finally
                {
                    Task ended = Task.WhenAll(own, duties.DisposeAsync().AsTask());
                    await ended.WithinAsync(ShutdownRules.StopLimit, setup.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        catch (Exception cause) when (cause is AgentStartException or ChildStartException or IOException or UnauthorizedAccessException)
        {
            ProcessLog.StartFailed(log, cause is ChildStartException ? $"{ChildPlan.Variable}: {cause.Message}" : cause.Message);
            return ExitCode.Failure;
        }

        void SetLevel(string name) => output.Level = LogLevels.TryParse(name, out LogLevel changed) ? changed : output.Level;
    }

    /// <summary>Returns the exit code; null if Praetor's own agent has taken over, or has failed to.</summary>
    private static async Task<int?> WatchAsync(FrontHost front, Task own, AgentSignals signals, Task fatal, ILogger log)
    {
        Task<int> ended = front.Child.Ended;
        while (await Task.WhenAny(ended, own, fatal, signals.Arrived.WaitToReadAsync().AsTask()).ConfigureAwait(false) != ended)
        {
            if (own.IsCompleted || fatal.IsCompleted)
                return own.IsCompleted ? null : ExitCode.Failure;
            if (!signals.Arrived.TryRead(out PosixSignal signal))
                continue;
            front.Child.Signal(ProcessSignals.NumberOf(signal), stops: signal is PosixSignal.SIGINT or PosixSignal.SIGTERM);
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

    private TiedProcess StartConsul(string[] overrides, ILogger log)
    {
        lock (ChildConnections.WorkingDirectory)
        {
            TiedProcess consul = TiedProcess.Start([program, "agent", .. words, .. overrides], s_withheld);
            MoveLog.Started(log, BuildStamp.Current.Release, program, consul.Id);
            return consul;
        }
    }

    /// <summary>True if Praetor has taken over in the data directory. The agent then starts as any other, and needs no Consul.</summary>
    public bool HasTakenOver() => Load().Config is { } config && OwnDirectory.IsOfMove(config);

    /// <summary>Makes a relative <c>data_dir</c> absolute, because a new connection to Consul changes the working directory.</summary>
    private void PinDataDirectory()
    {
        if (Load().Config?.Keys.Text("data_dir") is { Length: > 0 } data && !Path.IsPathRooted(data))
            input = input with { Fragments = [.. input.Fragments, $"data_dir = {GoQuote.Quote(Path.GetFullPath(data))}"] };
    }

    private ConfigLoad Load() => ConfigLoader.LoadListeners(input, HostFacts.OfThisMachine());

    private ConfigLoad LoadAll()
    {
        lock (ChildConnections.WorkingDirectory)
            return ConfigLoader.Load(input, HostFacts.OfThisMachine());
    }

    private IEnumerable<string> Findings() => unknownFlags.Select(static name => $"flag provided but not defined: -{name}")
        .Append(LoadAll().Error).OfType<string>();
}
