using Microsoft.Extensions.Logging;
using Praetor.Api.Grpc.Ads;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>Log events of gRPC clients without a proxy. Event ids 9770 to 9779. Thread-safe.</summary>
internal sealed partial class ProxylessLog(ILogger log, TimeProvider time)
{
    /// <summary>Clients choose the names, and must not fill the log with them.</summary>
    private readonly AdsLog _limit = new(log, time);

    public void Problem(string service, string problem)
    {
        if (_limit.Admit(service, problem) is { } more)
            WriteProblem(log, XdsRefusal.Clean(service), XdsRefusal.Clean(problem) + more);
    }

    public void Denied(string client, string service, string accessor)
    {
        if (_limit.Admit(service, accessor) is { } more)
            WriteDenied(log, XdsRefusal.Clean(client), XdsRefusal.Clean(service), accessor + more);
    }

    [LoggerMessage(9770, LogLevel.Warning, "gRPC clients do not get all that is set for a service: service={Service} problem={Problem}")]
    private static partial void WriteProblem(ILogger log, string service, string problem);

    [LoggerMessage(9771, LogLevel.Warning, "a gRPC client's token lacks service:read: client={Client} service={Service} accessorID={Id}")]
    private static partial void WriteDenied(ILogger log, string client, string service, string id);
}
