using Microsoft.Extensions.Logging;
using Praetor.Core.Comparison;

namespace Praetor.Runtime.Comparison;

/// <summary>Log lines of this room.</summary>
internal static partial class ComparisonLog
{
    [LoggerMessage(Level = LogLevel.Debug, Message = "compared the state with the other servers: result={Result} index={Index}")]
    public static partial void Compared(ILogger log, Likeness result, long index);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "the states of the servers differ, see `praetor doctor`: result={Result} index={Index} tables={Tables}")]
    public static partial void Differs(ILogger log, Likeness result, long index, string tables);

    [LoggerMessage(Level = LogLevel.Error,
        Message = "this server is set aside because its state differs: other servers answer in its place (runbooks/differing-state.md)")]
    public static partial void SetAside(ILogger log);

    [LoggerMessage(Level = LogLevel.Error, Message = "this server is set aside and leads, but no other can take over from its log: "
        + "start the missing servers, or release this one (runbooks/differing-state.md)")]
    public static partial void NoSuccessor(ILogger log);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to store whether this server is set aside: error={Error}")]
    public static partial void NotStored(ILogger log, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "this server is no longer set aside")]
    public static partial void Back(ILogger log);

    [LoggerMessage(Level = LogLevel.Information, Message = "replaced the state by that of the majority: from={Source} index={Index}")]
    public static partial void Healed(ILogger log, string source, long index);

    [LoggerMessage(Level = LogLevel.Error, Message = "failed to heal the state: error={Error}")]
    public static partial void NotHealed(ILogger log, string error);
}
