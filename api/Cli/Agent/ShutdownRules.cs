using System.Runtime.InteropServices;
using Praetor.Api.Config;

namespace Praetor.Api.Cli.Agent;

/// <summary>What a signal asks of a running agent.</summary>
internal enum SignalOrder
{
    /// <summary>Read the configuration again.</summary>
    Reload,

    /// <summary>Leave the cluster, then stop.</summary>
    Leave,

    /// <summary>Stop at once with exit code 1.</summary>
    Stop,
}

/// <summary>Which signal means what (cli 7.4). Pure.</summary>
internal static class ShutdownRules
{
    /// <summary>How long the parts of an agent may take to stop. All that was acknowledged is on disk already.</summary>
    public static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long the parts may take to stop after a fatal error. The failed part may never stop, and only a restart helps.
    /// </summary>
    public static readonly TimeSpan FailureLimit = TimeSpan.FromSeconds(2);

    /// <summary>Longest graceful leave.</summary>
    public static readonly TimeSpan LeaveLimit = TimeSpan.FromSeconds(15);

    /// <summary>Decides for a running agent.</summary>
    /// <param name="signal">The signal.</param>
    /// <param name="config">The agent's configuration.</param>
    /// <param name="hasOtherServers">True if it is one of several servers.</param>
    public static SignalOrder Decide(PosixSignal signal, AgentConfig config, bool hasOtherServers = false)
    {
        if (signal == PosixSignal.SIGHUP)
            return SignalOrder.Reload;
        bool isInterrupt = signal == PosixSignal.SIGINT;
        // The log of a -dev agent ends with it, so the others must not wait for its vote.
        if (config.DevMode && hasOtherServers && !config.Keys.IsSet(isInterrupt ? "skip_leave_on_interrupt" : "leave_on_terminate"))
            return SignalOrder.Leave;
        bool leaves = isInterrupt ? !config.SkipLeaveOnInterrupt : config.LeaveOnTerminate;
        return leaves ? SignalOrder.Leave : SignalOrder.Stop;
    }
}
