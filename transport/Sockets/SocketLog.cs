using Microsoft.Extensions.Logging;

namespace Praetor.Transport.Sockets;

/// <summary>Log lines of listeners.</summary>
internal static partial class SocketLog
{
    [LoggerMessage(419, LogLevel.Error,
        "too many open files: connections are closed at once, the rest is kept for the log and snapshots: open={Open} refused={Count}")]
    public static partial void FewHandlesLeft(ILogger logger, long open, long count);

    [LoggerMessage(LogLevel.Warning, "the mode of a socket cannot be set, so fewer users may reach it: path={Path} error={Error}")]
    public static partial void ModeNotSet(ILogger log, string path, string error);

    [LoggerMessage(490, LogLevel.Error, "failed to accept a connection: address={Address} error={Error}{More}")]
    public static partial void AcceptFailed(ILogger logger, string address, string error, string more);
}
