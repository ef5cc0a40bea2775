using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting.Handover;
using Praetor.Api.Hosting.Move;
using Praetor.Api.Http.Doctor;
using Praetor.Api.Logging;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Hosting;

/// <summary>The agent could not be started. The message is for operators.</summary>
public sealed class AgentStartException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>Settings of an agent, and its connections to the process.</summary>
/// <param name="Config">Settings, including the node id.</param>
/// <param name="Loggers">Loggers by dotted name.</param>
/// <param name="Time">The clock of all parts.</param>
/// <param name="Load">Loads the same configuration sources again.</param>
/// <param name="SetLogLevel">Applies the log level of a new configuration.</param>
/// <param name="OpenMonitor">Streams log lines from a level on, as JSON or text. Without it, agent/monitor is unavailable.</param>
public sealed record AgentSetup(AgentConfig Config, ILoggerFactory Loggers, TimeProvider Time, Func<ConfigLoad> Load, Action<string> SetLogLevel, Func<LogLevel, bool, LogMonitor>? OpenMonitor = null)
{
    /// <summary>Called when the agent has joined the LAN pool or has tried for 45 s, and at once if there is no agent to join.</summary>
    public Action Joined { get; init; } = static () => { };

    /// <summary>Called every few seconds while a long start of a server advances.</summary>
    public Action StartAdvanced { get; init; } = static () => { };

    /// <summary>Files and directories that <see cref="Load"/> reads.</summary>
    public IReadOnlyList<string> ConfigPaths { get; init; } = [];

    /// <summary>This host's part in a move from Consul; null without one, and after its finish.</summary>
    internal MovingHost? Move { get; init; }

    /// <summary>Takes the failures of the whole process. Null if the agent shares its process.</summary>
    internal AgentFailures? Failures { get; init; }

    /// <summary>The lookups of names that the doctor judges. Null if the agent shares its process.</summary>
    internal NameLookups? Lookups { get; init; }

    /// <summary>What the doctor measures with.</summary>
    internal DoctorGauges Gauges { get; init; } = new();

    /// <summary>Set also outside systemd. Null if the agent shares its process: then no socket is passed on.</summary>
    internal Systemd? Systemd { get; init; }

    /// <summary>Takes the cause when the agent or its start cannot go on, before any part is stopped. Optional.</summary>
    public Action<Exception>? Failed { get; init; }
}
