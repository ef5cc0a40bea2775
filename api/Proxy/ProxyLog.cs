using Microsoft.Extensions.Logging;

namespace Praetor.Api.Proxy;

/// <summary>Log events of the data plane. Event ids 12300 to 12399.</summary>
internal static partial class ProxyLog
{
    [LoggerMessage(12300, LogLevel.Information, "listening: listener={Listener} address={Address}")]
    public static partial void Listening(ILogger logger, string listener, string address);

    [LoggerMessage(12301, LogLevel.Error, "cannot listen, trying again every second: listener={Listener} error={Error}")]
    public static partial void CannotListen(ILogger logger, string listener, string error);

    [LoggerMessage(12302, LogLevel.Error, "a part of the plan cannot be used: part={Part} error={Error}")]
    public static partial void Unusable(ILogger logger, string part, string error);

    [LoggerMessage(12303, LogLevel.Warning, "upstream failed: cluster={Cluster} error={Error}")]
    public static partial void UpstreamFailed(ILogger logger, string cluster, string error);

    [LoggerMessage(12304, LogLevel.Warning, "instance ejected after errors: cluster={Cluster} instance={Instance} seconds={Seconds}")]
    public static partial void Ejected(ILogger logger, string cluster, string instance, long seconds);

    [LoggerMessage(12305, LogLevel.Warning, "intentions deny a call: listener={Listener} caller={Caller}{More}")]
    public static partial void Denied(ILogger logger, string listener, string caller, string more);

    [LoggerMessage(12306, LogLevel.Debug, "TLS handshake failed: listener={Listener} from={From} error={Error}")]
    public static partial void HandshakeFailed(ILogger logger, string listener, string from, string error);

    [LoggerMessage(12307, LogLevel.Error, "a connection ended with an unexpected error")]
    public static partial void Fault(ILogger logger, Exception error);

    [LoggerMessage(12330, LogLevel.Warning, "a time-out has cut a call: cluster={Cluster} error={Error} total={Total}")]
    public static partial void Cut(ILogger logger, string cluster, string error, long total);

    [LoggerMessage(EventId = 12331, Message = "a client speaks no HTTP: listener={Listener} error={Error}")]
    public static partial void Mismatch(ILogger logger, LogLevel level, string listener, string error);

    [LoggerMessage(12332, LogLevel.Warning, "the end of a drain has cut connections: listener={Listener} count={Count} limit={Limit}")]
    public static partial void DrainCut(ILogger logger, string listener, int count, string limit);

    [LoggerMessage(12333, LogLevel.Warning, "a caller fails the mesh's TLS handshake: listener={Listener} from={From} error={Error}{More}")]
    public static partial void Unverified(ILogger logger, string listener, string from, string error, string more);

    [LoggerMessage(12334, LogLevel.Information, "a route that needs a JWT refuses a request: listener={Listener} from={From}{More}")]
    public static partial void RefusedByRoute(ILogger logger, string listener, string from, string more);

    [LoggerMessage(EventId = 12335, Message = "more calls were refused: listener={Listener} cause={Cause} count={Count}")]
    public static partial void MoreRefused(ILogger logger, LogLevel level, string listener, string cause, long count);
}

/// <summary>Lets one log line through every ten seconds, for events that each request can cause. Thread-safe.</summary>
internal sealed class LogPace(TimeProvider time)
{
    public const long PauseMs = 10_000;

    private readonly Core.LogPace _pace = new(kinds: 1, PauseMs);

    public bool IsDue() => _pace.MayWrite(0, (long)time.GetElapsedTime(0).TotalMilliseconds, out _);
}
