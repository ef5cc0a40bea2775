using Microsoft.Extensions.Logging;
using Praetor.Core.State.Move;

namespace Praetor.Api.Move;

/// <summary>Log events of the front (cli 7.5).</summary>
internal static partial class MoveLog
{
    [LoggerMessage(LogLevel.Information, "Praetor runs in front of Consul: version={Version} program={Program} pid={Pid}")]
    public static partial void Started(ILogger logger, string version, string program, int pid);

    [LoggerMessage(LogLevel.Warning, "Consul runs with these settings, but Praetor alone would not start: error={Error}")]
    public static partial void Finding(ILogger logger, string error);

    [LoggerMessage(LogLevel.Warning, "HTTPS stays with Consul, which has its certificate from auto_encrypt or auto_config")]
    public static partial void HttpsStays(ILogger logger);

    [LoggerMessage(LogLevel.Error, "Consul does not answer. Look at its log, and restart the agent if this lasts: socket={Socket}")]
    public static partial void Silent(ILogger logger, string socket);

    [LoggerMessage(LogLevel.Information, "Consul answers again")]
    public static partial void AnswersAgain(ILogger logger);

    [LoggerMessage(LogLevel.Error, "Consul was ended by a signal, and Praetor ends with it")]
    public static partial void Killed(ILogger logger);

    [LoggerMessage(LogLevel.Information, "Consul has ended, and Praetor ends with it: code={Code}")]
    public static partial void Ended(ILogger logger, int code);

    [LoggerMessage(LogLevel.Information, "the move is in a new phase: phase={Phase} attempt={Attempt} abort={Abort}")]
    public static partial void NewPhase(ILogger logger, MovePhase phase, long attempt, string abort);

    [LoggerMessage(LogLevel.Warning, "this host cannot take part in the move yet, and tries again: reason={Reason}")]
    public static partial void CannotTakePart(ILogger logger, string reason);

    [LoggerMessage(LogLevel.Information, "this host takes part in the move")]
    public static partial void TakesPart(ILogger logger);

    [LoggerMessage(LogLevel.Warning, "the copy of Consul's state cannot be refreshed: error={Error}")]
    public static partial void NotRefreshed(ILogger logger, string error);

    [LoggerMessage(LogLevel.Warning, "Consul did not save its state, and may answer from an old one after an abort: error={Error}")]
    public static partial void NotSaved(ILogger logger, string error);

    [LoggerMessage(LogLevel.Warning, "the statuses of this server's checks cannot be kept over an abort: error={Error}")]
    public static partial void StatusesNotKept(ILogger logger, string error);

    [LoggerMessage(LogLevel.Warning, "Consul's files cannot be set aside. Move them by hand: error={Error}")]
    public static partial void NotSetAside(ILogger logger, string error);

    [LoggerMessage(LogLevel.Warning, "The check of this host for a switch has failed. It reads the files, runs Consul's validate, and "
        + "asks Consul for services and checks: error={Error} limit={Seconds}s")]
    public static partial void CheckFailed(ILogger logger, string error, long seconds);

    [LoggerMessage(LogLevel.Information, "Praetor has taken over from Consul")]
    public static partial void TookOver(ILogger logger);
}
