using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Core;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Log lines of the gRPC ports. Any client can cause them, so their rate is limited. Thread-safe.</summary>
internal sealed partial class GrpcLog(ILogger logger, TimeProvider time)
{
    private const int KindsOfRefusals = 32;

    private readonly LogPace _refusals = new(KindsOfRefusals, pauseMs: 60_000);
    private readonly LogPace _faults = new(1);

    /// <summary>The logger without a rate limit.</summary>
    public ILogger Logger => logger;

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>A refused client retries forever. Reasons are paced by their length, so that one seldom hides another.</summary>
    public void Refused(IPEndPoint? client, string reason)
    {
        if (_refusals.MayWrite(reason.Length % KindsOfRefusals, NowMs, out long leftOut))
            Refused(logger, client?.ToString() ?? "unix", reason + LogPace.More(leftOut));
    }

    /// <summary>Reports a fault of our own.</summary>
    public void Failed(string what, Exception fault)
    {
        if (_faults.MayWrite(0, NowMs, out long leftOut))
            Failed(logger, what + LogPace.More(leftOut), fault);
    }

    [LoggerMessage(1100, LogLevel.Warning, "Refused a connection to a gRPC port: from={From} error={Error}")]
    private static partial void Refused(ILogger logger, string from, string error);

    [LoggerMessage(1101, LogLevel.Error, "Failed to serve gRPC: {What}")]
    private static partial void Failed(ILogger logger, string what, Exception fault);
}
