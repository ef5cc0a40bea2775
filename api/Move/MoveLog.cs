using Microsoft.Extensions.Logging;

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
}
