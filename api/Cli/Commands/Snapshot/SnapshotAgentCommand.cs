using System.Runtime.InteropServices;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Praetor.Api.Cli.Agent;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Integrations.S3;
using Praetor.Api.Logging;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>snapshot agent (cli 12.2): reads flags and files, and runs a <see cref="SnapshotAgent"/>.</summary>
internal sealed class SnapshotAgentCommand : ClientCommand
{
    private readonly ListFlag _directories;
    private readonly ListFlag _files;

    /// <summary>The key of the stanza that each flag sets.</summary>
    private readonly Dictionary<CliFlag, string> _keys = [];

    /// <summary>Declares the flags.</summary>
    public SnapshotAgentCommand() : base(ClientFlagGroups.Server)
    {
        _directories = Declare(new ListFlag("config-dir", "Directory of .json and .hcl files with the stanza snapshot_agent. Repeatable."));
        _files = Declare(new ListFlag("config-file", "File with the stanza snapshot_agent; read after the directories. Repeatable."));
        Key("snapshot.deregister_after",
            new DurationFlag("deregister-after", "Removes the service this long after the process has died; 0 for never. Default 72h."));
        Key("snapshot.interval", new DurationFlag("interval", "Time between two backups; 0 takes one and exits. Default 1h."));
        Key("local_storage.path", new StringFlag("local-path", "Directory of the backups. It must exist. Default: the working directory."));
        Key("snapshot.local_scratch_path",
            new StringFlag("local-scratch-path", "Directory of a snapshot before its upload. Default: TMPDIR."));
        Key("snapshot.lock_key", new StringFlag("lock-key", "Key by which several instances choose one. Default consul-snapshot/lock."));
        Key("log.level", new StringFlag("log-level", "One of trace, debug, info, warn and error. Default info."));
        Key("snapshot.max_failures", new IntFlag("max-failures", "Failures in a row after which another instance may lead. Default 3."));
        Key("snapshot.retain", new IntFlag("retain", "Number of backups that stay; 0 keeps all. Default 30."));
        Key("snapshot.service", new StringFlag("service", "Name under which it registers. Default consul-snapshot."));
        Key("log.enable_syslog", new BoolFlag("syslog", "Also sends the log to syslog."));
        Key("log.syslog_facility", new StringFlag("syslog-facility", "Facility for -syslog. Default LOCAL0."));
        foreach (S3Key key in S3Settings.Keys)
            Key($"aws_storage.{key.Name}", SnapshotSource.FlagOf(key));
        _keys[Client.UseStale()!] = "snapshot.stale";
    }

    /// <inheritdoc/>
    public override string Usage => "snapshot agent [options]";

    /// <inheritdoc/>
    public override string Description => """
        Saves the state of the servers to a directory or to S3 on a schedule, verifies each snapshot, and removes old ones.
        Of several instances, the one that holds a lock saves. Servers can do the same without this command:
        give them the stanza snapshot_agent.

            $ consul snapshot agent -local-path /var/backups/consul -interval 1h -retain 30
        """;

    /// <inheritdoc/>
    public override string? FlagAdvice(string word) => word.TrimStart('-').Split('-', '=')[0] switch
    {
        "azure" or "google" => $"This storage is not supported: {BackupSettings.KnownStores}",
        "login" => $"Logins are not supported: {BackupSettings.LogInFirst}",
        _ => null,
    };

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        CliIo io = call.Io;
        Setup setup = null!;
        if ((call.TooMany(0) ?? Load(call, out setup)) is { } error)
            return io.Fail(error);
        using (setup)
        {
            BackupSettings settings = setup.Settings;
            (SyslogSocket? syslog, string? refusal) = !settings.Flag("log.enable_syslog") ? default : await SyslogSocket.OpenAsync(
                settings.Text("log.syslog_facility", "LOCAL0"), SyslogSocket.StandardPaths, io.Time, io.Error.WriteLine, cancellation)
                .ConfigureAwait(false);
            if (refusal is not null)
                return io.Fail(refusal);
            using var logs = new AgentLog([io.StandardOutput], setup.Level, json: false, io.Time, syslog);
            logs.Start();
            using var interrupts = new Interrupts(cancellation);
            string? failure = settings.Interval == TimeSpan.Zero
                ? await setup.RunAsync(io, logs, interrupts.Token).ConfigureAwait(false)
                : await ServeAsync(call, setup, logs, interrupts.Token).ConfigureAwait(false);
            return failure is null ? ExitCode.Success : io.Fail($"Error saving snapshot: {failure}");
        }
    }

    /// <summary>Runs on a schedule, and starts anew after each SIGHUP. New settings that do not work give way to the ones before.</summary>
    private async Task<string?> ServeAsync(CliCall call, Setup current, AgentLog logs, CancellationToken cancellation)
    {
        ILogger log = logs.CreateLogger("snapshot");
        var reloads = Channel.CreateBounded<bool>(1);
        ProcessSignals.SurviveHangUp();
        using var hangUps = OperatingSystem.IsWindows() ? null
            : ProcessSignals.Take(PosixSignal.SIGHUP, _ => reloads.Writer.TryWrite(true));
        Setup? before = null;
        while (true)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            Task<string?> running = current.RunAsync(call.Io, logs, ended.Token);
            Task<Setup> reloading = ReloadAsync(call, reloads.Reader, log, ended.Token);
            await Task.WhenAny(running, reloading).ConfigureAwait(false);
            await ended.CancelAsync().ConfigureAwait(false);
            string? error = await running.ConfigureAwait(false);
            await ((Task)reloading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Setup? next = reloading.IsCanceled ? null : await reloading.ConfigureAwait(false);
            if (error is null)
            {
                before?.Dispose();
                before = current;
            }
            else
            {
                current.Dispose();
                if (before is not null)
                    ProcessLog.ReloadFailed(log, error);
                if (next is null)
                    (next, before) = (before, null);
            }

            if (next is null || cancellation.IsCancellationRequested)
            {
                before?.Dispose();
                next?.Dispose();
                return next is null ? error : null;
            }

            current = next;
        }
    }

    /// <summary>Waits for a signal after which the files and certificates can be read.</summary>
    private async Task<Setup> ReloadAsync(CliCall call, ChannelReader<bool> reloads, ILogger log, CancellationToken cancellation)
    {
        while (true)
        {
            await reloads.ReadAsync(cancellation).ConfigureAwait(false);
            ProcessLog.Caught(log, "hangup");
            string? error = Load(call, out Setup setup);
            if (error is null && setup.Settings.Interval > TimeSpan.Zero)
                return setup;
            setup?.Dispose();
            ProcessLog.ReloadFailed(log, error ?? "the interval 0 would end the backups");
        }
    }

    /// <summary>Reads flags, files and certificates. Returns null or the error.</summary>
    private string? Load(CliCall call, out Setup setup)
    {
        setup = null!;
        ConfigWarnings warnings = [];
        ConfigValue stanza = ConfigValue.NewObject();
        if (ReadFiles(call, warnings, ref stanza) is { } unread)
            return unread;
        var settings = new BackupSettings(ConfigMerge.Deep(stanza, StanzaOfFlags(call)));
        if (settings.Faults.Count > 0)
            return $"Error in the configuration: {string.Join("\n", settings.Faults)}";
        if (!LogLevels.TryParse(settings.Text("log.level", "INFO"), out LogLevel level))
            return LogLevels.Refusal(settings.Text("log.level"));
        if (Client.Resolve(call with { Io = WithFiles(call.Io, settings) }, withToken: true, out ClientSettings agent) is { } unresolved)
            return ConnectErrorPrefix + unresolved;
        agent = agent with { Datacenter = agent.Datacenter ?? settings.Text("datacenter") };
        if (ConsulClient.Create(agent, out ConsulClient client) is { } unusable)
            return ConnectErrorPrefix + unusable;
        setup = new Setup(settings, level, client, agent.Datacenter, warnings.Texts);
        return null;
    }

    /// <summary>Puts the keys for the connection between the flags and the environment.</summary>
    private static CliIo WithFiles(CliIo io, BackupSettings settings) => new(io.StandardOutput, io.StandardError, io.OpenInput, name =>
    {
        string key = name switch
        {
            "CONSUL_HTTP_ADDR" => "http_addr",
            "CONSUL_HTTP_TOKEN" => "token",
            "CONSUL_CACERT" => "ca_file",
            "CONSUL_CAPATH" => "ca_path",
            "CONSUL_CLIENT_CERT" => "cert_file",
            "CONSUL_CLIENT_KEY" => "key_file",
            "CONSUL_TLS_SERVER_NAME" => "tls_server_name",
            _ => "",
        };
        bool isOverruled = name == "CONSUL_HTTP_TOKEN_FILE" && settings.Text("token").Length > 0;
        return isOverruled ? null : settings.Text(key, io.Environment(name) ?? "");
    });

    private void Key(string key, CliFlag flag) => _keys[Declare(flag)] = key;

    private ConfigValue StanzaOfFlags(CliCall call)
    {
        ConfigValue stanza = ConfigValue.NewObject();
        foreach ((CliFlag flag, string key) in _keys)
        {
            if (!flag.IsSet(call.Flags))
                continue;
            stanza.SetPath(key, flag switch
            {
                DurationFlag duration => ConfigValue.Of(GoDuration.Format(GoDuration.FromTimeSpan(duration.Get(call.Flags)))),
                IntFlag number => ConfigValue.Of(number.Get(call.Flags)),
                BoolFlag truth => ConfigValue.Of(truth.Get(call.Flags)),
                _ => ConfigValue.Of(((StringFlag)flag).Get(call.Flags)),
            });
        }

        return stanza;
    }

    /// <summary>Other keys of the files are not read, so that an agent's directory will do.</summary>
    private string? ReadFiles(CliCall call, ConfigWarnings warnings, ref ConfigValue stanza)
    {
        string[] paths = Array.ConvertAll([.. _directories.Get(call.Flags), .. _files.Get(call.Flags)], call.Io.PathOf);
        List<ConfigSource> sources = [];
        if (ConfigFiles.Read(paths, format: null, sources, warnings) is { } unread)
            return unread;
        bool isFound = paths.Length == 0;
        foreach (ConfigSource source in sources)
        {
            if (source.Parse(out ConfigValue file) is { } malformed)
                return $"failed to parse {source.Name}: {malformed}";
            // The log is standard output, so these go past it.
            ConfigWarnings ignored = [];
            source.WarnOfLosses(ignored);
            source.WarnOfOtherKeys(file, [BackupSettings.Stanza], ignored);
            ignored.Texts.ForEach(call.Warn);
            if (file.FindPath(BackupSettings.Stanza)?.Plain() is not { } found)
                continue;
            if (found.Kind != ConfigKind.Object)
                return $"failed to parse {source.Name}: {BackupSettings.Stanza} must be one object";
            (stanza, isFound) = (ConfigMerge.Deep(stanza, found), true);
        }

        return isFound ? null : $"None of the configuration files has the stanza {BackupSettings.Stanza}";
    }

    /// <summary>What one reading of flags, files and certificates gave.</summary>
    private sealed record Setup(BackupSettings Settings, LogLevel Level, ConsulClient Client, string? Datacenter, List<string> Warnings)
        : IDisposable
    {
        public Task<string?> RunAsync(CliIo io, AgentLog logs, CancellationToken cancellation)
        {
            logs.Level = Level;
            ILogger log = logs.CreateLogger("snapshot");
            foreach (string warning in Warnings.Concat(Settings.Needless()))
                ProcessLog.ConfigWarning(log, warning);
            return new SnapshotAgent(Client, Settings, io, log).RunAsync(Datacenter, cancellation);
        }

        public void Dispose() => Client.Dispose();
    }
}
