using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Log events of streams. Any client can cause them, so each window of time allows one line for each proxy and kind of event, and
/// a limited number in all. Event ids 9400 to 9499. Thread-safe.
/// </summary>
internal sealed partial class AdsLog(ILogger log, TimeProvider time)
{
    private const int MaxLines = 100;
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly HashSet<string> _written = new(StringComparer.Ordinal);
    private long _windowAt = time.GetTimestamp();
    private long _leftOut;

    /// <param name="proxy">Its id; before the first request, its address.</param>
    /// <param name="cause">Why.</param>
    public void Ended(string proxy, string cause)
    {
        if (Admit(proxy, "end") is { } more)
            WriteEnded(log, XdsRefusal.Clean(proxy), XdsRefusal.Clean(cause) + more);
    }

    /// <param name="proxy">Its id.</param>
    /// <param name="type">What it has refused.</param>
    /// <param name="line">Names both, and is clean.</param>
    public void Refused(string proxy, string type, string line)
    {
        if (Admit(proxy, type) is { } more)
            WriteRefused(log, line + more);
    }

    public void Ignored(string proxy, string what, string value)
    {
        if (Admit(proxy, what) is { } more)
            WriteIgnored(log, what, XdsRefusal.Clean(proxy), XdsRefusal.Clean(value) + more);
    }

    public void Problem(string proxy, string problem)
    {
        if (Admit(proxy, problem) is { } more)
            WriteProblem(log, XdsRefusal.Clean(proxy), XdsRefusal.Clean(problem) + more);
    }

    public void Remark(string proxy, string remark)
    {
        if (Admit(proxy, remark) is { } more)
            WriteRemark(log, XdsRefusal.Clean(proxy), XdsRefusal.Clean(remark) + more);
    }

    public void Unregistered(string proxy, string node)
    {
        if (Admit(proxy, "unregistered") is { } more)
            WriteUnregistered(log, XdsRefusal.Clean(proxy), XdsRefusal.Clean(node) + more);
    }

    public void Kept(string proxy)
    {
        if (Admit(proxy, "kept") is { } more)
            WriteKept(log, XdsRefusal.Clean(proxy) + more);
    }

    public void ServiceProblem(string service, string problem)
    {
        if (Admit(service, problem) is { } more)
            WriteServiceProblem(log, XdsRefusal.Clean(service), XdsRefusal.Clean(problem) + more);
    }

    public void Denied(string client, string service, string accessor)
    {
        if (Admit(service, accessor) is { } more)
            WriteDenied(log, XdsRefusal.Clean(client), XdsRefusal.Clean(service), accessor + more);
    }

    [LoggerMessage(9400, LogLevel.Warning, "an xDS stream was ended: proxy={Proxy} cause={Cause}")]
    private static partial void WriteEnded(ILogger log, string proxy, string cause);

    [LoggerMessage(9401, LogLevel.Error, "{Refusal}")]
    private static partial void WriteRefused(ILogger log, string refusal);

    [LoggerMessage(9402, LogLevel.Warning, "{What} is ignored: proxy={Proxy} value={Value}")]
    private static partial void WriteIgnored(ILogger log, string what, string proxy, string value);

    [LoggerMessage(9403, LogLevel.Warning, "a part of an Envoy's configuration is missing or not current: proxy={Proxy} problem={Problem}")]
    private static partial void WriteProblem(ILogger log, string proxy, string problem);

    [LoggerMessage(9404, LogLevel.Warning, "gRPC clients do not get all that is set for a service: service={Service} problem={Problem}")]
    private static partial void WriteServiceProblem(ILogger log, string service, string problem);

    [LoggerMessage(9405, LogLevel.Warning, "a gRPC client's token lacks service:read: client={Client} service={Service} accessorID={Id}")]
    private static partial void WriteDenied(ILogger log, string client, string service, string id);

    [LoggerMessage(9406, LogLevel.Warning, "an Envoy waits, because no proxy is registered with its id: proxy={Proxy} node={Node}")]
    private static partial void WriteUnregistered(ILogger log, string proxy, string node);

    [LoggerMessage(9420, LogLevel.Information, "an Envoy gets its last known configuration, until the servers answer: proxy={Proxy}")]
    private static partial void WriteKept(ILogger log, string proxy);

    [LoggerMessage(9421, LogLevel.Information, "a setting has no effect on an Envoy: proxy={Proxy} remark={Remark}")]
    private static partial void WriteRemark(ILogger log, string proxy, string remark);

    /// <summary>Returns null if the line must be left out; otherwise its suffix, which counts the lines left out.</summary>
    private string? Admit(string proxy, string kind)
    {
        lock (_gate)
        {
            long leftOut = 0;
            if (time.GetElapsedTime(_windowAt) >= s_window)
            {
                _written.Clear();
                (_windowAt, leftOut, _leftOut) = (time.GetTimestamp(), _leftOut, 0);
            }

            if (_written.Count < MaxLines && _written.Add($"{kind}\n{proxy}"))
                return LogPace.More(leftOut);
            _leftOut++;
            return null;
        }
    }
}
