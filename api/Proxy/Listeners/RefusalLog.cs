using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>Logs a listener's refused calls: one line of each kind in ten seconds, and the number of the others. Thread-safe.</summary>
internal sealed class RefusalLog(ProxyServices services)
{
    private readonly Core.LogPace _pace = new(kinds: 3, LogPace.PauseMs);

    private enum Kind
    {
        Intention,
        Handshake,
        Route,
    }

    private ILogger Log => services.Log;

    private long NowMs => (long)services.Time.GetElapsedTime(0).TotalMilliseconds;

    public void Denied(string listener, SpiffeId? caller)
    {
        if (IsDue(Kind.Intention, out string more))
            ProxyLog.Denied(Log, listener, $"{caller}", more);
    }

    public void Unverified(string listener, IPEndPoint? from, string error)
    {
        if (IsDue(Kind.Handshake, out string more))
            ProxyLog.Unverified(Log, listener, $"{from}", error, more);
    }

    public void RefusedByRoute(string listener, IPEndPoint? from)
    {
        if (IsDue(Kind.Route, out string more))
            ProxyLog.RefusedByRoute(Log, listener, $"{from}", more);
    }

    /// <summary>Tells of the lines that were left out, if no further call has done so.</summary>
    public void Tick(string listener)
    {
        Tell(listener, Kind.Intention, LogLevel.Warning, "intentions");
        Tell(listener, Kind.Handshake, LogLevel.Warning, "handshake");
        Tell(listener, Kind.Route, LogLevel.Information, "route");
    }

    private void Tell(string listener, Kind kind, LogLevel level, string cause)
    {
        if (_pace.MayTellOfMore((int)kind, NowMs, out long leftOut))
            ProxyLog.MoreRefused(Log, level, listener, cause, leftOut);
    }

    private bool IsDue(Kind kind, out string more)
    {
        bool isDue = _pace.MayWrite((int)kind, NowMs, out long leftOut);
        more = Core.LogPace.More(leftOut);
        return isDue;
    }
}
