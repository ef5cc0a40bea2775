using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Core.Json;
using Praetor.Core.Ports;
using Praetor.Runtime;

namespace Praetor.Api.Http.Pipeline;

/// <summary>
/// The level at which a failed request is logged. Operators alert on ERROR, so only a fault of this agent has it. The status cannot tell
/// that, because Consul answers many mistakes of clients with 500. Pure.
/// </summary>
internal static class FailureLevel
{
    /// <summary>The code of an <see cref="IOException"/> that no call of the operating system has caused.</summary>
    private static readonly int s_noSystemError = new IOException().HResult;

    /// <param name="status">Status of the answer.</param>
    /// <param name="cause">The exception that ended the handler; null if the handler refused the request itself.</param>
    public static LogLevel Of(int status, Exception? cause) => status switch
    {
        429 => LogLevel.Warning,
        < 500 => LogLevel.Information,
        _ => cause is null || IsExpected(cause) ? LogLevel.Warning : LogLevel.Error,
    };

    /// <summary>Elections, stops and agents that cannot be reached have log lines of their own if they last.</summary>
    public static bool IsExpected(Exception cause) => cause switch
    {
        NoLeaderException or NotLeaderException or LeadershipLostException => true,
        ServerStoppedException or ObjectDisposedException or OperationCanceledException => true,
        ServerCallException or ServerErrorException or SocketException => true,
        GoJsonException or FilterTimeException => true,
        IOException => cause.HResult == s_noSystemError && (cause.InnerException is null || IsExpected(cause.InnerException)),
        _ => false,
    };
}
