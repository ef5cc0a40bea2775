using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Background;

namespace Praetor.Api.Http.Connections;

/// <summary>What the timers of one server share. It exists only if a time-out is set. Thread-safe.</summary>
internal sealed class RequestTimers(HttpTimeouts limits, TimeProvider time, ILogger log)
{
    private readonly LogPace _pace = new(1);

    public HttpTimeouts Limits => limits;

    public TimeProvider Time => time;

    public void Log(IPEndPoint? client, string key)
    {
        if (_pace.MayWrite(0, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            HttpLog.TimedOut(log, client?.ToString() ?? "@", key, LogPace.More(leftOut));
    }
}

/// <summary>Applies the time-outs to a connection of HTTP/1.1, or to one stream of HTTP/2 (http-core 1.1). Thread-safe.</summary>
internal sealed class RequestTimer : IDisposable
{
    /// <summary>The wait of a phase without a limit.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly RequestTimers _shared;
    private readonly IPEndPoint? _client;
    private readonly Action _close;
    private readonly Action _abort;
    private readonly ITimer _timer;
    private Phase _phase = Phase.New;
    private long _phaseBegun;
    private long _requestBegun;
    private Func<bool>? _hasBodyEnded;

    /// <param name="shared">Limits, clock and log.</param>
    /// <param name="client">For the log.</param>
    /// <param name="close">Ends a connection in order, while no answer runs.</param>
    /// <param name="abort">Breaks off a request or its answer.</param>
    public RequestTimer(RequestTimers shared, IPEndPoint? client, Action close, Action abort)
    {
        (_shared, _client, _close, _abort) = (shared, client, close, abort);
        _timer = new DutyTimer(shared.Time, "time limit of a request", OnDue);
    }

    private enum Phase : byte
    {
        New,
        Head,
        Answer,
        Idle,
        Ended,
    }

    /// <summary>The connection waits for bytes of a head. The time of its first head runs from the start, even without any.</summary>
    public void AwaitHead(bool hasBytes)
    {
        lock (_gate)
        {
            if (_phase == Phase.New || (hasBytes && _phase is Phase.Answer or Phase.Idle))
                Enter(Phase.Head);
            else if (_phase == Phase.Answer)
                Enter(Phase.Idle);
        }
    }

    /// <summary>A head is complete.</summary>
    /// <param name="hasBodyEnded">Null if the body has arrived already. Called on any thread.</param>
    public void BeginAnswer(Func<bool>? hasBodyEnded)
    {
        lock (_gate)
        {
            if (_phase != Phase.Ended)
                Enter(Phase.Answer, hasBodyEnded);
        }
    }

    /// <summary>Nothing is closed or aborted after this has returned.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _phase = Phase.Ended;
            _timer.Dispose();
        }
    }

    private void Enter(Phase phase, Func<bool>? hasBodyEnded = null)
    {
        _phaseBegun = _shared.Time.GetTimestamp();
        if (_phase != Phase.Head)
            _requestBegun = _phaseBegun;
        (_phase, _hasBodyEnded) = (phase, hasBodyEnded);
        _timer.Change(TimeLeft(out _), Timeout.InfiniteTimeSpan);
    }

    /// <summary>The timer may have fired for an earlier phase, so the limits are computed again.</summary>
    private void OnDue()
    {
        lock (_gate)
        {
            if (_phase == Phase.Ended)
                return;
            if (TimeLeft(out string key) is { Ticks: > 0 } left)
            {
                _timer.Change(left, Timeout.InfiniteTimeSpan);
                return;
            }

            if (_phase != Phase.Idle)
                _shared.Log(_client, key);
            Action end = _phase == Phase.Answer ? _abort : _close;
            _phase = Phase.Ended;
            end();
        }
    }

    /// <summary>Returns the time until the next limit, with its key; zero if it has passed.</summary>
    private TimeSpan TimeLeft(out string key)
    {
        HttpTimeouts limits = _shared.Limits;
        (TimeSpan least, string next) = (s_longestWait, "");
        if (_phase == Phase.Idle)
            Consider("idle_timeout", limits.Idle, _phaseBegun);
        else if (_phase == Phase.Head)
            Consider("read_header_timeout", limits.ReadHeader, _phaseBegun);
        else
            Consider("write_timeout", limits.Write, _phaseBegun);
        if (_phase == Phase.Head || _hasBodyEnded?.Invoke() == false)
            Consider("read_timeout", limits.Read, _requestBegun);
        key = next;
        return least > TimeSpan.Zero ? least : TimeSpan.Zero;

        void Consider(string name, TimeSpan limit, long begun)
        {
            if (limit > TimeSpan.Zero && limit - _shared.Time.GetElapsedTime(begun) is var left && left < least)
                (least, next) = (left, name);
        }
    }
}
