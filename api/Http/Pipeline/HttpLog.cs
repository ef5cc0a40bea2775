using System.Net;
using Microsoft.Extensions.Logging;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Log lines of the HTTP layer. A query may carry a token: only <see cref="ApiRequest.LoggedUrl"/> is logged of it.</summary>
internal static partial class HttpLog
{
    [LoggerMessage(1000, LogLevel.Debug, "Request finished: method={Method} url={Url} from={From} latency={Latency}")]
    public static partial void RequestFinished(ILogger logger, string method, string url, string from, string latency);

    [LoggerMessage(EventId = 1001, Message = "Request error: method={Method} url={Url} from={From} error={Error}")]
    public static partial void RequestFailed(ILogger logger, LogLevel level, string method, string url, string from, string error);

    [LoggerMessage(1016, LogLevel.Information, "Not found: method={Method} url={Url} from={From} error={Error}")]
    public static partial void NotFound(ILogger logger, string method, string url, string from, string error);

    [LoggerMessage(1013, LogLevel.Warning, "Request error: method={Method} url={Url} from={From} error={Error} reason={Reason}")]
    public static partial void RequestDenied(ILogger logger, string method, string url, string from, string error, string reason);

    [LoggerMessage(1015, LogLevel.Warning, "A token in the query string is deprecated, send it in the header X-Consul-Token: method={Method} url={Url} from={From}")]
    public static partial void TokenInQuery(ILogger logger, string method, string url, string from);

    [LoggerMessage(1014, LogLevel.Error, "Audit log cannot be written, lines are lost: error={Error}")]
    public static partial void AuditFailed(ILogger logger, string error);

    [LoggerMessage(1017, LogLevel.Warning, "A request was cut off: from={From} limit=http_config.{Key}{More}")]
    public static partial void TimedOut(ILogger logger, string from, string key, string more);

    [LoggerMessage(1002, LogLevel.Information, "Failed to decode query: method={Method} url={Path}")]
    public static partial void BadQuery(ILogger logger, string method, string path);

    [LoggerMessage(1004, LogLevel.Warning, "GET request has a non-empty body that will be ignored: url={Path}")]
    public static partial void BodyIgnored(ILogger logger, string path);

    [LoggerMessage(1005, LogLevel.Warning, "Too many connections from {Address}: one was refused{More}")]
    public static partial void ConnectionRefused(ILogger logger, IPAddress address, string more);

    [LoggerMessage(1007, LogLevel.Warning, "Request exceeded rate limit: method={Method} url={Path} limit_enforced={Enforced}")]
    public static partial void RateExceeded(ILogger logger, string method, string path, bool enforced);

    [LoggerMessage(1070, LogLevel.Warning, "A client floods this agent and is slowed: from={From} agent={Agent} accessor={Accessor}")]
    public static partial void ClientSlowed(ILogger logger, string from, string agent, string accessor);

    [LoggerMessage(1071, LogLevel.Information, "A client is no longer slowed: from={From} agent={Agent} accessor={Accessor}")]
    public static partial void ClientReleased(ILogger logger, string from, string agent, string accessor);

    [LoggerMessage(1072, LogLevel.Warning, "Disconnected clients that do not read their long answers: count={Count} first={From}")]
    public static partial void StalledClientsClosed(ILogger logger, int count, string from);

    [LoggerMessage(1008, LogLevel.Warning, "target URL path is not allowed: base_url={BaseUrl} path={Path}")]
    public static partial void ProxyPathRefused(ILogger logger, string baseUrl, string path);

    [LoggerMessage(1009, LogLevel.Warning, "couldn't parse target URL: base_url={BaseUrl} path={Path}")]
    public static partial void BadProxyPath(ILogger logger, string baseUrl, string path);

    [LoggerMessage(1010, LogLevel.Error, "metrics proxy has no answer: error={Error}")]
    public static partial void ProxyFailed(ILogger logger, string error);

    [LoggerMessage(1011, LogLevel.Debug, "TLS handshake failed: from={Address} error={Error}")]
    public static partial void HandshakeFailed(ILogger logger, string address, string error);

    [LoggerMessage(1012, LogLevel.Warning, "Refused a malformed request: from={Client} status={Status} error={Error}")]
    public static partial void MalformedRequest(ILogger logger, string client, int status, string error);

    [LoggerMessage(1040, LogLevel.Error, "A connection has failed: from={Client}")]
    public static partial void ConnectionFailed(ILogger logger, string client, Exception error);

    [LoggerMessage(1041, LogLevel.Warning, "A config entry does not do what it says: kind={Kind} name={Name} warning={Warning}")]
    public static partial void EntryWarning(ILogger logger, string kind, string name, string warning);

    [LoggerMessage(1042, LogLevel.Warning, "A part of a policy gives no rule: name={Name} warning={Warning}")]
    public static partial void PolicyWarning(ILogger logger, string name, string warning);

    [LoggerMessage(1006, LogLevel.Information, "Started HTTP server: address={Address}")]
    public static partial void Listening(ILogger logger, string address);
}
