using Microsoft.Extensions.Logging;
using Praetor.Api.Proxy.Http2;
using Praetor.Api.Proxy.Links;
using Praetor.Core.Background;

namespace Praetor.Api.Proxy;

/// <summary>What all connections of a proxy share.</summary>
internal sealed class ProxyServices(TimeProvider time, ILogger log, ProxyOptions? options = null)
{
    private readonly LogPace _faults = new(time);

    public TimeProvider Time => time;

    public Duties Duties { get; } = new(time);

    public ILogger Log => log;

    public ProxyOptions Options { get; } = options ?? new(ProxyLimits.IdleConnection);

    public DeadPeers DeadPeers { get; } = new(time, log);

    public Http2Server Http2 { get; } = new();

    /// <summary>Takes the error that has ended a connection or a stream. A fault is logged, and harms no other connection.</summary>
    public void NoteEnd(Exception error)
    {
        if (!Link.IsBreak(error) && _faults.IsDue())
            ProxyLog.Fault(log, error);
    }
}
