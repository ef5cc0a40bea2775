using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Move;
using Praetor.Api.Logging;
using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.Background;
using Praetor.Core.Move;

namespace Praetor.Api.Cli.Agent;

/// <summary>Starts Praetor's agent beside Consul, and again whenever it fails, until it has taken over.</summary>
/// <param name="input">The sources of the configuration.</param>
/// <param name="unknownFlags">Flags that only Consul knows.</param>
/// <param name="move">The host.</param>
/// <param name="files">Its files.</param>
/// <param name="log">The agent's log.</param>
/// <param name="time">Clock.</param>
internal sealed class InertStart(
    ConfigInput input, IReadOnlyList<string> unknownFlags, MovingHost move, MoveFiles files, RelayedLog log, TimeProvider time)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_idPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Takes the failures of the process.</summary>
    public AgentFailures? Failures { get; init; }

    /// <summary>Returns the agent when it has taken over.</summary>
    /// <exception cref="AgentStartException">It has failed after the switch.</exception>
    public async Task<(AgentHost Host, AgentStart Start)> RunAsync(CancellationToken cancellation)
    {
        move.Front!.Agent.Refusal = static config => StartRehearsal.RunAsync(config, []);
        for (bool isLost = false; ;)
        {
            try
            {
                if (isLost && HostDuty.MayDiscardCopy(move.Known))
                    files.DiscardCopy();
                AgentStart start = await PrepareAsync(cancellation).ConfigureAwait(false);
                var setup = new AgentSetup(start.Config, log, time, Load, SetLevel, (level, json) => log.Target.Monitor(level, json))
                {
                    ConfigPaths = input.Paths,
                    Failures = Failures,
                };
                return (await move.StartAgentAsync(setup, cancellation).ConfigureAwait(false), start);
            }
            catch (Exception cause) when (!move.IsSwitched && !cancellation.IsCancellationRequested)
            {
                // No fault of this agent may end Consul.
                move.Front.Agent.Detach(hasFailed: true);
                move.Note("Praetor's own agent does not run", cause);
                isLost = cause.InnerException is LostCopyException;
                await time.Delay(isLost ? TimeSpan.Zero : s_pause, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<AgentStart> PrepareAsync(CancellationToken cancellation)
    {
        ConfigLoad load = Load();
        string? refusal = unknownFlags.Count > 0 ? $"flag provided but not defined: -{unknownFlags[0]}"
            : load.Config is not { } loaded ? load.Error
            : loaded.DevMode || loaded.Keys.Text("data_dir").Length == 0 ? "a move needs a data_dir, and no -dev"
            : loaded.Enrollment.AutoConfig ? "a client with auto_config cannot be moved in place. Use auto_encrypt, or give it up"
            : await move.Front!.Agent.Refusal(loaded).ConfigureAwait(false);
        AgentConfig config = refusal is null ? load.Config! : throw new AgentStartException(refusal);
        // On a new host, Consul makes the id.
        while ((move.NodeId = files.Prepare(config.NodeId)).Length == 0)
            await time.Delay(s_idPause, cancellation).ConfigureAwait(false);
        LogLevel level = log.Target.Level;
        return new AgentStart(config with { NodeId = move.NodeId }, level, load.Warnings, Load, input.Paths);
    }

    private ConfigLoad Load()
    {
        ConfigLoad load;
        lock (ChildConnections.WorkingDirectory)
            load = ConfigLoader.Load(input, HostFacts.OfThisMachine());
        return load.Config is { } config ? load with { Config = config with { DataDirectory = files.Own } } : load;
    }

    private void SetLevel(string name) => log.Target.Level = LogLevels.TryParse(name, out LogLevel level) ? level : log.Target.Level;
}
