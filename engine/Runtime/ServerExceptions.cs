using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Ports;

namespace Praetor.Runtime;

/// <summary>No leader was found within the hold time; shown as 500 "No cluster leader".</summary>
public sealed class NoLeaderException() : Exception(DatacenterFailure.NoLeader.Text);

/// <summary>This server does not lead, and the write is not in the log. It is safe to retry here or on another server.</summary>
public sealed class NotLeaderException() : Exception("node is not the leader");

/// <summary>Leadership was lost during a write, which may or may not be applied.</summary>
public sealed class LeadershipLostException() : Exception("leadership lost while committing log");

/// <summary>Too many writes are queued. Nothing was written. Shown as 429.</summary>
public class OverloadedException(string message = "rate limit exceeded, try again later or against a different server")
    : Exception(message);

/// <summary>What the failure of a write means.</summary>
public static class FailedWrite
{
    /// <summary>True if the write may succeed later, on this server or on the next leader.</summary>
    public static bool CanRetry(Exception failure) => failure is NoLeaderException or LeadershipLostException or OverloadedException;

    /// <summary>The log level for a duty that failed and is repeated. An election or a stop needs no operator.</summary>
    public static LogLevel LevelOf(Exception failure) =>
        CanRetry(failure) || failure is NotLeaderException or ServerStoppedException ? LogLevel.Warning : LogLevel.Error;
}

/// <summary>The server has stopped. The inner exception is the cause if a loop died.</summary>
public sealed class ServerStoppedException(Exception? cause) : Exception("server is shutting down", cause);

/// <summary>Gives exceptions their kinds.</summary>
public static class ServerExceptions
{
    /// <summary>The kind comes from the type, unless the exception passes on what another server has answered.</summary>
    public static RequestFailure ToFailure(this Exception cause) => new(cause.Message, cause switch
    {
        PermissionDeniedException denial => denial.Kind,
        NoLeaderException or NotLeaderException or LeadershipLostException => FailureKind.NoLeader,
        IOException { InnerException: ServerErrorException answered } => RequestFailure.OfWire(answered.Message).Kind,
        IOException { Message: RequestFailure.NoLivingServer } => FailureKind.DatacenterFailed,
        IOException { Message: RequestFailure.NoPath } => FailureKind.UnknownDatacenter,
        _ => FailureKind.Unspecified,
    });
}
