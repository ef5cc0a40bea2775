using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Handover;
using Praetor.Api.Hosting.Move;
using Praetor.Api.Hosting.Server;
using Praetor.Api.Hosting.Shortages;
using Praetor.Api.Logging;
using Praetor.Core.Background;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Cli.Agent;

/// <summary>The life of an agent's process: banner, log, start, signals, stop, exit code (cli 7).</summary>
internal sealed class AgentProcess
{
    private readonly AgentStart _start;
    private readonly AgentLog _agentLog;
    private readonly ILogger _log;
    private readonly AgentSignals _signals;
    private readonly AgentFailures _failures;
    private readonly CliOutput _error;
    private readonly Systemd _systemd;
    private readonly bool _ownsProcess;

    private AgentProcess(AgentStart start, AgentLog agentLog, AgentSignals signals, CliIo io, AgentFailures? failures = null)
    {
        _error = io.Error;
        (_systemd, _ownsProcess) = (new Systemd(io.Environment), io.OwnsProcess);
        _start = start;
        _agentLog = agentLog;
        _log = agentLog.CreateLogger("agent");
        _signals = signals;
        _failures = failures ?? new AgentFailures(_log, TimeProvider.System);
        _failures.Log = _log;
        if (_ownsProcess && failures is null)
            _failures.TakeOverProcess(agentLog);
    }

    /// <summary>Runs until a signal, a leave or a fault ends the agent; returns the exit code.</summary>
    public static async Task<int> RunAsync(AgentStart start, CliIo io, CancellationToken cancellation)
    {
        using var signals = new AgentSignals();
        (SyslogSocket? syslog, string? refusal) = await OpenSyslogAsync(start.Config.Log, io, cancellation).ConfigureAwait(false);
        if (refusal is not null)
            return io.Fail("==> " + refusal);
        using var log = AgentLog.Open(start.Config.Log, start.Level, io.StandardOutput, TimeProvider.System, syslog);
        if (!start.Config.Log.Json)
            log.Announce(BannerOf(start.Config));
        log.Start();
        var process = new AgentProcess(start, log, signals, io);
        ProcessLog.Starting(process._log, BuildStamp.Current.Release);
        foreach (var warning in start.Warnings)
            ProcessLog.ConfigWarning(process._log, warning);
        var code = await process.RunAsync(cancellation).ConfigureAwait(false);
        ProcessLog.Exit(process._log, code);
        return code;
    }

    /// <summary>Goes on with an agent that has taken over from Consul, and now gets its log file and syslog.</summary>
    public static async Task<int> ContinueAsync(
        AgentHost host, AgentStart start, RelayedLog relay, AgentSignals signals, AgentFailures failures, CliIo io)
    {
        (SyslogSocket? syslog, string? refusal) = await OpenSyslogAsync(start.Config.Log, io, CancellationToken.None).ConfigureAwait(false);
        using var log = AgentLog.Open(start.Config.Log, relay.Target.Level, io.StandardOutput, TimeProvider.System, syslog);
        log.Start();
        var process = new AgentProcess(start, relay.Target = log, signals, io, failures);
        foreach (string warning in start.Warnings.Append(refusal).OfType<string>())
            ProcessLog.ConfigWarning(process._log, warning);
        int code = await process.ServeAsync(host, CancellationToken.None).ConfigureAwait(false);
        ProcessLog.Exit(process._log, code);
        return code;
    }

    /// <summary>It goes through the log, so that a blocked standard output does not hold up the start.</summary>
    private static byte[] BannerOf(AgentConfig config)
    {
        using var text = new MemoryStream();
        new CliOutput(text).Write(StartupBanner.Render(config));
        return text.ToArray();
    }

    private static async Task<(SyslogSocket?, string?)> OpenSyslogAsync(LogSettings log, CliIo io, CancellationToken cancellation) =>
        !log.Syslog ? default : await SyslogSocket
            .OpenAsync(log.SyslogFacility, SyslogSocket.StandardPaths, TimeProvider.System, io.Error.WriteLine, cancellation)
            .ConfigureAwait(false);

    private async Task<int> RunAsync(CancellationToken cancellation)
    {
        if (PidFile.Write(_start.Config.PidFile, Environment.ProcessId, out var pidFile) is { } pidError)
        {
            ProcessLog.StartFailed(_log, pidError);
            return ExitCode.Failure;
        }

        using (pidFile)
        {
            if (_ownsProcess)
                ShortageExit.CleanUp = shortage => CleanUp(shortage, pidFile);
            var host = await StartAsync(cancellation).ConfigureAwait(false);
            return host is null ? ExitCode.Failure : await ServeAsync(host, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<int> ServeAsync(AgentHost host, CancellationToken cancellation)
    {
        Task<Exception> died = Task.WhenAny(host.Died, _failures.Fatal).Unwrap();
        try
        {
            ShortageWatch.EndForThreads();
            if (!_start.Config.Server)
                ShortageWatch.EndForMemory();
            ProcessLog.Running(_log);
            return await WatchAsync(host, died, cancellation).ConfigureAwait(false);
        }
        finally
        {
            Task stopping = host.DisposeAsync().AsTask();
            if (await EndsInTimeAsync(stopping, hasFailed: died.IsCompleted).ConfigureAwait(false))
                await stopping.ConfigureAwait(false);
        }
    }

    /// <summary>Waits for parts that were told to stop. One that waits for a full or broken disk must not keep the process: its supervisor is to start it again.</summary>
    private async Task<bool> EndsInTimeAsync(Task parts, bool hasFailed = false)
    {
        TimeSpan limit = hasFailed ? ShutdownRules.FailureLimit : ShutdownRules.StopLimit;
        Task late = TimeProvider.System.Delay(limit + _start.Config.Mesh.DrainTime);
        if (await Task.WhenAny(parts, late).ConfigureAwait(false) == parts)
            return true;
        ProcessLog.StopTimedOut(_log);
        return false;
    }

    /// <summary>Starts all parts; null if that failed or a signal came first.</summary>
    private async Task<AgentHost?> StartAsync(CancellationToken cancellation)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var failed = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        var setup = new AgentSetup(_start.Config, _agentLog, TimeProvider.System, _start.Reload, SetLevel, _agentLog.Monitor)
        {
            ConfigPaths = _start.ConfigPaths,
            Failed = cause => failed.TrySetResult(cause),
            Failures = _failures,
            Joined = _systemd.Ready,
            Lookups = _ownsProcess ? SystemResolver.Lookups : null,
            StartAdvanced = _systemd.ExtendStart,
            Systemd = _ownsProcess ? _systemd : null,
        };
        Func<AgentSetup, CancellationToken, Task<AgentHost>> start =
            new MoveFiles(_start.Config.Keys.Text("data_dir")) is { IsUnfinished: true } files
                ? new MovingHost(files, front: null, TimeProvider.System, _log).StartAgentAsync
                : AgentHost.StartAsync;
        // On the pool: opening stores may take a while, and a signal must be heard meanwhile.
        var starting = Task.Run(() => start(setup, abandoned.Token), CancellationToken.None);
        bool wantsReload = false;
        while (!starting.IsCompleted)
        {
            await Task.WhenAny(starting, failed.Task, _signals.Arrived.WaitToReadAsync(abandoned.Token).AsTask()).ConfigureAwait(false);
            if (failed.Task.IsCompleted && !await EndsInTimeAsync(starting, hasFailed: true).ConfigureAwait(false))
            {
                ProcessLog.StartFailed(_log, (await failed.Task.ConfigureAwait(false)).Message);
                return null;
            }

            while (!starting.IsCompleted && _signals.Arrived.TryRead(out var signal))
            {
                if (AgentSignals.AsksForMetrics(signal))
                    continue;
                ProcessLog.Caught(_log, AgentSignals.NameOf(signal));
                if (signal == PosixSignal.SIGHUP)
                {
                    ProcessLog.ReloadTooEarly(_log);
                    wantsReload = true;
                    continue;
                }

                await abandoned.CancelAsync().ConfigureAwait(false);
                if (!await EndsInTimeAsync(starting).ConfigureAwait(false))
                    return null;
                // The last steps of a start cannot be cancelled, so the agent may be running now.
                _signals.Repeat(signal);
            }
        }

        if (wantsReload)
            _signals.Repeat(PosixSignal.SIGHUP);
        ShortageExit.EndIfShort(starting.Exception);
        try
        {
            return await starting.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (abandoned.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception e) when (e is AgentStartException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            ProcessLog.StartFailed(_log, e.Message);
            return null;
        }
    }

    /// <summary>Waits for what ends the agent.</summary>
    private async Task<int> WatchAsync(AgentHost host, Task<Exception> died, CancellationToken cancellation)
    {
        while (true)
        {
            var signalled = _signals.Arrived.WaitToReadAsync(cancellation).AsTask();
            await Task.WhenAny(died, host.Left, signalled).ConfigureAwait(false);
            if (died.IsCompletedSuccessfully)
            {
                var cause = await died.ConfigureAwait(false);
                ShortageExit.EndIfShort(cause);
                if (cause is AgentStartException)
                    ProcessLog.RetryJoinFailed(_log, cause.Message);
                else
                    AgentFailures.Died(_log, Shortage.KindOf(cause) is { } kind ? Shortage.Describe(kind) : cause.Message, cause);
                return ExitCode.Failure;
            }

            if (host.Left.IsCompleted)
                return ExitCode.Success;
            if (cancellation.IsCancellationRequested)
                return ExitCode.Failure;
            if (!_signals.Arrived.TryRead(out var signal))
                continue;
            if (AgentSignals.AsksForMetrics(signal))
                _error.Write(MetricsDump.Write(host.Metrics));
            else if (await ObeyAsync(host, signal, cancellation).ConfigureAwait(false) is { } code)
                return code;
        }
    }

    /// <summary>Obeys one signal; the exit code if it ends the agent.</summary>
    private async Task<int?> ObeyAsync(AgentHost host, PosixSignal signal, CancellationToken cancellation)
    {
        ProcessLog.Caught(_log, AgentSignals.NameOf(signal));
        switch (ShutdownRules.Decide(signal, _start.Config, host.HasOtherServers))
        {
            case SignalOrder.Reload:
                await ReloadAsync(host, cancellation).ConfigureAwait(false);
                return null;
            case SignalOrder.Leave:
                return await LeaveAsync(host).ConfigureAwait(false);
            default:
                ProcessLog.LeaveDisabled(_log);
                return ExitCode.Failure;
        }
    }

    /// <summary>Reads all sources again; an error leaves everything as it is and the agent running (config 4).</summary>
    private async Task ReloadAsync(AgentHost host, CancellationToken cancellation)
    {
        if (await host.ReloadAsync(cancellation).ConfigureAwait(false) is { } error)
            ProcessLog.ReloadFailed(_log, error);
    }

    /// <summary>The line of a shortage goes to standard error, which log_file and syslog do not get.</summary>
    private void CleanUp(string shortage, PidFile? pidFile)
    {
        if (_start.Config.Log.File.Length > 0 || _start.Config.Log.Syslog)
            ProcessLog.Lacks(_log, shortage);
        _agentLog.Dispose();
        pidFile?.Dispose();
    }

    private void SetLevel(string name)
    {
        if (LogLevels.TryParse(name, out var level))
            _agentLog.Level = level;
        else
            ProcessLog.BadLevel(_log, name);
    }

    private async Task<int> LeaveAsync(AgentHost host)
    {
        ProcessLog.Leaving(_log);
        TimeSpan forVote = _start.Config.Server ? ServerDeparture.Patience : TimeSpan.Zero;
        using var limit = TimeProvider.System.Deadline(ShutdownRules.LeaveLimit + forVote + _start.Config.Mesh.DrainTime);
        var leaving = host.LeaveAsync(limit.Token);
        while (!leaving.IsCompleted && !limit.IsCancellationRequested)
        {
            await Task.WhenAny(leaving, _signals.Arrived.WaitToReadAsync(limit.Token).AsTask()).ConfigureAwait(false);
            if (leaving.IsCompleted || !_signals.Arrived.TryRead(out var signal))
                continue;
            if (!AgentSignals.AsksForMetrics(signal))
            {
                ProcessLog.SecondSignal(_log, AgentSignals.NameOf(signal));
                return ExitCode.Failure;
            }

            _error.Write(MetricsDump.Write(host.Metrics));
        }

        try
        {
            await leaving.WaitAsync(limit.Token).ConfigureAwait(false);
            ProcessLog.Left(_log);
            return ExitCode.Success;
        }
        catch (OperationCanceledException)
        {
            ProcessLog.LeaveTimedOut(_log);
            return ExitCode.Failure;
        }
    }
}
