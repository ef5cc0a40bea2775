using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Runtime;

namespace Praetor.Api.Http.Pipeline;

/// <summary>What happens to requests that exceed the rates of <c>limits.request_limits</c>.</summary>
public enum RequestLimitMode
{
    /// <summary>They are not counted.</summary>
    Disabled,

    /// <summary>They are logged and counted.</summary>
    Permissive,

    /// <summary>They are also refused.</summary>
    Enforcing,
}

/// <summary>
/// Limits the reads and writes per second of a server, for all clients and agents together (gossip-raft 8, http-core 1.6). Thread-safe; may be configured at any time.
/// </summary>
public sealed class RequestLimits
{
    /// <summary>A burst may contain the requests of this many seconds.</summary>
    private const double BurstSeconds = 10;

    private static readonly Refusal s_tooMany = new(429, "rate limit exceeded, try again later or against a different server");
    private static readonly Refusal s_tooManyForLeader = new(503, "rate limit exceeded for operation that can only be performed by the leader, try again later");

    private readonly TokenBucket _reads;
    private readonly TokenBucket _writes;
    private readonly Func<bool> _isLeader;
    private readonly ILogger _log;
    private readonly LogPace _pace = new(1);
    private volatile RequestLimitMode _mode;

    /// <summary>Creates the limits, without any in force. Call <see cref="Configure"/>.</summary>
    /// <param name="isLeader">True if this server leads. Then no other server can accept the refused writes.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Log.</param>
    public RequestLimits(Func<bool> isLeader, TimeProvider time, ILogger log)
    {
        _reads = new TokenBucket(-1, 0, time);
        _writes = new TokenBucket(-1, 0, time);
        _isLeader = isLeader;
        _log = log;
    }

    /// <summary>Counts requests that exceed a rate. Optional.</summary>
    public Counter<long>? Exceeded { get; init; }

    /// <summary>Counts those that are not logged, because the log gets one line a second. Optional.</summary>
    public Counter<long>? Unlogged { get; init; }

    /// <summary>Sets the limits. A negative rate means no limit.</summary>
    public void Configure(RequestLimitMode mode, double readRate, double writeRate)
    {
        _reads.Configure(readRate, readRate * BurstSeconds);
        _writes.Configure(writeRate, writeRate * BurstSeconds);
        _mode = mode;
    }

    /// <summary>The route behind the limits, if its rules ask for them.</summary>
    internal Route Guard(Route route) => route.Rules.IsLimited
        ? route with { Handler = request => MayPass(request, route, out Refusal refusal) ? route.Handler(request) : request.RespondTextAsync(refusal.Status, refusal.Text) }
        : route;

    private void Report(ApiRequest request)
    {
        if (_pace.MayWrite(0, Environment.TickCount64, out _))
            HttpLog.RateExceeded(_log, request.Method, request.LoggedPath, _mode == RequestLimitMode.Enforcing);
        else
            Unlogged?.Add(1);
    }

    /// <summary>Counts a request. False with the refusal if it exceeds a limit.</summary>
    internal bool MayPass(ApiRequest request, Route route, out Refusal refusal)
    {
        refusal = default;
        return _mode == RequestLimitMode.Disabled || TryTake(request, route, ref refusal);
    }

    private bool TryTake(ApiRequest request, Route route, ref Refusal refusal)
    {
        bool isRead = request.Method == "GET";
        if ((isRead ? _reads : _writes).TryTake())
            return true;
        Report(request);
        Exceeded?.Add(1, KeyValuePair.Create<string, object?>("limit_type", isRead ? "global/read" : "global/write"), KeyValuePair.Create<string, object?>("op", route.MetricPath),
            KeyValuePair.Create<string, object?>("mode", _mode == RequestLimitMode.Enforcing ? "enforcing" : "permissive"));
        if (_mode == RequestLimitMode.Permissive)
            return true;
        refusal = !isRead && _isLeader() ? s_tooManyForLeader : s_tooMany;
        return false;
    }
}
